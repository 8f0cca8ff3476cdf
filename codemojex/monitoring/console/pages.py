"""Add the game's pages to emq's console."""

from __future__ import annotations

from collections.abc import Awaitable, Callable
from functools import partial

from codemojex.config.settings import Settings
from codemojex.monitoring.console import games, guesses
from codemojex.monitoring.console.days import DaysPage
from codemojex.monitoring.console.health import HealthPage
from codemojex.monitoring.console.players import PlayerPages
from codemojex.store.engine import Store
from codemojex.store.errors import StoreError
from emq.console.history import History
from emq.console.routing import Answer, Failed, Request, Section, not_found, unavailable_page

PageHandler = Callable[[Request], Awaitable[Answer]]


class GamePages:
    """The pages that the game adds to emq's console.

    Args:
        history: recent samples of the queues, and the connection to the queue server.
    """

    def __init__(self, history: History, store: Store, settings: Settings) -> None:
        self._handlers: dict[str, PageHandler] = {
            "Health": HealthPage(history, store, settings).answer,
            "Days": DaysPage(store, settings).answer,
            "Games": partial(games.answer, store, settings),
            "Guesses": partial(guesses.answer, store, settings),
            "Players": PlayerPages(history, store, settings).answer,
        }

    def sections(self) -> list[Section]:
        """Return the pages in menu order."""
        return [
            Section(title.lower(), title, partial(_handle_page, each))
            for title, each in self._handlers.items()
        ]


async def _handle_page(handler: PageHandler, request: Request) -> Answer:
    """Render a page, or explain a database outage or an invalid ID."""
    try:
        return await handler(request)
    except StoreError as error:
        page = unavailable_page("The database is unavailable", str(error))
        return page if request.form is None else Failed(f"The action failed: {error}")
    except (ValueError, OverflowError):
        message = "That is not a valid ID."
        return not_found(message) if request.form is None else Failed(message)
