"""`Workload`: an application's tasks, in the form in which a worker runs them.

`emq.tasks` and the Django backend build it. The worker, the command and the test helpers read it.
"""

from __future__ import annotations

import asyncio
from collections.abc import Awaitable, Callable, Collection, Mapping, Sequence
from dataclasses import dataclass, field
from typing import TYPE_CHECKING, Any

from ..errors import MalformedArgument

if TYPE_CHECKING:
    from ..app.lifespan import Lifespan
    from ..outbox.relay import OutboxRelay
    from ..outbox.store import RunBlocking, Store
    from ..queue.connector import Connector
    from ..queue.declarations import Declarations
    from ..queue.projects import Project
    from ..queue.queue import Queue
    from ..results import Claim, Unrunnable
    from .batching import Batching
    from .handlers import EachHandler
    from .options import JobPolicy


@dataclass(eq=False, slots=True)
class Workload:
    """A set of tasks, with what a worker must know before it claims their jobs. The defaults describe a raw handler.

    It is not a function, because a wrapper around it would hide all of this from the worker.

    Attributes:
        run: the handler, which runs the task that a job names.
        batches: the queues of batch tasks, by name.
        policy_for: returns the options of the task that a payload names. It is ``None`` if no task has any.
        apps: the apps that the tasks belong to. Each has the ``url`` of its server.
        project: whose jobs the worker runs. Without one, it runs every job.
        queues: the queues that the tasks name.
        outbox: returns the table that the worker relays. An app may get it in its lifespan.
        declarations: returns the schedules and limits of a queue.
        task_lanes: the lane of each task's priority or limits, by its name. It is ``None`` for a task without a lane.
        ranks: the namespace of the lanes that stand for priorities, if any.
        lifespan: the lifespan to use if the worker's options have none.
        finishing: the names of the tasks that a stopping worker waits for.
        has_single_attempts: whether a task may have a single attempt. A stopping worker waits for those too.
        other_queues: returns the queues that the apps use besides, such as those that calls have chosen.
        turn: a lock that each call holds, so that the workers of several queues run one job at a time between them.
        marks_start: whether the handler calls `emq.worker.slots.start_with` to mark its own jobs.
        in_test_thread: runs a blocking call in the only thread that sees a test's transaction.
        refusal_for: returns why the handler cannot run a job, if it can tell in advance.
        refuse: logs a reason for which no job can run, and returns the outcome that keeps a job for another worker.
        report_death: is told the queue, the id and the fencing token of each job that the worker has dead-lettered.
        log_setup: logs what the tasks' framework found at startup. `emq work` calls it once it has set up logging.
        on_stop: frees the handler's resources, such as child processes, when its worker stops.
        unsupported: for each task that this operating system cannot run, its queue and the reason.
    """

    run: EachHandler | None = None
    batches: dict[str, Batching] = field(default_factory=dict)
    policy_for: Callable[[bytes], JobPolicy | None] | None = None
    apps: Collection[Any] = ()
    project: Project | None = None
    queues: Sequence[str] = ()
    outbox: Callable[[], Store | None] = lambda: None
    declarations: Callable[[Queue], Declarations | None] = lambda _: None
    task_lanes: Mapping[str, str | None] = field(default_factory=dict)
    ranks: str = ""
    lifespan: Lifespan | None = None
    finishing: Collection[str] = ()
    has_single_attempts: bool = False
    other_queues: Callable[[], Collection[str]] = lambda: ()
    turn: asyncio.Lock | None = None
    marks_start: bool = False
    in_test_thread: RunBlocking | None = None
    refusal_for: Callable[[Claim], Unrunnable | None] = lambda _: None
    refuse: Callable[[str], Exception] = MalformedArgument
    report_death: Callable[[Queue, str, int], Awaitable[None]] | None = None
    log_setup: Callable[[], None] = lambda: None
    on_stop: Callable[[], Awaitable[None]] | None = None
    unsupported: dict[str, tuple[str, str]] = field(default_factory=dict)
    _relay: OutboxRelay | None = None

    @staticmethod
    def of(handler: object) -> Workload:
        """Return what a worker was given if that is a workload, and otherwise the workload of a raw handler."""
        return handler if isinstance(handler, Workload) else Workload()

    def __repr__(self) -> str:
        return f"<Workload for queues {', '.join(self.queues)}>"

    if not TYPE_CHECKING:

        def __call__(self, *args: object, **kwargs: object) -> None:
            raise self.refuse(
                "emq.tasks(...) cannot be called or wrapped, because the worker must read its outbox, schedules and "
                "limits: pass it to the worker itself, and turn the wrapper into emq.App(middleware=[...])"
            )

    def relay(self, conn: Connector) -> OutboxRelay | None:
        """Return the outbox's relay, if there is an outbox. The workers on one connector share it."""
        if (outbox := self.outbox()) is None:
            return None
        if self._relay is None or (self._relay.conn, self._relay.store) != (conn, outbox):
            from ..outbox import database, relay  # deferred: most workers do not need them

            self._relay = relay.OutboxRelay(outbox, conn, self.queues, database.Database(outbox, self.turn))
        return self._relay
