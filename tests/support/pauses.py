"""``pytest --pause SEED`` stops the test process for a second during each test, to find tests that race a timer.

The moment is a seeded share of the time that the test took in its last run. A test that has never run is not paused
reliably, so the summary says how many pauses landed.
"""

from __future__ import annotations

import random
import subprocess
import sys
from collections.abc import Generator
from pathlib import Path

import pytest

PAUSE_S = 1.0
_UNKNOWN_DURATION_S = 0.02
_DURATIONS = "pauses/durations"


def pytest_addoption(parser: pytest.Parser) -> None:
    group = parser.getgroup("pauses")
    group.addoption(
        "--pause",
        type=int,
        metavar="SEED",
        help="stop the process for a second at a seeded moment in each test",
    )
    group.addoption(
        "--pause-share",
        type=float,
        default=1.0,
        metavar="SHARE",
        help="with --pause, run only this seeded share of the tests, such as 0.1",
    )


def pytest_configure(config: pytest.Config) -> None:
    if not 0 < config.option.pause_share <= 1:
        raise pytest.UsageError(
            f"--pause-share must be above 0 and at most 1, not {config.option.pause_share}"
        )
    if config.option.pause is None and config.option.pause_share < 1:
        raise pytest.UsageError("--pause-share needs --pause SEED")
    cache = getattr(config, "cache", None)
    if cache is not None and not hasattr(config, "workerinput"):
        config.pluginmanager.register(_Durations(cache))
    if config.option.pause is not None:
        config.pluginmanager.register(_Pauses(config, cache.get(_DURATIONS, {}) if cache else {}))


class _Durations:
    """Remembers how long each test takes without its pause."""

    def __init__(self, cache: pytest.Cache) -> None:
        self._cache = cache
        self._seconds: dict[str, float] = {}

    def pytest_runtest_logreport(self, report: pytest.TestReport) -> None:
        if report.when == "call" and report.passed and "paused_after_s" not in dict(report.user_properties):
            self._seconds[report.nodeid] = round(report.duration, 4)

    def pytest_sessionfinish(self) -> None:
        if self._seconds:
            self._cache.set(_DURATIONS, self._cache.get(_DURATIONS, {}) | self._seconds)


class _Pauses:
    """Has another process stop this one, and counts the results."""

    def __init__(self, config: pytest.Config, durations: dict[str, float]) -> None:
        self._seed, self._share, self._durations = config.option.pause, config.option.pause_share, durations
        self._stopper: subprocess.Popen[str] | None = None
        self._tests = self._landed = 0
        self._in_real_time: list[str] = []

    def pytest_collection_modifyitems(self, config: pytest.Config, items: list[pytest.Item]) -> None:
        is_drawn = {
            item: random.Random(f"share {self._seed} {item.nodeid}").random() < self._share for item in items
        }
        config.hook.pytest_deselected(items=[item for item in items if not is_drawn[item]])
        items[:] = [item for item in items if is_drawn[item]]

    @pytest.hookimpl(wrapper=True, trylast=True)
    def pytest_runtest_call(self, item: pytest.Item) -> Generator[None]:
        if item.get_closest_marker("realtime"):
            return (yield)
        share = random.Random(f"{self._seed} {item.nodeid}").random()
        delay_s = share * self._durations.get(item.nodeid, _UNKNOWN_DURATION_S)
        self._ask(f"{delay_s} {PAUSE_S}")
        try:
            return (yield)
        finally:
            if self._ask("the test has ended") == "paused":
                item.user_properties.append(("paused_after_s", delay_s))
                item.add_report_section("call", "pause", f"Paused {delay_s * 1000:.1f} ms into the test.")

    def _ask(self, request: str) -> str:
        if self._stopper is None:
            # In a session of its own, Ctrl+C cannot end it while this process is stopped.
            command = [sys.executable, "-I", "-S", Path(__file__).with_name("stopper.py")]
            self._stopper = subprocess.Popen(
                command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True, start_new_session=True
            )
        print(request, file=self._stopper.stdin, flush=True)
        return self._stopper.stdout.readline().strip()

    def pytest_runtest_logreport(self, report: pytest.TestReport) -> None:
        if report.when == "call" and "realtime" in report.keywords:
            self._in_real_time.append(report.nodeid)
        elif report.when == "call":
            self._tests += 1
            self._landed += "paused_after_s" in dict(report.user_properties)

    def pytest_terminal_summary(self, terminalreporter: pytest.TerminalReporter) -> None:
        terminalreporter.section(f"pauses with seed {self._seed}")
        for test in sorted(self._in_real_time):
            terminalreporter.line(f"in real time: {test}")
        terminalreporter.line(
            f"{self._landed} of {self._tests} pauses landed inside a test; "
            f"{len(self._in_real_time)} tests ran in real time, without one"
        )

    def pytest_unconfigure(self) -> None:
        if self._stopper is not None:
            with self._stopper as stopper:
                stopper.kill()  # a test's leftover child may be holding its input open
