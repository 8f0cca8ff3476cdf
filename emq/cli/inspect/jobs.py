"""`emq peek|browse|job`: lists of jobs, and one job's details."""

from __future__ import annotations

import re
import shlex
from collections.abc import Sequence
from enum import StrEnum
from itertools import zip_longest
from typing import Annotated, cast

import typer

from ...connection.resp import checked
from ...errors import EmqError
from ...ids import is_valid
from ...keys import Keyspace
from ...monitoring.display import (
    describe_lane,
    format_age,
    format_ago,
    format_call,
    format_duration,
    format_timestamp,
    lane_of_job,
    text,
)
from ...monitoring.fleet import Start, read_starts
from ...monitoring.history import describe_coverage, find_completed, format_value
from ...monitoring.previews import JSON_LOG_BYTES, PAGE_LOG_BYTES, Previews
from ...monitoring.unknown_queues import queues_with_job
from ...queue.admin import LOG_LINE_LIMIT, Admin
from ...queue.connector import Connector
from ...queue.lane_names import lane_id
from ...queue.search import ListedState, Search, extract_job_id, read_due_ms
from ...queue.selection import Selection
from ...queue.views import JobRow, State
from ..shell import (
    DEFAULT_URL,
    Json,
    Lane,
    Queue,
    Task,
    Url,
    describe_selection,
    echo,
    print_json,
    program,
    read_from,
    select,
    show,
    warn_of_unused_lane,
)
from .completed import browse_completed, record_fields
from .rows import FIELD_CHARS, REASON_CHARS, Number, lane_fields, print_rows

_MAX_PEEKED_IDS = 20_000
"""The maximum number of IDs that `emq peek` reads across all lanes."""

_FIELD_LABELS = {
    "lane_name": "lane",
    "remembered_ms": "remembered",
    "started_ms": "running since",
    "due_ms": "due",
    "finished_ms": "finished",
    "run_ms": "duration",
}

_FAILURE_PREFIX = re.compile(r"^([0-9]{1,20}) ([0-9]+)", re.MULTILINE)


class BrowsableState(StrEnum):
    """The states whose jobs can be browsed."""

    PENDING = "pending"
    ACTIVE = "active"
    SCHEDULED = "scheduled"
    RETRYING = "retrying"
    DEAD = "dead"
    PARENTS = "parents"
    COMPLETED = "completed"


def peek(
    queue: Queue,
    url: Url = DEFAULT_URL,
    as_json: Json = False,
    number: Number = 10,
    lane: Lane = None,
) -> None:
    """Show the jobs that would be claimed next, without claiming them."""

    async def read(conn: Connector) -> list[dict[str, object]]:
        keys = Keyspace(queue)
        if lane:
            await warn_of_unused_lane(conn, queue, lane)
            ids = await _peek_ids(conn, [keys.lane(lane_id(lane))], number)
        else:
            groups = await conn.command("LRANGE", keys.ring, 0, number - 1)
            lanes = await _peek_ids(
                conn, [keys.lane(group.decode(errors="replace")) for group in groups], number
            )
            ids = _interleave([lanes, await _peek_ids(conn, [keys.pending], number)])[:number]
        valid_ids = [id.decode() for id in ids if is_valid(id.decode(errors="replace"))]
        return [_job_summary(row) async for row in Previews(conn.queue(queue)).jobs(dict.fromkeys(valid_ids))]

    jobs = read_from(url, read, queue)
    if as_json:
        for job in jobs:
            print_json(job)
    else:
        rows = [
            (
                job["id"],
                describe_lane(str(job["group"] or ""), name=str(job.get("lane_name", ""))),
                job["minted"],
                job["attempts"],
                job["payload"],
            )
            for job in jobs
        ]
        show(queue, ("id", "lane", "created", "claims", "payload"), rows)
    if len(jobs) == number:
        echo(f"emq: there may be more: raise --number, or page with `{program()} browse {queue}`", err=True)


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


def _job_summary(row: JobRow) -> dict[str, object]:
    return {
        "id": row.id,
        "minted": format_timestamp(row.minted_ms),
        "attempts": row.claims,
        "group": row.group,
        "payload": text(row.payload),
        **lane_fields(row.group, row.payload),
    }


