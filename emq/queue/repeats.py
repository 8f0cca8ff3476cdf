"""Repeats: payloads that are enqueued periodically, at an interval or by a cron expression."""

from __future__ import annotations

import logging
from collections.abc import Callable, Mapping, Sequence
from datetime import date, timedelta
from typing import TypeAlias

from ..connection.resp import Reply, ServerError, checked, parse_scores
from ..connection.transport import Transport
from ..durations import Milliseconds, one_duration
from ..errors import EmqError, Gone, MalformedArgument, ServerRefused
from ..ids import mint
from ..keys import Keyspace
from ..limits import REPEAT_CHARS, require_length
from ..results import Refused
from ..scripts import script
from ..support.digits import read_number
from ..support.escaping import sanitize_record
from ..support.facts import without_facts
from .cron import next_cron_time, refuse_long_step, stored_form
from .dead_letter_log import task_name
from .due_times import scheduled_member
from .lane_names import Lane, limited_lane, resolve, with_name
from .repeat import Repeat as Repeat
from .repeat import latest_occurrence, past_occurrence, zone_of
from .validation import encode_payload, require_bool, require_positive

PAGE_SIZE = 1_000
"""The number of repeats that are read in one round trip."""

REPEAT_FIELDS = ("every_ms", "cron", "template", "group", "overlap")

_SKIPPED, _PILING_UP = 2, 3  # replies of lua/repeat_fire.lua
_PILE_WARNING_INTERVAL_MS = 3_600_000

log: logging.Logger = logging.getLogger("emq.repeats")
log.addFilter(sanitize_record)


