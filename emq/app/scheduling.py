"""When the jobs of an app's task may start: its schedule, its priority and its limits."""

from __future__ import annotations

from dataclasses import dataclass
from zoneinfo import ZoneInfo

from ..digits import short_repr
from ..durations import Duration, optional_ms, to_ms
from ..errors import MalformedArgument
from ..ids import group
from ..queue.declarations import TASK_LANES, Declaration, Limit, Rate, Schedule
from ..queue.priorities import APP_RANKS, priority_lane
from ..queue.repeats import require_cron

_MAX_RATE_PERIOD_MS = 86_400_000
_MAX_JOBS = 10**9


@dataclass(frozen=True, slots=True)
class Scheduling:
    """The options of `App.task` that decide when a job starts.

    Attributes:
        lane: where the task's jobs wait: in its priority's lane, in its own if it has a limit or rate, or in none.
    """

    task: str
    lane: str | None
    cron: str | None
    tz: str
    every_ms: int | None
    limit: int | None
    rate: tuple[int, int] | None

    @classmethod
    def parse(
        cls,
        task: str,
        *,
        cron: str | None = None,
        tz: str | ZoneInfo | None = None,
        every: Duration | None = None,
        priority: int = 0,
        limit: int | None = None,
        rate: tuple[int, Duration] | None = None,
    ) -> Scheduling:
        """Validate the options of the task with this name, without contacting a server."""
        if cron is not None and every is not None:
            raise MalformedArgument(f"task {task} must have either cron or every, not both")
        if tz is not None and cron is None:
            raise MalformedArgument(f"task {task} has tz, which applies only to cron")
        zone = "UTC" if tz is None else str(tz)
        if cron is not None:
            require_cron(cron, zone)
        if limit is not None:
            _require_jobs(limit, "limit")
        lane = priority_lane(APP_RANKS, priority)
        if limit is not None or rate is not None:
            if lane is not None:
                raise _two_lanes(
                    task,
                    "a priority and a limit or rate",
                    "give the task its own queue instead of a priority",
                )
            lane = group(TASK_LANES, f"emq task {task}")
        every_ms = optional_ms(every, "every", allow_zero=False)
        return cls(task, lane, cron, zone, every_ms, limit, None if rate is None else _parse_rate(rate))

    @property
    def is_periodic(self) -> bool:
        """Whether the task has a schedule."""
        return bool(self.cron or self.every_ms)

    def lane_of_call(self, priority: int | None, lane: str | None) -> str | None:
        """Return where a call waits, given the arguments of ``using``.

        Raises:
            MalformedArgument: the call would need two lanes.
        """
        ranked_lane = self.lane if priority is None else priority_lane(APP_RANKS, priority)
        if self.limit or self.rate:
            if lane is not None:
                raise _two_lanes(
                    self.task,
                    "a lane and its own limit or rate",
                    "limit the lane instead, with queue.lanes.limit or rate",
                )
            if priority:
                raise _two_lanes(
                    self.task,
                    "a priority and a limit or rate",
                    "give the task its own queue instead of a priority",
                )
            return self.lane
        if lane is not None and ranked_lane is not None:
            raise _two_lanes(
                self.task,
                "a priority and a lane",
                "pass priority=0 with the lane, or give the task its own queue",
            )
        return ranked_lane or lane

    def schedule(self, payload: str) -> Schedule:
        """Return the declaration of a periodic task's repeat."""
        return Schedule(f"task:{self.task}", payload, self.lane, self.cron, self.tz, self.every_ms or 0)

    def limits(self) -> list[Declaration]:
        """Return the declarations of the task's limit and rate."""
        declarations: list[Declaration] = []
        if self.lane and self.limit:
            declarations.append(Limit(self.task, self.lane, self.limit))
        if self.lane and self.rate:
            declarations.append(Rate(self.task, self.lane, *self.rate))
        return declarations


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
