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
        refresh: whether the browser already has the page, and is asking again to keep it up to date.
        selected: in a refresh, the ids of the jobs that the user has ticked.
    """

    path: tuple[str, ...]
    query: Mapping[str, str] = field(default_factory=dict)
    form: Mapping[str, Sequence[str]] | None = None
    refresh: bool = False
    selected: Sequence[str] = ()

    def one(self, name: str) -> str:
        """Return the first value of a form field, or an empty string."""
        return ((self.form or {}).get(name) or [""])[0]


@dataclass(frozen=True, slots=True)
class Page:
    """A response: a page's title, body and status. The browser keeps a ``live`` page up to date."""

    title: str
    body: Html
    status: int = 200
    live: bool = True


class Failed(str):
    """The message of an action that failed, was refused, or did only a part of what was asked."""

    __slots__ = ()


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
        tag("p", "This page updates itself when the server is back.", class_="empty"),
    )
    return Page("Unavailable", join(parts), 503)


def redirect(url: str) -> Page:
    """Return the answer that sends the browser to another page of the console."""
    return Page("", Html(url), 302)


def not_found(message: str) -> Page:
    return Page("Not found", tag("p", message, class_="empty"), 404)
