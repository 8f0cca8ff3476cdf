"""`emq requeue|remove|cancel|purge|pause|resume|limit|rate|recount|drain|obliterate`: changing a queue."""

from __future__ import annotations

import re
import time
from collections.abc import Awaitable, Callable, Sequence
from datetime import UTC, datetime
from typing import Annotated

import typer

from ..connection.connector import Connector
from ..display import lane_name
from ..errors import EmqError, Gone, WrongState
from ..queue.admin import Admin
from ..queue.dead_letters import DeadLetters
from ..queue.lanes import Lanes
from ..results import Refused, Requeued
from .shell import HERE, Json, Queue, Url, Yes, counting, echo, lane_of, on, sure, tell

Lane = Annotated[str, typer.Option(parser=lane_of, metavar="LANE", help="This lane alone, as in CUS:7.")]

_UNITS = {"s": 1, "m": 60, "h": 3_600, "d": 86_400}
_PAGE = 500
_NAMED = 10  # jobs with which something did not work, in one sentence


def requeue(
    queue: Queue,
    ids: Annotated[list[str] | None, typer.Argument(help="Dead jobs.", show_default=False)] = None,
    url: Url = HERE,
    every: Annotated[bool, typer.Option("--all", help="All that are dead now.")] = False,
    as_json: Json = False,
) -> None:
    """Let dead jobs wait again, each in the lane it came from, with all their attempts before them."""
    if bool(ids) == every:
        raise typer.BadParameter("name some jobs, or say --all")

    if ids:
        named = ids
        outcomes = on(url, lambda conn: DeadLetters(conn, queue).requeue_many(named))
        _leave(_told(named, outcomes, as_json))
        return

    async def move(conn: Connector) -> list[str]:
        letters, failed, looked = DeadLetters(conn, queue), [], 0
        there, after = await letters.count(), ""
        with counting("dead jobs wait again", quiet=as_json) as seen:
            while looked < there and (page := await letters.ids(min(_PAGE, there - looked), after=after)):
                outcomes = await letters.requeue_many(page)
                failed += _told(page, outcomes, as_json, every=False)
                looked, after = looked + len(page), page[-1]
                seen(looked - len(failed))
        if not as_json:
            echo(f"{looked - len(failed):,} dead jobs of {queue} wait again")
        return failed

    _leave(on(url, move))


def remove(
    queue: Queue,
    ids: Annotated[list[str], typer.Argument(help="Jobs, wherever they are.", show_default=False)],
    url: Url = HERE,
    yes: Yes = False,
    as_json: Json = False,
) -> None:
    """Remove jobs for good; a worker that has one in hand finds it gone."""
    sure(f"Remove {len(ids)} of {queue}'s jobs for good?", yes)
    _leave(on(url, lambda conn: _each(ids, Admin(conn, queue).remove, "removed", as_json)))


def cancel(
    queue: Queue,
    ids: Annotated[list[str], typer.Argument(help="Jobs that have not ended.", show_default=False)],
    url: Url = HERE,
    yes: Yes = False,
    as_json: Json = False,
) -> None:
    """Cancel jobs: they leave the queue, and a handler that works on one is cancelled."""
    sure(f"Cancel {len(ids)} of {queue}'s jobs?", yes)
    _leave(on(url, lambda conn: _each(ids, conn.queue(queue).cancel, "cancelled", as_json)))


def purge(
    queue: Queue,
    older: Annotated[
        str, typer.Option(help="Died longer ago than this, as in 90m, 12h or 7d.", show_default=False)
    ],
    url: Url = HERE,
    yes: Yes = False,
    as_json: Json = False,
) -> None:
    """Remove dead jobs for good that died long ago."""
    span_s = _seconds(older, "--older")
    sure(f"Remove the dead jobs of {queue} that died more than {older} ago?", yes)
    before = datetime.fromtimestamp(max(0, time.time() - span_s), UTC)

    async def clean(conn: Connector) -> int:
        with counting("dead jobs removed", quiet=as_json) as seen:
            return await DeadLetters(conn, queue).purge(before=before, progress=seen)

    removed = on(url, clean)
    tell(as_json, f"{removed:,} dead jobs of {queue} removed", _of(queue), "removed", jobs=removed)


def pause(queue: Queue, url: Url = HERE, lane: Lane = "", as_json: Json = False) -> None:
    """Hand out no more jobs of a queue, or of one lane; those in flight go on."""
    if lane:
        on(url, lambda conn: Lanes(conn, queue).pause(lane))
    else:
        on(url, lambda conn: Admin(conn, queue).pause())
    tell(as_json, f"{_name(queue, lane)} is paused", _of(queue, lane), "paused")


def resume(queue: Queue, url: Url = HERE, lane: Lane = "", as_json: Json = False) -> None:
    """Hand out jobs of a queue, or of one lane, again."""
    if lane:
        on(url, lambda conn: Lanes(conn, queue).resume(lane))
    else:
        on(url, lambda conn: Admin(conn, queue).resume())
    tell(as_json, f"{_name(queue, lane)} is served", _of(queue, lane), "served")


def limit(
    queue: Queue,
    lane: Annotated[
        str, typer.Argument(parser=lane_of, metavar="LANE", help="As in CUS:7.", show_default=False)
    ],
    at_most: Annotated[
        int, typer.Argument(min=0, help="Jobs in flight; 0 lifts the limit.", show_default=False)
    ],
    url: Url = HERE,
    as_json: Json = False,
) -> None:
    """Let no more than so many jobs of a lane be in flight."""

    async def steer(conn: Connector) -> None:
        lanes = Lanes(conn, queue)
        if at_most:
            await lanes.limit(lane, at_most)
        else:
            await lanes.unlimit(lane)

    on(url, steer)
    sentence = f"{lane_name(lane)} is limited to {at_most}" if at_most else f"{lane_name(lane)} has no limit"
    outcome = "limited" if at_most else "unlimited"
    tell(as_json, sentence, _of(queue, lane), outcome, limit=at_most or None)


