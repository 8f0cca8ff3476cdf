"""`PendingCalls`: holds a buffer's calls until they have landed, and sends them on the producer's thread."""

from __future__ import annotations

import asyncio
import logging
import os
from _thread import RLock  # gevent does not patch this lock, so code that holds it must not yield
from collections import deque
from collections.abc import Callable
from contextvars import Context
from functools import partial
from typing import Any, TypeAlias

from ...errors import Closed, EmqError, NotLanded, NotSent, Uncertain, reason_of
from ...support.interrupts import reraise_if_interrupt
from ...sync import Producer
from ...sync.loop_thread import CLOSED_MESSAGE, LoopThread
from ..call import Call
from .burst import Burst, cause_text

MAX_CALLS, MAX_BYTES = 2_000, 16 << 20
"""A buffer is full once it holds this much. That is two bursts, so one can fill while the other is being sent."""

BURST_CALLS, BURST_BYTES = MAX_CALLS // 2, MAX_BYTES // 2

INTERRUPTED_WAIT_S = 1.0
"""How long sending continues after Ctrl-C, a cancellation, or the start of the interpreter's exit."""

Goal: TypeAlias = Callable[[], bool]
"""Returns whether a caller can stop waiting."""

log: logging.Logger = logging.getLogger("emq.sending")


