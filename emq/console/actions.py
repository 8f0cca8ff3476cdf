"""What the buttons on a queue's pages do."""

from __future__ import annotations

import contextlib
from collections.abc import Sequence

from ..errors import Gone, WrongState
from ..monitoring.display import format_count, lane_name, text
from ..monitoring.fleet import describe_extra_run
from ..monitoring.work_names import work_name
from ..queue import task_jobs
from ..queue.flow_children import dead_children
from ..queue.jobs import Queue
from ..queue.search import Search, Selection
from ..results import Requeued
from ..support.digits import read_number
from .forms import unquote
from .routing import Request


async def run_action(queue: Queue, tab: str, request: Request) -> str:
    """Perform a button's action and return a message with the result."""
    action, ids, admin = request.one("do"), (request.form or {}).get("id", ()), queue.admin
    match tab, action:
        case "", "pause":
            await admin.pause()
            return f"Paused {queue.name}. Active jobs continue."
        case "", "resume":
            await admin.resume()
            return f"Resumed {queue.name}."
        case "lanes", "pause":
            await queue.lanes.pause(request.one("group"))
            return f"Paused lane {lane_name(request.one('group'))}."
        case "lanes", "resume":
            await queue.lanes.resume(request.one("group"))
            return f"Resumed lane {lane_name(request.one('group'))}."
        case "repeats", "run":
            name = unquote(request.one("quoted_name").encode())
            if id := await queue.repeats.run(name):
                return await describe_extra_run(queue, name, id)
            return f"Nothing was enqueued: {text(name)} must not overlap, and its previous job is unfinished."
        case "repeats", "cancel":
            name = unquote(request.one("quoted_name").encode()) or request.one("name")
            if await queue.repeats.cancel(name):
                return f"Cancelled the repeat {text(name)}."
            return f"There is no repeat {text(name)}."
        case "dead", "requeue-all":
            return await _requeue(queue, None)
        case "dead", "requeue-group" if request.one("task"):
            task, kind = (unquote(request.one(field).encode()) for field in ("task", "error"))
            return await _requeue(queue, Selection(task, kind, read_number(request.one("until"))))
        case "dead", _ if not ids:
            return "No jobs were selected."
        case "dead", "requeue":
            return _requeue_summary(await queue.dead_letters.requeue_many(ids))
        case "dead", "remove":
            return await _remove_dead_letters(queue, ids)
        case "pending" | "scheduled", "retry-task" | "remove-task":
            return await _run_task_action(queue, action, request)
        case "job", _:
            return await _run_job_action(queue, request.query.get("id", ""), action)
    return "Unknown action."


async def _run_task_action(queue: Queue, action: str, request: Request) -> str:
    task, newest_id = unquote(request.one("task").encode()), request.one("newest")
    jobs = await task_jobs.find(queue, task)
    ids = jobs.retrying if action == "retry-task" else jobs.removable(delayed=bool(request.one("delayed")))
    ids = [id for id in ids if id <= newest_id]  # newer jobs were not counted
    label = text(work_name(queue.name, task))
    if action == "retry-task":
        return f"Retrying {format_count(await task_jobs.retry_now(queue, ids), 'job')} of {label} now."
    count, running_count = await task_jobs.remove(queue, ids)
    kept = f" Kept {running_count:,} that had started." if running_count else ""
    return f"Removed {format_count(count, 'job')} of {label}.{kept}"


async def _run_job_action(queue: Queue, id: str, action: str) -> str:
    match action:
        case "requeue":
            await queue.dead_letters.requeue(id)
            async with contextlib.aclosing(dead_children(queue, id)) as children:
                async for name, child in children:
                    return f"Requeued the job. It waits for its dead child {child} in {name}."
            return "Requeued the job."
        case "remove":
            await queue.admin.remove(id)
            return "Removed the job."
        case "cancel":
            await queue.cancel(id)
            return "Cancelled the job."
    return "Unknown action."


async def _requeue(queue: Queue, selection: Selection | None) -> str:
    outcomes: list[object] = []
    async for page in Search(queue).dead_ids(selection):
        outcomes += await queue.dead_letters.requeue_many(page)
    scope = f" of {text(work_name(queue.name, selection.task))}" if selection else ""
    return _requeue_summary(outcomes, scope)


def _requeue_summary(outcomes: Sequence[object], scope: str = "") -> str:
    skipped = [str(outcome) for outcome in outcomes if outcome is not Requeued.REQUEUED]
    message = f"Requeued {format_count(len(outcomes) - len(skipped), 'job')}{scope}."
    if skipped:
        message += f" Skipped {len(skipped):,}: {', '.join(sorted(set(skipped)))}."
    return message


async def _remove_dead_letters(queue: Queue, ids: Sequence[str]) -> str:
    removed_count = 0
    for id in ids:
        with contextlib.suppress(Gone, WrongState):  # already removed or requeued
            await queue.dead_letters.remove(id)
            removed_count += 1
    message = f"Removed {format_count(removed_count, 'job')}."
    if removed_count < len(ids):
        message += f" Skipped {format_count(len(ids) - removed_count, 'job')} no longer in the dead letters."
    return message
