"""Keeps a queue's repeats, lane limits and rates in step with what its workers' tasks declare.

During a deployment, workers with old and new code run side by side, and a worker cannot tell which code is newer. So
it must not remove a setting just because its own tasks do not declare that setting. Instead, every worker stores its
declarations in keys that expire, and keeps renewing them. A setting is removed only when its declaration has expired.

Renewing costs an idle worker about 4,300 commands a day for each schedule. One shared key would cost less, but a
worker of an earlier release removes any schedule whose own key has expired. With a much longer expiry, a schedule
would keep firing for that long after a crash and a rollback.
"""

from __future__ import annotations

import asyncio
import logging
import secrets
from collections.abc import Iterable, Sequence
from dataclasses import dataclass, replace
from typing import TYPE_CHECKING, Any, TypeAlias

from ..connection.resp import checked
from ..errors import ServerRefused
from ..ids import is_valid
from ..keys import Keyspace
from ..support.stamps import read_stamp, with_stamp
from .cron import stored_form
from .lane_names import TASK_LANES
from .lanes import set_rate
from .projects import Project, ScheduleNames
from .queue import Queue

if TYPE_CHECKING:
    from .repeats import Repeat

Entry: TypeAlias = tuple[str, str | bytes, str, str | int]
"""Something for a heartbeat to record or to check; see lua/heartbeat.lua."""

DECLARATION_TTL_S = 60

SCHEDULE_TTL_S = 75
"""A schedule's declaration is renewed by every second heartbeat only, so it lasts one heartbeat longer."""

Log: TypeAlias = logging.Logger | logging.LoggerAdapter[Any]


@dataclass(frozen=True, slots=True)
class Schedule:
    """The declaration of a repeat, which has either a cron expression with its time zone, or an interval."""

    name: str
    payload: str
    lane: str | None
    cron: str | None = None
    tz: str = "UTC"
    every_ms: int = 0
    overlap: bool = True

    def __str__(self) -> str:
        times = f"{self.cron} {self.tz}" if self.cron else f"every {self.every_ms / 1_000:.10g} s"
        return times if self.overlap else f"{times}, without overlap"

    def matches(self, repeat: Repeat | None) -> bool:
        """Return whether a stored repeat has these settings.

        The payload is not compared, because each Django worker declares a different one.
        """
        cron = stored_form(self.cron, self.tz) if self.cron else ""
        settings = (cron, self.every_ms, self.lane or "", self.overlap)
        return repeat is not None and (repeat.cron, repeat.every_ms, repeat.group, repeat.overlap) == settings

    async def apply(self, queue: Queue) -> bool:
        """Register the repeat, and return whether its schedule is new."""
        if self.cron:
            return await queue.repeats.cron(
                self.name, self.cron, self.payload, tz=self.tz, group=self.lane, overlap=self.overlap
            )
        return await queue.repeats.every(
            self.name, every_ms=self.every_ms, payload=self.payload, group=self.lane, overlap=self.overlap
        )


@dataclass(frozen=True, slots=True)
class Limit:
    """The concurrency limit of a task's lane."""

    task: str
    lane: str
    jobs: int

    def __str__(self) -> str:
        return f"{self.jobs} at once for task {self.task}"

    @property
    def name(self) -> str:
        """The name of the declaration."""
        return f"limit:{self.lane}"

    def checks(self) -> list[Entry]:
        """Return the checks with which a heartbeat verifies that this limit is still set."""
        return [("HGET", "glimit", self.lane, self.jobs), _renewal(f"lane:{self.lane}", self.task)]

    async def apply(self, queue: Queue) -> bool:
        """Set the limit, and return whether it has changed."""
        if await queue.conn.command("HGET", Keyspace(queue.name).glimit, self.lane) == b"%d" % self.jobs:
            return False
        await queue.lanes.limit(self.lane, self.jobs)
        return True


@dataclass(frozen=True, slots=True)
class Rate:
    """The rate limit of a task's lane."""

    task: str
    lane: str
    jobs: int
    per_ms: int

    def __str__(self) -> str:
        return f"{self.jobs} per {self.per_ms / 1_000:.10g} s for task {self.task}"

    @property
    def name(self) -> str:
        """The name of the declaration."""
        return f"rate:{self.lane}"

    def checks(self) -> list[Entry]:
        """Return the checks with which a heartbeat verifies that this rate is still set."""
        return [
            ("HGET", "grate", self.lane, f"{self.jobs} {self.per_ms}"),
            _renewal(f"lane:{self.lane}", self.task),
        ]

    async def apply(self, queue: Queue) -> bool:
        """Set the rate, and return whether it has changed. Claims made under the old rate count towards the new one."""
        keys = Keyspace(queue.name)
        if await queue.conn.command("HGET", keys.grate, self.lane) == b"%d %d" % (self.jobs, self.per_ms):
            return False
        await set_rate(queue.conn, keys, self.lane, self.jobs, self.per_ms, keep_claims=True)
        return True


