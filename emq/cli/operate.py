"""Commands that change a queue: pausing, limits, requeuing and deletion."""

from __future__ import annotations

import re
import time
from collections import Counter
from collections.abc import Awaitable, Callable, Mapping, Sequence
from datetime import UTC, date, datetime
from functools import partial
from typing import Annotated

import typer

from ..errors import EmqError, Gone, WrongState
from ..ids import is_valid
from ..keys import Keyspace
from ..monitoring.display import (
    DECLARED_REPEAT_ADVICE,
    describe_lane,
    describe_scope,
    format_count,
    lane_name,
    text,
)
from ..monitoring.fleet import describe_extra_run, removal_caveats
from ..queue import task_jobs
from ..queue.admin import Admin
from ..queue.connector import Connector
from ..queue.dead_letters import DeadLetters
from ..queue.declarations import declared_repeats, tasks_of_lanes
from ..queue.flow_children import dead_children
from ..queue.lane_names import lane_id
from ..queue.lanes import Lanes
from ..queue.removal import cancel_job, remove_job
from ..queue.search import Search, extract_job_id
from ..queue.selection import Selection
from ..queue.views import State
from ..results import Refused, Requeued
from .shell import (
    DEFAULT_URL,
    Json,
    Lane,
    Queue,
    Task,
    Url,
    Yes,
    confirm,
    describe_selection,
    echo,
    on,
    on_lane,
    parse_lane,
    print_result,
    program,
    select,
    show_progress,
    warn_of_unused_lane,
    will_ask,
)

_SECONDS_PER_UNIT = {"s": 1, "m": 60, "h": 3_600, "d": 86_400}
_MAX_LISTED_FAILURES = 10  # failures listed in one error message


def requeue(
    queue: Queue,
    ids: Annotated[list[str] | None, typer.Argument(help="IDs of dead letters.", show_default=False)] = None,
    url: Url = DEFAULT_URL,
    every: Annotated[bool, typer.Option("--all", help="Requeue all current dead letters.")] = False,
    task: Task = None,
    lane: Lane = None,
    as_json: Json = False,
    retries: Annotated[
        bool, typer.Option("--retries", help="With --task or --lane: run its scheduled retries now instead.")
    ] = False,
    yes: Yes = False,
) -> None:
    """Requeue dead letters in their original lanes, with their attempts reset.

    A flow's parent waits for its dead children again, so they are listed with the command that requeues them.

    --retries resets no attempts, and leaves delayed jobs and dead letters as they are.
    """
    selection = select(task, lane)
    if retries:
        if selection is None or ids or every:
            raise typer.BadParameter(
                "--retries must be given with --task or --lane, and without job IDs or --all"
            )
        _retry_selected(queue, selection, url, yes, as_json)
        return
    if bool(ids) == (every or selection is not None):
        raise typer.BadParameter("give either job IDs, --task, --lane or --all")

    async def requeue_listed(conn: Connector) -> list[str]:
        job_ids = [extract_job_id(id) for id in ids or ()]
        failures = _report_requeued(job_ids, await DeadLetters(conn, queue).requeue_many(job_ids), as_json)
        await _report_dead_children(conn, queue, await _waiting_parents(conn, queue, job_ids))
        return failures

    async def requeue_all(conn: Connector) -> list[str]:
        letters, failures, examined_count = DeadLetters(conn, queue), [], 0
        parents: list[str] = []
        with show_progress("dead letters requeued", quiet=as_json) as progress:
            async for page in Search(conn.queue(queue)).dead_ids(selection):
                outcomes = await letters.requeue_many(page)
                failures += _report_requeued(page, outcomes, as_json, verbose=False)
                parents += await _waiting_parents(conn, queue, page)
                examined_count += len(page)
                progress(examined_count - len(failures))
        if not as_json:
            echo(f"Requeued {format_count(examined_count - len(failures), 'dead letter')} in {queue}.")
        if selection and not examined_count:
            advice = f"add --retries to run its retries now, or see {program()} dead {queue} --counts"
            echo(f"emq: no dead letter has {describe_selection(selection)}; {advice}", err=True)
        await _report_dead_children(conn, queue, parents)
        return failures

    _raise_if_failed(on(url, requeue_listed if ids else requeue_all, queue))


