"""`make bench` finds the capacity before it measures latency, and fails if a run fails its checks."""

from __future__ import annotations

import sys
from collections import Counter
from collections.abc import Callable
from dataclasses import dataclass, field
from pathlib import Path

import pytest

from bench import __main__ as command
from bench import checks, game, page, records
from bench.databases import POSTGRES, SQLITE
from bench.page import miniapp
from bench.records import ROOT, Raw, Record

RESULTS = records.load(ROOT / "bench/results")
STAGES = ("answer", "sent to admitted", "admitted to scored", "scored to told")
SHED = {"broken": ["7 requests failed with 503 unavailable"], "miniapp": {"failures": {"503 unavailable": 7}}}
FULL = {"broken": ["3 requests failed with 503 server_full"], "miniapp": {"failures": {"503 server_full": 3}}}


def swarm(options: Raw, database: str) -> Raw:
    """Return the run of a bot that answers at most 1,000 guesses a second on SQLite, and 300 on PostgreSQL."""
    capacity = {SQLITE: 1_000, POSTGRES: 300}[database]
    latency = {"p50": 4_000, "p99": 9_000} if options["rate"] > capacity else {"p50": 200, "p99": 400}
    app = {"failures": {}, "endings": {}, "bot_peak_mib": None}
    report = {
        "seconds": options["seconds"],
        "rate_in_window": min(capacity, options["rate"] - 2),
        "latencies": dict.fromkeys(STAGES, latency),
        "held_back": 0,
        "lost": 0,
        "broken": [],
        "telegram": {"chat_violations": 0},
        "miniapp": app | dict.fromkeys(("connected", "resends", "doubled", "chat_messages"), 0),
    }
    return {"options": options, "database": database, "report": report}


@pytest.fixture
def load(monkeypatch: pytest.MonkeyPatch) -> Raw:
    monkeypatch.setattr(game, "swarm", swarm)
    monkeypatch.setattr(game, "available_kinds", lambda: (SQLITE, POSTGRES))
    return game.load(game.Plan())


@dataclass
class Bench:
    """Runs the command in a folder of its own. Only the sections in ``measure`` do not return the committed results."""

    root: Path
    monkeypatch: pytest.MonkeyPatch
    measure: dict[str, Callable[[], Raw]]
    commit: str = "abc1234"
    measured: Counter[str] = field(default_factory=Counter)

    def run(self, *words: str) -> int:
        self.measured.clear()
        self.monkeypatch.setattr(command, "ROOT", self.root)
        self.monkeypatch.setattr(command, "_section", self._section)
        self.monkeypatch.setattr(records, "commit", lambda: self.commit)
        self.monkeypatch.setattr(sys, "argv", ["bench", *words])
        return command.main()

    def _section(self, name: str, _: object, run_folder: Path) -> Callable[[], Raw]:
        self.measured[name] += 1
        (run_folder / "peers.md").touch()
        return self.measure.get(name, lambda: RESULTS[name].data)


