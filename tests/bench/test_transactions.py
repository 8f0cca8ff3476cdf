"""The benchmark of enqueueing in a transaction measures a real outbox, and its page shows where emq loses."""

from __future__ import annotations

import sys

import pytest

from bench import page
from bench.records import Raw, Record
from bench.transactions import measuring
from bench.transactions.measuring import ALONE, OUTBOX
from tests.support.servers import Kind


def _render(data: Raw) -> str:
    return page.render_part({"transactions": Record("abc1234", "a laptop", smoke=False, took_s=1, data=data)})


@pytest.mark.slow
@pytest.mark.parametrize("server_kind", [Kind.VALKEY])
async def test_a_run_takes_every_measure_of_the_outbox(own_server, empty_postgres_url, tmp_path):
    database = empty_postgres_url.replace("+psycopg", "")
    runner = measuring.Runner(OUTBOX, sys.executable, own_server.url, database, tmp_path)

    async with runner.producer:
        await runner.prepare()
        run = await runner.run(measuring.SMOKE)
    relay = await runner.relay(measuring.SMOKE)

    assert min(run[measure] for measure in ("enqueue", "drain", "pickup_ms")) > 0
    assert [run["rows"] for run in relay["backlogs"] if all(run.values())] == [200, 2_000]
    assert 0 < relay["idle_queries"] < 2


def test_the_summary_compares_the_outbox_with_the_peers_but_not_with_the_order_alone():
    results = {
        ALONE.name: {"enqueue": 2_000},
        OUTBOX.name: {"enqueue": 900, "drain": 9_000, "pickup_ms": 4},
        "PgQueuer": {"enqueue": 1_000, "drain": 3_000, "pickup_ms": 8},
    }
    data = {
        "runs": {name: [run] for name, run in results.items()},
        "absent": {"Oban": "needs 3.12"},
        "relay": {
            "idle_queries": 1,
            "backlogs": [{"rows": 10_000, **dict.fromkeys(measuring.BACKLOG_COSTS, 50)}],
        },
        "python": "3.11",
        "server": "Valkey",
        "rounds": 1,
        "transactions": 100,
    }

    text = _render(data)

    assert "| **0.90× PgQueuer** | 3.00× PgQueuer |  | 0.50× PgQueuer |" in text
    assert "| 10,000 | 50 | 50 | 50 | 50 | 50 |" in text
    assert "needs 3.12" in text


async def test_the_section_says_that_it_needs_postgresql(monkeypatch):
    monkeypatch.setattr(measuring.databases, "available_kinds", lambda: (measuring.databases.SQLITE,))

    assert "CODEMOJEX_TEST_POSTGRES" in _render(await measuring.compare(measuring.SMOKE))
