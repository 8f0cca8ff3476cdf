"""The two monitoring pages list exactly the metrics that a process exports."""

from __future__ import annotations

import re
from collections.abc import AsyncIterator
from pathlib import Path

import pytest
from prometheus_client.metrics_core import Metric
from prometheus_client.parser import text_string_to_metric_families

from tests.databases import sqlite_url  # noqa: F401  a fixture by import
from tests.system.deployment import Deployment
from tests.system.operator import operator

DOCS = Path(__file__).parents[2] / "docs"


def _section(page: str, heading: str) -> str:
    text = (DOCS / page).read_text()
    return text.partition(f"\n## {heading}\n")[2].partition("\n## ")[0]


FIGURES = _section("operating/monitor.md", "Metrics")
EMQ = _section("emq/monitoring.md", "Metrics")

ROW = re.compile(r"^\| (`(?:codemojex|process|emq)_[^|]+) \|([^|]*)\|([^|]*)\|$", re.MULTILINE)
CODE = re.compile(r"`([^`]+)`")

Rows = dict[str, tuple[set[str], str]]


def rows(page: str) -> Rows:
    """The tables' figures: name -> (its labels, what the page says)."""
    return {
        name: (set(CODE.findall(labels)), said.strip())
        for names, labels, said in ROW.findall(page)
        for name in CODE.findall(names)
    }


@pytest.fixture
async def families(
    starts_processes,
    short_folder,
    sqlite_url,  # noqa: F811
    valkey_url,
    queue,
) -> AsyncIterator[list[Metric]]:
    """What a process with a bot and a worker tells."""
    names = {"GUESS_QUEUE": queue, "NOTIFY_QUEUE": f"{queue}.notify", "OPS_LISTEN": "127.0.0.1:0"}
    deployment = Deployment(short_folder, sqlite_url, valkey_url, names)
    try:
        await deployment.start_telegram()
        up = await operator(deployment, deployment.start("up"))
        await up.waits_for(200, "worker", "claims")
        yield list(text_string_to_metric_families((await up.get("/metrics")).text))
    finally:
        await deployment.close()


async def test_every_figure_has_a_help_text_and_a_row_and_every_row_a_figure(families):
    # given
    told = {_name(family): family for family in families}
    written = rows(FIGURES) | {_full(name, said): (of, said) for name, (of, said) in rows(EMQ).items()}

    # then
    assert set(told) == set(written)
    for name, family in told.items():
        assert family.documentation.strip(), name
        labels = {label for sample in family.samples for label in sample.labels} - {"queue", "le"}
        assert labels <= written[name][0], name
        values = {sample.labels[label] for sample in family.samples for label in labels}
        if labels - {"part", "version"} and not name.startswith("process_"):
            assert values <= set(CODE.findall(written[name][1])), name


def _name(family: Metric) -> str:
    """As it is asked for; the parser takes the end of a counter's name off."""
    return f"{family.name}_total" if family.type == "counter" else family.name


def _full(name: str, said: str) -> str:
    """emq names counters without their end, and says that they are counters."""
    return f"{name}_total" if said.startswith("counter") else name
