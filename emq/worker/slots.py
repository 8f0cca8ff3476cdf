"""Concurrency slots, and the threads that handlers start in them.

``asyncio.to_thread`` uses the event loop's default executor, which may have fewer threads than the worker has slots.
Jobs would then wait for a thread, and could time out while they wait. Replacing that executor would affect the
application that the worker runs in. The worker therefore wraps ``loop.run_in_executor`` instead, and sends only the
calls that its handlers make to its own threads.
"""

from __future__ import annotations

import asyncio
import contextlib
import decimal
import itertools
import sys
import threading
import time
import traceback
import types
from collections.abc import Awaitable, Callable, Generator, Iterator, Sequence
from concurrent.futures import Executor
from contextvars import ContextVar, copy_context
from functools import partial
from typing import Any, Protocol, TypeVar

from ..results import Claim
from .threads import JobThreads

T = TypeVar("T")

_current_slot: ContextVar[Slot | None] = ContextVar("emq_slot", default=None)
_slot_by_task: dict[asyncio.Task[Any], Slot] = {}
_slot_by_thread_id: dict[int, Slot] = {}


class RunningCall(Protocol):
    """What a handler's middleware can learn about its call; see `emq.worker.claiming.call.Call`."""

    @property
    def claim(self) -> Claim: ...

    @property
    def may_split(self) -> bool: ...

    @property
    def part(self) -> Sequence[object]: ...

    def decline(self) -> None: ...


class Slot:
    """One unit of a worker's concurrency. It is occupied until its task and all of its threads have finished.

    Attributes:
        threads: the number of blocking calls that its handler has passed to threads, and that have not ended.
        resumed_at: the latest time at which the slot's task is known to have yielded to the event loop, in seconds of
            ``time.monotonic()``.
        call: the slot's latest call.
        is_driven: whether the coroutine of that call is running in the slot's thread; see `emq.worker.running.driver`.
    """

    __slots__ = (
        "after_threads",
        "call",
        "is_driven",
        "on_start",
        "open",
        "pool",
        "resumed_at",
        "task",
        "threads",
    )

    task: asyncio.Task[None]
    call: RunningCall
    on_start: Callable[[Slot, Awaitable[bool]], Awaitable[object]]

    def __init__(self, pool: SlotPool) -> None:
        self.pool: SlotPool = pool
        self.open: bool = True
        self.is_driven: bool = False
        self.threads: int = 0
        self.after_threads: tuple[Callable[[], None], ...] = ()
        self.resumed_at: float = 0.0

    @property
    def is_running(self) -> bool:
        """Whether the slot's task or one of its threads has not finished."""
        return bool(self.threads) or not self.task.done()

    def enter(self) -> None:
        """Make this the slot of the current task and of the tasks that it creates."""
        _current_slot.set(self)
        _slot_by_task[self.task] = self
        self.resumed_at = time.monotonic()

    def format_thread_stacks(self) -> str:
        """Format the current stack of each of the slot's threads, without the thread pool's frames."""
        lines: list[str] = []
        for thread_id, innermost in sys._current_frames().items():
            if _slot_by_thread_id.get(thread_id) is self:
                frames = itertools.takewhile(
                    lambda entry: entry[0].f_code not in (_run_in_slot.__code__, run_blocking.__code__),
                    traceback.walk_stack(innermost),
                )
                lines += ["In its thread:\n", *traceback.StackSummary.extract(reversed([*frames])).format()]
        return "".join(lines)


def _run_in_slot(
    slot: Slot, decimal_context: decimal.Context, function: Callable[..., Any], *args: Any
) -> Any:
    # Unlike `to_thread`, `run_in_executor` passes on no context variables. Without this, the function would get the
    # decimal context that an earlier job left in this thread.
    decimal.setcontext(decimal_context)
    _slot_by_thread_id[threading.get_ident()] = slot
    try:
        return function(*args)
    finally:
        del _slot_by_thread_id[threading.get_ident()]


def has_busy_threads() -> bool:
    """Return whether a thread of this process is running a handler's code."""
    return bool(_slot_by_thread_id)


def current_slot() -> Slot | None:
    """Return the slot of the job that the caller belongs to."""
    return _current_slot.get()


def current_call() -> RunningCall | None:
    """Return the handler call that the caller belongs to."""
    slot = _current_slot.get()
    return None if slot is None else slot.call


def current_claim() -> Claim | None:
    """Return the running job as the server sent it, before any middleware saw it."""
    slot = _current_slot.get()
    return None if slot is None else slot.call.claim


def start_with(first_checkpoint: Awaitable[bool]) -> Awaitable[object]:
    """Let the running job's first checkpoint also mark the job as started on the server, which saves a round trip.

    Args:
        first_checkpoint: an awaitable that sends the checkpoint, and returns whether the server stored it. If the
            checkpoint was not stored, the worker marks the job with a separate request.

    Raises:
        Later: the job has a single attempt, and could not be marked as started.
    """
    slot = _current_slot.get()
    return first_checkpoint if slot is None else slot.on_start(slot, first_checkpoint)


async def run_blocking(function: Callable[..., T], *args: Any) -> T:
    """Return the result of a blocking function, which runs in the job's thread and in a copy of its context."""
    slot = _current_slot.get()
    if slot is None or not _is_driving(slot):
        return await asyncio.get_running_loop().run_in_executor(None, copy_context().run, function, *args)
    try:
        return copy_context().run(function, *args)
    except BaseException:
        # A signal may have caused the failure, and only the loop is certain to have noticed that signal by now.
        if not slot.task.cancelling():
            await on_loop()
        raise
    finally:
        if slot.task.cancelling():
            raise asyncio.CancelledError


