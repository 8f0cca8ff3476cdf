"""Whose turn it is: the chats with something to be told, in order, each within its own budget, and none in an outage.

Only ids of chats are held, up to a bound; the rest stays in the database until there is room. Times are the
caller's monotonic seconds.

How a notifier behaves, and how fast Telegram may be spoken to, in all and in each chat.

A budget is one number, the time at which its next message is due. Falling behind by up to ``burst`` messages is
allowed, so a quiet chat is answered at once. Whoever wants to send asks when it may.
"""

from __future__ import annotations

import heapq
import random
from collections import OrderedDict
from collections.abc import Callable, Iterable
from dataclasses import dataclass, field

import structlog

from codemojex.background.retry import Retry

log = structlog.get_logger(__name__)


@dataclass(frozen=True, slots=True)
class Rate:
    """A sustained rate and the burst on top of it.

    Attributes:
        per_second: messages a second, > 0.
        burst: messages at once after a quiet time, >= 1. No window of s seconds ever sees more than
            ``burst + s * per_second``.
    """

    per_second: float
    burst: int = 1


@dataclass(frozen=True, slots=True)
class Budgets:
    """Telegram's limits, kept with a little to spare.

    Attributes:
        overall: Telegram allows about 30 a second, of a token; there is room for some that were held up on their way.
        private: about one a second in a chat, short bursts tolerated.
        group: 20 a minute, edits count; 5 at once and one in 4 s stay within it for any minute.
        board_rest_s: how long a group's board is left alone after it was shown.
        at_once: chats written to at the same time.
        shared: other processes may send with the same token.
    """

    overall: Rate = Rate(per_second=25.0, burst=2)
    private: Rate = Rate(per_second=1.0, burst=3)
    group: Rate = Rate(per_second=0.25, burst=5)
    board_rest_s: float = 3.0
    at_once: int = 32
    shared: bool = True

    @classmethod
    def loopback(cls) -> Budgets:
        """For a Telegram on this machine, which keeps no budgets: nobody waits."""
        rate = Rate(per_second=10_000.0, burst=10_000)
        return cls(rate, rate, rate, board_rest_s=0.0, at_once=512, shared=False)

    def of(self, chat_id: int) -> Rate:
        """The rate of one chat; groups and channels have negative ids."""
        return self.private if chat_id > 0 else self.group


@dataclass(slots=True)
class Pace:
    """One budget in use. Times are the caller's monotonic seconds."""

    rate: Rate
    _due: float = field(default=float("-inf"))

    def ready_at(self) -> float:
        """The earliest time at which one more message is within the rate."""
        return self._due - (self.rate.burst - 1) / self.rate.per_second

    def spend(self, now: float) -> None:
        """Count one message sent at ``now``."""
        self._due = max(self._due, now) + 1 / self.rate.per_second

    def refund(self) -> None:
        """Take back a `spend` for which nothing was sent."""
        self._due -= 1 / self.rate.per_second

    def used(self, now: float) -> float:
        """How many messages still weigh on this budget; 0 when it is as good as new."""
        return max(0.0, (self._due - now) * self.rate.per_second)

    def join(self, other: Pace) -> None:
        """What was spent on ``other`` was spent here."""
        self._due = max(self._due, other._due)

    def forgotten_at(self) -> float:
        """When this budget has become as good as new, so that it need not be kept."""
        return self._due


@dataclass(frozen=True, slots=True)
class NotifierOptions:
    """How a notifier behaves.

    Attributes:
        budgets: how fast it may write.
        parallel: turns at once.
        held: ids of chats in memory at most.
        send_limit_s: one send, from connecting to the answer; past it the answer counts as lost.
        abandoned_s: age at which a send without an outcome belongs to nobody any more; well above
            ``send_limit_s``, because the clocks of two machines differ.
        refill_s: pause between looks into the database for chats nobody woke, as while the queue is away.
        grace_s: on `stop`, how long messages in flight may take.
        dice: 0 to 1, for pauses after failures.
        tz: DAILY_TZ, by which the seasons of a game count that ends because its group moved.
    """

    budgets: Budgets = field(default_factory=Budgets)
    parallel: int = 32
    held: int = 10_000
    send_limit_s: float = 8.0
    abandoned_s: float = 15.0
    refill_s: float = 5.0
    grace_s: float = 5.0
    dice: Callable[[], float] = random.random
    tz: str = "UTC"


