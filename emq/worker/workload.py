"""The description of an application's tasks, which comes with their handler.

`emq.App` and the Django backend build it. The worker, the command and the test helpers read it.
"""

from __future__ import annotations

import asyncio
import logging
from collections.abc import Awaitable, Callable, Collection, Sequence
from dataclasses import dataclass, field
from typing import TYPE_CHECKING, Any
from weakref import WeakKeyDictionary, WeakSet

if TYPE_CHECKING:
    from ..connection.connector import Connector
    from ..outbox.relay import OutboxRelay
    from ..outbox.store import RunBlocking, Store
    from ..queue.declarations import Declarations
    from ..queue.jobs import Queue
    from ..results import Claim, Unrunnable
    from .job import HeldJob
    from .options import Lifespan

ATTRIBUTE = "__emq_workload__"
"""Where a handler has its workload. `functools.wraps` copies it to a wrapper."""

log: logging.Logger = logging.getLogger("emq.worker")

all_apps: WeakSet[Any] = WeakSet()
"""Every `emq.App` in this process."""

unadopted_apps: WeakKeyDictionary[Any, Callable[[Any, str], bool]] = WeakKeyDictionary()
"""The apps that no worker has run yet. Each has a function that says whether it needs a worker to fill a queue."""


@dataclass(eq=False, slots=True)
class Workload:
    """What a worker must know of its tasks before it claims their jobs. The defaults describe a raw handler.

    Attributes:
        apps: the apps that the tasks belong to. Each has the ``url`` of its server.
        queues: the queues that the tasks name.
        outbox: returns the table that the worker relays. An app may get it in its lifespan.
        declarations: returns the schedules and limits of a queue.
        ranks: the namespace of the lanes that stand for priorities, if any.
        lifespan: the lifespan to use if the worker's options have none.
        finishing: the names of the tasks that a stopping worker waits for.
        finishes_single_attempts: whether it also waits for every job that could not run again.
        other_queues: returns the queues that the apps use besides, such as those that calls have chosen.
        turn: a lock that each call holds, so that the workers of several queues run one job at a time between them.
        marks_start: whether the handler calls `emq.worker.running.slots.start_with` to mark its own jobs.
        in_test_thread: runs a blocking call in the only thread that sees a test's transaction.
        refusal_for: returns why the handler cannot run a job, if it can tell in advance.
        report_death: is told the queue, the id and the fencing token of each job that the worker has dead-lettered.
        log_setup: logs what the tasks' framework found at startup. `emq work` calls it once it has set up logging.
        on_stop: frees the handler's resources, such as child processes, when its worker stops.
        unsupported: for each task that this operating system cannot run, its queue and the reason.
    """

    apps: Collection[Any] = ()
    queues: Sequence[str] = ()
    outbox: Callable[[], Store | None] = lambda: None
    declarations: Callable[[Queue], Declarations | None] = lambda _: None
    ranks: str = ""
    lifespan: Lifespan | None = None
    finishing: Collection[str] = ()
    finishes_single_attempts: bool = False
    other_queues: Callable[[], Collection[str]] = lambda: ()
    turn: asyncio.Lock | None = None
    marks_start: bool = False
    in_test_thread: RunBlocking | None = None
    refusal_for: Callable[[Claim], Unrunnable | None] = lambda _: None
    report_death: Callable[[Queue, str, int], Awaitable[None]] | None = None
    log_setup: Callable[[], None] = lambda: None
    on_stop: Callable[[], Awaitable[None]] | None = None
    unsupported: dict[str, tuple[str, str]] = field(default_factory=dict)
    _relay: OutboxRelay | None = None

    @staticmethod
    def of(handler: object) -> Workload:
        """Return the workload of a handler."""
        return getattr(handler, "__dict__", {}).get(ATTRIBUTE) or Workload()

    @staticmethod
    def is_carried_by(handler: object) -> bool:
        """Return whether a handler is known to run tasks, rather than to take raw payloads."""
        return ATTRIBUTE in getattr(handler, "__dict__", {})

    def is_app_queue(self, queue: str) -> bool:
        """Return whether the payloads in the worker's queue are an app's calls, even if a wrapper hides that app."""
        return bool(self.apps) or any(app._sends_calls_to(queue) for app in list(all_apps))

    def must_finish(self, rerun_interrupted: bool) -> Callable[[HeldJob], bool] | None:
        """Return a test for the jobs that a shutdown waits for, or ``None`` if it waits for none."""
        if self.finishes_single_attempts and not rerun_interrupted:
            return lambda job: job.max_attempts == 1
        return (lambda job: job.task_name in self.finishing) if self.finishing else None

    def relay(self, conn: Connector) -> OutboxRelay | None:
        """Return the outbox's relay, if there is an outbox. The workers on one connector share it."""
        if (outbox := self.outbox()) is None:
            return None
        if self._relay is None or (self._relay.conn, self._relay.store) != (conn, outbox):
            from ..outbox import database, relay  # deferred: most workers do not need them

            self._relay = relay.OutboxRelay(outbox, conn, self.queues, database.Database(outbox, self.turn))
        return self._relay

    def adopt(self, queue: str) -> None:
        """Note that a worker starts. Warn now if its handler may hide an app, because no job might come to show it."""
        for app, needs_worker in list(unadopted_apps.items()):
            if app in self.apps:
                unadopted_apps.pop(app, None)
            elif not self.apps and needs_worker(app, queue):
                warn_of_hidden([app], queue)


def warn_of_hidden(apps: Collection[Any], queue: str) -> None:
    """Warn, once for each app, that a worker runs its queue without its workload."""
    if [app for app in apps if unadopted_apps.pop(app, None)]:
        log.warning(
            "the handler of queue %s hides its emq.App, so this worker has not adopted the app's URL, outbox, "
            "schedules, limits, priorities, lifespan or finish=True. Run the app itself, and turn the wrapper into "
            "middleware: emq.App(middleware=[...])",
            queue,
            extra={"event_key": "emq.tasks.app_hidden"},
        )
