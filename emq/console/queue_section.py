"""Reads the data for the pages under ``/queue``."""

from __future__ import annotations

from collections.abc import Mapping

from ..previews import PAGE_LOG_BYTES, Previews
from ..queue.declarations import tasks_of_lanes
from ..queue.jobs import Queue
from . import pages
from .actions import run_action
from .history import History, Snapshot
from .markup import Html, join, tag
from .paging import ROWS_PER_PAGE, Pager
from .routing import UNAVAILABLE_HEADING, Answer, Page, Request, not_found, unavailable_page


async def answer(history: History, request: Request) -> Answer:
    """Answer a request for the list of queues, or for a page or an action of one queue."""
    if request.path and not history.includes(request.path[0]):
        return not_found("This console does not serve that queue. Name it when you start the console.")
    if not request.path and not any(history.samples.values()):
        await history.sample_all()
    if history.conn is None or (history.error and not request.path):
        return unavailable_page(UNAVAILABLE_HEADING, history.error)
    if not request.path:
        return Page("Queues", pages.queues.queues(history))
    name, tab = request.path[0], "/".join(request.path[1:])
    queue = history.conn.queue(name)
    if request.form is not None:
        return await run_action(queue, tab, request)
    sample = await history.sample(name)
    if sample is None:
        problem = f"Cannot count the jobs in {name}: {history.errors_by_queue[name]}"
        return Page(name, tag("p", problem, class_="note"), 502)
    body = Html() if request.refresh and tab else await _render_tab(history, queue, tab, request, sample)
    if body is None:
        return not_found("Page not found.")
    return Page(name, join(pages.queues.head(name, tab, sample), body))


async def _render_tab(
    history: History, queue: Queue, tab: str, request: Request, sample: Snapshot
) -> Html | None:
    name, previews, pager = queue.name, Previews(queue), Pager(request.query)
    match tab:
        case "":
            lanes = await queue.admin.browse_lanes(10) if sample.counts.in_lanes else []
            tasks = await tasks_of_lanes(queue, [lane.group for lane in lanes])
            return pages.queues.overview(name, [*history.samples.get(name, ()), sample], lanes, tasks)
        case "pending" | "active" | "scheduled" | "parents":
            due_ms_by_id = await queue.admin.browse_ids(
                tab, pages.parts.JOBS_PER_PAGE, before=request.query.get("before", "")
            )
            return pages.jobs.jobs(name, tab, [job async for job in previews.jobs(due_ms_by_id)])
        case "dead":
            ids = await queue.dead_letters.ids(
                pages.parts.JOBS_PER_PAGE, after=request.query.get("after", ""), newest=True
            )
            return pages.dead_letters.dead(
                name, [letter async for letter in previews.dead_letters(ids)], sample.counts.dead
            )
        case "lanes":
            lanes = await queue.admin.browse_lanes(pager.end + 1)
            tasks = await tasks_of_lanes(queue, [lane.group for lane in pager.rows(lanes)])
            return join(
                pages.scheduling.lanes(pager.rows(lanes), tasks), pager.links(len(lanes), exact=False)
            )
        case "repeats":
            # Sort by name, because due times can change between page loads.
            schedule = sorted(await queue.repeats.schedule())
            repeats = [repeat async for repeat in previews.repeats(pager.rows(schedule))]
            return join(pages.scheduling.repeats(repeats), pager.links(len(schedule)))
        case "job":
            return await _job_page(queue, request.query)
    return None


async def _job_page(queue: Queue, query: Mapping[str, str]) -> Html:
    """Render a job's fields, one page of its finished children and one page of its log."""
    id, previews = query.get("id", "").strip(), Previews(queue)
    state, row = await queue.admin.state(id), await previews.job(id)
    child_pager, log_pager = Pager(query, "children"), Pager(query, "log")
    children, count = await previews.children(id, child_pager.offset, ROWS_PER_PAGE)
    log = await previews.log(id, log_pager.offset, ROWS_PER_PAGE, PAGE_LOG_BYTES)
    return join(
        pages.jobs.job(queue.name, id, state, row),
        pages.jobs.children(queue.name, children),
        child_pager.links(count),
        pages.jobs.log(log.lines),
        log_pager.links(log.total, from_end=True),
    )
