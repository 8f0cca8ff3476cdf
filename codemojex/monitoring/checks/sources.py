"""The sources of the table of checks. Each one reads something, and turns the result or the error into findings."""

from __future__ import annotations

import asyncio
import contextlib
import math
import time
from collections.abc import Awaitable, Callable, Sequence
from dataclasses import dataclass
from datetime import UTC, datetime
from enum import Flag, auto
from functools import partial
from typing import Any, Generic, TypeVar

from sqlalchemy import Connection

import emq
from codemojex.monitoring.checks import bot_findings, database, files
from codemojex.monitoring.checks.data import data_findings, index_findings
from codemojex.monitoring.checks.outcomes import check_outcomes
from codemojex.monitoring.checks.progress import check_oldest_guesses, role_finding
from codemojex.monitoring.checks.target import Target
from codemojex.monitoring.findings import EarlyWarning, Finding, Level
from codemojex.monitoring.probe import Probe
from codemojex.monitoring.queues import read_status, work_findings
from codemojex.monitoring.roles import read_roles
from codemojex.upkeep.backups import status as backups
from emq.monitoring.status import Status

T = TypeVar("T")
Findings = Sequence[Finding]

_PUBLIC_INTERVAL_S = 60.0
_PAUSES_TIMEOUT_S = 1.0
_BACKUP_DISK_HUNG_AFTER_S = 300.0
_QUEUE_FIX = (
    "start the queue server, or check its memory and REDIS_URL; guesses are saved and scored afterwards"
)


class Needs(Flag):
    """What a source reads."""

    FILES = auto()
    DATABASE = auto()
    QUEUE = auto()
    NETWORK = auto()


@dataclass(frozen=True, slots=True, eq=False)
class Source(Generic[T]):
    """Sources are read concurrently, and judged in the table's order, so ``judge`` can use the findings of causes."""

    needs: Needs
    read: Callable[[Target], Awaitable[T]]
    judge: Callable[[Target, Probe[T]], Findings]


def _has_failed(target: Target, name: str) -> bool:
    return name in target.latest and target.latest[name].level is Level.FAILED


def _judge_query(target: Target, probe: Probe[Any]) -> Findings:
    if probe.error and not _has_failed(target, "database"):
        return [database.failure(probe.error)]
    return probe.result or []


def _query(read: Callable[[Connection, datetime], Findings]) -> Source[Findings]:
    return Source(Needs.DATABASE, lambda target: target.read(read), _judge_query)


def _local(needs: Needs, read: Callable[[Target], Awaitable[Findings]], *names: str) -> Source[Findings]:
    """Return a source whose findings stand while it hangs, as it does on a lost network mount."""

    async def remember(target: Target) -> Findings:
        findings = await read(target)
        target.latest |= {each.what: each for each in findings}  # the caller may have stopped waiting
        return findings

    def judge(target: Target, probe: Probe[Findings]) -> Findings:
        earlier = [target.latest[name] for name in names if name in target.latest]
        unchecked = [Finding(names[0], Level.NOTE, f"not checked: {probe.error}")]
        return (earlier or unchecked) if probe.result is None else probe.result

    return Source(needs, remember, judge)


def _public(name: str) -> Source[Findings]:
    """Request an address once a minute, or in every round while that fails, so that an alert rests on several."""

    async def read(target: Target) -> Findings:
        if (public := target.public) is None:
            return []
        age_s = time.monotonic() - public.checked_at.get(name, -math.inf)
        if age_s < _PUBLIC_INTERVAL_S and name in target.latest and not _has_failed(target, name):
            return [target.latest[name]]
        is_running = target.clock is not None or await target.has_bot()
        return [await public.check(name, bot_is_running=is_running)]

    return _local(Needs.NETWORK, read, name)


async def _read_backups(target: Target) -> Findings:
    now = datetime.now(UTC)
    status = await asyncio.to_thread(backups.read_status, target.settings, now)
    target.last_backup_at = status.last_good_at
    return [files.backup_finding(status, now)]


def _backups() -> Source[Findings]:
    """Warn if the folder hangs for long. The last good finding would otherwise stand while no backup is taken."""
    source = _local(Needs.FILES, _read_backups, "backups")

    def judge(target: Target, probe: Probe[Findings]) -> Findings:
        if probe.is_running and time.monotonic() - probe.started_at >= _BACKUP_DISK_HUNG_AFTER_S:
            fix = "check the disk or network mount that holds BACKUP_DIR"
            return [EarlyWarning.of("backups", f"the folder cannot be read: {probe.error}", fix)]
        return source.judge(target, probe)

    return Source(source.needs, source.read, judge)