class PendingCalls:
    """The calls of a buffer that have not landed, in order. Any thread may use the public methods, and none blocks.

    While there are calls, a task on the producer's thread sends them, one burst at a time. The first burst that does
    not land stops the buffer for good, so that no later call overtakes it.

    Args:
        within_s: the time limit of each burst.
    """

    def __init__(self, producer: Producer, within_s: float | None) -> None:
        self._producer = producer
        self._within_s = within_s
        self._pid = os.getpid()
        self._lock = RLock()
        self._calls_and_sizes: deque[tuple[Call[Any], int]] = deque()
        self._bytes = 0
        self._landed_count = 0
        self._waiters: list[tuple[Goal, Callable[[], object]]] = []
        self._is_closed = False
        self._failure: BaseException | None = None
        # These three are set only while calls are being sent, except that a failed burst is kept.
        self._thread: LoopThread | None = None
        self._sending: asyncio.Task[None] | None = None
        self._burst: Burst | None = None
        self._burst_count = 0

    @property
    def count(self) -> int:
        """The number of calls that are not known to have landed."""
        return len(self._calls_and_sizes)

    @property
    def is_inherited(self) -> bool:
        """Whether this process is a fork of the one that holds the calls."""
        return os.getpid() != self._pid

    @property
    def is_sending_thread(self) -> bool:
        """Whether the caller is running in the thread that is sending the calls."""
        return (thread := self._thread) is not None and thread.is_current

    def add(self, call: Call[Any]) -> bool:
        """Take a call, and return whether the buffer is full now.

        Raises:
            Closed: the block has ended, or belongs to a parent process.
            NotLanded: the buffer has stopped. The error's calls end with this one.
        """
        self._require_own_process()
        size = call.size()
        with self._lock:
            if self._failure is not None:
                raise self._error(self._failure, call)
            if self._is_closed:
                raise Closed("this buffer's block has ended; add calls inside `with app.buffer() as buffer:`")
            self._calls_and_sizes.append((call, size))
            self._bytes += size
        if self._thread is None:
            self._ensure_sending()
            self.raise_if_stopped()
        return not self.has_room()

    def close(self) -> None:
        """Refuse further calls."""
        with self._lock:
            self._is_closed = True

    def has_room(self) -> bool:
        """Return whether the buffer holds less than its limits. This is a `Goal`."""
        return len(self._calls_and_sizes) < MAX_CALLS and self._bytes < MAX_BYTES

    def flush_goal(self) -> Goal:
        """Return a goal that is met once the calls that were added so far have landed."""
        self._require_own_process()
        with self._lock:
            added_count = self._landed_count + len(self._calls_and_sizes)
        return lambda: self._landed_count >= added_count

    def notify(self, goal: Goal, wake: Callable[[], object]) -> None:
        """Call ``wake`` once, from any thread, as soon as the goal is met or the buffer has stopped."""
        # Ctrl-C may have interrupted `add` after it took a call, but before it started the task.
        self._ensure_sending()
        with self._lock:
            if self._failure is None and not goal():
                self._waiters.append((goal, wake))
                return
        wake()

    def raise_if_stopped(self) -> None:
        """Raise `emq.NotLanded` if the buffer has stopped."""
        if self._failure is not None:
            raise self._error(self._failure)

    def has_raised(self, error: BaseException | None) -> bool:
        """Return whether this is a `emq.NotLanded` of this buffer."""
        return isinstance(error, NotLanded) and self._failure is not None and error.__cause__ is self._failure

    def give_up_soon(self) -> None:
        """Stop the buffer unless its calls land within `INTERRUPTED_WAIT_S`."""
        self._ensure_sending()
        if (thread := self._thread) is not None:
            # If the thread is closing, it ignores this callback, but then it awaits `_finish_soon`.
            thread.call_soon(self._cancel_soon)

    def _require_own_process(self) -> None:
        if os.getpid() != self._pid:
            raise Closed("this buffer belongs to the parent process; call app.buffer() after the fork")

    def _ensure_sending(self) -> None:
        if self._thread is not None or self._failure is not None or not self._calls_and_sizes:
            return
        try:
            # The thread is looked up each time, because a test can change the producer's server.
            thread = self._producer.line()
            with self._lock:
                if self._thread is None and self._failure is None:
                    if not thread.call_soon(partial(self._start, thread)):
                        raise Closed(CLOSED_MESSAGE)
                    self._thread = thread
        except (EmqError, OSError, RuntimeError) as error:
            reraise_if_interrupt(error)
            self._stop(error)

    def _start(self, thread: LoopThread) -> None:
        with self._lock:
            if self._sending is not None or self._failure is not None:
                return
            # The task outlives the `add` that started it, so it must not hold that caller's context.
            self._thread, self._sending = thread, asyncio.create_task(self._send(thread), context=Context())
        thread.before_close.append(self._finish_soon)

    async def _send(self, thread: LoopThread) -> None:
        try:
            while burst := self._next_burst(thread):
                await burst.land(self._within_s)
                self._drop_burst()
        except asyncio.CancelledError:
            self._stop(EmqError("the program was interrupted or is exiting"))
        except Exception as error:
            self._stop(error)
        finally:
            thread.before_close.remove(self._finish_soon)

    def _next_burst(self, thread: LoopThread) -> Burst | None:
        """Begin a burst with the oldest calls. If there are none, note that the task is ending, and return ``None``."""
        calls, room = list[Call[Any]](), BURST_BYTES
        with self._lock:
            for call, size in self._calls_and_sizes:
                room -= size
                if calls and (room < 0 or len(calls) == BURST_CALLS):
                    break
                calls.append(call)
            if not calls:
                self._thread, self._sending, self._bytes = None, None, 0
                return None
            self._burst, self._burst_count = Burst(calls, thread.conn), len(calls)
            return self._burst

    def _drop_burst(self) -> None:
        with self._lock:
            self._bytes -= sum([self._calls_and_sizes.popleft()[1] for _ in range(self._burst_count)])
            self._landed_count += self._burst_count
            self._burst, self._burst_count = None, 0
        self._wake_waiters()

    def _cancel_soon(self) -> None:
        if self._sending is not None:
            asyncio.get_running_loop().call_later(INTERRUPTED_WAIT_S, self._sending.cancel)

    async def _finish_soon(self, _: LoopThread) -> None:
        if (sending := self._sending) is not None:
            self._cancel_soon()
            await asyncio.wait([sending])

    def _stop(self, failure: BaseException) -> None:
        with self._lock:
            if self._failure is not None:
                return
            self._failure, self._thread, self._sending = failure, None, None
        error = self._error(failure)
        log.error(
            "a buffer has stopped, and %d of its calls are not known to have landed: %s",
            len(error.calls),
            self._reason(failure),
            extra={"event_key": "emq.buffer.not_landed"},
        )
        self._wake_waiters()

    def _wake_waiters(self) -> None:
        with self._lock:
            ready = [waiter for waiter in self._waiters if self._failure is not None or waiter[0]()]
            self._waiters = [waiter for waiter in self._waiters if waiter not in ready]
        for _, wake in ready:
            wake()

    def _reason(self, failure: BaseException) -> str:
        if isinstance(failure, NotSent | Uncertain) and failure.__cause__ and self._burst and self._within_s:
            last_error = cause_text(failure.__cause__)
            return (
                f"a burst timed out after {self._within_s:g} s, and its last attempt reported: {last_error}"
            )
        return reason_of(failure)

    def _error(self, failure: BaseException, *later_calls: Call[Any]) -> NotLanded:
        """Return the error of a stopped buffer, whose calls no longer change."""
        burst, unsent_calls = self._burst, [call for call, _ in self._calls_and_sizes][self._burst_count :]
        calls = [*(burst.remaining_calls if burst else ()), *unsent_calls, *later_calls]
        refusals = burst.refusals if burst else {}
        error = NotLanded(
            self._reason(failure),
            calls,
            refused={call.id: refusals[call.id] for call in calls if call.id in refusals},
            uncertain=burst.uncertain_ids if burst else frozenset(),
        )
        error.__cause__ = failure
        return error