def browse(
    queue: Queue,
    state: Annotated[BrowsableState, typer.Argument(help="The state to list.")] = BrowsableState.PENDING,
    url: Url = DEFAULT_URL,
    as_json: Json = False,
    number: Annotated[int, typer.Option("--number", "-n", min=1, max=1_000, help="Jobs per page.")] = 20,
    before: Annotated[
        str, typer.Option(help="Show the next page: pass the value that the previous page printed.")
    ] = "",
    task: Task = None,
    lane: Lane = None,
    words: Annotated[
        str,
        typer.Option("--text", help="Only completed jobs with this in their arguments, result, log or lane."),
    ] = "",
) -> None:
    """List the jobs in one state, newest first.

    Scheduled jobs are sorted by due time and active jobs by lease expiry, latest first.
    Retrying jobs are the scheduled jobs whose last attempt has failed.
    Completed jobs are listed only for tasks with the history option.
    """
    selection = select(task, lane)
    if state is BrowsableState.COMPLETED:
        browse_completed(queue, url, selection or Selection(), words, number, before, as_json)
        return
    if words:
        raise typer.BadParameter(f"applies only to completed jobs, not to {state} ones", param_hint="--text")
    starts: dict[str, Start] = {}
    time_columns = {"active": ["started", "worker"], "scheduled": ["due"], "retrying": ["due"]}.get(
        state, ["created"]
    )

    def cells(job: JobRow) -> Sequence[object]:
        times = [format_ago(job.due_ms or job.minted_ms)]
        if state is BrowsableState.ACTIVE:
            start = starts.get(job.id)
            times = [format_ago(start.started_ms), start.place] if start else ["unknown"] * 2
        place = job.group and f"lane {lane_of_job(job.group, job.payload)}"
        details = filter(None, (format_call(job.payload), place, text(job.reason, REASON_CHARS)))
        return job.id, *times, "\n".join(details)

    async def read(conn: Connector) -> list[str]:
        due_ms_by_id = await Search(conn.queue(queue)).browse_ids(
            cast("ListedState", state.value), selection, number, before
        )
        if state is BrowsableState.ACTIVE:
            starts.update(await read_starts(conn.queue(queue)))
        await print_rows(
            Previews(conn.queue(queue)).jobs(due_ms_by_id),
            as_json,
            f"{queue}: {state}",
            ("id", *time_columns, "job"),
            cells,
            lambda job: starts[job.id]._asdict() if job.id in starts else {},
        )
        return list(due_ms_by_id)

    ids = read_from(url, read, queue)
    if len(ids) == number:
        echo(f"emq: there may be more: --before {ids[-1]}", err=True)
    elif selection and not (ids or before):
        echo(f"emq: no {state} job in {queue} has {describe_selection(selection)}", err=True)


def job(
    queue: Queue,
    id: Annotated[str, typer.Argument(help="Job ID.", show_default=False)],
    url: Url = DEFAULT_URL,
    as_json: Json = False,
    log_offset: Annotated[int, typer.Option(min=0, help="Skip this many of the newest log lines.")] = 0,
) -> None:
    """Show a job's state, its fields and the last 1,000 lines of its log."""
    id = extract_job_id(id)
    if not is_valid(id):
        raise EmqError(
            f"{id!r:.60} is not a valid id. To list the jobs of a task: "
            f"{program()} browse {queue} STATE --task {shlex.quote(text(id))}"
        )

    other_queues: list[str] = []
    coverage = ""

    async def read(conn: Connector) -> tuple[dict[str, object], int]:
        nonlocal coverage
        previews = Previews(conn.queue(queue))
        state, row = await Admin(conn, queue).state(id), await previews.job(id)
        log = await previews.log(
            id, log_offset, LOG_LINE_LIMIT, JSON_LOG_BYTES if as_json else PAGE_LOG_BYTES
        )
        fields = {name: text(value, FIELD_CHARS) for name, value in row.items()}
        # The state is derived from the queue's sorted sets, and overrides the job hash's `state` field.
        details: dict[str, object] = {
            **fields,
            **lane_fields(fields.get("group"), row.get("payload", b"")),
            "id": id,
            "state": str(state),
            "log": log.lines if "payload" in row else [],
        }
        if state is State.ACTIVE and (start := (await read_starts(conn.queue(queue))).get(id)):
            details |= start._asdict()
        if state is State.SCHEDULED and (due_ms := await read_due_ms(conn.queue(queue), id)) is not None:
            details["due_ms"] = due_ms
        if state in (State.ABSENT, State.COMPLETED) and (
            found := await find_completed([conn.queue(queue)], id)
        ):
            # While the server still has the whole result, that is shown instead of the record's shortened copy.
            details |= {**record_fields(found[1]), **fields, "state": str(State.COMPLETED)}
        elif state is State.ABSENT:
            other_queues.extend(await queues_with_job(conn, id))
            coverage = await describe_coverage([conn.queue(queue)])
        if state in (State.COMPLETED, State.CANCELLED):
            details["remembered_ms"] = await conn.command("PTTL", Keyspace(queue).job(id))
        return details, log.total

    details, log_lines = read_from(url, read, queue)
    if as_json:
        print_json(details)
    elif details["state"] != State.ABSENT:
        rows = [
            (_FIELD_LABELS.get(name, name), _format_field(name, value)) for name, value in details.items()
        ]
        show(f"{queue} {id}", ("field", "value"), rows)
        if "remembered_ms" in details and "arguments" not in details:
            echo(
                f"The job is {details['state']}. Its payload and log are deleted; its ID is kept for deduplication."
            )
    if log_lines > log_offset + LOG_LINE_LIMIT:
        echo(f"emq: the log has older lines: --log-offset {log_offset + LOG_LINE_LIMIT}", err=True)
    if details["state"] == State.ABSENT:
        hints = [f"it is in {name}: {program()} job {name} {id}" for name in other_queues]
        hint = "; ".join(hints) or f"it may have finished or been removed. {coverage}"
        echo(f"emq: no job {id} in {queue}; {hint}", err=True)
        raise typer.Exit(1)


def _format_field(name: str, value: object) -> str:
    """Format a job field for display."""
    match name:
        case "group":
            return describe_lane(str(value))
        case "arguments":
            return format_value(value)
        case "run_ms":
            return format_duration(int(str(value)))
        case "dead_at" | "finished_ms":
            return format_timestamp(int(str(value)))
        case "started_ms":
            return format_ago(int(str(value)))
        case "due_ms":
            return f"{format_ago(int(str(value)))}, at {format_timestamp(int(str(value)))} UTC"
        case "remembered_ms":
            return f"{format_age(int(str(value)))} more"
        case "history":
            return _FAILURE_PREFIX.sub(
                lambda failure: f"{format_timestamp(int(failure[1]))}, claim {failure[2]}:", str(value)
            )
    return "\n".join(map(str, value)) if isinstance(value, list) else str(value)
