"""Make the buttons that start a game open the Mini App, with the chat as the second choice.

The conversion runs on a finished message at send time, so a handler need not know whether the app is configured.
"""

from __future__ import annotations

from typing import Any
from urllib.parse import urlsplit

from codemojex.texts.buttons import app_button
from codemojex.texts.language import Language
from codemojex.texts.markup import to_plain_text

# The labels of the buttons that open the app. Others with the same command, such as "Play again" under a game that was
# played in the chat, stay in the chat.
_LABEL_KEYS = {
    "/start": ("step-new",),
    "/new": ("step-new",),
    "/daily": ("step-daily", "button-daily"),
    "/rematch": ("rematch-accept",),
}


def app_address(app_url: str, payload: str) -> str:
    """Return the Mini App's address with a ``start`` parameter that chooses its first screen."""
    url = urlsplit(app_url)
    parameters = [each for each in url.query.split("&") if each and each.partition("=")[0] != "start"]
    return url._replace(query="&".join([*parameters, f"start={payload}"])).geturl()


def open_app_rows(language: Language, app_url: str | None, payload: str) -> list[list[dict[str, Any]]]:
    """Return a row whose button follows a deep link's ``payload`` in the Mini App, or no row if there is no app."""
    return [] if app_url is None else [[app_button(language.say("open-app"), app_address(app_url, payload))]]


def prefer_app(language: Language, markup: dict[str, Any], app_url: str) -> dict[str, Any]:
    """Return a private chat's ``reply_markup`` in which each row of such buttons opens the app.

    A row that runs the same commands in the chat is inserted below it.
    """
    rows = []
    for row in markup["inline_keyboard"]:
        commands = [button["callback_data"] for button in row if _starts_game(language, button)]
        rows.append(
            [_in_app(button, app_url) if _starts_game(language, button) else button for button in row]
        )
        if commands:
            rows.append([_in_chat(language, command, is_only_one=len(commands) == 1) for command in commands])
    return {**markup, "inline_keyboard": rows}


def _starts_game(language: Language, button: dict[str, Any]) -> bool:
    keys = _LABEL_KEYS.get(button.get("callback_data", "").partition(" ")[0], ())
    return any(button["text"] == to_plain_text(language.say(key)) for key in keys)


def _in_app(button: dict[str, Any], app_url: str) -> dict[str, Any]:
    # The app's payloads are named after the commands; see `deep_links.parse_app_target`.
    payload = button["callback_data"].removeprefix("/start ").removeprefix("/").replace(" ", "_")
    return app_button(button["text"], app_address(app_url, payload))


def _in_chat(language: Language, command: str, *, is_only_one: bool) -> dict[str, Any]:
    label = language.say(
        "button-daily-in-chat" if command == "/daily" and not is_only_one else "button-in-chat"
    )
    return {"text": to_plain_text(label), "callback_data": command}
