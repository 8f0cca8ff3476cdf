"""The benchmark page is derived from the raw results, and flags anything that a reader should not trust."""

from __future__ import annotations

import copy
import dataclasses
import sys

import pytest

from bench import __main__ as command
from bench import page, records
from bench.baseline.measuring import Plan
from bench.peers.measuring import BASELINE, RAW, TASKS
from bench.records import ROOT, Raw, Record
from codemojex.monitoring.monitor import FIRST_DELAY_S, HEALTHY_INTERVAL_S

RESULTS = records.load(ROOT / "bench/results")


def test_the_committed_page_matches_the_committed_results():
    rendered = page.render(RESULTS)
    assert (ROOT / "bench/README.md").read_text("utf-8") == rendered, "run `make bench ARGS=--render`"


def test_results_of_different_commits_cannot_share_a_page():
    with pytest.raises(page.MixedResults, match="def5678"):
        page.render(RESULTS | {"queues": dataclasses.replace(RESULTS["queues"], commit="def5678")})


def test_a_smoke_run_is_flagged():
    assert "was a smoke run" not in page.render(RESULTS)
    assert "was a smoke run" in page.render({"queues": dataclasses.replace(RESULTS["queues"], smoke=True)})


def test_a_partial_run_prints_its_section_and_leaves_the_page_alone(tmp_path, monkeypatch, capsys):
    monkeypatch.setattr(command, "ROOT", tmp_path)
    monkeypatch.setattr(records, "commit", lambda: "abc1234")
    monkeypatch.setattr(command.scenarios, "measure", lambda _: RESULTS["scenarios"].data)
    monkeypatch.setattr(sys, "argv", ["bench", "scenarios"])

    assert command.main() == 0

    assert page.render_part({"scenarios": RESULTS["scenarios"]}) in capsys.readouterr().out
    assert not (tmp_path / "bench").exists()


def test_publishing_leaves_out_the_details_that_the_page_does_not_use(tmp_path):
    (tmp_path / "peers.md").touch()
    sample = {"second": 0, "mib": {"bot": 1, "worker": 2, "Valkey": 3}}
    measured = copy.deepcopy(RESULTS)
    for run in measured["scenarios"].data["runs"]:
        run["report"] |= {"audit": {"holds": True}, "by_kind": {"private": 1}, "memory": [sample]}

    command.publish(measured, tmp_path, tmp_path)

    published = records.load(tmp_path / "results")
    assert published == RESULTS
    assert page.render(published) == (tmp_path / "README.md").read_text("utf-8")


def test_the_idle_period_skips_the_first_health_check_and_includes_one_later_check():
    plan = Plan()

    assert FIRST_DELAY_S + 3 <= plan.settle_s <= FIRST_DELAY_S + HEALTHY_INTERVAL_S - 3
    assert plan.idle_s == HEALTHY_INTERVAL_S


def test_typed_tasks_are_compared_with_task_frameworks_and_failures_are_shown():
    rates = {BASELINE: 1_000, RAW: 800, TASKS: 600, "bee-queue": 400, "BlitzQ": 200}
    runs: Raw = {name: {"jobs": rate, "times_s": [1.0], "bytes_left": [0]} for name, rate in rates.items()}
    runs["Celery"] = {"error": "the driver exited"}
    data = {"setup": "", "rounds": 1, "payload_bytes": 100, "leases": 10, "absent": {"ArdiQ": "needs 3.12"}}

    data["operations"] = {"enqueue": runs, "drain": runs, "extend": {}}

    section = page.render_part({"queues": Record("abc1234", "a laptop", smoke=False, took_s=1, data=data)})

    expected = (
        "2.00× bee-queue",
        "3.00× BlitzQ",
        "80%",
        "the driver exited",
        "needs 3.12",
    )
    assert [words for words in expected if words not in section] == []
    assert section.count(" 800 ") == 2, "each of emq's two rates appears once"