def remove(
    queue: Queue,
    ids: Annotated[
        list[str] | None, typer.Argument(help="IDs of jobs in any state.", show_default=False)
    ] = None,
    url: Url = DEFAULT_URL,
    yes: Yes = False,
    as_json: Json = False,
    task: Task = None,
    lane: Lane = None,
    delayed: Annotated[
        bool, typer.Option("--delayed", help="With --task or --lane: also delete delayed jobs.")
    ] = False,
    retries: Annotated[
        bool, typer.Option("--retries", help="With --task or --lane: delete only scheduled retries.")
    ] = False,
) -> None:
    """Delete jobs permanently.

    A worker that is running one of them can no longer complete it. A completed job stays in its task's history.

    --task and --lane delete waiting jobs and scheduled retries, but no running job. Their parents follow on_death.
    """
    selection = select(task, lane)
    if bool(ids) == (selection is not None) or (ids and (delayed or retries)) or (delayed and retries):
        raise typer.BadParameter(
            "give either job IDs, or --task or --lane with at most one of --delayed and --retries"
        )
    if selection:
        _remove_selected(queue, selection, url, yes, as_json, delayed=delayed, retries=retries)
        return
    ids = [extract_job_id(id) for id in ids or ()]
    if not any(map(is_valid, ids)):
        echo("emq: to select jobs by their task, use --task NAME", err=True)
    shown = _confirm_states(
        queue, ids, url, yes, f"Permanently delete {format_count(len(ids), 'job')} from {queue}?"
    )

    async def delete(conn: Connector) -> list[str]:
        return await _apply_to_jobs(ids, shown, partial(remove_job, conn, queue), "removed", as_json)

    _raise_if_failed(on(url, delete, queue))


def _remove_selected(
    queue: str, selection: Selection, url: str, yes: bool, as_json: bool, *, delayed: bool, retries: bool
) -> None:
    jobs, caveats = _count_selected(queue, selection, url)
    ids, scope = (
        jobs.retrying if retries else jobs.removable(delayed=delayed),
        describe_scope(queue, selection),
    )
    if jobs.delayed and not (delayed or retries):
        echo("emq: delayed jobs are kept unless you add --delayed", err=True)
    for caveat in caveats:
        echo(caveat, err=True)
    confirm(f"Permanently remove {format_count(len(ids), 'job')}{scope}?", yes or not ids)

    async def delete(conn: Connector) -> tuple[int, int]:
        with show_progress("jobs deleted", quiet=as_json) as progress:
            return await task_jobs.remove(conn.queue(queue), ids, progress)

    count, running_count = on(url, delete)
    kept = f" Kept {running_count:,} that had started." if running_count else ""
    message = f"Removed {format_count(count, 'job')}{scope}.{kept}"
    print_result(
        as_json,
        message,
        _target_fields(queue, selection.lane or None),
        "removed",
        jobs=count,
        running=running_count,
    )


def _retry_selected(queue: str, selection: Selection, url: str, yes: bool, as_json: bool) -> None:
    jobs, _ = _count_selected(queue, selection, url)
    ids, scope = jobs.retrying, describe_scope(queue, selection)
    confirm(f"Retry {format_count(len(ids), 'job')}{scope} now?", yes or not ids)

    async def retry(conn: Connector) -> int:
        with show_progress("retries made due", quiet=as_json) as progress:
            return await task_jobs.retry_now(conn.queue(queue), ids, progress)

    count = on(url, retry)
    message = f"Retrying {format_count(count, 'job')}{scope} now."
    print_result(as_json, message, _target_fields(queue, selection.lane or None), "requeued", jobs=count)


