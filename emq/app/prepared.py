"""`PreparedCall`: the call of an app's task as a value, for batches and flows. `emq.app.call` implements it."""

from __future__ import annotations

from abc import ABC, abstractmethod
from collections.abc import Sequence
from typing import Any, Generic, TypeVar

from ..queue.dropped_calls import watched
from ..queue.flows import OnDeath
from .handles import SyncTaskHandle, TaskHandle

R = TypeVar("R", covariant=True)


class PreparedCall(ABC, Generic[R]):
    """A call with its id, queue and options, which has not been enqueued. Create one with ``task.prepare(...)``.

    Enqueueing it again creates no second job, for as long as its id is remembered.

    Attributes:
        id: the id of its job.
    """

    id: str

    def __repr__(self) -> str:
        return f"<PreparedCall {self.id} of task {self._task_name()}>"

    def after(self, *children: PreparedCall[Any], on_death: OnDeath = "fail") -> PreparedCall[R]:
        """Return this call as a flow: enqueueing it enqueues ``children`` too, and it runs when they have finished.

        Each call keeps its own queue and lane. For a chain, nest the calls: ``third.after(second.after(first))``.

        Args:
            on_death: what happens if one of these children dies or is cancelled. ``fail`` dead-letters this job.
                ``ignore`` lets it run and read the reason. ``remove`` lets it run as if it never had the child.

        Raises:
            MalformedArgument: a call has a delay or a key, or belongs to another app.
        """
        return self._after(children, on_death)

    def enqueue(self) -> SyncTaskHandle[R]:
        """Enqueue the call, with its children if it has any, and return its handle.

        Raises:
            NotSent, ServerRefused: the job was not enqueued.
            Uncertain: a reply was lost and one resend failed. Enqueue this call again, or a flow may wait indefinitely.
        """
        return self._enqueue()

    @watched
    async def aenqueue(self) -> TaskHandle[R]:
        """Like `enqueue`, without blocking the event loop."""
        return await self._aenqueue()

    @abstractmethod
    def _task_name(self) -> str: ...

    @abstractmethod
    def _after(self, children: Sequence[PreparedCall[Any]], on_death: OnDeath) -> PreparedCall[R]: ...

    @abstractmethod
    def _enqueue(self) -> SyncTaskHandle[R]: ...

    @abstractmethod
    async def _aenqueue(self) -> TaskHandle[R]: ...