@pytest.fixture
def bench(load: Raw, tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Bench:
    (tmp_path / "docs/emq").mkdir(parents=True)
    for name in ("README.md", "docs/emq/README.md"):
        (tmp_path / name).touch()
    monkeypatch.setattr(game.first_load, "measure", lambda: {"files": 1, "bytes": 1})
    return Bench(
        tmp_path,
        monkeypatch,
        {"load": lambda: load, "miniapp": lambda: game.miniapp(game.Plan())},
    )


def test_the_offered_rate_rises_until_the_bot_falls_behind_and_then_is_half_of_what_it_answered(load):
    assert [run["options"]["rate"] for run in load["overload"]] == [1_200, 600]
    assert [run["options"]["rate"] for run in load["runs"]] == [500, 150]


def test_the_page_leads_with_the_runs_below_capacity_and_shows_overload_apart(bench, capsys):
    assert bench.run() == 0

    summary, _, rest = (bench.root / "bench/README.md").read_text("utf-8").partition("## The game")
    assert "| Chat, SQLite | 1,000 | 1,500 | 500 | 498 | 200 | 400 |" in summary
    assert "| Mini App, PostgreSQL | 300 | 450 | 150 | 148 | 200 | 400 |" in summary
    assert "| PostgreSQL | 1,200 | 600 | 4,000 | 9,000 |" in rest.partition("### Overload in chats")[2]
    assert bench.measured == Counter(set(command.DEFAULT_SECTIONS) - {"release"})
    assert "People tapping with SQLite: " in capsys.readouterr().out, "the empty front pages lack this line"


@pytest.mark.parametrize(
    ("kind", "change", "failure"),
    [
        ("runs", {"rate_in_window": 135}, None),
        ("runs", {"rate_in_window": 134}, "only 134 of 150"),
        ("runs", SHED, "503"),
        ("runs", FULL, "503"),
        ("runs", {"telegram": {"chat_violations": 2}}, "per-chat limit"),
        ("overload", SHED, None),
        ("overload", FULL, None),
        ("overload", FULL | {"broken": ["1 requests failed with 503 under_maintenance"]}, "maintenance"),
        ("overload", SHED | {"broken": [*SHED["broken"], "2 guesses have no score"]}, "no score"),
        ("overload", {"broken": ["1 requests failed with 500 internal_error"]}, "500"),
    ],
)
def test_only_an_overloaded_run_may_fall_behind_or_shed_requests(load, kind, change, failure):
    load[kind][1]["report"] |= change

    assert [failure in found for found in checks.failures(load)] == ([True] if failure else [])


def test_the_page_counts_the_requests_that_an_overloaded_mini_app_refused(load):
    load["first_load"] = {"files": 1, "bytes": 1}
    assert "refused" not in miniapp.section(load)

    load["overload"][1]["report"]["miniapp"] = {"failures": {"503 unavailable": 7, "503 server_full": 3}}

    assert "on PostgreSQL, 10 requests were still refused" in miniapp.section(load)


def test_a_failed_check_is_on_the_page_and_fails_the_command_until_its_section_passes(bench, load, capsys):
    load["runs"][0]["report"]["broken"] = ["2 guesses have no score"]

    assert bench.run() == 1
    assert "load: SQLite: 2 guesses have no score" in capsys.readouterr().err
    assert "2 guesses have no score" in (bench.root / "bench/README.md").read_text("utf-8")
    assert bench.run("--render") == 1

    load["runs"][0]["report"]["broken"] = []
    assert bench.run("--resume") == 0
    assert [*bench.measured] == ["load"]


@pytest.mark.parametrize("section", ["queues", "scenarios"])
def test_a_crash_loses_only_its_own_section(bench, section, capsys):
    bench.measure[section] = lambda: {}["a bug"]

    assert bench.run() == 1
    assert "KeyError: 'a bug'" in capsys.readouterr().err
    assert not (bench.root / "bench").exists()

    del bench.measure[section]
    assert bench.run(section) == 0, "a run of one section is not resumed from"
    assert bench.run("--resume") == 0
    assert [*bench.measured] == [section]
    assert "Not measured yet" not in (bench.root / "bench/README.md").read_text("utf-8")


def test_resuming_ignores_the_results_of_another_commit(bench):
    bench.run()
    sections, bench.commit = bench.measured.copy(), "def5678"

    assert bench.run("--resume") == 0
    assert bench.measured == sections


def test_real_runs_fill_the_mini_apps_section(monkeypatch):
    monkeypatch.setattr(game, "available_kinds", lambda: (SQLITE,))

    data = game.miniapp(game.SMOKE)

    text = page.render_part({"miniapp": Record("abc1234", "a laptop", smoke=True, took_s=1, data=data)})
    assert "| Mini App, SQLite |" in text
    assert [run["options"]["rate"] for run in data["overload"]] == [20]
    assert [run["report"]["broken"] for run in (*data["overload"], *data["runs"])] == [[], []]