def _count_selected(queue: str, selection: Selection, url: str) -> tuple[task_jobs.TaskJobs, list[str]]:
    """Print the counts of the selected unfinished jobs. Return those jobs, and the caveats of removing them.

    Raises:
        Gone: no unfinished job matches.
    """

    async def find(conn: Connector) -> tuple[task_jobs.TaskJobs, list[str]]:
        jobs = await task_jobs.find(conn.queue(queue), selection.task, selection.lane)
        return jobs, await removal_caveats(conn.queue(queue), jobs)

    jobs, caveats = on(url, find, queue)
    if not jobs.removable(delayed=True) and not jobs.running:
        hint = f"; the nearest tasks that do: {', '.join(map(text, jobs.similar))}" if jobs.similar else ""
        raise Gone(
            f"no waiting, scheduled or running job in {queue} has {describe_selection(selection)}{hint}"
        )
    echo(f"Jobs{describe_scope(queue, selection)} in {queue}: {jobs.summary()}.", err=True)
    return jobs, caveats


def cancel(
    queue: Queue,
    ids: Annotated[list[str], typer.Argument(help="IDs of unfinished jobs.", show_default=False)],
    url: Url = DEFAULT_URL,
    yes: Yes = False,
    as_json: Json = False,
) -> None:
    """Cancel jobs.

    A running async task or process is interrupted. A def task in a thread runs on until it returns or checks its lease.
    """
    ids = [extract_job_id(id) for id in ids]
    shown = _confirm_states(queue, ids, url, yes, f"Cancel {format_count(len(ids), 'job')} in {queue}?")

    async def cancel_jobs(conn: Connector) -> list[str]:
        return await _apply_to_jobs(ids, shown, partial(cancel_job, conn.queue(queue)), "cancelled", as_json)

    _raise_if_failed(on(url, cancel_jobs, queue))


def _confirm_states(queue: str, ids: list[str], url: str, yes: bool, question: str) -> dict[str, State]:
    """Show the states of some jobs, and ask ``question``. Return those states, or none if nobody was asked."""
    if not will_ask(yes):
        return {}
    states = on(url, lambda conn: Admin(conn, queue).states(ids))
    counts = ", ".join(f"{count:,} {state}" for state, count in Counter(states).items())
    confirm(f"{question} ({counts})", yes)
    return dict(zip(ids, states, strict=True))


def cancel_repeat(queue: str, name: str, url: str, as_json: bool) -> None:
    """Delete a repeat, for `emq repeats --cancel`."""

    async def cancel_and_look(conn: Connector) -> tuple[bool, bool]:
        is_declared = await declared_repeats(conn.queue(queue), [name])
        return await conn.queue(queue).repeats.cancel(name), bool(is_declared)

    existed, is_declared = on(url, cancel_and_look, queue)
    target = _target_fields(queue)
    if not existed:
        if as_json:
            print_result(as_json, "", target, "gone", name=name)
        raise Gone(f"{queue} has no repeat named {name!r}; `{program()} repeats {queue}` lists them")
    message = f"Cancelled the repeat {name} in {queue}."
    if is_declared:
        message = (
            f"A task declares the repeat {name}, so a running worker will register it again within seconds. "
            + DECLARED_REPEAT_ADVICE
        )
    print_result(
        as_json, message, target, "cancelled", name=name, **({"declared": True} if is_declared else {})
    )


def run_repeat(queue: str, name: str, at: str | None, url: str, as_json: bool) -> None:
    """Enqueue a repeat's job now, for `emq repeats --run`. A periodic task's own name is accepted too."""
    try:
        occurrence = (
            None if at is None else (date if len(at) <= len("2026-03-28") else datetime).fromisoformat(at)
        )
    except ValueError:
        raise typer.BadParameter(
            f"--at must be like 2026-03-28 or 2026-03-28T23:55, not {at!r:.60}"
        ) from None

    async def run(conn: Connector) -> tuple[str | None, str]:
        repeats = conn.queue(queue).repeats
        names = [stored.decode(errors="replace") for stored, _ in await repeats.schedule()]
        matches = [stored for stored in names if stored == name or stored.endswith(f":{name}")]
        id = await repeats.run(matches[0] if len(matches) == 1 else name, at=occurrence)
        return id, await describe_extra_run(conn.queue(queue), name, id) if id else ""

    target = {**_target_fields(queue), "name": name}
    try:
        id, message = on(url, run, queue)
    except Gone as error:
        outcome, message = "gone", f"{error}; `{program()} repeats {queue}` lists them"
    else:
        if id is not None:
            print_result(as_json, message, target, "enqueued", id=id)
            return
        outcome, message = "skipped", f"{name} must not overlap, and its previous job is unfinished"
    if as_json:
        print_result(as_json, message, target, outcome)
    raise EmqError(message)


