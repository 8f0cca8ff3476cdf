"""The console's sections, and the document around their pages."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import replace
from functools import partial

from ..connection.migration import INSPECTION_WAIT_S, migration_wait
from ..errors import (
    EmqError,
    Gone,
    MalformedArgument,
    MalformedId,
    MalformedQueue,
    NotSent,
    Uncertain,
    reason_of,
)
from ..queue.connector import Connector
from . import fleet_sections, queue_section
from .counted import CountedJobs
from .history import History
from .markup import Content, Html, may_write, tag
from .routing import UNAVAILABLE_HEADING, Answer, Failed, Page, Request, Section, not_found, unavailable_page

__all__ = ["Answer", "Page", "Request", "Section", "Site", "frame"]

_ACTION_WAIT_S = 5.0  # how long an action waits for a slot migration
_MOVED_MESSAGE = (
    "The page changed under your pointer, so that click did nothing. Check the row, and click again."
)


class Site:
    """Routes console requests to pages and actions. :func:`emq.console.serving` serves a site over HTTP.

    Args:
        conn: the connector, or None until the server has been reached; see :attr:`History.conn`.
        queues: the only queues it may show and change; by default, all on the server.
        name: the name in the header.

    Raises:
        MalformedArgument: ``queues`` is empty.
    """

    def __init__(
        self, conn: Connector | None, queues: Sequence[str] | None = None, *, name: str = "emq"
    ) -> None:
        if isinstance(queues, str):
            raise MalformedArgument(f"queues must be a list of names, not the string {queues!r:.60}")
        if queues is not None and not queues:
            raise MalformedArgument(
                "queues must name at least one queue; to give access to all queues, omit it"
            )
        self.known: History = History(conn, queues or ())
        self.name = name
        self._sections = {
            "queue": Section("queue", "Queues", partial(queue_section.answer, self.known, CountedJobs())),
            "tasks": Section("tasks", "Tasks", partial(fleet_sections.tasks, self.known)),
            "workers": Section("workers", "Workers", partial(fleet_sections.workers, self.known)),
        }
        self._reserved_paths = {"queue"}

    def add(self, *sections: Section) -> None:
        """Add sections at the start of the menu. The first becomes the home page.

        A section may take the place of ``tasks``, ``workers`` or ``metrics``. Any other path keeps its first section.
        """
        added = {section.path: section for section in sections}
        replaced = added.keys() - self._reserved_paths
        self._sections = added | {path: old for path, old in self._sections.items() if path not in replaced}
        self._reserved_paths.update(added)

    def __contains__(self, path: str) -> bool:
        return path in self._sections

    async def answer(self, request: Request) -> Answer:
        """Return the requested page, an error page, or the message with an action's result."""
        path = request.path or (next(iter(self._sections)),)
        section = self._sections.get(path[0])
        if section is None:
            return not_found("Page not found.")
        try:
            with migration_wait(INSPECTION_WAIT_S if request.form is None else _ACTION_WAIT_S):
                await self.known.ensure_connected()
                return await section.answer(replace(request, path=path[1:]))
        except EmqError as error:
            return _error_page(error) if request.form is None else _failure(error)

    def document(self, request: Request, page: Page, message: str = "") -> Html:
        """Build the full HTML document for a page, with the menu and the result message of the last action."""
        current_path = request.path[0] if request.path else next(iter(self._sections))
        menu = [
            tag("a", section.title, href=f"/{path}", aria_current="true" if path == current_path else None)
            for path, section in self._sections.items()
        ]
        return frame(
            f"{page.title} · {self.name}",
            tag(
                "header",
                tag("a", self.name, tag("small", "console"), href="/", class_="name"),
                tag("nav", menu, aria_label="Pages"),
                tag("span", self.known.conn.address if self.known.conn else "", class_="address"),
                None if may_write() else tag("em", "read-only"),
                tag("span", "Not live", id="pulse"),
                class_="top",
            ),
            tag("p", id="stale", role="alert"),
            tag("main", _banner(message), page.body, data_status=page.status, data_refresh=page.live),
            tag("p", _MOVED_MESSAGE, id="moved", popover=True, role="alert"),
        )


def _banner(message: str) -> Html | None:
    if isinstance(message, Failed):
        return tag("p", message, class_="said bad", role="alert")
    return tag("p", message, class_="said", role="status") if message else None


def _failure(error: EmqError) -> Failed:
    reason = reason_of(error).rstrip(".")
    if isinstance(error, Uncertain):
        return Failed(f"The server did not confirm the action, which may have taken effect: {reason}.")
    return Failed(f"The action failed: {reason}.")


def _error_page(error: EmqError) -> Page:
    """Return the error page for ``error``."""
    if isinstance(error, MalformedArgument | MalformedId | MalformedQueue | Gone):
        return not_found(str(error))
    if isinstance(error, NotSent | Uncertain):
        return unavailable_page(UNAVAILABLE_HEADING, reason_of(error))
    return Page("Error", tag("p", f"The queue server returned an error: {error}", class_="note"), 502)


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
