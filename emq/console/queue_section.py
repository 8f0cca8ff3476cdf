"""Reads the data for the pages under ``/queue``."""

from __future__ import annotations

from collections.abc import Container, Mapping
from urllib.parse import urlencode

from ..ids import is_valid
from ..keys import Keyspace
from ..monitoring.display import task_label
from ..monitoring.facts import Snapshot
from ..monitoring.fleet import read_starts, removal_caveats
from ..monitoring.history import describe_coverage, find_completed
from ..monitoring.journal import read_last_runs, read_tasks
from ..monitoring.previews import PAGE_LOG_BYTES, Previews
from ..monitoring.status import Status
from ..monitoring.unknown_queues import is_known
from ..queue import task_jobs
from ..queue.declarations import declared_repeats, tasks_of_lanes
from ..queue.labels import STEP_JOBS
from ..queue.lane_lookup import is_in_use
from ..queue.lane_names import lane_id, parse_lane
from ..queue.lane_report import LaneReport
from ..queue.queue import Queue
from ..queue.search import ListedState, Search, extract_job_id, locate, read_due_ms
from ..queue.selection import Selection
from ..queue.views import State
from . import pages
from .actions import run_action
from .counted import CountedJobs
from .history import History
from .markup import Html, join, tag
from .once import Render, once
from .paging import ROWS_PER_PAGE, Pager
from .routing import UNAVAILABLE_HEADING, Answer, Page, Request, not_found, redirect, unavailable_page
from .trends import read_trends

LIVE_SEARCH_JOBS = STEP_JOBS
"""A refresh does not repeat a search of more jobs than this."""

INLINE_SEARCH_JOBS = 5_000
"""A page does not wait for a search of more jobs than this. The browser fetches the result afterwards."""


async def answer(history: History, counted: CountedJobs, request: Request) -> Answer:
    """Answer a request for the list of queues, a search, or a page or an action of one queue."""
    words = extract_job_id(request.query.get("id", ""))
    if request.path and not history.includes(request.path[0]):
        return not_found("This console does not serve that queue. Add it to the console's queues.")
    if not request.path and words:
        return await _search(history, words)
    if not request.path:
        status = await Status.read(await history.queues(), history.latest())
        return Page("Queues", join(pages.parts.queues_heading(), pages.queues.queues(history, status)))
    if history.conn is None:
        return unavailable_page(UNAVAILABLE_HEADING, history.error)
    name, tab = request.path[0], "/".join(request.path[1:])
    queue = history.conn.queue(name)
    if request.form is not None:
        return await run_action(queue, tab, request, counted)
    if (
        tab == "job"
        and is_valid(words)
        and not (request.refresh or "said" in request.query)
        and await _is_elsewhere(history, queue, words)
    ):
        return await _search(history, words)
    sample = (history.recent(name) if request.refresh else None) or await history.sample(name)
    if sample is None:
        problem = f"Cannot count the jobs in {name}: {history.errors_by_queue[name]}"
        return Page(name, tag("p", problem, class_="note"), 502)
    if tab == "task" or (tab == "job" and not is_valid(words)):
        return await _task_page(queue, request.query.get("name") or words, sample)
    if tab == "job" and (page := await _finished_job_page(queue, words, sample)):
        return page
    body = await _render_tab(history, counted, queue, tab, request, sample)
    if body is None:
        return not_found("Page not found.")
    selection = _selection(tab, request.query)
    is_paused = bool(selection and selection.lane) and await _is_lane_paused(queue, request.query)
    head = pages.queues.head(name, tab, sample, selection, is_paused)
    is_search = tab == "retrying" or (selection and tab != "lanes")
    is_live = not (tab == "completed" or (is_search and _list_size(tab, sample) > LIVE_SEARCH_JOBS))
    return Page(name, join(head, await _unknown_queue_note(history, queue, sample), body), live=is_live)


def _selection(tab: str, query: Mapping[str, str]) -> Selection | None:
    """Return the filter of a page, if it has one."""
    if tab == "lanes":
        return Selection(lane=lane) if (lane := _chosen_lane(query)) else None
    if tab in (*pages.queues.LIST_TABS, "completed") and (query.get("task") or _chosen_lane(query)):
        return Selection(query.get("task", ""), query.get("error", ""), lane=_chosen_lane(query))
    return None


async def _is_lane_paused(queue: Queue, query: Mapping[str, str]) -> bool:
    return bool(
        await queue.conn.command("SISMEMBER", Keyspace(queue.name).paused, lane_id(_chosen_lane(query)))
    )


async def _unknown_queue_note(history: History, queue: Queue, sample: Snapshot) -> Html | None:
    """Warn of a mistyped queue, whose pages would look healthy. A queue that the console was given is not mistyped."""
    if not history.discovers or sample.counts.waiting or await is_known(queue.conn, queue.name):
        return None
    return pages.queues.unknown_note(
        queue.name, {each.name for each in await history.queues()} - {queue.name}
    )


