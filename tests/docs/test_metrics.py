"""The metrics reference lists exactly the metrics that a running process exports."""

from __future__ import annotations

import re
from collections.abc import AsyncIterator
from pathlib import Path

import httpx
import pytest
from prometheus_client.metrics_core import Metric
from prometheus_client.parser import text_string_to_metric_families

import emq
from emq.monitoring.metrics import fleet_metrics
from tests.emq.control.work_command import work_command
from tests.support.databases import sqlite_url  # noqa: F401  a fixture by import
from tests.system.deployment import Deployment
from tests.system.operator import operator

PAGE, _, APP_PAGE = (
    (Path(__file__).parents[2] / "docs/reference/metrics.md").read_text("utf-8").partition("## emq tasks")
)
PAGE, _, CONSOLE_PAGE = PAGE.partition("## emq console")
ROW = re.compile(r"^\| `(\w+)` \| (\w+) \|([^|]*)\|([^|]*)\|$", re.MULTILINE)
CODE = re.compile(r"`([^`]+)`")


@pytest.fixture
async def families(
    short_folder,
    sqlite_url,  # noqa: F811
    valkey_url,
    queue,
) -> AsyncIterator[list[Metric]]:
    """The metrics of a process that runs every role."""
    names = {"GUESS_QUEUE": queue, "NOTIFY_QUEUE": f"{queue}.notify", "OPS_LISTEN": "127.0.0.1:0"}
    names |= {"MINIAPP_URL": "https://miniapp.invalid/", "MINIAPP_LISTEN": "127.0.0.1:0"}
    deployment = Deployment(short_folder, sqlite_url, valkey_url, names)
    try:
        await deployment.start_telegram()
        up = await operator(deployment, deployment.start("up"))
        await up.waits_for(200, "worker", "claims")
        yield list(text_string_to_metric_families((await up.get("/metrics")).text))
    finally:
        await deployment.close()


async def test_console_metrics_match_the_reference(valkey_url, queue):
    async with emq.connect(valkey_url) as conn:
        exported = [metric.name for metric in await fleet_metrics(conn.queue(queue))]

    assert exported == [name for name, *_ in ROW.findall(CONSOLE_PAGE)]


@pytest.mark.slow
async def test_exported_metrics_match_the_reference(families):
    exported = {_name(family): family for family in families}
    rows = {name: rest for name, *rest in ROW.findall(PAGE)}
    rows |= {name: rest for name, *rest in ROW.findall(CONSOLE_PAGE) if name == "emq_problems"}

    assert set(exported) == set(rows) | set(re.findall(r"`(process_\w+)`", PAGE))
    for name, (kind, label, description) in rows.items():
        family = exported[name]
        labels = {label for sample in family.samples for label in sample.labels} - {"queue", "le"}
        values = {sample.labels[label] for sample in family.samples for label in labels - {"part", "version"}}
        assert family.documentation.strip(), name
        assert family.type == kind, name
        assert labels <= set(CODE.findall(label)), name
        assert values <= set(CODE.findall(description)), name


SHOP = """
import emq, sqlalchemy
engine, metadata = sqlalchemy.create_engine("sqlite:///shop.sqlite3"), sqlalchemy.MetaData()
app = emq.App(outbox=emq.sqlalchemy.Outbox(engine, metadata))
broken = app.task(queue={queue!r}, name="broken", attempts=1)(lambda: 1 / 0)
metadata.create_all(engine)
with engine.begin() as connection:
    broken.using(transaction=connection).enqueue()
"""


@pytest.mark.slow
async def test_emq_work_exports_the_metrics_of_tasks_and_of_an_outbox(tmp_path, valkey_url, queue):
    (tmp_path / "shop.py").write_text(SHOP.format(queue=queue))
    async with (
        work_command(tmp_path, valkey_url, queue) as work,
        httpx.AsyncClient(trust_env=False) as client,
    ):
        running = await work.start("shop:app", "--metrics", "127.0.0.1:0")
        port, text = (await running.logged("metrics on port")).split()[-1], ""
        await running.logged("dead-lettered")
        while 'task="broken"' not in text:
            text = (await client.get(f"http://127.0.0.1:{port}/metrics")).text

    exported = {_name(family): family.type for family in text_string_to_metric_families(text)}
    documented = {name: kind for name, kind, *_ in ROW.findall(APP_PAGE)}
    assert {
        name: kind for name, kind in exported.items() if re.match("emq_(task|outbox)", name)
    } == documented


def _name(family: Metric) -> str:
    """Return the exported name; the parser strips `_total` from counters."""
    return f"{family.name}_total" if family.type == "counter" else family.name
