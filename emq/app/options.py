"""The options of a task. `emq.App.task` and `emq.django.options` both validate them here."""

from __future__ import annotations

from dataclasses import dataclass, fields
from typing import Any

from ..backoff import check_backoff, fixed
from ..durations import Duration, optional_ms, to_ms
from ..errors import MalformedArgument
from ..queue.completed_job import HISTORY_BYTES, MIN_HISTORY_BYTES
from ..queue.cron import require_cron
from ..queue.deaths import HookAddress
from ..queue.declarations import Declaration, Limit, Rate, Schedule
from ..queue.lane_names import limited_lane
from ..queue.priorities import APP_RANKS, priority_lane
from ..queue.validation import require_bool
from ..support.digits import short_repr

_MAX_RATE_PERIOD_MS = 86_400_000
_MAX_JOBS = 10**9
_MAX_HISTORY_BYTES = 10**11


@dataclass
class TaskOptions:
    """The keyword arguments of `emq.App.task`, which documents them.

    Validation turns ``backoff`` into a function, ``tz`` into a name, and the period of ``rate`` into milliseconds.

    Attributes:
        lane: where the task's jobs wait: in its priority's lane, in its own if it has a limit or rate, or in none.

    Raises:
        MalformedArgument: an option is invalid.
    """

    name: str
    attempts: int | None = None
    timeout: Duration | None = None
    backoff: Any = None
    process: bool = False
    strict: bool = False
    queue: str = "default"
    finish: bool = False
    cron: str | None = None
    tz: Any = None
    every: Duration | None = None
    overlap: bool = True
    priority: int = 0
    limit: int | None = None
    rate: Any = None
    on_dead: Any = None
    remember: Duration | None = None
    history: Duration | None = None
    history_bytes: int = HISTORY_BYTES

    def __post_init__(self) -> None:
        if not (isinstance(self.name, str) and self.name and self.name.isprintable()):
            raise MalformedArgument(f"name must be a non-empty, printable string, not {self.name!r:.60}")
        if self.attempts is not None and (type(self.attempts) is not int or self.attempts < 1):
            raise MalformedArgument(
                f"attempts must be a whole number of at least 1, not {short_repr(self.attempts)}"
            )
        self.timeout_ms: int | None = optional_ms(self.timeout, "timeout", allow_zero=False)
        self.remember_ms: int | None = optional_ms(self.remember, "remember")
        self.history_ms: int | None = optional_ms(self.history, "history", allow_zero=False)
        if (
            type(self.history_bytes) is not int
            or not MIN_HISTORY_BYTES <= self.history_bytes <= _MAX_HISTORY_BYTES
        ):
            raise MalformedArgument(
                f"history_bytes must be a whole number from {MIN_HISTORY_BYTES:,} to {_MAX_HISTORY_BYTES:,}, "
                f"not {short_repr(self.history_bytes)}"
            )
        if self.history is None and self.history_bytes != HISTORY_BYTES:
            raise MalformedArgument(
                "history_bytes applies only with history, such as history=timedelta(days=30)"
            )
        if callable(self.backoff):
            self.backoff = check_backoff(self.backoff)
        elif self.backoff is not None:
            self.backoff = fixed(ms=to_ms(self.backoff, "backoff"))
        if self.cron is not None and self.every is not None:
            raise MalformedArgument(f"task {self.name} must have either cron or every, not both")
        if self.tz is not None and self.cron is None:
            raise MalformedArgument(f"task {self.name} has tz, which applies only to cron")
        self.tz = "UTC" if self.tz is None else str(self.tz)
        if self.cron is not None:
            require_cron(self.cron, self.tz)
        self.every_ms: int | None = optional_ms(self.every, "every", allow_zero=False)
        for option in ("overlap", "process", "strict", "finish"):
            require_bool(getattr(self, option), option)
        if not (self.overlap or self.is_periodic):
            raise MalformedArgument("overlap=False applies only to a task with a schedule, such as cron")
        if self.limit is not None:
            _require_jobs(self.limit, "limit")
        self.rate = None if self.rate is None else _parse_rate(self.rate)
        self.lane: str | None = self._lane_for(self.priority)

    @property
    def is_periodic(self) -> bool:
        """Whether the task has a schedule."""
        return bool(self.cron or self.every_ms)

    @property
    def hook_address(self) -> str:
        """The text by which the task's jobs name their ``on_dead`` task, or an empty string."""
        if self.on_dead is None:
            return ""
        hook: TaskOptions = self.on_dead.options
        return str(HookAddress(hook.queue, hook.lane or "", hook.name, hook.hook_address))

    def discarded_by(self, later: TaskOptions) -> list[str]:
        """Return the names of the options that are lost if ``later`` replaces these, in alphabetical order."""
        defaults = TaskOptions(self.name)
        # A schedule is also lost if it moves to another time zone or queue.
        names = {"tz", "queue"} if self.is_periodic and later.is_periodic else set()
        names |= {
            each.name for each in fields(self) if getattr(self, each.name) != getattr(defaults, each.name)
        }
        return [name for name in sorted(names) if getattr(self, name) != getattr(later, name)]

    def require_no_limits(self, queue: str) -> None:
        """Raise ``MalformedArgument`` if a call in this other queue would escape the task's limit or rate."""
        if self.limit or self.rate:
            raise MalformedArgument(
                f"task {self.name} cannot be sent to queue {queue}, because its {'limit' if self.limit else 'rate'} "
                f"holds only in queue {self.queue}; declare a second task with queue={queue!r} and limits of its own"
            )

    def lane_of_call(self, priority: int | None, lane: str | None) -> str | None:
        """Return where a call waits, given the arguments of ``using``.

        Raises:
            MalformedArgument: the call would need two lanes.
        """
        own_lane = self.lane if priority is None else self._lane_for(priority)
        if lane is None or own_lane is None:
            return own_lane or lane
        if self.limit or self.rate:
            cure = "limit the lane instead, with queue.lanes.limit or rate"
            raise _two_lanes(self.name, "a lane and its own limit or rate", cure)
        cure = "pass priority=0 with the lane, or give the task its own queue"
        raise _two_lanes(self.name, "a priority and a lane", cure)

    def schedule(self, payload: str) -> Schedule:
        """Return the declaration of a periodic task's repeat."""
        return Schedule(
            f"task:{self.name}", payload, self.lane, self.cron, self.tz, self.every_ms or 0, self.overlap
        )

    def limits(self) -> list[Declaration]:
        """Return the declarations of the task's limit and rate."""
        declarations: list[Declaration] = []
        if self.lane and self.limit:
            declarations.append(Limit(self.name, self.lane, self.limit))
        if self.lane and self.rate:
            declarations.append(Rate(self.name, self.lane, *self.rate))
        return declarations

    def _lane_for(self, priority: int) -> str | None:
        lane = priority_lane(APP_RANKS, priority)
        if not (self.limit or self.rate):
            return lane
        if lane is not None:
            cure = "give the task its own queue instead of a priority"
            raise _two_lanes(self.name, "a priority and a limit or rate", cure)
        return limited_lane(self.name)


def _two_lanes(task: str, options: str, alternative: str) -> MalformedArgument:
    return MalformedArgument(
        f"task {task} cannot have {options}, because a job waits in one lane; {alternative}"
    )


def _require_jobs(jobs: object, name: str) -> None:
    if type(jobs) is not int or not 1 <= jobs <= _MAX_JOBS:
        raise MalformedArgument(
            f"{name} must be a whole number from 1 to {_MAX_JOBS:,}, not {short_repr(jobs)}"
        )


def _parse_rate(rate: tuple[int, Duration]) -> tuple[int, int]:
    if not isinstance(rate, tuple | list) or len(rate) != 2:
        raise MalformedArgument(
            f"rate must be a number of jobs and a period, such as (100, timedelta(minutes=1)), not {short_repr(rate)}"
        )
    _require_jobs(rate[0], "the number of jobs in rate")
    if (per_ms := to_ms(rate[1], "the period of rate", allow_zero=False)) > _MAX_RATE_PERIOD_MS:
        raise MalformedArgument(f"the period of rate must be at most a day, not {short_repr(rate[1])}")
    return rate[0], per_ms
