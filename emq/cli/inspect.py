"""Read-only commands: `emq queues|stats|watch|peek|browse|job|dead|lanes|repeats`."""

from __future__ import annotations

import asyncio
import contextlib
import re
from collections.abc import AsyncIterable, AsyncIterator, Callable, Sequence
from dataclasses import asdict
from enum import StrEnum
from itertools import zip_longest
from typing import Annotated, Any, TypeVar

import typer
from rich.console import Console, Group
from rich.live import Live
from rich.table import Table

from ..connection.connector import Connector
from ..connection.resp import checked
from ..display import format_age, format_rate, format_timestamp, lane_name, notes, text
from ..errors import ServerRefused
from ..ids import is_valid
from ..keys import Keyspace
from ..previews import JSON_LOG_BYTES, PAGE_LOG_BYTES, Previews
from ..queue.admin import LOG_LINE_LIMIT, Admin
from ..queue.declarations import tasks_of_lanes
from ..queue.lanes import Lanes
from ..queue.repeats import Repeat
from ..queue.views import DeadLetter, JobRow, LaneRow, Rate, State
from .operate import cancel_repeat
from .shell import (
    DEFAULT_URL,
    Json,
    Queue,
    Url,
    echo,
    extract_job_id,
    on,
    parse_lane,
    print_json,
    read_from,
    show,
    table,
)

_MAX_PEEKED_IDS = 20_000
"""The maximum number of IDs that `emq peek` reads across all lanes."""

FIELD_CHARS = 10_000
"""The maximum number of characters shown for a field in `emq job`, and for a payload in JSON output."""

_MAX_REASON_CHARS = 120
_MAX_TABLE_ROWS = 1_000  # a longer list is printed as several tables

Number = Annotated[int, typer.Option("--number", "-n", min=1, max=10_000, help="Maximum number of rows.")]

Row = TypeVar("Row", JobRow, DeadLetter, Repeat)


async def _print_rows(
    rows: AsyncIterable[Row],
    as_json: bool,
    title: str,
    columns: Sequence[str],
    cells: Callable[[Row], Sequence[object]],
) -> None:
    """Print rows as they arrive, so that a long list needs no more memory than a short one."""
    page: list[Sequence[object]] = []
    async for row in rows:
        if as_json:
            print_json({**asdict(row), "payload": text(row.payload, FIELD_CHARS)})
            continue
        if len(page) == _MAX_TABLE_ROWS:
            show(title, columns, page)
            page.clear()
        page.append(cells(row))
    if not as_json:
        show(title, columns, page)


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


def peek(
    queue: Queue,
    url: Url = DEFAULT_URL,
    as_json: Json = False,
    number: Number = 10,
    lane: Annotated[
        str, typer.Option(parser=parse_lane, metavar="LANE", help="Show only this lane, like CUS:7.")
    ] = "",
) -> None:
    """Show the jobs that would be claimed next, without claiming them."""

    async def read(conn: Connector) -> list[dict[str, object]]:
        keys = Keyspace(queue)
        if lane:
            ids = await _peek_ids(conn, [keys.lane(lane)], number)
        else:
            groups = await conn.command("LRANGE", keys.ring, 0, number - 1)
            lanes = await _peek_ids(
                conn, [keys.lane(group.decode(errors="replace")) for group in groups], number
            )
            ids = _interleave([lanes, await _peek_ids(conn, [keys.pending], number)])[:number]
        valid_ids = [id.decode() for id in ids if is_valid(id.decode(errors="replace"))]
        return [_job_summary(row) async for row in Previews(conn.queue(queue)).jobs(dict.fromkeys(valid_ids))]

    jobs = read_from(url, read)
    if as_json:
        for job in jobs:
            print_json(job)
    else:
        rows = [
            (job["id"], lane_name(job["group"]), job["minted"], job["attempts"], job["payload"])
            for job in jobs
        ]
        show(queue, ("id", "lane", "created", "claims", "payload"), rows)
    if len(jobs) == number:
        echo(f"emq: there may be more: raise --number, or page with `emq browse {queue}`", err=True)