class Repeats:
    """The repeats of one queue. Its workers fire them by the server's clock, once per occurrence.

    Occurrences that were missed while no worker was running are combined into a single job. If the server loses its
    data, running workers restore the repeats. Every method except ``run`` is safe to retry. The methods raise
    ``ServerRefused`` for a server error, and ``NotSent`` or ``Uncertain`` if the connection fails.

    Args:
        conn: an open connector.
        queue: the queue's name, 1 to 128 characters from ``A-Za-z0-9._-``. The name ``emq`` is reserved.
        clock: returns Unix milliseconds to use instead of the server's clock, for simulations.
    """

    def __init__(self, conn: Transport, queue: str, *, clock: Callable[[], int] | None = None) -> None:
        self._conn = conn
        self._keys = Keyspace(queue)
        self._clock = clock
        self._warned_names: set[bytes] = set()
        self._next_pile_warning_ms: dict[bytes, int] = {}

    def __repr__(self) -> str:
        return f"<Repeats of {self._keys.queue} on {self._conn.address}>"

    async def every(
        self,
        name: str,
        interval: timedelta | None = None,
        payload: str | bytes | None = None,
        *,
        every_ms: Milliseconds | None = None,
        group: Lane | None = None,
        overlap: bool = True,
    ) -> bool:
        """Enqueue ``payload`` at a fixed interval, starting one interval from now.

        Call this method each time the program starts. If a repeat with this name exists, it is updated with the new
        arguments. It keeps its next due time, unless its interval has changed.

        Args:
            name: identifies the repeat within the queue.
            interval: a ``timedelta`` of at least one millisecond.
            payload: the payload of each job. It is required.
            every_ms: the interval in milliseconds, instead of ``interval``.
            group: the lane for the repeat's jobs. By default, a call of an app's task follows that task's ``limit``,
                ``rate`` or ``priority``, and any other job has no lane.
            overlap: if false, skip an occurrence while the previous job is waiting, running or being retried. A job
                that was enqueued before this was set, or before the repeat was cancelled, is not waited for.

        Returns:
            Whether the repeat is new or its schedule changed.

        Raises:
            MalformedArgument, MalformedPayload, MalformedId: an argument is invalid; nothing was changed.

        Source: lua/repeat_register.lua
        """
        given = one_duration(interval, every_ms, "repeats.every", "every_ms", then=", payload=...")
        interval_ms = _interval_ms(given)
        first_due_ms = interval_ms + await self._now()
        return await self._register(name, "every_ms", str(interval_ms), first_due_ms, payload, group, overlap)

    async def cron(
        self,
        name: str,
        expression: str,
        payload: str | bytes,
        *,
        tz: str = "UTC",
        group: Lane | None = None,
        overlap: bool = True,
    ) -> bool:
        """Enqueue ``payload`` on a cron schedule. This requires the ``cronsim`` package, in a worker too.

        When clocks go forward for daylight saving time, an occurrence in the skipped period fires immediately after the
        change. When clocks go back and an hour occurs twice, an expression that names that hour fires only once.
        Both rules need a minute and an hour that do not begin with ``*``.

        Args:
            name, payload, group, overlap: as for :meth:`every`.
            expression: minute, hour, day of the month, month and day of the week, such as ``0 9 * * 1-5``, or a
                nickname such as ``@daily``.
            tz: the time zone of the expression, such as ``Europe/Berlin``.

        Returns:
            Whether the repeat is new or its schedule changed.

        Raises:
            MalformedArgument: the expression or the time zone is invalid, the expression never matches, or it has a
                step that is longer than its field, such as ``*/90`` for minutes.
            MalformedPayload, MalformedId: the payload or the group is invalid.
            EmqError: ``cronsim`` is not installed.

        Source: lua/repeat_register.lua
        """
        require_length(expression, REPEAT_CHARS, "a cron expression")
        schedule = stored_form(expression, tz)
        first_due_ms = next_cron_time(schedule, await self._now())
        refuse_long_step(expression)
        return await self._register(name, "cron", schedule, first_due_ms, payload, group, overlap)

    async def cancel(self, name: str) -> bool:
        """Delete a repeat and return whether it existed. Jobs that it has already enqueued remain in the queue."""
        k = self._keys
        commands = [("ZREM", k.repeat, name), ("ZREM", k.cron, name), ("DEL", k.record(name))]
        removed_counts = [checked(reply) for reply in await self._conn.pipeline(commands)]
        return any(removed_counts)

    async def run(self, name: str, *, at: date | None = None) -> str | None:
        """Enqueue an extra occurrence of a repeat now, without changing its next due time.

        The job follows its task's ``limit`` and ``rate`` if a worker is running, but not its task's ``priority``, which
        only the workers know.

        Args:
            at: the past occurrence to run again, which becomes ``job.scheduled_at``. By default, that is the current
                time. A time without a zone is in the zone of the repeat's cron expression, or else in UTC. A date
                stands for that day's only occurrence.

        Returns:
            The job's id, or ``None`` if the repeat has ``overlap=False`` and its previous job is unfinished.

        Raises:
            Gone: there is no such repeat.
            MalformedArgument: ``at`` is in the future or does not match the cron expression, or the repeat does not
                call a task.

        Source: lua/repeat_fire.lua
        """
        k, id = self._keys, mint("JOB")
        record = await self._conn.command("HMGET", k.record(name), *REPEAT_FIELDS)
        repeat, due_ms = read_repeat(b"", 0, record), await self._now()
        if at is not None and any(record):
            due_ms = past_occurrence(repeat, at, due_ms)
        args = (
            name,
            "now",
            0,
            id,
            *_lane_arguments(repeat.payload, {}),
            scheduled_member(due_ms, zone_of(repeat)),
        )
        reply = await self._conn.run(script("repeat_fire"), (k.pending, k.base), args)
        if not reply:
            raise Gone(f"queue {k.queue} has no repeat named {name!r:.80}")
        return None if reply == _SKIPPED else id

    async def browse(self) -> list[Repeat]:
        """Return all repeats of the queue, soonest first."""
        schedule, repeats = await self.schedule(), []
        for start in range(0, len(schedule), PAGE_SIZE):
            for name, next_ms, record in await self._records(schedule[start : start + PAGE_SIZE]):
                if not isinstance(record, ServerError) and any(record):
                    repeats.append(read_repeat(name, next_ms, record))
        return repeats

    async def schedule(self) -> list[tuple[bytes, int]]:
        """Return the name and next due time of every repeat, soonest first, without reading any payload."""
        times: dict[bytes, int] = {}
        # If EchoMQ replaces a cron repeat with an interval, it leaves the name in the cron set. The set of intervals is
        # read last, so that its due time overwrites the stale one.
        for index in (self._keys.cron, self._keys.repeat):
            cursor = None
            # Firing a repeat changes the order of the set, so paging by rank could miss a repeat. ZSCAN does not.
            while cursor != b"0":
                cursor, entries = await self._conn.command("ZSCAN", index, cursor or 0, "COUNT", PAGE_SIZE)
                times |= parse_scores(entries)
        return sorted(times.items(), key=lambda entry: (entry[1], entry[0]))

    async def fire(self) -> int:
        """Enqueue a job for each repeat that is due. Workers call this method automatically.

        A repeat that cannot be fired is logged once and does not affect the others.

        Returns:
            The number of repeats that were due, not counting those that could not be fired. A repeat also counts if
                another caller fired it first, or if it was skipped because of ``overlap=False``.

        Source: lua/repeat_fire.lua
        """
        return await self._fire({})

    async def _fire(self, task_lanes: Mapping[str, str | None]) -> int:
        """Like `fire`, for a worker, which knows the lane of each of its tasks."""
        now, due_repeats = await self._due_repeats()
        calls: list[tuple[tuple[str, str], tuple[bytes, int, int, str, str, int, str]]] = []
        for name, due_ms, reply in due_repeats:
            try:
                record = checked(reply)
                repeat = read_repeat(name, due_ms, record)
                # A repeat with no stored settings was cancelled. Call the script anyway, because it removes the name
                # from the schedule.
                next_due_ms = repeat.after(now) if any(record) else due_ms + 1
                scheduled = scheduled_member(latest_occurrence(repeat, now), zone_of(repeat))
            except EmqError as error:
                self._warn_once(name, error)
                continue
            lane = _lane_arguments(repeat.payload, task_lanes)
            keys = (self._keys.pending, self._keys.base)
            calls.append((keys, (name, due_ms, next_due_ms, mint("JOB"), *lane, scheduled)))
        replies = await self._conn.flush(script("repeat_fire"), calls) if calls else []
        fired_count = 0
        for (_, args), reply in zip(calls, replies, strict=True):
            try:
                if checked(reply) == _PILING_UP:
                    self._warn_of_pile(args[0], now)
                fired_count += 1
            except ServerRefused as error:
                if Refused(error.code).transient:
                    raise
                self._warn_once(args[0], error)
        return fired_count

    def _warn_of_pile(self, name: bytes, now_ms: int) -> None:
        if now_ms >= self._next_pile_warning_ms.get(name, 0):
            self._next_pile_warning_ms[name] = now_ms + _PILE_WARNING_INTERVAL_MS
            log.warning(
                "%s: the runs of %s are piling up: the last three are unfinished. "
                "Set overlap=False to skip a run until the previous one ends, or run it less often",
                self._keys.queue,
                name.decode(errors="replace"),
                extra={"event_key": "emq.repeats.piling_up"},
            )

    def _warn_once(self, name: bytes, error: EmqError) -> None:
        """Warn only once about a repeat that cannot be fired. The repeat stays due, so the error keeps recurring."""
        if name not in self._warned_names:
            self._warned_names.add(name)
            log.warning(
                "%s: cannot fire the repeat %s: %s",
                self._keys.queue,
                name.decode(errors="replace"),
                error,
                extra={"event_key": "emq.repeats.fire_failed"},
            )

    async def _now(self) -> int:
        return self._clock() if self._clock else await self._conn.clock(self._keys.base)

    async def _register(
        self,
        name: str,
        field: str,
        schedule: str,
        first_due_ms: int,
        payload: str | bytes | None,
        group: Lane | None,
        overlap: bool,
    ) -> bool:
        require_length(str(name), REPEAT_CHARS, "the name of a repeat")
        lane, lane_name = ("", "") if group is None else resolve(group)
        args = (
            name,
            field,
            schedule,
            first_due_ms,
            with_name(without_facts(encode_payload(payload)), lane_name),
            lane,
            int(require_bool(overlap, "overlap")),
            "",
        )
        return bool(await self._conn.run(script("repeat_register"), (self._keys.cron, self._keys.base), args))

    async def _due_repeats(self) -> tuple[int, list[_Entry]]:
        """Return the current time and a page of the repeats that are due."""
        k = self._keys
        commands = [("ZRANGE", times, 0, PAGE_SIZE - 1, "WITHSCORES") for times in (k.repeat, k.cron)]
        *indexes, time = [checked(reply) for reply in await self._conn.pipeline([*commands, ("TIME",)])]
        now = self._clock() if self._clock else _time_reply_ms(time)
        times = [entry for index in indexes for entry in parse_scores(index).items()]
        return now, await self._records([(name, next_ms) for name, next_ms in times if next_ms <= now])

    async def _records(self, times: Sequence[tuple[bytes, int]]) -> list[_Entry]:
        if not times:
            return []
        prefix = self._keys.record("").encode()
        records = await self._conn.pipeline([("HMGET", prefix + name, *REPEAT_FIELDS) for name, _ in times])
        return [(*time, reply) for time, reply in zip(times, records, strict=True)]


