"""`make bench` writes the page, fails if a run fails its checks, and can resume."""

from __future__ import annotations

import copy
import sys
from collections import Counter
from collections.abc import Callable
from dataclasses import dataclass, field
from pathlib import Path

import pytest

from bench import __main__ as command
from bench import page, records, scenarios
from bench.records import ROOT, Raw, Record

RESULTS = records.load(ROOT / "bench/results")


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
def bench(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Bench:
    (tmp_path / "docs/emq").mkdir(parents=True)
    for name in ("README.md", "docs/emq/README.md"):
        (tmp_path / name).touch()
    return Bench(tmp_path, monkeypatch, {})


def test_a_whole_run_writes_the_page_and_prints_the_front_pages_figures(bench, capsys):
    assert bench.run() == 0

    assert "Measured at commit abc1234" in (bench.root / "bench/README.md").read_text("utf-8")
    assert bench.measured == Counter(command.SECTIONS)
    assert "People tapping with SQLite: " in capsys.readouterr().out, "the empty front pages lack this line"


@pytest.mark.parametrize(
    ("change", "failure"),
    [
        ({"broken": ["2 guesses have no score."]}, "2 guesses have no score"),
        ({"telegram": {"chat_violations": 2}}, "2 requests exceeded a per-chat limit"),
    ],
)
def test_a_failed_check_is_on_the_page_and_fails_the_command_until_it_passes(bench, capsys, change, failure):
    data = copy.deepcopy(RESULTS["scenarios"].data)
    report = data["runs"][0]["report"]
    report |= change | {"telegram": report["telegram"] | change.get("telegram", {})}
    bench.measure["scenarios"] = lambda: data

    assert bench.run() == 1
    assert f"scenarios: {failure}" in capsys.readouterr().err
    assert failure in (bench.root / "bench/README.md").read_text("utf-8")
    assert bench.run("--render") == 1

    del bench.measure["scenarios"]
    assert bench.run("--resume") == 0
    assert [*bench.measured] == ["scenarios"]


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


def test_real_runs_fill_the_section_on_rate_limits():
    data = scenarios.measure(scenarios.SMOKE)

    text = page.render_part({"scenarios": Record("abc1234", "a laptop", smoke=True, took_s=1, data=data)})
    assert "| Telegram accepts 30 messages/s, 3 senders |" in text
    assert [run["report"]["broken"] for run in data["runs"]] == [[], [], []]
