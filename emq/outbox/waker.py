"""Tells the workers that a transaction may have committed rows to the outbox table. This signal is called a *wake*.

A wake only reduces latency: without it, the workers find the rows at their next poll of the table. A wake is sent from
a commit hook, which can run even if the commit then fails. The hook must therefore never send the job itself.
"""

from __future__ import annotations

import asyncio
import contextlib
from collections.abc import Iterable
from weakref import WeakKeyDictionary

from ..errors import EmqError
from ..ids import unix_ms
from ..keys import wake_key
from ..support.background import start_task
from ..support.interrupts import reraise_if_interrupt
from ..sync import Producer
from ..sync.loop_thread import LoopThread

PAUSE_S = 0.01
"""After sending a wake, the producer pauses this long. All commits during the pause share the next wake."""

RETRY_AFTER_S = 1.0

CLOSE_TIMEOUT_S = 1.0
"""How long a closing producer, or an exiting process, tries to send its last wakes."""

# A wake is a token in a list on the server, which a relay removes. While the token is still there, the health checks
# know that rows may be waiting, so it lives for a week.
_TOKEN_TTL_MS = 7 * 86_400_000


class _Waker:
    """The wakes that a producer's thread has yet to send."""

    def __init__(self, thread: LoopThread) -> None:
        self.queues: set[str] = set()
        self.task: asyncio.Task[None] | None = None
        self._sending: list[str] = []
        thread.before_close.append(self._send_last)

    def start(self, thread: LoopThread, delay_s: float) -> None:
        if delay_s:
            asyncio.get_running_loop().call_later(delay_s, self.start, thread, 0)
        elif self.task is None and self.queues:
            self.task = start_task(self._send(thread))

    async def _send(self, thread: LoopThread) -> None:
        try:
            while self.queues:
                self._sending = [self.queues.pop() for _ in range(len(self.queues))]
                is_sent = await _push_tokens(thread, self._sending)
                self._sending = []
                await asyncio.sleep(PAUSE_S if is_sent else RETRY_AFTER_S)
        finally:
            self.task = None
        # Another thread may have added a queue just before `self.task` was cleared. That thread saw a running task and
        # started no new one, so check again for queues that need a wake.
        self.start(thread, 0)

    async def _send_last(self, thread: LoopThread) -> None:
        if queues := self.queues.union(self._sending):
            with contextlib.suppress(TimeoutError):
                async with asyncio.timeout(CLOSE_TIMEOUT_S):
                    await _push_tokens(thread, queues)


async def _push_tokens(thread: LoopThread, queues: Iterable[str]) -> bool:
    """Push a wake token for each queue, and return whether the server answered.

    A queue keeps only its oldest token, whose value is the time of the earliest wake that no relay has taken.
    """
    steps = (("RPUSH", unix_ms()), ("LTRIM", 0, 0), ("PEXPIRE", _TOKEN_TTL_MS))
    try:
        conn = await thread.conn()
        await conn.pipeline([(verb, wake_key(queue), *args) for queue in queues for verb, *args in steps])
    except EmqError:
        return False
    return True


_wakers: WeakKeyDictionary[LoopThread, _Waker] = WeakKeyDictionary()


def wake(producer: Producer, queues: Iterable[str], delay_s: float = 0) -> None:
    """Ask the producer's background thread to wake a relay for these queues. This neither waits nor raises."""
    try:
        thread = producer.line()
        waker = _wakers.get(thread) or _wakers.setdefault(thread, _Waker(thread))
        new_queues = set(queues) - waker.queues
        waker.queues |= new_queues
        # Signalling the background thread slows down the caller's commit, so it is skipped in two cases. If the sending
        # task is running, that task picks up the new queues by itself. If this wake is delayed, and all its queues
        # already have a wake pending, there is nothing to add. An immediate wake is scheduled even for such queues,
        # because it must not wait for a pending wake that is delayed.
        if waker.task is None and (new_queues or not delay_s):
            thread.call_soon(lambda: waker.start(thread, delay_s))
    except Exception as error:
        # The process is exiting, or cannot get another thread or file descriptor. The wake can be skipped, because
        # the relay's next poll finds the rows.
        reraise_if_interrupt(error)