def _judge_roles(target: Target, probe: Probe[Any]) -> Findings:
    target.roles = target.interpret(probe.result or ())
    return _judge_query(target, probe) if probe.error else [*map(role_finding, target.roles)]


async def _read_paused_queues(target: Target) -> list[str]:
    if (lanes := target.lanes) is None:
        raise emq.NotSent(target.queue_error)
    return [queue.name for queue in lanes.queues if await queue.admin.paused()]


def _judge_queue(target: Target, probe: Probe[list[str]]) -> Findings:
    error = probe.error
    if not error and target.bursts and (failing_s := target.bursts.failing_s()) >= 1.0:
        error = f"enqueueing has failed for {failing_s:.0f} s; the guesses are stored and will be retried"
    if error:
        return [Finding("queue", Level.FAILED, error, _QUEUE_FIX)]
    pauses = [
        f"scoring is paused; resume it with `codemojex queue resume {name}`" for name in probe.result or ()
    ]
    return [Finding("queue", Level.OK, "answers"), *(Finding("pause", Level.NOTE, each) for each in pauses)]


async def _read_queue_status(target: Target) -> Status | None:
    return await read_status(target.queue, target.settings) if target.queue else None


def _judge_queue_status(target: Target, probe: Probe[Status | None]) -> Findings:
    status = probe.result
    findings = work_findings(status, target.settings, map(role_finding, target.roles)) if status else []
    if not (_has_failed(target, "queue") or (status and status.is_complete)):
        detail = f"cannot be checked in full: {probe.error or 'the server refuses to read a queue'}"
        findings.append(EarlyWarning.of("queue health", detail, "run `codemojex queue queues`"))
    return findings


async def _read_backlog(target: Target) -> Findings:
    """Check the oldest guesses. The queue is asked who is paused only if a guess is overdue."""
    guesses, messages = await target.read(check_oldest_guesses)
    paused: list[int] = []
    if guesses.is_problem and target.lanes:
        with contextlib.suppress(emq.EmqError, TimeoutError):  # the queue's own check reports the error
            paused = await asyncio.wait_for(target.lanes.paused(), _PAUSES_TIMEOUT_S)
    if paused:
        guesses, messages = await target.read(partial(check_oldest_guesses, paused=paused))
        if not guesses.is_problem:
            seen = "only the guesses of paused players are waiting; see `codemojex player paused`"
            guesses = Finding(guesses.what, Level.NOTE, seen)
    return [guesses, messages]


async def _read_outcomes(target: Target) -> Findings:
    now = target.clock() if target.clock else await target.read(lambda _, now: now)
    if target.bot_findings:
        await target.bot_findings.publish(now, target.latest.values())
    return await check_outcomes(target.database, target.lanes, now, target.settings.daily_tz)


def _judge_outcomes(_: Target, probe: Probe[Findings]) -> Findings:
    """Also report whether outcomes could be checked, because an outage would otherwise go unnoticed."""
    if probe.result is None:
        return [EarlyWarning.of("outcomes", f"cannot be checked: {probe.error}", "check the database")]
    return [Finding("outcomes", Level.OK, "checked"), *probe.result]


DISKS = _local(
    Needs.FILES, lambda target: asyncio.to_thread(files.disk_findings, target.settings), "disk", "backup disk"
)
BACKUPS = _backups()
WRITES = Source(Needs.DATABASE, database.try_write, database.judge_write)
COMMITS = Source(Needs.DATABASE, database.try_commit, database.judge_commit)
INDEXES = _query(lambda tx, _: index_findings(tx))
UNIQUE_INDEXES = _query(lambda tx, _: index_findings(tx, only_unique=True))
DATA = _query(data_findings)
BACKLOG = Source(Needs.DATABASE, _read_backlog, _judge_query)
PUBLISHED = _query(lambda tx, now: [*bot_findings.read(tx, now, bot_findings.PUBLIC_CHECKS).values()])
ROLES = Source(Needs.DATABASE, lambda target: target.read(lambda tx, _: read_roles(tx)), _judge_roles)
QUEUE = Source(Needs.QUEUE, _read_paused_queues, _judge_queue)
QUEUE_STATUS = Source(Needs.QUEUE, _read_queue_status, _judge_queue_status)
OUTCOMES = Source(Needs.DATABASE | Needs.QUEUE, _read_outcomes, _judge_outcomes)
WEBHOOK, MINIAPP, CERTIFICATE = map(_public, bot_findings.PUBLIC_CHECKS)
