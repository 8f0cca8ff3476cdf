"""With ten times the players, no action, request or background cycle reads more than 1.5 times as much."""

from __future__ import annotations

import shutil

import pytest
from sqlalchemy import make_url

from codemojex.monitoring.console import health
from codemojex.monitoring.queries import outcomes
from codemojex.play.views import leaderboards, points
from codemojex.testing.servers import postgres_database
from tests.growth import planners
from tests.growth.comparison import compare, describe_growing
from tests.growth.meter import Meter, Reads
from tests.growth.system import measure
from tests.support.postgres import postgres_server

SIZES = (200, 2_000)


@pytest.fixture(autouse=True)
def small_limits(monkeypatch):
    """A read with a limit grows until it reaches that limit, so the smaller population must reach it too."""
    for module in (leaderboards, points):
        monkeypatch.setattr(module, "MAX_RANK", 15)
    monkeypatch.setattr(health, "MAX_CHART_GUESSES", 100)
    monkeypatch.setattr(outcomes, "_WINDOW_ROWS", 2)


async def check_growth(urls, queue_url, prepare=None):
    small, large = [
        await measure(url, queue_url, size, prepare) for url, size in zip(urls, SIZES, strict=True)
    ]

    problems = [*large.missed, *describe_growing(compare(small.meter, large.meter, large.kind))]
    assert not problems, "\n".join(problems)


@pytest.mark.thorough
async def test_reads_do_not_grow_on_sqlite_without_statistics(sqlite_url, valkey_url):
    shutil.copy(path := make_url(sqlite_url).database, f"{path}.copy")
    await check_growth([sqlite_url, f"{sqlite_url}.copy"], valkey_url)


@pytest.mark.matrix
async def test_reads_do_not_grow_on_postgresql(own_postgres_url, valkey_url):
    with postgres_database(postgres_server(), make_url(own_postgres_url).database) as copy_url:
        await check_growth([own_postgres_url, copy_url], valkey_url, planners.inflate_postgres_statistics)


@pytest.mark.parametrize(
    ("reads", "is_growing"), [(Reads(150, 10), False), (Reads(250, 10), True), (Reads(100, 200), True)]
)
def test_one_growing_statement_is_found_beside_a_large_constant_one(reads, is_growing):
    small, large = Meter(), Meter()
    for meter, varying_reads in ((small, Reads(100, 10)), (large, reads)):
        meter.callers = {"constant": "a.py", "varying": "b.py"}
        meter.steps[0].transactions["constant"][1] = Reads(1_000_000)
        meter.steps[0].transactions["varying"][1] = varying_reads

    [step] = compare(small, large, "PostgreSQL")

    assert [each.sql for each in step.growing] == ["varying"] * is_growing
