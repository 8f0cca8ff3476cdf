"""What the health rules find: problems, which need a person now, and notices, which are worth knowing."""

from __future__ import annotations

import shlex
from dataclasses import dataclass
from enum import StrEnum

from .journal import OTHER_TASKS


class Kind(StrEnum):
    """The kinds of problem. Causes come before their effects."""

    REFUSING_SERVER = "refusing_server"
    CRASHING_WORKERS = "crashing_workers"
    NO_WORKER = "no_worker"
    LOST_WORKER = "lost_worker"
    STUCK_WORKER = "stuck_worker"
    HUNG_RUNS = "hung_runs"
    STALLED_OUTBOX = "stalled_outbox"
    STALLED_QUEUE = "stalled_queue"
    UNKNOWN_TASK = "unknown_task"
    BLOCKED_LANE = "blocked_lane"
    GROWING_BACKLOG = "growing_backlog"
    OVERDUE_SCHEDULE = "overdue_schedule"
    FAILED_SCHEDULE = "failed_schedule"
    FAILING_TASK = "failing_task"


_LISTS = ("pending", "active", "scheduled", "parents")


@dataclass(frozen=True, slots=True)
class Finding:
    """A problem or a notice.

    Attributes:
        message: a sentence in plain text, which stays the same as time passes.
        topic: where the details are: a state of jobs, or a command such as ``workers``.
        kind: ``None`` for a notice.
        subject: the name of the queue, repeat or task, a worker's ``host:pid``, or the server's error code.
        at_ms: when the worker was last seen, the run began, the schedule was due, the last failure happened, or a
            stall began.
        task: the task whose jobs have the details, if any.
        job: the id of the one job that has the details, if any.
    """

    queue: str
    message: str
    topic: str
    kind: Kind | None = None
    subject: str = ""
    at_ms: int | None = None
    task: str = ""
    job: str = ""

    @property
    def urgent(self) -> bool:
        """Whether this is a problem."""
        return self.kind is not None

    def command(self, program: str = "emq") -> str:
        """Return the command to run next."""
        if self.topic == "queues":
            return f"{program} queues"
        if self.topic == "repair":
            return f"{program} repair {shlex.quote(self.queue)} --apply"
        if self.job:
            return f"{program} {shlex.join(['job', self.queue, self.job])}"
        words = ["browse", self.queue, self.topic] if self.topic in _LISTS else [self.topic, self.queue]
        selection = ["--task", self.task] if self.task not in ("", OTHER_TASKS) else []
        return f"{program} {shlex.join([*words, *selection])}"

    def to_json(self) -> dict[str, object]:
        """Return the fields that ``--json`` prints."""
        return {name: getattr(self, name) for name in ("kind", "queue", "subject", "message", "at_ms")}
