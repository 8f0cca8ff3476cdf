"""`Simulator`: the methods through which tests inspect and change the simulated Telegram."""

from __future__ import annotations

import secrets
import string
from collections import Counter
from collections.abc import AsyncIterator, Iterable
from dataclasses import replace
from pathlib import Path

from codemojex.local.telegram.bot_api import BotApi, Request
from codemojex.local.telegram.chats import Chat
from codemojex.local.telegram.faults import Fault, FaultInjector, Faults
from codemojex.local.telegram.files import Upload
from codemojex.local.telegram.fixtures import Fixtures
from codemojex.local.telegram.history import EventStreams, History
from codemojex.local.telegram.mini_apps import MiniApps
from codemojex.local.telegram.model import Event, Message, Raw, User
from codemojex.local.telegram.updates import Delivery
from codemojex.local.telegram.world import Counters, Options, World

_TOKEN_ALPHABET = string.ascii_letters + string.digits


class Simulator(Fixtures, FaultInjector):
    """A simulated Telegram's people, chats, faults and request log. `LocalTelegram` adds the HTTP server."""

    def __init__(
        self, token: str | None, state: Path | None, faults: Iterable[Fault], options: Options | None
    ) -> None:
        self.token = token or random_token()
        bot_id = self.token.partition(":")[0]
        if not bot_id.isdigit():
            raise ValueError("a token must begin with the bot's numeric id and a colon")
        settings = options or Options()
        bot = User(int(bot_id), "codemojex", username=settings.username, is_bot=True)
        super().__init__(World(bot, Counters(state), settings))
        self.faults = Faults(faults)
        self.mini_apps = MiniApps(self.world, self.token)
        self._api = BotApi(self.world, self.token, self.faults)
        self.chronicle = History()
        """A numbered log of the bot's actions in all chats."""
        self._streams = EventStreams()
        self.world.listen(None, self._on_event)
        self._url = ""

    @property
    def url(self) -> str:
        """The Bot API root, without a trailing slash (``TELEGRAM_API_URL``)."""
        if not self._url:
            raise RuntimeError("the local Telegram has not been started: await start() first")
        return self._url

    @property
    def requests(self) -> list[Request]:
        """The request log, oldest first, without the token."""
        return list(self._api.requests)

    @property
    def requests_seen(self) -> int:
        """The total number of requests, including those that have dropped out of the log."""
        return self._api.request_count

    @property
    def responses(self) -> Counter[tuple[str, int]]:
        """The number of requests so far, by method and HTTP status."""
        return self._api.responses.copy()

    @property
    def chat_violations(self) -> int:
        """How many times a request exceeded its chat's rate limit, whether it was refused or held."""
        return self._api.budgets.chat_violations

    # -- chats and files ---------------------------------------------------------------------

    def chat(self, chat_id: int) -> Chat:
        """Return the chat with this id, or raise `Refusal` if it is unknown to the bot."""
        return self.world.chat(chat_id)

    def document(self, message: Message) -> Upload:
        """Return the document or photo attached to a message."""
        return self.world.files[message.file_id or ""]

    @property
    def deliveries(self) -> list[Delivery]:
        """The webhook delivery attempts, oldest first."""
        return list(self.world.webhook_pusher.deliveries)

    def set_privacy(self, on: bool) -> None:
        """Set privacy mode, as BotFather does. Existing groups keep the old setting until the bot is added again."""
        self.world.options = replace(self.world.options, privacy=on)

    def set_api_version(self, major: int, minor: int) -> None:
        """Imitate an older Bot API server from now on: its updates and results omit the fields of later versions."""
        self.world.options = replace(self.world.options, api_version=(major, minor))

    def events(self) -> AsyncIterator[Event]:
        """Return an endless stream of the future events in all chats, including people's actions."""
        return self._streams.open()

    def allow_topics(self) -> None:
        """Enable topics in private chats, as BotFather does."""
        self.world.options = replace(self.world.options, topics=True)

    def rename(self, username: str) -> None:
        """Change the bot's username, as BotFather does."""
        self.world.options = replace(self.world.options, username=username)
        self.world.bot_raw = {**self.world.bot_raw, "username": username}

    def set_description(self, text: str, *, short: bool = False, language: str = "") -> None:
        """Set the description, or the short "about" text, as BotFather does."""
        self.world.profile["short_description" if short else "description", language] = text

    def set_menu_button(self, text: str, url: str) -> None:
        """Make the default menu button open a Web App, as BotFather does."""
        self.world.menu_buttons[None] = {"type": "web_app", "text": text, "web_app": {"url": url}}

    def set_main_web_app(self, url: str | None) -> None:
        """Set or remove the main Mini App, as BotFather does."""
        self.world.options = replace(self.world.options, main_web_app=url)

    # -- updates ---------------------------------------------------------------------------------

    def pending(self) -> list[Raw]:
        """Return the unconfirmed updates, oldest first."""
        return self.world.updates.pending()

    @property
    def polling(self) -> bool:
        """True while a getUpdates long poll is waiting for the next update."""
        return self.world.updates.held

    def inject(self, *updates: Raw) -> list[Raw]:
        """Queue raw updates unchanged. An update without an ``update_id`` gets the next one."""
        return [self.world.inject(update) for update in updates]

    def release(self) -> None:
        """Close the connections of every hanging request."""
        self._api.release()

    def _on_event(self, event: Event) -> None:
        if self.world.options.history:
            self.chronicle.note(event)
        self._streams.put(event)


def random_token() -> str:
    """Return a random token in Telegram's format."""
    tail = "".join(secrets.choice(_TOKEN_ALPHABET) for _ in range(35))
    return f"{7_000_000_000 + secrets.randbelow(1_000_000_000)}:{tail}"
