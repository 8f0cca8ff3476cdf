"""The requests that the console's sections receive, and the answers that they give."""

from __future__ import annotations

from collections.abc import Awaitable, Callable, Mapping, Sequence
from dataclasses import dataclass, field
from typing import TypeAlias

from .markup import Html, join, tag

UNAVAILABLE_HEADING = "The queue server is unavailable"


@dataclass(frozen=True, slots=True)
class Request:
    """A browser's request.

    Attributes:
        path: the segments of the URL path.
        query: the query string.
        form: the submitted fields, with the pressed button as ``do``; None for a GET request.
        refresh: whether the browser already has the page and needs only its live-updating parts.
        streamed: whether the answer goes to the event stream of a page that is already shown, so it may take longer.
    """

    path: tuple[str, ...]
    query: Mapping[str, str] = field(default_factory=dict)
    form: Mapping[str, Sequence[str]] | None = None
    refresh: bool = False
    streamed: bool = False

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


def unavailable_page(heading: str, reason: str) -> Page:
    """Return the page for an unavailable server."""
    parts = (
        tag("h1", heading),
        tag("p", reason, class_="note"),
        tag("p", "This page reloads automatically when the server is back.", class_="empty"),
    )
    return Page("Unavailable", join(parts), 503)


def not_found(message: str) -> Page:
    return Page("Not found", tag("p", message, class_="empty"), 404)