_FIRST_WAIT_S, _LONGEST_WAIT_S = 1.0, 60.0
_PRUNE_EVERY = 1_024


@dataclass(slots=True)
class _Chat:
    """What has to be remembered of a chat between its turns."""

    pace: Pace
    retry: Retry
    not_before: float = float("-inf")

    def ready_at(self) -> float:
        return max(self.pace.ready_at(), self.not_before)

    def forgotten_at(self) -> float:
        return max(self.pace.forgotten_at(), self.not_before)


@dataclass(slots=True)
class ChatSchedule:
    """Hands out turns: first come, first served among the chats that may be written to.

    Attributes:
        budgets: the rates.
        bound: ids held at most.
        dice: 0 to 1, for pauses after failures.
        overflowed: True when an id did not fit; the database knows it. The caller reads it and clears it.
    """

    budgets: Budgets
    bound: int = 10_000
    dice: Callable[[], float] = random.random
    overflowed: bool = False
    _ready: OrderedDict[int, None] = field(default_factory=OrderedDict)
    _later: dict[int, float] = field(default_factory=dict)
    _revisits: set[int] = field(default_factory=set)  # of those later ones, whom a wake brings forward
    _times: list[tuple[float, int]] = field(default_factory=list)
    _busy: set[int] = field(default_factory=set)
    _again: set[int] = field(default_factory=set)
    _chats: dict[int, _Chat] = field(default_factory=dict)
    _overall: Pace = field(init=False)
    _prune_at: int = _PRUNE_EVERY

    def __post_init__(self) -> None:
        self._overall = Pace(self.budgets.overall)

    def wake(self, chat_ids: Iterable[int]) -> None:
        """These chats have something to be told. Repeating it costs nothing."""
        for chat_id in chat_ids:
            if chat_id in self._busy:
                self._again.add(chat_id)
            elif chat_id in self._revisits:
                self._revisits.discard(chat_id)
                del self._later[chat_id]
                self._ready[chat_id] = None
            elif chat_id in self._later or chat_id in self._ready:
                continue
            elif self.waiting() >= self.bound:
                self.overflowed = True
            else:
                self._ready[chat_id] = None

    def waiting(self) -> int:
        """How many chats have, or may have, something to be told."""
        return len(self._ready) + len(self._later) + len(self._busy)

    def next(self, now: float) -> int | None:
        """The chat whose turn it is, its message already counted; None while nobody may be written to."""
        self._bring_due(now)
        while self._ready and self._overall.ready_at() <= now:
            chat_id = next(iter(self._ready))
            del self._ready[chat_id]
            chat = self._chat(chat_id)
            if chat.ready_at() > now:
                self._postpone(chat_id, chat.ready_at())
                continue
            chat.pace.spend(now)
            self._overall.spend(now)
            self._busy.add(chat_id)
            return chat_id
        return None

    def next_at(self) -> float | None:
        """When `next` may have a chat again, or None when that takes a `wake` or a `done`."""
        times = [self._times[0][0]] if self._times else []
        if self._ready:
            times.append(self._overall.ready_at())
        return min(times, default=None)

    def done(
        self, chat_id: int, now: float, *, spent: bool, more: bool, again_at: float | None = None
    ) -> None:
        """The turn of a chat is over.

        Args:
            spent: whether a request went to Telegram; one that did not is given back to the budgets.
            more: whether the chat still has something to be told.
            again_at: when it will have something to be told although nobody wakes it, None: never.
        """
        self._busy.discard(chat_id)
        if not spent:
            self._chat(chat_id).pace.refund()
            self._overall.refund()
        if more or chat_id in self._again:
            self._again.discard(chat_id)
            self._ready[chat_id] = None
        elif again_at is not None:
            self._postpone(chat_id, again_at)
            self._revisits.add(chat_id)
        self._prune(now)

    def hold(self, chat_id: int, until: float) -> None:
        """Nothing goes to this chat before ``until``."""
        chat = self._chat(chat_id)
        chat.not_before = max(chat.not_before, until)

    def back_off(self, chat_id: int, now: float) -> None:
        """A send failed for reasons of its own: wait longer each time."""
        chat = self._chat(chat_id)
        self.hold(chat_id, now + chat.retry.next_s())

    def well(self, chat_id: int) -> None:
        """A send got an answer: the next failure starts small again."""
        self._chat(chat_id).retry.succeeded()

    def move(self, old: int, new: int, now: float) -> None:
        """A chat has got another id: what it was sent counts there, and it has its turn under it.

        One that moves on and on without ever taking a message waits longer each time.
        """
        was, becomes = self._chat(old), self._chat(new)
        becomes.pace.join(was.pace)
        becomes.not_before = max(becomes.not_before, was.not_before)
        becomes.retry.failures = max(becomes.retry.failures, was.retry.failures)
        if becomes.retry.failures:
            self.back_off(new, now)
        else:
            becomes.retry.failures = 1
        self.wake([new])

    def spare(self, chat_id: int, now: float) -> bool:
        """Count one request more to a chat, if nobody will miss it: it is quiet there and nobody waits."""
        chat = self._chat(chat_id)
        quiet = chat.ready_at() <= now and chat.pace.used(now) <= 1.0
        if not quiet or self._ready or self._overall.ready_at() > now:
            return False
        chat.pace.spend(now)
        self._overall.spend(now)
        return True

    def _chat(self, chat_id: int) -> _Chat:
        found = self._chats.get(chat_id)
        if found is None:
            found = self._chats[chat_id] = _Chat(Pace(self.budgets.of(chat_id)), retry(self.dice))
        return found

    def _postpone(self, chat_id: int, until: float) -> None:
        self._later[chat_id] = until
        heapq.heappush(self._times, (until, chat_id))

    def _bring_due(self, now: float) -> None:
        while self._times and self._times[0][0] <= now:
            at, chat_id = heapq.heappop(self._times)
            if self._later.get(chat_id) == at:  # not brought forward meanwhile
                del self._later[chat_id]
                self._revisits.discard(chat_id)
                self._ready[chat_id] = None

    def _prune(self, now: float) -> None:
        """Forget chats whose budgets are as good as new, now and then."""
        if len(self._chats) < self._prune_at:
            return
        for chat_id in [id for id, chat in self._chats.items() if self._forgettable(id, chat, now)]:
            del self._chats[chat_id]
        self._prune_at = 2 * len(self._chats) + _PRUNE_EVERY

    def _forgettable(self, chat_id: int, chat: _Chat, now: float) -> bool:
        return chat_id not in self._busy and not chat.retry.failures and chat.forgotten_at() <= now