def _list_size(tab: str, sample: Snapshot) -> int:
    """Return the number of jobs that a search of a tab reads."""
    count = {"pending": "waiting", "retrying": "scheduled"}.get(tab, tab)
    return getattr(sample.counts, count) if tab in pages.queues.LIST_TABS else 0


async def _search(history: History, words: str) -> Page:
    """Find a job in any queue, or else the tasks with these words in their names."""
    if not is_valid(words):
        return redirect("/tasks?" + urlencode({"name": words}))
    queues = await history.every_queue()
    states = await locate(queues, words)
    if len(names := [name for name, state in states.items() if state]) == 1:
        return redirect(f"/queue/{names[0]}/job?id={words}")
    if not names and (found := await find_completed(queues, words)):
        return redirect(f"/queue/{found[0]}/job?id={words}")
    result = pages.jobs.found(words, states, "" if names else await describe_coverage(queues))
    return Page("Search", join(pages.parts.queues_heading(words), result), live=False)


async def _is_elsewhere(history: History, queue: Queue, id: str) -> bool:
    """Return whether a job or its record is not in this queue, but in another."""
    if await queue.admin.state(id) is not State.ABSENT:
        return False
    others = [other for other in await history.every_queue() if other.name != queue.name]
    if any((await locate(others, id)).values()):
        return True
    return bool(await find_completed(others, id)) and not await find_completed([queue], id)


async def _finished_job_page(queue: Queue, id: str, sample: Snapshot) -> Page | None:
    """Return the page of a job that only the history can know, if the queue has a history.

    It is not live, because each refresh would search the history.
    """
    state = await queue.admin.state(id)
    if state not in (State.ABSENT, State.COMPLETED):
        return None
    if not await queue.conn.command("EXISTS", Keyspace(queue.name).completed):
        return None
    found = await find_completed([queue], id)
    body = pages.completed.record(queue.name, found[1]) if found else await _job_page(queue, {"id": id})
    return Page(queue.name, join(pages.queues.head(queue.name, "job", sample), body), live=False)


async def _render_tab(
    history: History, counted: CountedJobs, queue: Queue, tab: str, request: Request, sample: Snapshot
) -> Html | None:
    name, previews, pager = queue.name, Previews(queue), Pager(request.query)
    match tab:
        case "":
            depths = await queue.lanes.depths() if sample.counts.in_lanes else {}
            lanes = await LaneReport(queue.conn, name).rows(depths, depths, 10)
            tasks = await tasks_of_lanes(queue, [lane.group for lane in lanes])
            status = await Status.read([queue], {name: sample})
            trends = read_trends(history, status, name, sample)
            return pages.queues.overview(name, sample, trends, status, lanes, tasks)
        case "pending" | "active" | "scheduled" | "retrying" | "parents" | "dead":
            return await _job_list(counted, queue, tab, request, sample)
        case "lanes" if lane := _chosen_lane(request.query):
            row = await LaneReport(queue.conn, name).row(lane)
            tasks = await tasks_of_lanes(queue, [row.group])
            return pages.scheduling.lane(name, lane, row, tasks, await is_in_use(queue.conn, name, row.group))
        case "lanes":
            lanes = await queue.admin.browse_lanes(ROWS_PER_PAGE + 1, offset=pager.offset)
            tasks = await tasks_of_lanes(queue, [row.group for row in lanes])

            async def retries() -> Html:
                return join(pages.retries.lanes(name, Selection(), await Search(queue).retries()))

            return join(
                pages.parts.lane_search(name, tab),
                pages.scheduling.lanes(name, lanes[:ROWS_PER_PAGE], tasks),
                pager.links(pager.offset + len(lanes), exact=False),
                await _searched("retries", retries, sample.counts.scheduled, request),
            )
        case "repeats":
            # Sort by name, because due times can change between page loads.
            schedule = sorted(await queue.repeats.schedule())
            repeats = [repeat async for repeat in previews.repeats(pager.rows(schedule))]
            runs = await read_last_runs(queue, [repeat.name for repeat in repeats])
            declared = await declared_repeats(queue, [repeat.name for repeat in repeats])
            return join(pages.scheduling.repeats(name, repeats, runs, declared), pager.links(len(schedule)))
        case "completed":
            return await _completed_jobs(queue, request.query)
        case "job":
            return await _job_page(queue, request.query)
    return None


async def _completed_jobs(queue: Queue, query: Mapping[str, str]) -> Html:
    filters = {name: query.get(name, "").strip() for name in pages.completed.FILTERS}
    jobs = await queue.admin.completed(
        text=filters["text"],
        task=filters["task"],
        lane=_chosen_lane(filters) or None,
        limit=pages.parts.JOBS_PER_PAGE,
        before=query.get("before", ""),
    )
    return pages.completed.search(queue.name, filters, jobs, await describe_coverage([queue]))


def _chosen_lane(query: Mapping[str, str]) -> str:
    """Return the name or group id of the lane to which a page is restricted, or an empty string."""
    return parse_lane(lane) if (lane := query.get("lane", "").strip()) else ""


