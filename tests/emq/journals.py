"""Fills a queue's journal without running workers."""

from __future__ import annotations

from bisect import bisect_left
from collections import Counter
from collections.abc import Sequence
from typing import Any

import emq
from emq.keys import Keyspace
from emq.monitoring.journal import BOUNDS_S, FAILURES, HOUR_MS, MINUTE_MS, write_heartbeat
from emq.monitoring.status import Status
from emq.queue.declarations import Entry


async def problems(*queues: emq.Queue) -> list[tuple[str, str]]:
    """Return the kind and the subject of each problem."""
    return [(problem.kind, problem.subject) for problem in (await Status.read(queues)).problems]


def state_of(host: str = "web-1", pid: int = 7, **changes: Any) -> dict[str, Any]:
    """Return an idle worker's state. ``running`` lists each job as (id, task, ms since its start)."""
    identity = {"id": f"{host}-{pid}", "host": host, "pid": pid, "version": emq.__version__}
    return (
        identity
        | {"slots": 16, "busy": 0, "poll_ms": 1_000, "age_ms": 60_000, "running": [], "details": {}}
        | changes
    )


def runs_of(
    task: str, durations_ms: Sequence[float], failures: int = 0, outcome: str = "completed", ago_ms: int = 0
) -> Entry:
    """Return the entry for some runs, the last of which had ``outcome``."""
    counts = Counter(bisect_left(BOUNDS_S, ms / 1_000) for ms in durations_ms) + Counter({FAILURES: failures})
    text = " ".join(f"{index} {count}" for index, count in counts.items())
    run = f"{ago_ms} {durations_ms[-1]} {outcome} {emq.mint('JOB')}"
    return "task", task, run, f"{ago_ms if failures else '-'} {text}"


async def add_worker(
    queue: emq.Queue, host: str = "web-1", pid: int = 7, *, silent_ms: int = 0, **changes: Any
) -> None:
    await write_heartbeat(queue, f"{host}-{pid}", state_of(host, pid, **changes), 0)
    await queue.conn.command("ZINCRBY", Keyspace(queue.name).journal + "seen", -silent_ms, f"{host}-{pid}")


async def add_runs(queue: emq.Queue, *entries: Entry, hours_ago: int = 0) -> None:
    """Record runs. With ``hours_ago``, all of this hour's runs move there, so fill the current hour last."""
    k = Keyspace(queue.name)
    await write_heartbeat(queue, worker := emq.mint("WRK"), None, 0, entries)
    await queue.conn.command("ZINCRBY", k.journal + "seen", -MINUTE_MS, worker)  # it stopped a while ago
    if hours_ago:
        hour = await queue.conn.clock(k.base) // HOUR_MS
        await queue.conn.command("RENAME", f"{k.journal}runs:{hour}", f"{k.journal}runs:{hour - hours_ago}")


async def add_last_run(
    queue: emq.Queue, repeat: str, outcome: str = "completed", duration_ms: float = 1_500, ago_ms: int = 0
) -> None:
    await add_runs(queue, ("repeat", repeat, f"{ago_ms} {duration_ms} {outcome} {emq.mint('JOB')}", ""))
