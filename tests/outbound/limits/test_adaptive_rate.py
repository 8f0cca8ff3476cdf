"""The adaptive limit, simulated: the real schedule against a server with a token bucket, on a virtual clock."""

from __future__ import annotations

import itertools
import math
from collections import deque
from collections.abc import Callable
from dataclasses import dataclass, field

import pytest

from codemojex.outbound.limits.adaptive_rate import RECOVERY_PERIOD_S, SAFE_RATE, AdaptiveRate, Backoff
from codemojex.outbound.limits.rate_limits import Budgets, SendRate
from codemojex.outbound.schedule import ChatSchedule
from codemojex.play.outbox.priority import Priority

STEP_S, ROUND_TRIP_S = 0.01, 0.15


@dataclass
class Simulation:
    """A sender whose chats each have one message. ``wait_s`` returns the flood wait for a chat and time, or 0."""

    server_rate: float = math.inf
    wait_s: Callable[[int, float], float] = lambda _chat, _now: 0
    schedule: ChatSchedule = field(default_factory=lambda: ChatSchedule(Budgets()))
    now: float = 0.0
    calls: list[tuple[float, Priority, bool]] = field(default_factory=list)  # time, priority, accepted

    def __post_init__(self) -> None:
        self._tokens = self.server_rate
        self._chats = itertools.count(1)
        self._responses: deque[tuple[float, int, float]] = deque()

    def run(self, seconds: float, replies: float = 0, bulk: float = 0) -> None:
        """Offer ``replies`` and ``bulk`` messages per second for ``seconds``."""
        for step in range(round(seconds / STEP_S)):
            for priority, rate in ((Priority.REPLY, replies), (Priority.BULK, bulk)):
                count = int((step + 1) * STEP_S * rate) - int(step * STEP_S * rate)
                self.schedule.wake(itertools.islice(self._chats, count), priority)
            self._receive()
            self._send()
            self.now += STEP_S
            self._tokens = min(self.server_rate, self._tokens + self.server_rate * STEP_S)

    def rate(self, start: float, end: float, priority: Priority = Priority.REPLY) -> float:
        """Return the accepted messages per second."""
        return sum(start <= at < end and p is priority and ok for at, p, ok in self.calls) / (end - start)

    def refused_share(self, start: float) -> float:
        outcomes = [ok for at, _, ok in self.calls if at >= start]
        return outcomes.count(False) / len(outcomes)

    def _send(self) -> None:
        while (chat_id := self.schedule.next(self.now)) is not None:
            wait_s = self.wait_s(chat_id, self.now) or (0 if self._tokens >= 1 else 1)
            self._tokens -= not wait_s
            self.calls.append((self.now, self.schedule.priority(chat_id), not wait_s))
            self._responses.append((self.now + ROUND_TRIP_S, chat_id, wait_s))

    def _receive(self) -> None:
        adaptive = self.schedule.overall.adaptive
        while self._responses and self._responses[0][0] <= self.now:
            _, chat_id, wait_s = self._responses.popleft()
            if wait_s:
                self.schedule.hold(chat_id, self.now + wait_s)
                adaptive.refused(chat_id, wait_s, self.now)
            else:
                adaptive.accepted(chat_id, self.now)
            self.schedule.done(chat_id, self.now, spent=True, more=bool(wait_s))


def test_replies_are_not_limited_and_bulk_messages_stay_under_25_a_second() -> None:
    sim = Simulation()
    sim.run(5, replies=500, bulk=100)
    assert sim.rate(1, 5) == pytest.approx(500, rel=0.01)
    assert all(15 < sim.rate(second, second + 1, Priority.BULK) < 25 for second in range(5))


@pytest.mark.slow
@pytest.mark.parametrize(("limit", "offered", "at_least"), [(30, 35, 27), (30, 300, 27), (100, 200, 85)])
def test_the_rate_settles_just_below_the_servers_limit(limit: int, offered: int, at_least: int) -> None:
    sim = Simulation(server_rate=limit)
    sim.run(120, replies=offered)
    assert sim.rate(10, 120) >= at_least
    assert sim.refused_share(10) < 0.02


@pytest.mark.slow
def test_the_limit_is_lifted_when_the_server_stops_refusing() -> None:
    sim = Simulation(server_rate=30)
    sim.run(5, replies=100)
    assert sim.schedule.overall.limit(sim.now) is not None

    sim.server_rate = 1e6
    sim.run(RECOVERY_PERIOD_S + 1, replies=40)
    assert sim.schedule.overall.limit(sim.now) is None


@pytest.mark.slow
@pytest.mark.parametrize(("stuck", "replies"), [({5}, 20), ({5, 6}, 20), ({500, 700, 900, 1100}, 300)])
def test_per_chat_flood_waits_do_not_slow_other_chats(stuck: set[int], replies: int) -> None:
    sim = Simulation(wait_s=lambda chat, _: 1 if chat in stuck else 0)
    sim.run(15, replies=replies)
    assert sim.schedule.overall.adaptive.backoff.until == -math.inf


def test_a_bot_wide_flood_wait_pauses_bulk_messages_until_it_ends() -> None:
    sim = Simulation(wait_s=lambda _, now: math.ceil(12 - now) if 2 <= now < 12 else 0)
    sim.run(16, bulk=30)
    assert sum(not accepted for _, _, accepted in sim.calls) <= 7  # three, and those in flight by then
    assert sim.rate(13, 16, Priority.BULK) > 15


def test_replies_resume_near_their_old_rate_after_a_bot_wide_flood_wait() -> None:
    sim = Simulation(wait_s=lambda _, now: math.ceil(10 - now) if 5 <= now < 10 else 0)
    sim.run(14, replies=300)
    assert sum(6 <= at < 10 for at, _, _ in sim.calls) <= 4 * SAFE_RATE + 3
    assert sim.rate(11, 14) > 240


def test_replies_use_the_whole_limited_rate_before_bulk_messages_get_any() -> None:
    sim = Simulation(server_rate=30)
    sim.run(20, replies=40, bulk=20)
    assert sim.rate(8, 20, Priority.BULK) == 0


def test_the_ceiling_applies_to_all_messages_together() -> None:
    sim = Simulation(schedule=ChatSchedule(Budgets(overall=SendRate.smooth(10))))
    sim.run(10, replies=6, bulk=20)
    assert sim.rate(1, 10) == pytest.approx(6, abs=0.2)
    assert sim.rate(1, 10) + sim.rate(1, 10, Priority.BULK) == pytest.approx(10, abs=0.2)


def test_one_chats_long_wait_does_not_lengthen_a_backoff() -> None:
    adaptive = AdaptiveRate()

    caused = [adaptive.refused(chat_id, wait_s, now=100) for chat_id, wait_s in enumerate((2, 45, 3))]

    assert caused == [False, False, True]
    assert adaptive.backoff.until == 102


def test_backoff_that_ends_last_takes_precedence() -> None:
    adaptive = AdaptiveRate()
    adaptive.adopt(Backoff(40, until=10))
    adaptive.adopt(Backoff(90, until=5))
    assert adaptive.limit(10) == 40
