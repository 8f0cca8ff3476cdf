"""`emq queues|stats|watch`: the size and the problems of queues."""

from __future__ import annotations

import asyncio
import contextlib
import os
import shlex
import textwrap
from collections.abc import AsyncIterator
from dataclasses import asdict, replace
from functools import partial
from typing import Annotated, Any
from urllib.parse import unquote

import typer
from rich.console import Group
from rich.live import Live
from rich.table import Table

from ...errors import EmqError, ServerRefused
from ...monitoring.display import format_age, format_rate
from ...monitoring.facts import Snapshot, take_snapshot
from ...monitoring.findings import Kind
from ...monitoring.journal import watched_queues
from ...monitoring.status import Status, signs_of_no_worker
from ...queue.admin import Admin
from ...queue.connector import Connector
from ...queue.lane_lookup import names_of_lanes
from ...queue.lane_names import spell_lane
from ...queue.lanes import Lanes
from ..shell import (
    DEFAULT_URL,
    Json,
    Queue,
    Url,
    echo,
    on,
    plain_console,
    print_json,
    program,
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
    check: Annotated[
        bool,
        typer.Option(
            "--check",
            help="Exit with 1 if there is a problem, a queue cannot be checked, or there is no queue.",
        ),
    ] = False,
) -> None:
    """List the queues on a server or cluster, largest backlog first, and say what is wrong with them."""
    is_complete = True
    snapshots: dict[str, Snapshot] = {}

    async def read(conn: Connector) -> tuple[list[dict[str, object]], Status]:
        nonlocal is_complete
        names: list[str] = []
        watched: set[str] = set()
        try:
            async with asyncio.timeout(seconds):
                async for name in conn.queues():
                    names.append(name)
                watched = (await watched_queues(conn)).difference(names)
        except TimeoutError:
            is_complete = False
        rows: list[dict[str, object]] = []
        # A check runs often, so it does not visit every lane, unless a program reads its counts.
        count_jobs = partial(_count_jobs, conn, snapshots, is_exact=as_json or not check)
        for start in range(0, len(names), _COUNT_BATCH_SIZE):
            rows += await asyncio.gather(
                *(count_jobs(name) for name in names[start : start + _COUNT_BATCH_SIZE])
            )
        rows.sort(key=lambda row: (-int(str(row.get("waiting", 0))), str(row["queue"])))
        status = await Status.read([*map(conn.queue, sorted({*snapshots, *watched}))], snapshots)
        if check and is_complete and not (names or watched):
            raise EmqError(
                f"{conn.address} has no queue and no worker, so nothing was checked. "
                "Check that this is your application's server and database number"
            )
        troubled = sorted(watched.intersection(problem.queue for problem in status.problems))
        return rows + [await count_jobs(name) for name in troubled], status

    rows, status = read_from(url, read)
    if not is_complete or any("trouble" in row for row in rows):
        status = replace(status, is_complete=False)
    if as_json:
        for row in rows:
            problems = [problem.to_json() for problem in status.problems if problem.queue == row["queue"]]
            print_json(row | {"problems": problems} if problems else row)
    elif rows:
        columns = ("queue", "waiting", "active", "scheduled", "dead", "completed", "paused")
        show("", columns, [[row.get(name, "-") for name in columns] for row in rows])
        for row in rows:
            if "trouble" in row:
                echo(f"Cannot count the jobs in {row['queue']}: {row['trouble']}")
            elif snapshots[str(row["queue"])].is_estimate:
                echo(f"The waiting jobs in {row['queue']} are estimated from a sample of its lanes.")
        _print_status(status, url)
    else:
        echo("No queues found.")
    if not is_complete:
        echo(
            f"emq: the scan stopped after {seconds:g} s, so the list may be incomplete; raise --seconds",
            err=True,
        )
    if check and (status.problems or not status.is_complete):
        raise typer.Exit(1)