@types.coroutine
def on_loop() -> Generator[None, None, None]:
    """Move the rest of the job to the event loop, if it is in a thread. Await this before anything suspends."""
    if (slot := _current_slot.get()) is not None and _is_driving(slot):
        yield


def is_cancelled() -> bool:
    """Return whether the worker has cancelled the job that the caller belongs to."""
    slot = _current_slot.get()
    return slot is not None and bool(slot.task.cancelling())


def _is_driving(slot: Slot) -> bool:
    """Return whether the calling thread is the one that steps the slot's coroutine."""
    return slot.is_driven and _slot_by_thread_id.get(threading.get_ident()) is slot


def after_threads(callback: Callable[[], None]) -> None:
    """Call ``callback`` once no thread is running a blocking call of the current job, which may be at once."""
    if (slot := _current_slot.get()) is not None and slot.threads > _is_driving(slot):
        slot.after_threads = (*slot.after_threads, callback)
    else:
        callback()


def slot_for_task(task: asyncio.Task[Any]) -> Slot | None:
    """Return the slot that a task belongs to. For tasks that a handler creates, this needs Python 3.12 or later."""
    if task not in _slot_by_task and hasattr(task, "get_context"):
        slot: Slot | None = task.get_context().get(_current_slot)
        return slot
    return _slot_by_task.get(task)


class SlotPool:
    """The slots of one worker, with a thread for each.

    Args:
        queue: the name of the worker's queue.
        size: the worker's concurrency.
        on_free: called when a slot becomes free.
    """

    def __init__(self, queue: str, size: int, on_free: Callable[[], None]) -> None:
        self.queue = queue
        self.size = size
        self._decimal_context = decimal.Context()
        self._on_free = on_free
        self._occupied_slots: set[Slot] = set()
        self._threads = JobThreads(size)

    @property
    def free(self) -> int:
        """The number of free slots."""
        return self.size - len(self._occupied_slots)

    @property
    def has_waiting_work(self) -> bool:
        """Whether a slot is waiting for a thread to wake up. Thread-safe."""
        return self._threads.has_waiting_work

    def renew_decimal_context(self) -> None:
        """Give the call that is about to start a copy of the decimal context that the worker's startup left.

        A decimal context is changed in place, so a copy of the context variables does not isolate it.
        """
        decimal.setcontext(self._decimal_context.copy())

    def take(self) -> Slot:
        """Occupy a slot."""
        slot = Slot(self)
        self._occupied_slots.add(slot)
        return slot

    def close(self, slot: Slot) -> None:
        """Close a slot whose task has finished or was abandoned. The slot becomes free once its threads have ended."""
        slot.open = False
        _slot_by_task.pop(slot.task, None)
        self._free_if_unused(slot)

    def submit(self, slot: Slot, function: Callable[..., Any], *args: Any) -> asyncio.Future[Any]:
        """Run a function in a thread. ``slot`` stays occupied at least until the function has ended."""
        call = partial(_run_in_slot, slot, decimal.getcontext(), function, *args)
        future = self._threads.submit(call, partial(self._on_thread_done, slot), is_extra=slot.threads > 0)
        slot.threads += 1
        return future

    @contextlib.contextmanager
    def serving(self) -> Iterator[None]:
        """Record the decimal context, and route handlers' ``run_in_executor`` calls to this pool.

        Enter the block after the lifespan has started. Exiting it does not wait for the threads.
        """
        # `getcontext` creates a context if there is none, which the caller's later tasks would then share.
        self._decimal_context = copy_context().run(decimal.getcontext).copy()
        try:
            with _ExecutorRouter.installed(asyncio.get_running_loop()):
                yield
        finally:
            self._threads.close()

    def _on_thread_done(self, slot: Slot) -> None:
        slot.threads -= 1
        slot.resumed_at = time.monotonic()
        if slot.after_threads and not slot.threads:
            callbacks, slot.after_threads = slot.after_threads, ()
            for callback in callbacks:
                callback()
        self._free_if_unused(slot)

    def _free_if_unused(self, slot: Slot) -> None:
        if not slot.open and not slot.threads and slot in self._occupied_slots:
            self._occupied_slots.remove(slot)
            self._on_free()


class _ExecutorRouter:
    """Replaces a loop's ``run_in_executor`` while at least one worker runs on that loop."""

    def __init__(self, loop: asyncio.AbstractEventLoop) -> None:
        self._loop = loop
        self._original_run_in_executor = loop.run_in_executor
        self._workers = 0

    def __call__(
        self, executor: Executor | None, func: Callable[..., Any], *args: Any
    ) -> asyncio.Future[Any]:
        slot = _current_slot.get()
        if executor is None and slot is not None and slot.open and slot.task.get_loop() is self._loop:
            return slot.pool.submit(slot, func, *args)
        return self._original_run_in_executor(executor, func, *args)

    @classmethod
    @contextlib.contextmanager
    def installed(cls, loop: Any) -> Iterator[None]:
        if not isinstance(router := loop.run_in_executor, cls):
            router = loop.run_in_executor = cls(loop)
        router._workers += 1
        try:
            yield
        finally:
            router._workers -= 1
            if not router._workers and loop.run_in_executor is router:
                loop.run_in_executor = router._original_run_in_executor
