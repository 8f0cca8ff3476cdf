"""`emq queues|stats|watch`: the size and the problems of queues."""

from __future__ import annotations

import asyncio
import contextlib
from collections.abc import AsyncIterator
from dataclasses import asdict
from typing import Annotated, Any

import typer
from rich.console import Console, Group
from rich.live import Live
from rich.table import Table

from ...connection.connector import Connector
from ...display import format_age, format_rate, lane_name, notes
from ...errors import ServerRefused
from ...queue.admin import Admin
from ...queue.lanes import Lanes
from ...queue.views import Rate
from ..shell import (
    DEFAULT_URL,
    Json,
    Queue,
    Url,
    echo,
    on,
    print_json,
    read_from,
    show,
    table,
)

MAX_LANES_SHOWN = 10

_COUNT_BATCH_SIZE = 100  # queues counted concurrently


def queues(
    url: Url = DEFAULT_URL,
    as_json: Json = False,
    seconds: Annotated[float, typer.Option(min=0.01, help="Time limit for scanning keys, in seconds.")] = 10,
) -> None:
    """List the queues on a server or cluster, largest backlog first."""
    is_complete = True

    async def read(conn: Connector) -> list[dict[str, object]]:
        nonlocal is_complete
        names: list[str] = []
        try:
            async with asyncio.timeout(seconds):
                async for name in conn.queues():
                    names.append(name)
        except TimeoutError:
            is_complete = False
        rows: list[dict[str, object]] = []
        for start in range(0, len(names), _COUNT_BATCH_SIZE):
            rows += await asyncio.gather(
                *(_count_jobs(conn, name) for name in names[start : start + _COUNT_BATCH_SIZE])
            )
        return sorted(rows, key=lambda row: (-int(str(row.get("waiting", 0))), str(row["queue"])))

    rows = read_from(url, read)
    if as_json:
        for row in rows:
            print_json(row)
    elif rows:
        columns = ("queue", "waiting", "active", "scheduled", "dead", "completed", "paused")
        show("queues", columns, [[row.get(name, "-") for name in columns] for row in rows])
        for row in rows:
            if "trouble" in row:
                echo(f"Cannot count the jobs in {row['queue']}: {row['trouble']}")
    else:
        echo("No queues found.")
    if not is_complete:
        echo(
            f"emq: the scan stopped after {seconds:g} s, so the list may be incomplete; raise --seconds",
            err=True,
        )


async def _count_jobs(conn: Connector, name: str) -> dict[str, object]:
    admin = conn.queue(name).admin
    try:
        counts = await admin.counts()
    except ServerRefused as error:  # a migrating slot, a key of the wrong type, or a missing permission
        return {"queue": name, "trouble": str(error)}
    return {"queue": name, "waiting": counts.waiting, **asdict(counts), "paused": await admin.paused()}


def stats(queue: Queue, url: Url = DEFAULT_URL, as_json: Json = False) -> None:
    """Show the number of jobs and the oldest job's age in each state."""

    async def read(conn: Connector) -> dict[str, Any]:
        admin = Admin(conn, queue)
        counts, ages = await admin.counts(), await admin.ages()
        paused, rate = await admin.steering()
        hints = notes(queue, counts, ages, paused=paused, rated=rate is not None)
        return {
            "queue": queue,
            "paused": paused,
            **asdict(counts),
            "oldest_ms": asdict(ages),
            "rate": None if rate is None else asdict(rate),
            "notes": hints,
        }

    report = read_from(url, read)
    if as_json:
        print_json(report)
        return
    _console().print(_state_table(report, "completed", "failed", "dropped"))
    if report["rate"]:
        echo(f"Rate limit: {format_rate(Rate(**report['rate']))}.")
    for note in report["notes"]:
        echo(note)


def _state_table(report: dict[str, Any], *totals: str) -> Table:
    """Build the table of `emq stats` and `emq watch`, with a row for each state and each of ``totals``."""
    names = ("pending", "in_lanes", "active", "scheduled", "dead", "parents", *totals)
    rows = [(name, report[name], format_age(report["oldest_ms"].get(name))) for name in names]
    title = f"{report['queue']}{' (paused)' if report['paused'] else ''}"
    return table(title, ("state", "jobs", "oldest"), rows)


def watch(
    queue: Queue,
    url: Url = DEFAULT_URL,
    as_json: Json = False,
    every: Annotated[float, typer.Option(min=0.05, max=3_600, help="Seconds between updates.")] = 1.0,
    looks: Annotated[int, typer.Option(min=0, help="Exit after this many updates; 0 runs until Ctrl-C.")] = 0,
) -> None:
    """Show a queue's depth, throughput and largest lanes in real time."""

    async def follow(conn: Connector) -> None:
        sample_count = 0
        with contextlib.ExitStack() as screen:
            live = None if as_json else screen.enter_context(Live(console=_console(), auto_refresh=False))
            async for sample in _samples(conn, queue):
                sample_count += 1
                if live is None:
                    print_json(sample)
                else:
                    live.update(_render_sample(sample), refresh=True)
                if sample_count == looks:
                    return
                await asyncio.sleep(every)

    try:
        on(url, follow)
    except KeyboardInterrupt:
        raise typer.Exit(0) from None


async def _samples(conn: Connector, queue: str) -> AsyncIterator[dict[str, Any]]:
    """Yield a queue's counts, job ages, largest lanes, and throughput since the previous sample."""
    admin, old_counts, old_at = Admin(conn, queue), None, 0.0
    while True:
        now = asyncio.get_running_loop().time()
        counts, ages = await admin.counts(), await admin.ages()
        rates = {"completed_per_s": 0.0, "failed_per_s": 0.0}
        if old_counts is not None and now > old_at:
            rates["completed_per_s"] = round((counts.completed - old_counts.completed) / (now - old_at), 1)
            rates["failed_per_s"] = round((counts.failed - old_counts.failed) / (now - old_at), 1)
        old_counts, old_at = counts, now
        depths = sorted((await Lanes(conn, queue).depths()).items(), key=lambda lane: (-lane[1], lane[0]))
        yield {
            "queue": queue,
            "paused": await admin.paused(),
            **asdict(counts),
            **rates,
            "oldest_ms": asdict(ages),
            "lanes": dict(depths[:MAX_LANES_SHOWN]),
        }


def _render_sample(sample: dict[str, Any]) -> Group:
    rates = (f"{sample['completed_per_s']:,.1f}", f"{sample['failed_per_s']:,.1f}")
    overdue = format_age(sample["oldest_ms"]["overdue"])
    lanes = [(lane_name(group), depth) for group, depth in sample["lanes"].items()]
    return Group(
        _state_table(sample),
        table("throughput", ("completed/s", "failed/s", "overdue"), [(*rates, overdue)]),
        *([table("deepest lanes", ("lane", "waiting"), lanes)] if lanes else []),
    )


def _console() -> Console:
    return Console(highlight=False, markup=False)