async def _peek_ids(conn: Connector, keys: Sequence[str], number: int) -> list[bytes]:
    """Return up to ``number`` IDs from the front of these sorted sets, in round-robin order."""
    if not keys:
        return []
    limit = min(number, max(1, _MAX_PEEKED_IDS // len(keys)))
    heads = await conn.pipeline([("ZRANGE", key, 0, limit - 1) for key in keys])
    return _interleave([checked(ids) for ids in heads])[:number]


def _interleave(rows: Sequence[Sequence[bytes]]) -> list[bytes]:
    """Interleave the rows: the first item of each, then the second of each, and so on."""
    return [item for turn in zip_longest(*rows) for item in turn if item is not None]


def job(
    queue: Queue,
    id: Annotated[str, typer.Argument(help="Job ID.", show_default=False)],
    url: Url = DEFAULT_URL,
    as_json: Json = False,
    log_offset: Annotated[int, typer.Option(min=0, help="Skip this many of the newest log lines.")] = 0,
) -> None:
    """Show a job's state, its fields and the last 1,000 lines of its log."""
    id = extract_job_id(id)

    async def read(conn: Connector) -> tuple[dict[str, object], int]:
        previews = Previews(conn.queue(queue))
        state, row = await Admin(conn, queue).state(id), await previews.job(id)
        log = await previews.log(
            id, log_offset, LOG_LINE_LIMIT, JSON_LOG_BYTES if as_json else PAGE_LOG_BYTES
        )
        fields = {name: text(value, FIELD_CHARS) for name, value in row.items()}
        # The state is derived from the queue's sorted sets, and overrides the job hash's `state` field.
        details: dict[str, object] = {
            **fields,
            "id": id,
            "state": str(state),
            "log": log.lines if "payload" in row else [],
        }
        if state in (State.COMPLETED, State.CANCELLED):
            details["remembered_ms"] = await conn.command("PTTL", Keyspace(queue).job(id))
        return details, log.total

    details, log_lines = read_from(url, read)
    if as_json:
        print_json(details)
    elif details["state"] != State.ABSENT:
        rows = [(name.removesuffix("_ms"), _format_field(name, value)) for name, value in details.items()]
        show(f"{queue} {id}", ("field", "value"), rows)
        if "remembered_ms" in details:
            echo(
                f"The job is {details['state']}. Its payload and log are deleted; its ID is kept for deduplication."
            )
    if log_lines > log_offset + LOG_LINE_LIMIT:
        echo(f"emq: the log has older lines: --log-offset {log_offset + LOG_LINE_LIMIT}", err=True)
    if details["state"] == State.ABSENT:
        echo(f"emq: no job {id} in {queue}; it may have finished or been removed", err=True)
        raise typer.Exit(1)


def dead(
    queue: Queue,
    url: Url = DEFAULT_URL,
    as_json: Json = False,
    number: Number = 20,
    after: Annotated[
        str, typer.Option(help="Show the next page: pass the last ID of the previous page.")
    ] = "",
) -> None:
    """List dead letters, oldest first, with the reason for each."""

    def cells(letter: DeadLetter) -> Sequence[object]:
        reason = text(letter.reason, _MAX_REASON_CHARS)
        return letter.id, lane_name(letter.group), letter.claims, reason, text(letter.payload)

    async def read(conn: Connector) -> list[str]:
        ids = await conn.queue(queue).dead_letters.ids(number + 1, after=after)
        letters = Previews(conn.queue(queue)).dead_letters(ids[:number])
        columns = ("id", "lane", "claims", "reason", "payload")
        await _print_rows(letters, as_json, f"{queue}: dead letters", columns, cells)
        return ids

    ids = read_from(url, read)
    if len(ids) > number:
        echo(f"emq: there are more: --after {ids[number - 1]}", err=True)


def lanes(
    queue: Queue,
    url: Url = DEFAULT_URL,
    as_json: Json = False,
    number: Number = 50,
    offset: Annotated[int, typer.Option(min=0, help="Skip this many lanes.")] = 0,
) -> None:
    """List the lanes that have jobs, have a limit or are paused, largest backlog first."""
    end = offset + number

    async def read(conn: Connector) -> tuple[list[LaneRow], dict[str, str]]:
        found = await Admin(conn, queue).browse_lanes(end + 1)
        return found, await tasks_of_lanes(conn.queue(queue), [lane.group for lane in found[offset:end]])

    lane_rows, tasks = read_from(url, read)
    if as_json:
        for lane in lane_rows[offset:end]:
            print_json(asdict(lane))
    else:
        rows = [
            (
                lane_name(lane.group) + (f" (task {text(tasks[lane.group])})" if lane.group in tasks else ""),
                lane.depth,
                lane.in_flight,
                "1, ordered" if lane.ordered else lane.limit or "-",
                format_rate(lane.rate),
                lane.weight,
                lane.paused,
            )
            for lane in lane_rows[offset:end]
        ]
        show(f"{queue}: lanes", ("lane", "waiting", "active", "limit", "rate", "weight", "paused"), rows)
    if len(lane_rows) > end:
        echo(f"emq: there are more: --offset {end}", err=True)


def repeats(
    queue: Queue,
    url: Url = DEFAULT_URL,
    as_json: Json = False,
    cancel: Annotated[
        str | None, typer.Option(metavar="NAME", help="Delete this repeat instead of listing them.")
    ] = None,
) -> None:
    """List a queue's repeats (periodic jobs), soonest first, or cancel one."""
    if cancel is not None:
        cancel_repeat(queue, cancel, url, as_json)
        return

    def cells(repeat: Repeat) -> Sequence[object]:
        schedule = text(repeat.cron) or f"every {format_age(repeat.every_ms)}"
        return (
            text(repeat.name),
            lane_name(repeat.group),
            schedule if repeat.overlap else f"{schedule}, no overlap",
            format_timestamp(repeat.next_ms),
            text(repeat.payload),
        )

    async def read(conn: Connector) -> None:
        previews = Previews(conn.queue(queue)).repeats(await conn.queue(queue).repeats.schedule())
        columns = ("name", "lane", "schedule", "next, UTC", "payload")
        await _print_rows(previews, as_json, f"{queue}: repeats", columns, cells)

    read_from(url, read)


def _job_summary(row: JobRow) -> dict[str, object]:
    return {
        "id": row.id,
        "minted": format_timestamp(row.minted_ms),
        "attempts": row.claims,
        "group": row.group,
        "payload": text(row.payload),
    }


def _format_field(name: str, value: object) -> str:
    """Format a job field for display."""
    match name:
        case "group":
            return lane_name(value)
        case "dead_at":
            return format_timestamp(int(str(value)))
        case "remembered_ms":
            return f"{format_age(int(str(value)))} more"
        case "history":
            return _FAILURE_PREFIX.sub(
                lambda failure: f"{format_timestamp(int(failure[1]))}, claim {failure[2]}:", str(value)
            )
    return "\n".join(map(str, value)) if isinstance(value, list) else str(value)


_FAILURE_PREFIX = re.compile(r"^([0-9]{1,20}) ([0-9]+)", re.MULTILINE)


MAX_LANES_SHOWN = 10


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


def _console() -> Console:
    return Console(highlight=False, markup=False)


def _render_sample(sample: dict[str, Any]) -> Group:
    rates = (f"{sample['completed_per_s']:,.1f}", f"{sample['failed_per_s']:,.1f}")
    overdue = format_age(sample["oldest_ms"]["overdue"])
    lanes = [(lane_name(group), depth) for group, depth in sample["lanes"].items()]
    return Group(
        _state_table(sample),
        table("throughput", ("completed/s", "failed/s", "overdue"), [(*rates, overdue)]),
        *([table("deepest lanes", ("lane", "waiting"), lanes)] if lanes else []),
    )


_COUNT_BATCH_SIZE = 100  # queues counted concurrently


class BrowsableState(StrEnum):
    """The states whose jobs can be browsed."""

    PENDING = "pending"
    ACTIVE = "active"
    SCHEDULED = "scheduled"
    DEAD = "dead"
    PARENTS = "parents"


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


def browse(
    queue: Queue,
    state: Annotated[BrowsableState, typer.Argument(help="The state to list.")] = BrowsableState.PENDING,
    url: Url = DEFAULT_URL,
    as_json: Json = False,
    number: Annotated[int, typer.Option("--number", "-n", min=1, max=1_000, help="Jobs per page.")] = 20,
    before: Annotated[
        str, typer.Option(help="Show the next page: pass the last ID of the previous page.")
    ] = "",
) -> None:
    """List the jobs in one state, newest first.

    Scheduled jobs are sorted by due time and active jobs by lease expiry, latest first.
    """
    detail_column = {"active": "lease until", "scheduled": "due", "dead": "reason"}.get(state, "claims")

    def cells(job: JobRow) -> Sequence[object]:
        due_text = "-" if job.due_ms is None else format_timestamp(job.due_ms)
        detail = {"claims": job.claims, "reason": text(job.reason, _MAX_REASON_CHARS)}.get(
            detail_column, due_text
        )
        return job.id, lane_name(job.group), format_timestamp(job.minted_ms), detail, text(job.payload)

    async def read(conn: Connector) -> list[str]:
        due_ms_by_id = await Admin(conn, queue).browse_ids(state.value, number, before=before)
        columns = ("id", "lane", "created", detail_column, "payload")
        await _print_rows(
            Previews(conn.queue(queue)).jobs(due_ms_by_id), as_json, f"{queue}: {state}", columns, cells
        )
        return list(due_ms_by_id)

    ids = read_from(url, read)
    if len(ids) == number:
        echo(f"emq: there may be more: --before {ids[-1]}", err=True)
