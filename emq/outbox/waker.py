"""Tells the workers that a transaction may have committed rows.

This only saves them the wait for their next poll. A commit hook does not prove a commit, so it must never send a job.
"""

from __future__ import annotations

import asyncio
import contextlib
from collections.abc import Iterable
from weakref import WeakKeyDictionary

from ..connection.loop_thread import LoopThread
from ..errors import EmqError
from ..ids import unix_ms
from ..keys import wake_key
from ..support.background import start_task
from ..support.interrupts import reraise_if_interrupt
from ..sync import Producer

PAUSE_S = 0.01
"""The commits that follow a wake within this time share the next one."""

RETRY_AFTER_S = 1.0

CLOSE_TIMEOUT_S = 1.0
"""How long a closing producer, or an exiting process, tries to send its last wakes."""

_TOKEN_TTL_MS = 7 * 86_400_000  # a token that no relay takes shows that rows may be waiting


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
        self.start(thread, 0)  # another thread may have added a queue just before the task was cleared

    async def _send_last(self, thread: LoopThread) -> None:
        if queues := self.queues.union(self._sending):
            with contextlib.suppress(TimeoutError):
                async with asyncio.timeout(CLOSE_TIMEOUT_S):
                    await _push_tokens(thread, queues)


async def _push_tokens(thread: LoopThread, queues: Iterable[str]) -> bool:
    """Leave each queue one token, with the time of its earliest wake. Return whether the server has answered."""
    steps = (("RPUSH", unix_ms()), ("LTRIM", 0, 0), ("PEXPIRE", _TOKEN_TTL_MS))
    try:
        conn = await thread.conn()
        await conn.pipeline([(verb, wake_key(queue), *args) for queue in queues for verb, *args in steps])
    except EmqError:
        return False
    return True


_wakers: WeakKeyDictionary[LoopThread, _Waker] = WeakKeyDictionary()


def wake(producer: Producer, queues: Iterable[str], delay_s: float = 0) -> None:
    """Wake a relay from the producer's thread. This neither waits nor raises."""
    try:
        thread = producer.line()
        waker = _wakers.get(thread) or _wakers.setdefault(thread, _Waker(thread))
        new_queues = set(queues) - waker.queues
        waker.queues |= new_queues
        # A running task finds the queues itself, and a switch of threads would slow the caller's commits.
        if waker.task is None and (new_queues or not delay_s):  # an immediate wake overtakes a delayed one
            thread.call_soon(lambda: waker.start(thread, delay_s))
    except Exception as error:  # the process is exiting, or has no thread or file descriptor to spare
        reraise_if_interrupt(error)