_Entry: TypeAlias = tuple[bytes, int, Reply]
"""A repeat's name, its next due time, and the HMGET reply with its settings. Every value in the reply is ``None`` if
the repeat was cancelled. The reply is a WRONGTYPE error if the repeat's key is not a hash.
"""


def read_repeat(name: bytes, next_ms: int, record: Sequence[bytes | None]) -> Repeat:
    """Build a repeat from the values of `REPEAT_FIELDS`."""
    interval, cron, payload, group, overlap = (field or b"" for field in record)
    return Repeat(
        name.decode(errors="replace"),
        payload,
        next_ms,
        read_number(interval, max_digits=4_000) or 0,
        cron.decode(errors="replace"),
        group.decode(errors="replace"),
        overlap != b"0",
    )


def _lane_arguments(payload: bytes, task_lanes: Mapping[str, str | None]) -> tuple[str, int]:
    """Return ``lane`` and ``unsure`` for lua/repeat_fire.lua.

    The lane is chosen at each occurrence, and is not stored, so that a repeat follows later changes of its task. If the
    caller does not have the task, the script finds out whether another worker has declared a limit for it.
    """
    if not (task := task_name(payload, strict=True)):
        return "", 0
    return (task_lanes[task] or "", 0) if task in task_lanes else (limited_lane(task), 1)


def _interval_ms(interval: int | timedelta) -> int:
    if not isinstance(interval, timedelta):
        return require_positive(interval, "every_ms")
    if interval < timedelta(milliseconds=1):
        raise MalformedArgument(f"the interval must be at least one millisecond, not {interval!r}")
    return require_positive(round(interval / timedelta(milliseconds=1)), "every_ms")


def _time_reply_ms(time: Sequence[bytes]) -> int:
    return int(time[0]) * 1_000 + int(time[1]) // 1_000
