"""What emq's own handlers ask of their worker, beyond running jobs."""

from __future__ import annotations

import asyncio
from collections.abc import Awaitable, Callable
from dataclasses import dataclass
from typing import TYPE_CHECKING

from ..results import Claim, Unrunnable
from .job import HeldJob
from .options import Lifespan

if TYPE_CHECKING:
    from ..connection.connector import Connector
    from ..outbox.relay import OutboxRelay
    from ..queue.declarations import Declarations
    from ..queue.jobs import Queue

# The name cannot collide with a user's attribute, and `functools.wraps` copies it to a wrapper.
_ATTRIBUTE = "__emq_hooks__"


@dataclass(frozen=True, slots=True)
class Hooks:
    """The callbacks and settings that come with a handler.

    Attributes:
        on_stop: frees the handler's resources, such as child processes, when its worker stops.
        refusal_for: returns why the handler cannot run a job, if it can tell in advance.
        ranks: the namespace of the lanes that stand for priorities, if any.
        declarations: returns the schedules and limits that the handler declares for a queue.
        outbox_relay: returns the relay of the application's outbox, if it has one, for the workers on a connector.
        lifespan: the lifespan to use if the worker's options have none.
        must_finish: returns whether a stopping worker waits for a job, if it does for any.
        turn: a lock that each call holds, so that the workers of several queues run one job at a time between them.
        marks_start: whether the handler calls `emq.worker.slots.start_with`, so that the worker need not mark its jobs.
    """

    on_stop: Callable[[], Awaitable[None]] | None = None
    refusal_for: Callable[[Claim], Unrunnable | None] = lambda _: None
    ranks: str = ""
    declarations: Callable[[Queue], Declarations | None] = lambda _: None
    outbox_relay: Callable[[Connector], OutboxRelay | None] = lambda _: None
    lifespan: Lifespan | None = None
    must_finish: Callable[[HeldJob], bool] | None = None
    turn: asyncio.Lock | None = None
    marks_start: bool = False

    @staticmethod
    def of(handler: object) -> Hooks:
        """Return the hooks that are attached to a handler, or the defaults."""
        hooks: Hooks | None = getattr(handler, "__dict__", {}).get(_ATTRIBUTE)
        return hooks or Hooks()

    def attach(self, handler: object) -> None:
        """Make these the hooks of ``handler``."""
        vars(handler)[_ATTRIBUTE] = self
