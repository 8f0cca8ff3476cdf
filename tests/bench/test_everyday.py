"""The benchmark of the everyday path measures real workers, and its page shows where emq loses."""

from __future__ import annotations

import sys

import pytest

from bench import page
from bench.everyday import measuring
from bench.everyday.roster import APP
from bench.records import Record
from tests.support.servers import Kind


@pytest.mark.parametrize("server_kind", [Kind.VALKEY])
async def test_a_run_takes_every_measure_from_a_command_line_worker(own_server, tmp_path):
    runner = measuring.make_runner(APP, sys.executable, own_server.url, "", tmp_path)

    async with runner.producer:
        run = await runner.run(measuring.SMOKE)

    assert min(run[measure] for measure in ("enqueue", "drain", "pickup_ms", "mib")) > 0


def test_the_summary_compares_with_the_best_peer_of_each_column_and_marks_losses():
    results = {
        APP.name: {"enqueue": 600, "drain": 900, "pickup_ms": 2, "mib": 40},
        "huey": {"enqueue": 800, "drain": 100, "pickup_ms": 1, "mib": 80},
        "dramatiq": {"enqueue": 200, "drain": 300, "pickup_ms": 9, "mib": 50},
        measuring.SCRIPT_FLOOR: {"enqueue": 5_000, "pickup_ms": 0.5},
        measuring.LIST_FLOOR: {"enqueue": 9_000, "pickup_ms": 0.2},
    }
    data = {
        "runs": {name: [run] for name, run in results.items()},
        "absent": {"mayu": "needs 3.13"},
        "pythons": dict.fromkeys(results, "3.12"),
        "python": "3.12",
        "server": "Valkey",
        "postgres": False,
        "rounds": 1,
        "payload_bytes": 100,
    }

    text = page.render_part({"everyday": Record("abc1234", "a laptop", smoke=False, took_s=1, data=data)})

    assert "| **0.75× huey** | 3.00× dramatiq |  | **2.00× huey** | 0.80× dramatiq |" in text
    assert "needs 3.13" in text