async def _count_jobs(
    conn: Connector, snapshots: dict[str, Snapshot], name: str, is_exact: bool
) -> dict[str, object]:
    """Return a queue's row, and add it to ``snapshots`` if it can be read."""
    try:
        snapshot = snapshots[name] = await take_snapshot(conn.queue(name), is_exact=is_exact)
    except ServerRefused as error:  # a migrating slot, a key of the wrong type, or a missing permission
        return {"queue": name, "trouble": str(error)}
    return {
        "queue": name,
        "waiting": snapshot.counts.waiting,
        **asdict(snapshot.counts),
        "paused": snapshot.paused,
    }


def stats(queue: Queue, url: Url = DEFAULT_URL, as_json: Json = False) -> None:
    """Show a queue's problems, and the number of jobs and the oldest job's age in each state."""

    async def read(conn: Connector) -> tuple[Snapshot, Status]:
        snapshot = await take_snapshot(conn.queue(queue))
        return snapshot, await Status.read([conn.queue(queue)], {queue: snapshot})

    snapshot, status = read_from(url, read, queue)
    alive_count = sum(worker.alive for worker in status.workers)
    signs = [] if alive_count else [*signs_of_no_worker(snapshot)]
    report = {
        "queue": queue,
        "paused": snapshot.paused,
        **asdict(snapshot.counts),
        "oldest_ms": asdict(snapshot.ages),
        "rate": snapshot.rate and asdict(snapshot.rate),
        "notes": [
            *signs,
            *(
                f"{note.message} Use `{note.command(program())}`."
                for note in status.notices
                if not note.urgent
            ),
        ],
        "workers": alive_count,
        "pending_hooks": sum(facts.pending_hooks for facts in status.facts),
        "problems": [problem.to_json() for problem in status.problems],
    }
    if as_json:
        print_json(report)
        return
    plain_console().print(_state_table(report, "completed", "failed", "dropped"))
    if snapshot.rate:
        echo(f"Rate limit: {format_rate(snapshot.rate)}.")
    if signs and any(problem.kind is Kind.NO_WORKER for problem in status.problems):
        echo("\n".join(signs))
    _print_status(status, url)


def _print_status(status: Status, url: str) -> None:
    echo("" if status.problems else "\n" + textwrap.fill(status.summary, plain_console().width))
    for notice in status.notices:
        marker = "! " if notice.urgent else "- "
        echo(
            textwrap.fill(
                notice.message,
                plain_console().width,
                initial_indent=marker,
                subsequent_indent="  ",
                break_on_hyphens=False,
            )
        )
        echo(f"    {notice.command(program())}{_url_option(url)}")


def _url_option(url: str) -> str:
    """Return what an advised command needs to reach the same server. A password is left for the reader to fill in."""
    if url == os.environ.get("REDIS_URL", DEFAULT_URL):
        return ""
    return " --url URL" if "@" in url or "password" in unquote(url) else f" --url {shlex.quote(url)}"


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
            live = (
                None if as_json else screen.enter_context(Live(console=plain_console(), auto_refresh=False))
            )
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
        on(url, follow, queue)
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
        deepest = dict(depths[:MAX_LANES_SHOWN])
        names = await names_of_lanes(conn, queue, deepest)
        yield {
            "queue": queue,
            "paused": await admin.paused(),
            **asdict(counts),
            **rates,
            "oldest_ms": asdict(ages),
            "lanes": deepest,
            **({"lane_names": names} if names else {}),
        }


def _render_sample(sample: dict[str, Any]) -> Group:
    rates = (f"{sample['completed_per_s']:,.1f}", f"{sample['failed_per_s']:,.1f}")
    overdue = format_age(sample["oldest_ms"]["overdue"])
    names = sample.get("lane_names", {})
    lanes = [(spell_lane(group, names.get(group, "")), depth) for group, depth in sample["lanes"].items()]
    return Group(
        _state_table(sample),
        table("throughput", ("completed/s", "failed/s", "overdue"), [(*rates, overdue)]),
        *([table("deepest lanes", ("lane", "waiting"), lanes)] if lanes else []),
    )
