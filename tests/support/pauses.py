"""``pytest --pause SEED`` stops the test process for a second during each test, to find tests that race a timer.

The moment is a seeded share of the time that the test took in its last run without the option. A test may end
sooner this time, so the summary says how many pauses landed. Servers and child processes keep running meanwhile.
One seed tries one moment in each test, and `.ci/run` never pauses.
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
    if config.option.pause is not None:
        config.pluginmanager.register(_Pauses(config, cache.get(_DURATIONS, {}) if cache else {}))
    elif cache is not None and not hasattr(config, "workerinput"):
        config.pluginmanager.register(_Durations(cache))


class _Durations:
    """Remembers how long each test takes."""

    def __init__(self, cache: pytest.Cache) -> None:
        self._cache = cache
        self._seconds: dict[str, float] = {}

    def pytest_runtest_logreport(self, report: pytest.TestReport) -> None:
        if report.when == "call" and report.passed:
            self._seconds[report.nodeid] = round(report.duration, 4)

    def pytest_sessionfinish(self) -> None:
        if self._seconds:
            self._cache.set(_DURATIONS, self._cache.get(_DURATIONS, {}) | self._seconds)


class _Pauses:
    """Has another process stop this one, and counts the results."""

    def __init__(self, config: pytest.Config, durations: dict[str, float]) -> None:
        self._seed, self._share, self._durations = config.option.pause, config.option.pause_share, durations
        self._stopper: subprocess.Popen[str] | None = None
        self._has_landed: dict[str, bool] = {}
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
            self._has_landed[report.nodeid] = "paused_after_s" in dict(report.user_properties)

    def pytest_terminal_summary(self, terminalreporter: pytest.TerminalReporter) -> None:
        line, tests = terminalreporter.line, self._has_landed
        terminalreporter.section(f"pauses with seed {self._seed}, in {self._share:.0%} of the selected tests")
        for test in sorted(self._in_real_time):
            line(f"marked realtime, so not paused: {test}")
        for test in sorted(tests) if terminalreporter.verbosity > 0 else ():
            if not tests[test]:
                line(f"ended before its pause: {test}")
        if unknown := tests.keys() - self._durations.keys():
            line(
                f"{len(unknown)} tests were paused only near their start; run them once without --pause first"
            )
        line(f"{sum(tests.values())} of {len(tests)} pauses landed inside a test; -v lists the others")

    def pytest_unconfigure(self) -> None:
        if self._stopper is not None:
            with self._stopper as stopper:
                stopper.kill()  # a test's leftover child may be holding its input open
