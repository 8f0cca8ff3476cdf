"""What the buttons on a queue's pages do."""

from __future__ import annotations

import contextlib
from collections.abc import Sequence

from ..errors import Gone, WrongState
from ..monitoring.display import DECLARED_REPEAT_ADVICE, describe_scope, format_count, lane_name, text
from ..monitoring.fleet import CANCELLED_RUN_NOTE, describe_extra_run
from ..queue import task_jobs
from ..queue.declarations import declared_repeats
from ..queue.flow_children import dead_children
from ..queue.queue import Queue
from ..queue.removal import cancel_job, remove_job
from ..queue.search import Search, extract_job_id
from ..queue.selection import Selection
from ..queue.views import State
from ..results import Requeued
from ..support.digits import read_number
from .counted import CountedJobs
from .forms import unquote
from .routing import Failed, Request

_OUTDATED_MESSAGE = "Nothing was changed, because that page was out of date. Check this one, and try again."


async def run_action(queue: Queue, tab: str, request: Request, counted: CountedJobs) -> str:
    """Perform a button's action on what its page showed, and return a message with the result."""
    action, ids, admin = request.one("do"), (request.form or {}).get("id", ()), queue.admin
    match tab, action:
        case "", "pause":
            await admin.pause()
            return f"Paused {queue.name}. Active jobs continue."
        case "", "resume":
            await admin.resume()
            return f"Resumed {queue.name}."
        case ("lanes", "pause") | (_, "pause-lane"):
            await queue.lanes.pause(lane := request.one("lane") or request.one("group"))
            return f"Paused lane {lane_name(lane)}."
        case ("lanes", "resume") | (_, "resume-lane"):
            await queue.lanes.resume(lane := request.one("lane") or request.one("group"))
            return f"Resumed lane {lane_name(lane)}."
        case "repeats", "run":
            name = unquote(request.one("quoted_name").encode())
            if id := await queue.repeats.run(name):
                return await describe_extra_run(queue, name, id)
            return Failed(
                f"Nothing was enqueued: {text(name)} must not overlap, and its previous job is unfinished."
            )
        case "repeats", "cancel":
            name = unquote(request.one("quoted_name").encode()) or request.one("name")
            if await declared_repeats(queue, [name]):
                return Failed(
                    f"Nothing was changed, because a task declares {text(name)}. {DECLARED_REPEAT_ADVICE}"
                )
            if await queue.repeats.cancel(name):
                return f"Cancelled the repeat {text(name)}."
            return Failed(f"There is no repeat {text(name)}.")
        case "dead", "requeue-all":
            return await _requeue(queue, Selection(until_ms=read_number(request.one("until"))))
        case "dead", "requeue-group" if request.one("task") or request.one("lane"):
            task, kind = (unquote(request.one(field).encode()) for field in ("task", "error"))
            return await _requeue(
                queue, Selection(task, kind, read_number(request.one("until")), request.one("lane"))
            )
        case "dead", _ if not ids:
            return Failed("No jobs were selected.")
        case "dead", "requeue":
            return _requeue_summary(await queue.dead_letters.requeue_many(ids))
        case "dead", "remove":
            return await _remove_dead_letters(queue, ids)
        case "pending" | "scheduled" | "retrying", "retry-task" | "remove-task":
            return await _run_task_action(queue, tab, action, request, counted)
        case "job", _:
            return await _run_job_action(
                queue, extract_job_id(request.query.get("id", "")), action, request.one("state")
            )
    return Failed("Unknown action.")


async def _run_task_action(queue: Queue, tab: str, action: str, request: Request, lists: CountedJobs) -> str:
    selection = Selection(unquote(request.one("task").encode()), lane=request.one("lane"))
    if tab == "retrying" or action == "retry-task":
        ids = (await Search(queue).retries(selection)).ids
    else:
        jobs = await task_jobs.find(queue, selection.task, selection.lane)
        ids = jobs.removable(delayed=bool(request.one("delayed")))
    if (counted := lists.from_field(request.one("counted"), ids)) is None:
        return Failed(_OUTDATED_MESSAGE)
    ids = [id for id in ids if id in counted]
    scope = describe_scope(queue.name, selection)
    if action == "retry-task":
        count = await task_jobs.retry_now(queue, ids)
        message = f"Retrying {format_count(count, 'job')}{scope} now."
    else:
        count, _ = await task_jobs.remove(queue, ids)
        message = f"Removed {format_count(count, 'job')}{scope}."
    if count < len(counted):
        return Failed(f"{message} Skipped {len(counted) - count:,} that had started or changed state.")
    return message


async def _run_job_action(queue: Queue, id: str, action: str, shown_state: str) -> str:
    match action:
        case "requeue":
            await queue.dead_letters.requeue(id)
            async with contextlib.aclosing(dead_children(queue, id)) as children:
                async for name, child in children:
                    return f"Requeued the job. It waits for its dead child {child} in {name}."
            return "Requeued the job."
        case "remove" | "cancel" if shown_state not in list(State):
            return Failed(_OUTDATED_MESSAGE)
        case "remove":
            await remove_job(queue.conn, queue.name, id, expected=shown_state)
            return "Removed the job."
        case "cancel":
            await cancel_job(queue, id, expected=shown_state)
            return (
                f"Cancelled the job. {CANCELLED_RUN_NOTE}"
                if shown_state == State.ACTIVE
                else "Cancelled the job."
            )
    return Failed("Unknown action.")


async def _requeue(queue: Queue, selection: Selection) -> str:
    outcomes: list[object] = []
    async for page in Search(queue).dead_ids(selection):
        outcomes += await queue.dead_letters.requeue_many(page)
    return _requeue_summary(outcomes, describe_scope(queue.name, selection))


def _requeue_summary(outcomes: Sequence[object], scope: str = "") -> str:
    skipped = [str(outcome) for outcome in outcomes if outcome is not Requeued.REQUEUED]
    message = f"Requeued {format_count(len(outcomes) - len(skipped), 'job')}{scope}."
    if skipped:
        return Failed(f"{message} Skipped {len(skipped):,}: {', '.join(sorted(set(skipped)))}.")
    return (
        message
        if outcomes
        else Failed(f"{message} Those that were shown have been requeued or removed since.")
    )


async def _remove_dead_letters(queue: Queue, ids: Sequence[str]) -> str:
    removed_count = 0
    for id in ids:
        with contextlib.suppress(Gone, WrongState):  # already removed or requeued
            await queue.dead_letters.remove(id)
            removed_count += 1
    message = f"Removed {format_count(removed_count, 'job')}."
    if removed_count < len(ids):
        skipped = format_count(len(ids) - removed_count, "job")
        return Failed(f"{message} Skipped {skipped} no longer in the dead letters.")
    return message
