"""`Workload`: what a worker runs, and what it must know about that before it claims a job."""

from __future__ import annotations

from collections.abc import Collection, Iterable, Mapping, Sequence
from itertools import repeat
from types import MappingProxyType
from typing import TYPE_CHECKING, Any

if TYPE_CHECKING:
    import asyncio

    from ..app.job import HeldJob
    from ..app.lifespan import Lifespan
    from ..outbox.relay import OutboxRelay
    from ..outbox.store import Store
    from ..queue.connector import Connector
    from ..queue.declarations import Declarations
    from ..queue.projects import Project
    from ..queue.queue import Queue
    from ..results import Claim, Unrunnable
    from .batching import Batching
    from .carrying import Reader
    from .memory_limit import MemoryLimit
    from .options import JobPolicy


class Workload:
    """A set of tasks, as `emq.tasks` returns it. It is not a function, because a wrapper would hide its settings.

    This class answers for a raw handler, which has no tasks. Its subclasses answer for an app and a Django project.

    Attributes:
        apps: the apps that the tasks belong to. Each has the ``url`` of its server.
        project: whose jobs the worker runs. Without one, it runs every job.
        queues: the queues that the tasks name.
        task_lanes: the lane of each task's priority or limits, by its name. It is ``None`` for a task without a lane.
        zones: the time zone of each task that has a cron schedule, by its name.
        read_carried: returns the values of a job's context variables, if any task's app carries some.
        ranks: the namespace of the lanes that stand for priorities, if any.
        lifespan: the lifespan to use if the worker's options have none.
        finishing: the names of the tasks that a stopping worker waits for.
        has_single_attempts: whether a task may have a single attempt. A stopping worker waits for those too.
        has_policies: whether `policy_for` can return anything. If not, the worker does not call it for each job.
        marks_start: whether `run` calls `emq.worker.slots.start_with` to mark its own jobs as started.
        turn: a lock that each call holds, so that the workers of several queues run one job at a time between them.
    """

    apps: Collection[Any] = ()
    project: Project | None = None
    queues: Sequence[str] = ()
    task_lanes: Mapping[str, str | None] = MappingProxyType({})
    zones: Mapping[str, str] = MappingProxyType({})
    read_carried: Reader | None = None
    ranks: str = ""
    lifespan: Lifespan | None = None
    finishing: Collection[str] = ()
    has_single_attempts: bool = False
    has_policies: bool = False
    marks_start: bool = False
    turn: asyncio.Lock | None = None

    @staticmethod
    def of(handler: object) -> Workload:
        """Return what a worker was given if that is a workload, and otherwise the workload of a raw handler."""
        return handler if isinstance(handler, Workload) else Workload()

    def __repr__(self) -> str:
        return f"<Workload for queues {', '.join(self.queues)}>"

    # Before the first claim

    def other_queues(self) -> Collection[str]:
        """Return the queues that the apps use besides `queues`, such as those that calls have chosen."""
        return ()

    def refusal_of_queue(self, queue: str) -> str | None:
        """Return why this operating system cannot run one of a queue's tasks, if that is so."""
        return None

    def log_setup(self) -> None:
        """Log what the tasks' framework found at startup. `emq work` calls this once it has set up logging."""

    def limit_children(self, limit: MemoryLimit) -> None:
        """Replace each child process that is above this limit when its job ends."""

    def batching(self, queue: str) -> Batching | None:
        """Return how to serve a queue, if a batch task owns it."""
        return None

    def declarations(self, queue: Queue) -> Declarations | None:
        """Return the schedules and limits that the tasks declare for a queue."""
        return None

    def outbox(self) -> Store | None:
        """Return the table that the worker relays. An app may get it only in its lifespan."""
        return None

    def relay(self, conn: Connector) -> OutboxRelay | None:
        """Return the outbox's relay, if there is an outbox. The workers on one connector share it."""
        return None

    # For each job

    def policy_for(self, payload: bytes) -> JobPolicy | None:
        """Return the options of the task that a payload names, if it has any."""
        return None

    def are_blocking(self, claims: Sequence[Claim]) -> Iterable[bool]:
        """Return for each job whether `run` needs no event loop for it, so that a thread can step that coroutine."""
        return repeat(False)

    def refusal_for(self, claim: Claim) -> Unrunnable | None:
        """Return why `run` would refuse a job, if that can be told in advance."""
        return None

    async def run(self, job: HeldJob) -> object:
        """Run the task that a job names, and return the job's outcome. A worker calls a raw handler instead."""
        raise NotImplementedError

    async def report_death(self, queue: Queue, job_id: str, token: int) -> None:
        """Tell the application that the claim with this fencing token has dead-lettered a job."""

    # At the end

    async def close(self) -> None:
        """Free what running the jobs has needed, such as child processes. The workload stays usable."""
