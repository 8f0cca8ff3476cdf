"""Launch a Mini App as a Telegram client does. The fields of initData depend on how the app was opened."""

from __future__ import annotations

import re
import secrets
from dataclasses import dataclass, field
from urllib.parse import parse_qs, urlsplit

from codemojex.local.telegram.chat_view import SharedChatView
from codemojex.local.telegram.chats import Chat
from codemojex.local.telegram.init_data import sign
from codemojex.local.telegram.model import Message
from codemojex.local.telegram.people import Person
from codemojex.local.telegram.refusals import CannotDo
from codemojex.local.telegram.world import World

_START_PARAM_PATTERN = re.compile(r"[A-Za-z0-9_-]{0,512}")


@dataclass(frozen=True, slots=True)
class Launch:
    """The page that a client opens, and the signed data that it passes to the page."""

    url: str
    init_data: str = field(repr=False)
    start_param: str | None = None


class MiniApps:
    """Opens the bot's Mini Apps. Each method raises `CannotDo` if a client would not offer that launch."""

    def __init__(self, world: World, token: str) -> None:
        self._world = world
        self._token = token

    def from_menu(self, person: Person) -> Launch:
        """Press the menu button in the private chat. initData has a `query_id`."""
        button = self._world.menu_button(person.id)
        if button["type"] != "web_app":
            raise CannotDo("the menu button does not open a Mini App")
        return self._launch(person, button["web_app"]["url"], query_id=secrets.token_urlsafe(18))

    def from_button(self, person: Person, message: Message, label: str) -> Launch:
        """Press a `web_app` button in the private chat. initData has a `query_id`."""
        buttons = (button for row in message.keyboard for button in row if "web_app" in button)
        button = next((each for each in buttons if each["text"] == label), None)
        if button is None or message.chat_id != person.id:
            raise CannotDo(f"{person.name} sees no Mini App button {label!r} on message {message.message_id}")
        return self._launch(person, button["web_app"]["url"], query_id=secrets.token_urlsafe(18))

    def from_link(self, person: Person, link: str, where: SharedChatView | None = None) -> Launch:
        """Open the main Mini App from a `t.me/BOT?startapp=` link.

        initData has `start_param`, `chat_type` and `chat_instance`, but never the chat's id. A link
        can be forwarded, so it works in any chat.

        Args:
            where: The chat in which the link is opened; None is the private chat with the bot.
        """
        options, parts = self._world.options, urlsplit(link)
        query = parse_qs(parts.query, keep_blank_values=True)
        links_to_bot = parts.hostname == "t.me" and parts.path.lower() == f"/{options.username.lower()}"
        if not links_to_bot or "startapp" not in query:
            raise CannotDo(f"a Mini App link must look like https://t.me/{options.username}?startapp")
        if options.main_web_app is None:
            raise CannotDo("the bot has no main Mini App")
        start_param = query["startapp"][0]
        if not _START_PARAM_PATTERN.fullmatch(start_param):
            raise CannotDo("a startapp parameter must be at most 512 characters from A-Z a-z 0-9 _ -")
        chat = Chat(person.user.private_chat()) if where is None else where.chat
        return self._launch(
            person,
            options.main_web_app,
            start_param or None,
            chat_type="sender" if where is None else chat.kind,
            chat_instance=chat.instance,
        )

    def _launch(self, person: Person, url: str, start_param: str | None = None, **fields: str) -> Launch:
        user = person.user.raw()
        del user["is_bot"]
        chat = self._world.chats.get(person.id)
        if chat is not None and chat.bot.present:
            user["allows_write_to_pm"] = True
        self._world.app_users.add(person.id)
        init_data = sign(self._token, user, auth_date=self._world.now(), start_param=start_param, **fields)
        return Launch(url, init_data, start_param)
