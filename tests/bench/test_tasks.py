"""The task benchmark measures an app's calls, and keeps the two versions apart."""

from __future__ import annotations

import sys
from dataclasses import replace

import pytest

from bench import tasks
from bench.everyday.measuring import make_runner
from bench.everyday.roster import APP
from bench.page.tasks import of_release, render
from bench.peers.driver import Driver, DriverError
from bench.peers.installing import DRIVERS, Program
from bench.peers.measuring import LOW_LEVEL, TASKS
from bench.records import ROOT, Raw
from tests.support.servers import Kind


def _part(results: Raw, **absent: str) -> Raw:
    runs = {name: [run] for name, run in results.items()}
    return {"runs": runs, "absent": absent, "rounds": 1, "python": "3.12", "server": "Valkey"}


@pytest.mark.parametrize("server_kind", [Kind.VALKEY])
async def test_only_the_typed_rows_enqueue_through_the_app(own_server, tmp_path):
    code = "import emq, runpy; del emq.App.enqueue_many; runpy.run_module('drive_emq', run_name='__main__')"
    program = Program((sys.executable, "-c", code), {"PYTHONPATH": f"{DRIVERS}:{ROOT}"})

    async with Driver(program, own_server.url, tmp_path / "log") as driver:
        assert await driver.seconds("enqueue_low_level_cpu", 5) > 0
        for operation in ("enqueue_tasks", "enqueue_tasks_cpu", "drain_tasks"):
            with pytest.raises(DriverError, match="enqueue_many"):
                await driver.seconds(operation, 5)


async def test_producer_and_worker_import_emq_from_the_contenders_source(tmp_path, monkeypatch):
    monkeypatch.chdir(ROOT)
    (tmp_path / "emq.py").write_text("raise SystemExit('the other emq')")
    runner = make_runner(replace(APP, source=tmp_path), sys.executable, f"unix://{tmp_path}/s", "", tmp_path)

    async with runner.producer:
        with pytest.raises(DriverError, match="the other emq"):
            await runner.producer.seconds("enqueue", 0)
    with pytest.raises(DriverError, match="the other emq"):
        async with runner.worker.draining(2):
            pass


def test_each_version_is_compared_with_the_best_peer_and_its_own_low_level_call():
    results = {
        TASKS: {"enqueue": 600, "drain": 300, "enqueue_cpu": 12},
        LOW_LEVEL: {"enqueue_cpu": 10},
        of_release(TASKS): {"enqueue": 300, "drain": 300, "enqueue_cpu": 16},
        of_release(LOW_LEVEL): {"enqueue_cpu": 8},
        "ArdiQ": {"enqueue": 100, "drain": 100},
        "BlitzQ": {"enqueue": 200},
    }

    text = render({"bulk": _part(results)}, "abc1234", "a laptop")

    assert f"| 1.20× {LOW_LEVEL} | 2.00× {of_release(LOW_LEVEL)} |" in text
    assert "| 3.00× BlitzQ | 1.50× BlitzQ |" in text
    assert "× ArdiQ" not in text, "BlitzQ's drain is missing, so the best is unknown"


@pytest.mark.parametrize("flags", [[], ["--smoke"], ["--only", "bulk"]])
@pytest.mark.parametrize("absent", [{}, {"huey": "exited"}])
def test_the_report_is_printed_and_a_missing_contender_fails_the_command(flags, absent, monkeypatch, capsys):
    monkeypatch.setattr(tasks, "export", lambda _, folder: folder)
    monkeypatch.setattr(tasks.runtime, "run", lambda _: _part({}, **absent))
    monkeypatch.setattr(sys, "argv", ["tasks", "abc1234", *flags])

    assert tasks.main() == len(absent)
    assert "is the emq of abc1234" in capsys.readouterr().out