Declaration: TypeAlias = Schedule | Limit | Rate


class Declarations:
    """The repeats, lane limits and rates that one worker declares for its queue.

    Args:
        project: whose schedules these are. Without one, each schedule has its plain name.
        adopts: a prefix of repeat names. Normally, only a repeat that is in the server's list of declarations can be
            withdrawn. A repeat whose name has this prefix is withdrawn once no worker declares it, even if it is not
            in that list.

    Attributes:
        log: the logger for changes and failures.
        schedules: the declared repeats, with the names that they had at the last sync.
        generation: a random value that was stored in the queue before the limits and rates were applied, or empty.
            The worker passes it with each claim. If the server has lost its data since, the value differs and the
            claim is refused, so no job is claimed before its limit has been set again.
    """

    def __init__(
        self,
        queue: Queue,
        declared: Sequence[Declaration],
        project: Project | None = None,
        *,
        adopts: str = "",
        log: Log | None = None,
    ) -> None:
        self.log: Log = log or logging.getLogger("emq.repeats")
        self._queue = queue
        self._keys = Keyspace(queue.name)
        self._project = project or Project(lambda: ())
        self._stamps: Sequence[str] = ()
        self._schedule_names = ScheduleNames(queue, self._project)
        self._limits = [each for each in declared if not isinstance(each, Schedule)]
        self._plain_schedules = [each for each in declared if isinstance(each, Schedule)]
        self._adopts = adopts
        self._has_synced = False
        self._are_in_force = False
        self.generation: str = ""
        self.schedules: list[Schedule] = self._plain_schedules

    @property
    def _declared(self) -> dict[str, Declaration]:
        declared: list[Declaration] = [*self._limits, *self.schedules]
        return {declaration.name: declaration for declaration in declared}

    def without_schedules(self) -> Declarations:
        """Return a copy that declares only the limits and rates."""
        return Declarations(self._queue, self._limits, log=self.log)

    def checks(self, *, renews_schedules: bool) -> list[Entry]:
        """Return the entries with which a heartbeat verifies and renews the declarations, in place of :meth:`sync`.

        There are none while the server has declarations that this worker does not make, because only :meth:`sync` can
        withdraw or replace those when they expire. The settings of schedules are left to :meth:`match`.
        """
        if not self._are_in_force or self._stamps != self._project.stamps():
            return []
        checks: list[Entry] = [("SCARD", "declarations", "", len(self._declared))]
        for name, declaration in self._declared.items():
            if not isinstance(declaration, Schedule):
                checks += [_renewal(name, str(declaration)), *declaration.checks()]
            elif renews_schedules:
                checks.append(("PEXPIRE", f"declared:{name}", str(SCHEDULE_TTL_S * 1_000), ""))
        return checks

    def match(self, repeats: Iterable[Repeat]) -> bool:
        """Return whether every declared schedule is among these stored repeats."""
        by_name = {repeat.name: repeat for repeat in repeats}
        return all(schedule.matches(by_name.get(schedule.name)) for schedule in self.schedules)

    async def sync(self) -> None:
        """Apply and renew these declarations, and withdraw those that no running worker makes.

        Raises:
            ServerRefused, NotSent, Uncertain: some declarations may not have been applied. It is safe to retry.
        """
        self._are_in_force = False
        generation = await self._read_generation() if self._limits else ""
        await self._name_schedules()
        # Wait for all of them, so that the limits are in force before a claim even if a schedule is refused.
        renewed = await asyncio.gather(*map(self._renew, self._declared.values()), return_exceptions=True)
        for outcome in renewed:
            if isinstance(outcome, BaseException):
                raise outcome
        self._has_synced, self.generation = True, generation
        if others := await self._names() - self._declared.keys():
            await asyncio.gather(*map(self._withdraw_if_expired, others))
        self._are_in_force = all(renewed) and not others

    async def _name_schedules(self) -> None:
        """Keep the schedules apart from another project's. A Django project may have learned its stamp only now."""
        self._stamps = own = self._project.stamps()
        if not own:
            return
        schedules = [
            each
            if read_stamp(each.payload.encode())
            else replace(each, payload=with_stamp(each.payload, own[0]))
            for each in self._plain_schedules
        ]
        names = await self._schedule_names.choose(
            {each.name: read_stamp(each.payload.encode()) for each in schedules}
        )
        self.schedules = [replace(each, name=names[each.name]) for each in schedules]

    async def _read_generation(self) -> str:
        meta = self._keys.meta
        commands = [("HSETNX", meta, "generation", secrets.token_hex(8)), ("HGET", meta, "generation")]
        _, generation = await self._queue.conn.pipeline(commands)
        return (checked(generation) or b"").decode()

    async def _renew(self, declaration: Declaration) -> bool:
        """Apply and renew a declaration. Return false instead if another worker's setting has replaced it."""
        conn, key, setting = self._queue.conn, self._keys.declared + declaration.name, str(declaration)
        # `setting` is stored on the server, where workers of other emq releases compare it with their own text. Every
        # release must therefore produce the same text for the same setting. Do not reword a declaration's `__str__`.
        #
        # If two workers declare different settings under one name, the one that started last wins, and the other
        # stops renewing. If they kept overwriting each other, a repeat's next due time would be reset each time.
        stored = await conn.command("GET", key) if self._has_synced else None
        if stored not in (None, setting.encode()):
            return False
        commands = [
            ("SET", key, setting, "EX", DECLARATION_TTL_S),
            ("SADD", self._keys.declarations, declaration.name),
        ]
        if not isinstance(declaration, Schedule):
            task_key = _task_key(self._queue, declaration.lane)
            commands.append(("SET", task_key, declaration.task, "EX", DECLARATION_TTL_S))
        try:
            for reply in await conn.pipeline(commands):
                checked(reply)
        except ServerRefused as error:
            if error.code == "OOM" and not isinstance(declaration, Schedule):
                await self._apply_on_full_server(declaration, is_stored=stored is not None)
            raise
        if await declaration.apply(self._queue):
            self.log.info(
                "registered %s in queue %s: %s",
                declaration.name,
                self._queue.name,
                setting,
                extra={"event_key": "emq.declarations.registered"},
            )
        return True

    async def _apply_on_full_server(self, declaration: Limit | Rate, *, is_stored: bool) -> None:
        """Apply a limit or a rate, unless a later worker may have replaced it.

        A full server still runs jobs, and accepts the setting itself. It refuses to store a declaration, but can extend
        or delete one.
        """
        conn, key = self._queue.conn, self._keys.declared + declaration.name
        if is_stored:
            keys = (key, _task_key(self._queue, declaration.lane))
            await conn.pipeline([("PEXPIRE", each, DECLARATION_TTL_S * 1_000) for each in keys])
        elif self._has_synced:
            # The declaration is gone, so the setting in force may be that of a worker that started later.
            settings = self._keys.glimit if isinstance(declaration, Limit) else self._keys.grate
            if await conn.command("HGET", settings, declaration.lane) is not None:
                return
        elif await conn.command("GET", key) not in (None, str(declaration).encode()):
            await conn.command("DEL", key)  # otherwise the earlier worker would apply its setting again
        await declaration.apply(self._queue)

    async def _names(self) -> set[str]:
        names: list[bytes] = [*await self._queue.conn.command("SMEMBERS", self._keys.declarations)]
        if self._adopts:
            names += [
                name
                for name, _ in await self._queue.repeats.schedule()
                if name.startswith(self._adopts.encode())
            ]
        return {name.decode(errors="replace") for name in names}

    async def _withdraw_if_expired(self, name: str) -> None:
        queue = self._queue
        if await queue.conn.command("EXISTS", self._keys.declared + name):
            return
        match name.partition(":"):
            case "limit", _, lane if is_valid(lane):
                await queue.lanes.unlimit(lane)
            case "rate", _, lane if is_valid(lane):
                await queue.lanes.rate(lane, 0)
            case _:
                await queue.repeats.cancel(name)
        await queue.conn.command("HDEL", self._keys.schedule_owners, name)
        await queue.conn.command("SREM", self._keys.declarations, name)
        self.log.warning(
            "withdrew %s in queue %s, because no running worker declares it",
            name,
            queue.name,
            extra={"event_key": "emq.declarations.withdrawn"},
        )


async def tasks_of_lanes(queue: Queue, lanes: Iterable[str]) -> dict[str, str]:
    """Return the name of the task that each lane belongs to, if a running worker declares the lane's limit or rate."""
    keys = {lane: _task_key(queue, lane) for lane in lanes if lane.startswith(TASK_LANES)}
    tasks = await queue.conn.command("MGET", *keys.values()) if keys else []
    return {lane: task.decode(errors="replace") for lane, task in zip(keys, tasks, strict=True) if task}


async def declared_repeats(queue: Queue, names: Sequence[str]) -> set[str]:
    """Return those of these repeats that a worker has declared in about the last minute, and so would restore."""
    prefix = Keyspace(queue.name).declared
    settings = await queue.conn.command("MGET", *(prefix + name for name in names)) if names else []
    return {name for name, setting in zip(names, settings, strict=True) if setting is not None}


def _renewal(name: str, value: str) -> Entry:
    return "GET", f"declared:{name}", str(DECLARATION_TTL_S * 1_000), value


def _task_key(queue: Queue, lane: str) -> str:
    return f"{Keyspace(queue.name).declared}lane:{lane}"