async def _job_list(
    counted: CountedJobs, queue: Queue, state: ListedState, request: Request, sample: Snapshot
) -> Html:
    """Render one page of the jobs in a state. The first page of dead letters begins with their groups."""
    name, query, search, previews = queue.name, request.query, Search(queue), Previews(queue)
    selection = _selection(state, query)
    scope = selection or Selection()
    before = query.get("before") or query.get("after", "")
    size = _list_size(state, sample)

    async def groups() -> Html:
        return pages.dead_letters.groups(name, await search.dead_summary(selection), scope, Pager(query))

    async def actions() -> Html:
        jobs = await task_jobs.find(queue, scope.task, scope.lane)
        return pages.jobs.task_actions(
            name, scope, jobs, await removal_caveats(queue, jobs), counted.to_field
        )

    async def retries() -> Html:
        found = await search.retries(selection)
        return join(
            pages.retries.actions(name, scope, found, counted.to_field) if found.ids else None,
            None if scope.lane else pages.retries.lanes(name, scope, found),
            pages.parts.lane_search(name, state, scope.task) if found.lanes and not scope.lane else None,
        )

    async def rows() -> Html:
        ids = await search.browse_ids(state, selection, pages.parts.JOBS_PER_PAGE, before)
        is_used = bool(ids or not scope.lane) or await is_in_use(queue.conn, name, lane_id(scope.lane))
        return join(pages.parts.unused_lane_note(name, scope.lane, is_used), await listing(ids))

    async def listing(ids: Mapping[str, int | None]) -> Html:
        if state == "dead":
            letters = [
                letter
                async for letter in previews.dead_letters([*ids, *await _displaced(queue, request, ids)])
            ]
            now_ms = await queue.conn.clock(Keyspace(name).base)
            return pages.dead_letters.dead(name, selection, letters, size, now_ms)
        starts = await read_starts(queue) if state == "active" else {}
        return pages.jobs.jobs(name, state, selection, [job async for job in previews.jobs(ids)], starts)

    # These buttons apply to a whole task or lane, so a list that shows only a part of its jobs has none.
    is_whole = not (scope.kind or before)
    has_actions = is_whole and selection is not None and state in ("pending", "scheduled")
    unfinished = sample.counts.waiting + sample.counts.scheduled
    return join(
        pages.parts.filter_note(name, state, selection),
        await _searched("actions", actions, unfinished, request) if has_actions else None,
        await _searched("retries", retries, size, request) if is_whole and state == "retrying" else None,
        await _searched("groups", groups, size, request) if state == "dead" and not before else None,
        await (_searched("rows", rows, size, request) if selection or state == "retrying" else rows()),
    )


async def _displaced(queue: Queue, request: Request, shown_ids: Container[str]) -> list[str]:
    """Return the dead letters that the user has ticked, and that newer ones have since pushed off the page."""
    ids = [id for id in dict.fromkeys(request.selected) if is_valid(id) and id not in shown_ids]
    return [id for id, state in zip(ids, await queue.admin.states(ids), strict=True) if state is State.DEAD]


async def _searched(name: str, render: Render, size: int, request: Request) -> Html:
    """Render a part that reads ``size`` jobs. It is live only if that is cheap."""
    if size > LIVE_SEARCH_JOBS:
        return await once(name, request, render, defer=size > INLINE_SEARCH_JOBS)
    return await render()


async def _task_page(queue: Queue, name: str, sample: Snapshot) -> Page:
    similar = [task for task in await read_tasks(queue) if name.lower() in task_label(task.name).lower()]
    row = next((task for task in similar if task_label(task.name) == name), None)
    body = pages.tasks.task(queue.name, name, row, similar[:ROWS_PER_PAGE])
    return Page(
        queue.name, join(pages.queues.head(queue.name, "task", sample), body), 200 if similar else 404
    )


async def _job_page(queue: Queue, query: Mapping[str, str]) -> Html:
    """Render a job's fields, one page of its finished children and one page of its log."""
    id, previews = extract_job_id(query.get("id", "")), Previews(queue)
    state, row = await queue.admin.state(id), await previews.job(id)
    if state is State.ABSENT:
        return pages.jobs.absent(queue.name, id, await describe_coverage([queue]))
    child_pager, log_pager = Pager(query, "children"), Pager(query, "log")
    children, count = await previews.children(id, child_pager.offset, ROWS_PER_PAGE)
    log = await previews.log(id, log_pager.offset, ROWS_PER_PAGE, PAGE_LOG_BYTES)
    start = (await read_starts(queue)).get(id) if state is State.ACTIVE else None
    due_ms = await read_due_ms(queue, id) if state is State.SCHEDULED else None
    return join(
        pages.jobs.job(queue.name, id, state, row, start, due_ms),
        pages.jobs.children(queue.name, children),
        child_pager.links(count),
        pages.jobs.log(log.lines),
        log_pager.links(log.total, from_end=True),
    )
