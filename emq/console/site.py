"""The console's routes and button actions."""

from __future__ import annotations

import contextlib
import secrets
from collections.abc import Awaitable, Callable, Mapping, Sequence
from dataclasses import dataclass, field, replace
from typing import TypeAlias

from ..connection.connector import Connector
from ..connection.migration import INSPECTION_WAIT_S, migration_wait
from ..display import format_count, lane_name, text
from ..errors import EmqError, Gone, MalformedId, MalformedQueue, NotSent, Uncertain, WrongState, reason_of
from ..previews import PAGE_LOG_BYTES, Previews
from ..queue.dead_letters import current_pages
from ..queue.declarations import tasks_of_lanes
from ..queue.flow_children import dead_children
from ..queue.jobs import Queue
from ..results import Requeued
from . import pages
from .forms import unquote
from .history import History, Snapshot
from .markup import Content, Html, join, tag
from .paging import ROWS_PER_PAGE, Pager

_MAX_MESSAGES = 100
_ACTION_WAIT_S = 5.0  # how long an action waits for a slot migration


@dataclass(frozen=True, slots=True)
class Request:
    """A browser's request.

    Attributes:
        path: the segments of the URL path.
        query: the query string.
        form: the submitted fields, with the pressed button as ``do``; None for a GET request.
        refresh: whether the browser already has the page and needs only its live-updating parts.
    """

    path: tuple[str, ...]
    query: Mapping[str, str] = field(default_factory=dict)
    form: Mapping[str, Sequence[str]] | None = None
    refresh: bool = False

    def one(self, name: str) -> str:
        """Return the first value of a form field, or an empty string."""
        return ((self.form or {}).get(name) or [""])[0]


@dataclass(frozen=True, slots=True)
class Page:
    """A response: a page's title, body and status."""

    title: str
    body: Html
    status: int = 200


Answer: TypeAlias = Page | str
"""A page or, after an action, a message to show on the page that the action came from."""


@dataclass(frozen=True, slots=True)
class Section:
    """A group of pages that an application adds to the console.

    Attributes:
        path: the first segment of their URLs.
        title: the menu label.
        answer: handles their requests.
    """

    path: str
    title: str
    answer: Callable[[Request], Awaitable[Answer]]


class Site:
    """Routes console requests to pages and actions. :func:`emq.console.serving` serves a site over HTTP.

    Args:
        conn: the connector, or None until the server has been reached; see :attr:`History.conn`.
        queues: the only queues it may show and change; by default, all on the server.
        name: the name in the header.
    """

    def __init__(self, conn: Connector | None, queues: Sequence[str] = (), *, name: str = "emq") -> None:
        self.known: History = History(conn, queues)
        self.name = name
        self._sections = {"queue": Section("queue", "Queues", self._handle_queue_request)}
        self._messages: dict[str, str] = {}

    def add(self, *sections: Section) -> None:
        """Add sections at the start of the menu. The first becomes the home page."""
        self._sections = {section.path: section for section in (*sections, *self._sections.values())}

    async def answer(self, request: Request) -> Page:
        """Return the requested page or an error page.

        After an action, return a redirect (status 303) whose body is the key of the stored result message.
        """
        path = request.path or (next(iter(self._sections)),)
        section = self._sections.get(path[0])
        if section is None:
            return _not_found("Page not found.")
        try:
            with migration_wait(INSPECTION_WAIT_S if request.form is None else _ACTION_WAIT_S):
                response = await section.answer(replace(request, path=path[1:]))
        except EmqError as error:
            response = (
                _error_page(error) if request.form is None else f"The action failed: {reason_of(error)}."
            )
        return Page("", Html(self._store_message(response)), 303) if isinstance(response, str) else response

    def document(self, request: Request, page: Page) -> Html:
        """Build the full HTML document for a page, with the menu and the result message of the last action."""
        current_path = request.path[0] if request.path else next(iter(self._sections))
        menu = [
            tag("a", section.title, href=f"/{path}", aria_current="true" if path == current_path else None)
            for path, section in self._sections.items()
        ]
        message = self._messages.get(request.query.get("said", ""))
        return frame(
            f"{page.title} · {self.name}",
            tag(
                "header",
                tag("a", self.name, tag("small", "console"), href="/", class_="name"),
                tag("nav", menu, aria_label="Pages"),
                tag("span", self.known.conn.address if self.known.conn else "", class_="address"),
                tag("span", "", id="pulse", title="This page is not live"),
                class_="top",
            ),
            tag(
                "main",
                tag("p", message, class_="said", role="status") if message else None,
                page.body,
                data_status=page.status,
            ),
        )

    def _store_message(self, message: str) -> str:
        """Store a message for the next page and return its key."""
        while len(self._messages) >= _MAX_MESSAGES:
            del self._messages[next(iter(self._messages))]
        key = secrets.token_urlsafe(6)
        self._messages[key] = message
        return key

    # -- queues ------------------------------------------------------------------------------------

    async def _handle_queue_request(self, request: Request) -> Answer:
        if request.path and not self.known.includes(request.path[0]):
            return _not_found("This console does not serve that queue. Name it when you start the console.")
        if not request.path and not any(self.known.samples.values()):
            await self.known.sample_all()
        if self.known.conn is None or (self.known.error and not request.path):
            return unavailable_page(_UNAVAILABLE_HEADING, self.known.error)
        if not request.path:
            return Page("Queues", pages.queues(self.known))
        name, tab = request.path[0], "/".join(request.path[1:])
        queue = self.known.conn.queue(name)
        if request.form is not None:
            return await self._run_action(queue, tab, request)
        sample = await self.known.sample(name)
        if sample is None:
            problem = f"Cannot count the jobs in {name}: {self.known.errors_by_queue[name]}"
            return Page(name, tag("p", problem, class_="note"), 502)
        body = Html() if request.refresh and tab else await self._render_tab(queue, tab, request, sample)
        if body is None:
            return _not_found("Page not found.")
        return Page(name, join(pages.head(name, tab, sample), body))

    async def _render_tab(self, queue: Queue, tab: str, request: Request, sample: Snapshot) -> Html | None:
        name, previews, pager = queue.name, Previews(queue), Pager(request.query)
        match tab:
            case "":
                lanes = await queue.admin.browse_lanes(10) if sample.counts.in_lanes else []
                tasks = await tasks_of_lanes(queue, [lane.group for lane in lanes])
                return pages.overview(name, [*self.known.samples.get(name, ()), sample], lanes, tasks)
            case "pending" | "active" | "scheduled" | "parents":
                due_ms_by_id = await queue.admin.browse_ids(
                    tab, pages.JOBS_PER_PAGE, before=request.query.get("before", "")
                )
                return pages.jobs(name, tab, [job async for job in previews.jobs(due_ms_by_id)])
            case "dead":
                ids = await queue.dead_letters.ids(
                    pages.JOBS_PER_PAGE, after=request.query.get("after", ""), newest=True
                )
                return pages.dead(
                    name, [letter async for letter in previews.dead_letters(ids)], sample.counts.dead
                )
            case "lanes":
                lanes = await queue.admin.browse_lanes(pager.end + 1)
                tasks = await tasks_of_lanes(queue, [lane.group for lane in pager.rows(lanes)])
                return join(pages.lanes(pager.rows(lanes), tasks), pager.links(len(lanes), exact=False))
            case "repeats":
                # Sort by name, because due times can change between page loads.
                schedule = sorted(await queue.repeats.schedule())
                repeats = [repeat async for repeat in previews.repeats(pager.rows(schedule))]
                return join(pages.repeats(repeats), pager.links(len(schedule)))
            case "job":
                return await _job_page(queue, request.query)
        return None

    async def _run_action(self, queue: Queue, tab: str, request: Request) -> str:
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
            case "repeats", "cancel":
                name = unquote(request.one("quoted_name").encode()) or request.one("name")
                if await queue.repeats.cancel(name):
                    return f"Cancelled the repeat {text(name)}."
                return f"There is no repeat {text(name)}."
            case "dead", "requeue-all":
                return await self._requeue_all(queue)
            case "dead", _ if not ids:
                return "No jobs were selected."
            case "dead", "requeue":
                return _requeue_summary(await queue.dead_letters.requeue_many(ids))
            case "dead", "remove":
                return await _remove_dead_letters(queue, ids)
            case "job", _:
                return await self._run_job_action(queue, request.query.get("id", ""), action)
        return "Unknown action."

    async def _run_job_action(self, queue: Queue, id: str, action: str) -> str:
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

    async def _requeue_all(self, queue: Queue) -> str:
        """Requeue the current dead letters, but not jobs that fail in the meantime."""
        outcomes: list[object] = []
        async for page in current_pages(queue.dead_letters, pages.JOBS_PER_PAGE * 8):
            outcomes += await queue.dead_letters.requeue_many(page)
        return _requeue_summary(outcomes)