def purge(
    queue: Queue,
    older: Annotated[
        str,
        typer.Option(
            help="Minimum time since the job failed, like 90m, 12h or 7d; 0s for all.", show_default=False
        ),
    ],
    url: Url = DEFAULT_URL,
    task: Task = None,
    yes: Yes = False,
    as_json: Json = False,
) -> None:
    """Delete old dead letters permanently."""
    min_age_s = _parse_duration_s(older, "--older")
    of_task = f" of {task.task}" if task else ""
    confirm(f"Permanently delete the dead letters{of_task} in {queue} older than {older}?", yes)
    cutoff = datetime.fromtimestamp(max(0, time.time() - min_age_s), UTC)

    async def purge_dead_letters(conn: Connector) -> int:
        with show_progress("dead letters deleted", quiet=as_json) as progress:
            if task:
                selection = Selection(task.task, until_ms=int(cutoff.timestamp() * 1_000))
                return await Search(conn.queue(queue)).purge(selection, progress)
            return await DeadLetters(conn, queue).purge(before=cutoff, progress=progress)

    _report_deleted(on(url, purge_dead_letters, queue), "dead letter", as_json, queue)


def pause(queue: Queue, url: Url = DEFAULT_URL, lane: Lane = None, as_json: Json = False) -> None:
    """Pause a queue or a lane. Active jobs continue.

    A pause lasts until you resume it, even through a deploy.
    A task with a limit or a rate has a lane of its own, so --lane can pause that task alone.
    """
    if lane:
        on_lane(url, queue, lane, lambda conn: Lanes(conn, queue).pause(lane))
    else:
        on(url, lambda conn: Admin(conn, queue).pause(), queue)
    print_result(as_json, f"Paused {_target_name(queue, lane)}.", _target_fields(queue, lane), "paused")


def resume(queue: Queue, url: Url = DEFAULT_URL, lane: Lane = None, as_json: Json = False) -> None:
    """Resume a paused queue or lane."""
    if lane:
        on_lane(url, queue, lane, lambda conn: Lanes(conn, queue).resume(lane))
    else:
        on(url, lambda conn: Admin(conn, queue).resume(), queue)
    print_result(as_json, f"Resumed {_target_name(queue, lane)}.", _target_fields(queue, lane), "served")


def limit(
    queue: Queue,
    lane: Annotated[
        str,
        typer.Argument(
            parser=parse_lane, metavar="LANE", help="The lane, like acme or CUS:7.", show_default=False
        ),
    ],
    at_most: Annotated[
        int, typer.Argument(min=0, help="Maximum active jobs; 0 removes the limit.", show_default=False)
    ],
    url: Url = DEFAULT_URL,
    as_json: Json = False,
    ordered: Annotated[
        bool,
        typer.Option("--ordered", help="With a limit of 1: later jobs wait for an earlier job's retries."),
    ] = False,
) -> None:
    """Set a lane's concurrency limit.

    On a task's own lane, the change does not last, because workers restore the limit that the task declares.
    """
    if ordered and at_most != 1:
        raise typer.BadParameter(f"--ordered requires a limit of 1, not {at_most}")

    async def set_limit(conn: Connector) -> None:
        lanes = Lanes(conn, queue)
        await (lanes.limit(lane, at_most, ordered=ordered) if at_most else lanes.unlimit(lane))
        await _warn_if_declared(conn, queue, lane, "limit")

    on_lane(url, queue, lane, set_limit)
    message = f"Concurrency limit of {lane_name(lane)}: {at_most or 'none'}{', ordered' if ordered else ''}."
    outcome = "limited" if at_most else "unlimited"
    print_result(as_json, message, _target_fields(queue, lane), outcome, limit=at_most or None)


