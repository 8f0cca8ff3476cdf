"""The context manager that `emq.App.buffer` returns, and the buffers that it yields."""

from __future__ import annotations

import asyncio
from collections.abc import Awaitable, Generator
from types import TracebackType
from typing import TYPE_CHECKING, Any

from ...connection import greenlets
from ...errors import Closed, EmqError
from ...integration import check_send
from ...support.background import call_on
from ...sync.loop_thread import OWN_THREAD_MESSAGE
from ..call import require_direct_call
from ..celery_hints import getattr_with
from ..context import AppContext
from ..prepared import PreparedCall
from .pending import Goal, PendingCalls


class SyncBuffer:
    """Takes prepared calls, and sends them in the background. ``with app.buffer()`` yields one.

    Threads may share it. See `App.buffer`.
    """

    def __init__(self, context: AppContext, pending: PendingCalls) -> None:
        self._context = context
        self._pending = pending

    def __repr__(self) -> str:
        return f"<SyncBuffer with {self._pending.count:,} unconfirmed calls>"

    def add(self, call: PreparedCall[Any]) -> None:
        """Take a call from ``task.prepare(...)``. Block while the buffer holds 2,000 calls or 16 MiB of payloads.

        The call is sent with the next burst, which starts at once if none is in flight. It is known to be on the
        server only after a `flush`, or after the block has ended.

        Raises:
            NotLanded: the buffer has stopped. The error's ``calls`` include this one.
            MalformedArgument: this is not a prepared call of the buffer's app, or it has a ``transaction``.
            Closed: the block has ended, or this process was forked inside it.
        """
        call = require_direct_call(self._context, call, "a buffer")
        check_send(call.route.task.name)
        if self._pending.add(call):
            _block(self._pending, self._pending.has_room)
            self._pending.raise_if_stopped()

    def flush(self) -> None:
        """Block until every call that was added so far is on the server. Acknowledge the calls' source after this.

        Raises:
            NotLanded: the buffer has stopped.
            Closed: this process was forked inside the block.
        """
        _block(self._pending, self._pending.flush_goal())
        self._pending.raise_if_stopped()


class Buffer:
    """Like `SyncBuffer`, without blocking the event loop. ``async with app.buffer()`` yields one."""

    def __init__(self, context: AppContext, pending: PendingCalls) -> None:
        self._context = context
        self._pending = pending

    def __repr__(self) -> str:
        return f"<Buffer with {self._pending.count:,} unconfirmed calls>"

    def add(self, call: PreparedCall[Any]) -> Awaitable[None]:
        """Take a call, as `SyncBuffer.add` does. Await the result, which waits while the buffer is full.

        The call is taken before the result is awaited, so a forgotten or cancelled ``await`` does not lose it.
        """
        call = require_direct_call(self._context, call, "a buffer")
        return _Room(self._pending) if self._pending.add(call) else _HAS_ROOM

    async def flush(self) -> None:
        """Wait until every call that was added so far is on the server; see `SyncBuffer.flush`."""
        await _wait(self._pending, self._pending.flush_goal())
        self._pending.raise_if_stopped()


class BufferBlock:
    """What `App.buffer` returns. It has no ``add``, because only the end of a block ensures that the calls land."""

    def __init__(self, context: AppContext, pending: PendingCalls) -> None:
        self._context = context
        self._pending = pending
        self._was_entered = False

    if not TYPE_CHECKING:
        __getattr__ = getattr_with(
            {
                name: f"write `with app.buffer() as buffer:`, and call buffer.{name}"
                for name in ("add", "flush")
            }
        )

    def __enter__(self) -> SyncBuffer:
        self._enter_once()
        return SyncBuffer(self._context, self._pending)

    async def __aenter__(self) -> Buffer:
        self._enter_once()
        return Buffer(self._context, self._pending)

    def __exit__(
        self, kind: type[BaseException] | None, error: BaseException | None, trace: TracebackType | None
    ) -> None:
        if (goal := self._close()) is None:
            return
        try:
            if not _is_interruption(error):
                _block(self._pending, goal)
        finally:
            if not goal():
                self._pending.give_up_soon()
                _block(self._pending, goal)
        self._report(error)

    async def __aexit__(
        self, kind: type[BaseException] | None, error: BaseException | None, trace: TracebackType | None
    ) -> None:
        if (goal := self._close()) is None:
            return
        try:
            if not _is_interruption(error):
                await _wait(self._pending, goal)
        finally:
            if not goal():
                self._pending.give_up_soon()
                await _wait(self._pending, goal)
        self._report(error)

    def _enter_once(self) -> None:
        if self._was_entered:
            raise Closed("a buffer serves only one block; call app.buffer() for each")
        self._was_entered = True

    def _close(self) -> Goal | None:
        """Refuse further calls, and return the goal of the last flush. A forked child has nothing to flush."""
        if self._pending.is_inherited:
            return None
        self._pending.close()
        return self._pending.flush_goal()

    def _report(self, error: BaseException | None) -> None:
        """Raise `emq.NotLanded` if the buffer has stopped, unless the block's own ``error`` must propagate."""
        if not _is_interruption(error) and not self._pending.has_raised(error):
            self._pending.raise_if_stopped()


class _Room:
    """Waits for room in a buffer. Unlike a coroutine, it costs little and causes no warning if it is not awaited."""

    def __init__(self, full_buffer: PendingCalls | None) -> None:
        self._pending = full_buffer

    def __await__(self) -> Generator[Any, None, None]:
        if self._pending is not None:
            yield from _wait(self._pending, self._pending.has_room).__await__()
            self._pending.raise_if_stopped()


_HAS_ROOM = _Room(None)


def _is_interruption(error: BaseException | None) -> bool:
    """Return whether an error asks the program to stop at once, as Ctrl-C and the cancellation of a task do."""
    if isinstance(error, BaseExceptionGroup):
        return any(map(_is_interruption, error.exceptions))
    return not isinstance(error, Exception | SystemExit | GeneratorExit | None)


def _block(pending: PendingCalls, goal: Goal) -> None:
    """Block this thread or greenlet until the goal is met or the buffer has stopped."""
    if pending.is_sending_thread:
        raise EmqError(OWN_THREAD_MESSAGE)
    signal = greenlets.new_signal()
    pending.notify(goal, signal.set)
    signal.wait()


async def _wait(pending: PendingCalls, goal: Goal) -> None:
    """Like `_block`, on an event loop."""
    loop, event = asyncio.get_running_loop(), asyncio.Event()
    pending.notify(goal, lambda: call_on(loop, event.set))
    await event.wait()