def retry(dice: Callable[[], float]) -> Retry:
    """How long one waits who writes to Telegram: a second after the first failure, a minute at most."""
    return Retry(_FIRST_WAIT_S, _LONGEST_WAIT_S, dice)


class Outage:
    """Failures in a row of a server that everybody needs: its beginning and its end are logged, once each.

    Times are the caller's monotonic seconds.

    Args:
        server: its name in the log.
        dice: 0 to 1, for the pauses.

    Attributes:
        since: when it began; None where there is none.
        over_at: when to try again.
    """

    def __init__(self, server: str, dice: Callable[[], float] = random.random) -> None:
        self.since: float | None = None
        self.over_at = float("-inf")
        self._server = server
        self._retry = retry(dice)
        self._doubted = False

    @property
    def on(self) -> bool:
        """True from the first failure or doubt to the next success."""
        return self._doubted or self._retry.failures > 0

    def doubt(self) -> None:
        """It may not answer any more: whoever is next finds out, alone and at once."""
        self._doubted = True

    def failed(self, now: float, reason: str) -> None:
        """It did not answer: wait longer each time. What was under way when the wait began adds nothing."""
        if now < self.over_at:
            return
        if not self._retry.failures:
            self.since = now
            log.warning(f"{self._server} does not answer; what is to be told waits", reason=reason)
        self.over_at = now + self._retry.next_s()

    def answered(self) -> None:
        """It answered."""
        if self._retry.failures:
            log.info(f"{self._server} answers again")
        self._doubted = False
        self._retry.succeeded()
        self.since, self.over_at = None, float("-inf")
