"""The parts of a page that cost too much to read on every refresh."""

from __future__ import annotations

import time
from collections.abc import Awaitable, Callable
from urllib.parse import urlencode

from ..monitoring.display import format_timestamp
from .markup import Html, tag
from .routing import Request

Render = Callable[[], Awaitable[Html]]


async def once(name: str, request: Request, render: Render, *, defer: bool = False) -> Html:
    """Render a part when its page is opened, with a note that it is not live. A refresh leaves it as it is.

    Args:
        name: a word that is unique on the page.
        defer: show the page without waiting for this part, which the browser then fetches.
    """
    if request.refresh or (defer and "wait" not in request.query):
        link = tag("a", "Show this part", href="?" + urlencode({**request.query, "wait": 1}))
        placeholder = tag("p", "Loading… ", tag("noscript", link), class_="empty")
        return tag("div", placeholder, id=f"once-{name}", class_="part", data_pending=True)
    read_at = format_timestamp(round(time.time() * 1_000))
    note = tag("small", f"This part is not live. It was read at {read_at} UTC. ", tag("a", "Reload", href=""))
    return tag("div", await render(), tag("p", note), id=f"once-{name}", class_="part")
