"""Add the game's pages to emq's console."""

from __future__ import annotations

from collections.abc import Awaitable, Callable
from functools import partial

from codemojex.config.settings import Settings
from codemojex.monitoring.console import games, guesses, players
from codemojex.monitoring.console.health import HealthPage
from codemojex.store.engine import Store
from codemojex.store.errors import StoreError
from emq.console.history import History
from emq.console.markup import tag
from emq.console.routing import Answer, Page, Request, Section, unavailable_page

PageHandler = Callable[[Request], Awaitable[Answer]]


class GamePages:
    """The pages that the game adds to emq's console.

    Args:
        history: recent samples of the queues, and the connection to the queue server.
    """

    def __init__(self, history: History, store: Store, settings: Settings) -> None:
        self._history, self._store, self._settings = history, store, settings
        self._health = HealthPage(history, store, settings)

    def sections(self) -> list[Section]:
        """Return the pages in menu order."""
        pages: dict[str, PageHandler] = {
            "Health": self._health.answer,
            "Games": partial(games.answer, self._store, self._settings),
            "Guesses": partial(guesses.answer, self._store, self._settings),
            "Players": partial(players.answer, self._history, self._settings),
        }
        return [
            Section(title.lower(), title, partial(_handle_page, handler)) for title, handler in pages.items()
        ]


async def _handle_page(handler: PageHandler, request: Request) -> Answer:
    """Render a page, or explain a database outage or an invalid ID."""
    try:
        return await handler(request)
    except StoreError as error:
        page = unavailable_page("The database is unavailable", str(error))
        return page if request.form is None else f"The action failed: {error}"
    except (ValueError, OverflowError):
        message = "That is not a valid ID."
        return Page("Not found", tag("p", message, class_="empty"), 404) if request.form is None else message
