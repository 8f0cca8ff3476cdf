"""Routes for the player's settings and daily reminder."""

from __future__ import annotations

from typing import Literal

from aiohttp import web
from pydantic import Field

from codemojex.config.locales import LANGUAGES
from codemojex.game.calendar import format_clock, read_clock
from codemojex.miniapp.bodies import Body, check_choice
from codemojex.miniapp.call import Call
from codemojex.miniapp.responses import json_response
from codemojex.miniapp.serializers import Json
from codemojex.play.actions.miniapp import settings
from codemojex.play.actions.miniapp.settings import APP_SETTINGS, AppSettings
from codemojex.play.actions.miniapp.types import Reminder
from codemojex.texts import texts_in
from codemojex.texts.language import native_name


class NewSettings(Body):
    """The request body that changes settings. An omitted setting keeps its value.

    ``language`` and ``named`` are shorthands for the options ``language`` and ``name`` in ``values``.
    """

    language: str | None = None
    named: bool | None = None
    values: dict[str, str] = Field(default_factory=dict)


class NewReminder(Body):
    """The request body that sets the daily reminder. ``time_zone`` is an IANA name, such as ``Europe/Paris``."""

    enabled: bool
    time_zone: str | None = Field(None, max_length=64)
    time: str | None = Field(None, pattern=r"^(([01][0-9]|2[0-3]):[0-5][0-9]|usual)$")

    @property
    def minute(self) -> int | Literal["usual"] | None:
        """``time`` as minutes past midnight, if it is a time of day."""
        return "usual" if self.time == "usual" else read_clock(self.time or "")


async def get_settings(call: Call) -> web.Response:
    """Return the player's own settings, even in a launch from a group."""
    return _settings_response(call, await call.run(settings.show))


async def change_settings(call: Call) -> web.Response:
    """Change the settings in the body, and return all of them."""
    body = call.body(NewSettings)
    values = dict(body.values)
    if body.language is not None:
        values["language"] = body.language
    if body.named is not None:
        values["name"] = "shown" if body.named else "hidden"
    for name, value in values.items():
        check_choice("values", name, APP_SETTINGS)
        check_choice(name, value, APP_SETTINGS[name].words)
    return _settings_response(call, await call.run(settings.change, values))


async def set_reminder(call: Call) -> web.Response:
    """Turn the daily reminder on or off, and optionally set its time, which is remembered while it is off."""
    body = call.body(NewReminder)
    reminder = await call.run(settings.set_reminder, body.enabled, body.time_zone, body.minute)
    return json_response(_reminder(reminder))


def _settings_response(call: Call, current: AppSettings) -> web.Response:
    texts = texts_in(call.language.code)
    options = [
        {
            "name": name,
            "title": texts.setting_title(name),
            "about": texts.setting_description(name),
            "value": current.values[name],
            "choices": [{"value": word, "label": texts.setting_word(name, word)} for word in setting.words],
            "on": setting.on_word,
        }
        for name, setting in APP_SETTINGS.items()
    ]
    return json_response(
        {
            "options": options,
            "language": current.values["language"],
            "languages": [{"code": code, "name": native_name(code)} for code in LANGUAGES],
            "named": current.values["name"] == "shown",
            "reminder": _reminder(current.reminder),
        }
    )


def _reminder(reminder: Reminder) -> Json:
    return {
        "enabled": reminder.at is not None,
        "time": format_clock(reminder.minute),
        "usual": reminder.uses_usual_time,
        "time_zone": reminder.zone,
    }