async def _job_page(queue: Queue, query: Mapping[str, str]) -> Html:
    """Render a job's fields, one page of its finished children and one page of its log."""
    id, previews = query.get("id", "").strip(), Previews(queue)
    state, row = await queue.admin.state(id), await previews.job(id)
    child_pager, log_pager = Pager(query, "children"), Pager(query, "log")
    children, count = await previews.children(id, child_pager.offset, ROWS_PER_PAGE)
    log = await previews.log(id, log_pager.offset, ROWS_PER_PAGE, PAGE_LOG_BYTES)
    return join(
        pages.job(queue.name, id, state, row),
        pages.children(queue.name, children),
        child_pager.links(count),
        pages.log(log.lines),
        log_pager.links(log.total, from_end=True),
    )


def _requeue_summary(outcomes: Sequence[object]) -> str:
    skipped = [str(outcome) for outcome in outcomes if outcome is not Requeued.REQUEUED]
    message = f"Requeued {format_count(len(outcomes) - len(skipped), 'job')}."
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


def _error_page(error: EmqError) -> Page:
    """Return the error page for ``error``."""
    if isinstance(error, MalformedId | MalformedQueue | Gone):
        return _not_found(str(error))
    if isinstance(error, NotSent | Uncertain):
        return unavailable_page(_UNAVAILABLE_HEADING, reason_of(error))
    return Page("Error", tag("p", f"The queue server returned an error: {error}", class_="note"), 502)


_UNAVAILABLE_HEADING = "The queue server is unavailable"


def unavailable_page(heading: str, reason: str) -> Page:
    """Return the page for an unavailable server."""
    parts = (
        tag("h1", heading),
        tag("p", reason, class_="note"),
        tag("p", "This page reloads automatically when the server is back.", class_="empty"),
    )
    return Page("Unavailable", join(parts), 503)


def _not_found(message: str) -> Page:
    return Page("Not found", tag("p", message, class_="empty"), 404)


def frame(title: str, *body: Content) -> Html:
    """Build an HTML document with the console's stylesheet and script."""
    root = tag(
        "html",
        tag(
            "head",
            tag("meta", charset="utf-8"),
            tag("meta", name="viewport", content="width=device-width, initial-scale=1"),
            tag("meta", name="color-scheme", content="light dark"),
            tag("title", title),
            tag("link", rel="icon", href="/console.svg"),
            tag("link", rel="stylesheet", href="/console.css"),
            tag("script", src="/console.js", type="module"),
        ),
        tag("body", *body),
        lang="en",
    )
    return Html(f"<!doctype html>{root}")