def rate(
    queue: Queue,
    jobs: Annotated[
        int, typer.Argument(min=0, help="Maximum jobs per period; 0 removes the limit.", show_default=False)
    ],
    url: Url = DEFAULT_URL,
    per: Annotated[str, typer.Option(help="The period, like 1s, 10m or 1d.")] = "1s",
    lane: Lane = None,
    as_json: Json = False,
) -> None:
    """Set the rate limit of a queue or a lane.

    On a task's own lane, the change does not last, because workers restore the rate that the task declares.
    """
    per_ms = 1_000 * _parse_duration_s(per, "--per")

    async def set_lane_rate(conn: Connector, lane: str) -> None:
        await Lanes(conn, queue).rate(lane, jobs, per_ms=per_ms)
        await _warn_if_declared(conn, queue, lane, "rate")

    if lane:
        on_lane(url, queue, lane, lambda conn: set_lane_rate(conn, lane))
    else:
        on(url, lambda conn: Admin(conn, queue).rate(jobs, per_ms=per_ms), queue)
    limit_text, outcome = (f"{format_count(jobs, 'job')} per {per}", "rated") if jobs else ("none", "unrated")
    message = f"Rate limit of {_target_name(queue, lane)}: {limit_text}."
    new_rate = {"jobs": jobs, "per_ms": per_ms} if jobs else None
    print_result(as_json, message, _target_fields(queue, lane), outcome, rate=new_rate)


async def _warn_if_declared(conn: Connector, queue: str, lane: str, setting: str) -> None:
    if await conn.command("EXISTS", f"{Keyspace(queue).declared}{setting}:{lane}"):
        task = (await tasks_of_lanes(conn.queue(queue), [lane])).get(lane)
        echo(
            f"emq: warning: workers declare the {setting} of {describe_lane(lane, task)}, and will restore it within "
            f"seconds. Change it in the task's code, or stop the task until you resume it: "
            f"{program()} pause {queue} --lane {lane_name(lane)}",
            err=True,
        )


def recount(queue: Queue, url: Url = DEFAULT_URL, as_json: Json = False) -> None:
    """Recount each lane's active jobs and put stuck lanes back in rotation."""
    repair_count = on(url, lambda conn: Lanes(conn, queue).recount(), queue)
    message = f"Repaired {format_count(repair_count, 'lane problem')} in {queue}."
    print_result(as_json, message, _target_fields(queue), "recounted", righted=repair_count)


def drain(
    queue: Queue,
    url: Url = DEFAULT_URL,
    scheduled: Annotated[
        bool, typer.Option("--scheduled", help="Also delete scheduled jobs. Not with --lane.")
    ] = False,
    lanes: Annotated[
        bool, typer.Option("--lanes/--no-lanes", help="Also delete jobs waiting in lanes.")
    ] = True,
    lane: Lane = None,
    yes: Yes = False,
    as_json: Json = False,
) -> None:
    """Delete waiting jobs permanently. Active jobs and dead letters are kept."""
    if lane and not lanes:
        raise typer.BadParameter(
            "give either --lane, to delete that lane's jobs, or --no-lanes, to keep the jobs of every lane"
        )
    if lane and scheduled:
        raise typer.BadParameter(
            "--scheduled cannot be limited to a lane; to delete the lane's scheduled jobs too, "
            f"use `{program()} remove {queue} --lane LANE --delayed`"
        )
    confirm(f"Permanently delete the waiting jobs in {_target_name(queue, lane)}?", yes)

    async def delete_waiting(conn: Connector) -> int:
        with show_progress("jobs deleted", quiet=as_json) as progress:
            if lane:
                await warn_of_unused_lane(conn, queue, lane)
                return await Lanes(conn, queue).drain(lane, progress=progress)
            return await Admin(conn, queue).drain(scheduled=scheduled, lanes=lanes, progress=progress)

    _report_deleted(on(url, delete_waiting, queue), "job", as_json, queue, lane)


