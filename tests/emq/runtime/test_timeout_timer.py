"""The one timer of a worker's timeouts is always due by the time that any call can be late."""

from __future__ import annotations

import math
from types import SimpleNamespace

import pytest

from emq.worker.running import timeouts


class Bench:
    """A `Timeouts` with calls whose remaining time the test sets, and a loop that only records its timers."""

    def __init__(self, monkeypatch):
        self.calls, self.late, self.timers, self.is_idle = [], [], [], False
        loop = SimpleNamespace(call_later=self._call_later)
        monkeypatch.setattr(timeouts, "asyncio", SimpleNamespace(get_running_loop=lambda: loop))
        self.timeouts = timeouts.Timeouts(lambda: self.calls, lambda: self.is_idle, self.late.append)

    def start(self, time_left_s, is_cancelled=False):
        self.calls.append(call := SimpleNamespace(time_left_s=time_left_s, is_cancelled=is_cancelled))
        return call

    @property
    def waits_s(self):
        return [timer.wait_s for timer in self.timers if timer.is_set]

    def _call_later(self, wait_s, callback):
        assert callback == self.timeouts.check
        timer = SimpleNamespace(wait_s=wait_s, is_set=True, cancel=lambda: setattr(timer, "is_set", False))
        self.timers.append(timer)
        return timer


@pytest.fixture
def bench(monkeypatch):
    return Bench(monkeypatch)


def test_calls_without_a_timeout_need_no_timer(bench):
    bench.timeouts.expect(math.inf)

    assert bench.timers == []


def test_only_a_shorter_timeout_moves_the_timer(bench):
    for timeout_s in (30, 60, 30, 5, 5):
        bench.timeouts.expect(timeout_s)

    assert ([timer.wait_s for timer in bench.timers], bench.waits_s) == ([30, 5], [5])


@pytest.mark.parametrize(("left_s", "wait_s"), [(0.5, 0.5), (60, 30), (1e-6, timeouts.MIN_INTERVAL_S)])
def test_the_next_check_is_when_a_running_or_a_new_call_can_be_late(bench, left_s, wait_s):
    bench.timeouts.expect(30)
    bench.start(left_s)
    bench.start(math.inf)

    bench.timeouts.check()

    assert (bench.late, bench.waits_s) == ([], [wait_s])


def test_a_check_reports_the_late_calls_that_nothing_else_has_stopped(bench):
    bench.timeouts.expect(30)
    late = [bench.start(0), bench.start(-1)]
    bench.start(-1, is_cancelled=True)

    bench.timeouts.check()

    assert (bench.late, bench.waits_s) == (late, [30])


def test_an_idle_worker_has_no_timer_until_its_next_claim(bench):
    bench.timeouts.expect(5)
    bench.is_idle = True
    bench.timeouts.check()
    assert bench.waits_s == []

    bench.is_idle = False
    bench.timeouts.expect(30)
    assert bench.waits_s == [30]