def rate(
    queue: Queue,
    jobs: Annotated[
        int, typer.Argument(min=0, help="Jobs in a period; 0 lifts the rate.", show_default=False)
    ],
    url: Url = HERE,
    per: Annotated[str, typer.Option(help="The period, as in 1s, 10m or 1d.")] = "1s",
    lane: Lane = "",
    as_json: Json = False,
) -> None:
    """Hand out no more than so many jobs of a queue, or of one lane, in any period."""
    per_ms = 1_000 * _seconds(per, "--per")

    async def steer(conn: Connector) -> None:
        if lane:
            await Lanes(conn, queue).rate(lane, jobs, per_ms=per_ms)
        else:
            await Admin(conn, queue).rate(jobs, per_ms=per_ms)

    on(url, steer)
    rated = f"{_name(queue, lane)} hands out no more than {jobs:,} jobs in {per}"
    sentence, outcome = (rated, "rated") if jobs else (f"{_name(queue, lane)} has no rate", "unrated")
    tell(
        as_json, sentence, _of(queue, lane), outcome, rate={"jobs": jobs, "per_ms": per_ms} if jobs else None
    )


def recount(queue: Queue, url: Url = HERE, as_json: Json = False) -> None:
    """Find lanes that nobody serves although they have work, and count their jobs in flight again."""
    righted = on(url, lambda conn: Lanes(conn, queue).recount())
    were = f"{righted:,} lanes or counts of {queue} were put right"
    sentence = were if righted else f"nothing was wrong with the lanes of {queue}"
    tell(as_json, sentence, _of(queue), "recounted", righted=righted)


def drain(
    queue: Queue,
    url: Url = HERE,
    scheduled: Annotated[
        bool, typer.Option("--scheduled", help="Those that wait for their time, too.")
    ] = False,
    lanes: Annotated[
        bool, typer.Option("--lanes/--no-lanes", help="Those that wait in lanes, too, or not.")
    ] = True,
    lane: Lane = "",
    yes: Yes = False,
    as_json: Json = False,
) -> None:
    """Remove the jobs that wait, for good; those in flight and the dead stay."""
    sure(f"Remove the waiting jobs of {_name(queue, lane)} for good?", yes)

    async def empty(conn: Connector) -> int:
        with counting("jobs removed", quiet=as_json) as seen:
            if lane:
                return await Lanes(conn, queue).drain(lane, progress=seen)
            return await Admin(conn, queue).drain(scheduled=scheduled, lanes=lanes, progress=seen)

    removed = on(url, empty)
    tell(
        as_json,
        f"{removed:,} jobs of {_name(queue, lane)} removed",
        _of(queue, lane),
        "removed",
        jobs=removed,
    )


def obliterate(
    queue: Queue,
    url: Url = HERE,
    force: Annotated[bool, typer.Option("--force", help="Also when jobs are in flight.")] = False,
    yes: Yes = False,
    as_json: Json = False,
) -> None:
    """Remove everything a paused queue has: jobs, lanes, counters. Asks first."""
    sure(f"Remove everything of {queue}, for good?", yes, always=True)

    async def clean(conn: Connector) -> None:
        with counting("keys removed", quiet=as_json) as seen:
            await Admin(conn, queue).obliterate(force=force, progress=seen)

    on(url, clean)
    tell(as_json, f"{queue} is gone", _of(queue), "gone")


def _seconds(span: str, option: str) -> int:
    """A time as it is typed, as in 7d."""
    parts = re.fullmatch(r"([0-9]{1,9})([smhd])", span)
    if parts is None:
        raise typer.BadParameter("give a number and s, m, h or d, as in 7d", param_hint=option)
    return int(parts[1]) * _UNITS[parts[2]]


def _name(queue: str, lane: str) -> str:
    return lane_name(lane) if lane else queue


def _of(queue: str, lane: str = "") -> dict[str, str | None]:
    """What a verb was done to, when it is no job."""
    return {"queue": queue, "lane": lane or None}


def _told(
    ids: list[str], outcomes: Sequence[Requeued | Refused], as_json: bool, *, every: bool = True
) -> list[str]:
    """Print what became of each, to a person only where ``every``; return the sentences about those that failed."""
    failed = []
    for id, outcome in zip(ids, outcomes, strict=True):
        line = f"{id} {outcome}"
        if outcome is Requeued.REQUEUED:
            if every or as_json:
                tell(as_json, line, {"id": id}, str(outcome))
        else:
            failed.append(_failed(as_json, line, id, str(outcome)))
    return failed


async def _each(
    ids: Sequence[str], end: Callable[[str], Awaitable[None]], outcome: str, as_json: bool
) -> list[str]:
    """End jobs, one after the other; returns a sentence for each with which that did not work."""
    failed = []
    for id in ids:
        try:
            await end(id)
            tell(as_json, f"{id} {outcome}", {"id": id}, outcome)
        except (Gone, WrongState) as error:
            why = "gone" if isinstance(error, Gone) else "dead"
            failed.append(_failed(as_json, str(error), id, why))
    return failed


def _failed(as_json: bool, sentence: str, id: str, outcome: str) -> str:
    """The sentence about a job with which it did not work; a program reads of it among the others."""
    if as_json:
        tell(as_json, sentence, {"id": id}, outcome)
    return sentence


def _leave(failed: list[str]) -> None:
    if failed:
        more = f"; and {len(failed) - _NAMED:,} more" if len(failed) > _NAMED else ""
        raise EmqError("; ".join(failed[:_NAMED]) + more)