def obliterate(
    queue: Queue,
    url: Url = DEFAULT_URL,
    force: Annotated[
        bool, typer.Option("--force", help="Delete the queue even if it has active jobs.")
    ] = False,
    yes: Yes = False,
    as_json: Json = False,
) -> None:
    """Delete a paused queue with all its jobs, lanes and counters."""
    confirm(f"Permanently delete the queue {queue} and everything in it?", yes, always=True)

    async def delete_queue(conn: Connector) -> None:
        with show_progress("keys deleted", quiet=as_json) as progress:
            await Admin(conn, queue).obliterate(force=force, progress=progress)

    on(url, delete_queue, queue)
    print_result(as_json, f"Deleted the queue {queue}.", _target_fields(queue), "gone")


def _parse_duration_s(span: str, option: str) -> int:
    """Parse a duration like ``7d`` into seconds."""
    parts = re.fullmatch(r"([0-9]{1,9})([smhd])", span)
    if parts is None:
        raise typer.BadParameter(
            f"must be a number followed by s, m, h or d, like 7d, not {span!r:.60}", param_hint=option
        )
    return int(parts[1]) * _SECONDS_PER_UNIT[parts[2]]


def _target_name(queue: str, lane: str | None) -> str:
    return lane_name(lane) if lane else queue


def _target_fields(queue: str, lane: str | None = None) -> dict[str, str | None]:
    """Return the JSON fields that identify a queue or a lane."""
    return {"queue": queue, "lane": lane and lane_id(lane)}


def _report_deleted(count: int, noun: str, as_json: bool, queue: str, lane: str | None = None) -> None:
    message = f"Deleted {format_count(count, noun)} from {_target_name(queue, lane)}."
    print_result(as_json, message, _target_fields(queue, lane), "removed", jobs=count)


def _report_requeued(
    ids: list[str], outcomes: Sequence[Requeued | Refused], as_json: bool, *, verbose: bool = True
) -> list[str]:
    """Print each requeued job, and return a message for each failure.

    In text mode, requeued jobs are printed only if ``verbose`` is set.
    """
    failures = []
    for id, outcome in zip(ids, outcomes, strict=True):
        line = f"{id} {outcome}"
        if outcome is Requeued.REQUEUED:
            if verbose or as_json:
                print_result(as_json, line, {"id": id}, str(outcome))
        else:
            failures.append(_report_failure(as_json, line, id, str(outcome)))
    return failures


async def _waiting_parents(conn: Connector, queue: str, ids: list[str]) -> list[str]:
    states = await Admin(conn, queue).states(ids)
    return [id for id, state in zip(ids, states, strict=True) if state is State.AWAITING_CHILDREN]


async def _report_dead_children(conn: Connector, queue: str, parents: list[str]) -> None:
    for parent in parents:
        async for child_queue, child in dead_children(conn.queue(queue), parent):
            echo(
                f"emq: {parent} waits for a dead child; to run it: {program()} requeue {child_queue} {child}",
                err=True,
            )


async def _apply_to_jobs(
    ids: Sequence[str],
    shown: Mapping[str, State],
    action: Callable[..., Awaitable[None]],
    outcome: str,
    as_json: bool,
) -> list[str]:
    """Remove or cancel each job by calling ``action``, unless it has left the state that was ``shown``.

    Print each success, and return a message for each failure.
    """
    failures = []
    for id in ids:
        try:
            await action(id, expected=shown.get(id, ""))
            print_result(as_json, f"{id} {outcome}", {"id": id}, outcome)
        except (Gone, WrongState) as error:
            failure_outcome = "gone" if isinstance(error, Gone) else "changed" if shown else "dead"
            failures.append(_report_failure(as_json, str(error), id, failure_outcome))
    return failures


def _report_failure(as_json: bool, message: str, id: str, outcome: str) -> str:
    """Return the message for a failed job, after printing its JSON line if JSON was requested."""
    if as_json:
        print_result(as_json, message, {"id": id}, outcome)
    return message


def _raise_if_failed(failures: list[str]) -> None:
    if failures:
        unlisted_count = len(failures) - _MAX_LISTED_FAILURES
        suffix = f"; and {unlisted_count:,} more" if unlisted_count > 0 else ""
        raise EmqError("; ".join(failures[:_MAX_LISTED_FAILURES]) + suffix)
