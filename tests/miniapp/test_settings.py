"""The app's settings and reminder are the chat's."""

from __future__ import annotations

from datetime import UTC, datetime

import pytest

from codemojex.config.locales import LANGUAGES
from tests.miniapp.scenes import scene

pytestmark = [pytest.mark.slow, pytest.mark.game(at=datetime(2026, 12, 1, 12, tzinfo=UTC))]

NO_REMINDER = {"enabled": False, "time": "19:00", "usual": True, "time_zone": "UTC"}


async def test_settings_change_one_at_a_time_and_are_shared_with_the_chat(game, api):
    ada = await game.person("Ada")
    await ada.says("/new", "/settings name shown")

    settings = await api.ok(ada, "PUT", "api/settings", {"language": "ru"})

    assert (settings["language"], settings["named"]) == ("ru", True)
    assert [each["code"] for each in settings["languages"]] == list(LANGUAGES)
    assert {"code": "ru", "name": "Русский"} in settings["languages"]
    assert (await api.ok(ada, "GET", "api/session"))["language"] == "ru"
    for body in ({"language": "xx", "named": False}, {"language": "RU"}, {"named": "no"}):
        assert (await api.request(ada, "PUT", "api/settings", body)).error == (400, "bad_request")
    assert await api.ok(ada, "PUT", "api/settings") == await api.ok(ada, "GET", "api/settings") == settings
    settings = await api.ok(ada, "PUT", "api/settings", {"language": "auto", "named": False})
    assert (settings["language"], settings["named"]) == ("auto", False)
    assert (await api.ok(ada, "GET", "api/session"))["language"] == "en"


async def test_a_group_launch_changes_the_players_own_settings(game, api):
    playing = await scene(game, "group")  # Bo has started its game, and Ada is no admin
    await playing.app.guess(playing.app.secret[::-1])

    await playing.app.client.call("PUT", "api/settings", {"language": "ru"})

    assert (await api.ok(playing.ada, "GET", "api/settings"))["language"] == "ru"
    assert (await playing.other.client.call("GET", "api/settings"))["language"] == "auto"


async def test_the_reminder_keeps_its_time_while_off_and_arrives_at_that_time(game, api):
    ada = await game.person("Ada")
    await ada.says("/new")

    async def put(**body):
        reminder = await api.ok(ada, "PUT", "api/reminder", body)
        assert reminder == (await api.ok(ada, "GET", "api/settings"))["reminder"]
        return tuple(reminder[name] for name in ("enabled", "time", "usual", "time_zone"))

    assert await put(enabled=True, time="00:00") == (True, "00:00", False, "UTC")
    assert await put(enabled=True, time="usual") == (True, "19:00", True, "UTC")
    assert await put(enabled=False, time="21:30", time_zone="Asia/Tokyo") == (
        False,
        "21:30",
        False,
        "Asia/Tokyo",
    )
    assert await put(enabled=True) == (True, "21:30", False, "Asia/Tokyo")
    for time in ("24:00", "9:30", "12:60", "21:30\n", "8 pm", ""):
        reply = await api.request(ada, "PUT", "api/reminder", {"enabled": False, "time": time})
        assert reply.error == (400, "bad_request"), time

    message_count = len(ada.chat.messages)
    for minutes, reminder_count in ((25, 0), (10, 1)):
        await game.pass_time(minutes=minutes)
        assert len(ada.chat.messages) - message_count == reminder_count


async def test_an_unregistered_person_keeps_the_defaults(game, api):
    eve = await game.person("Eve")

    settings = await api.ok(eve, "PUT", "api/settings", {"language": "ru", "named": True})

    assert (settings["language"], settings["named"], settings["reminder"]) == ("auto", False, NO_REMINDER)
    assert await api.ok(eve, "PUT", "api/reminder", {"enabled": True, "time": "08:00"}) == NO_REMINDER
    assert await game.mentions(eve.id) == []


async def test_the_app_lists_and_changes_the_settings_of_the_chats_table(game, api):
    ada = await game.person("Ada")
    await ada.says("/settings news off")

    options = (await api.ok(ada, "PUT", "api/settings", {"values": {"friends": "off"}}))["options"]

    assert [(each["name"], each["value"], each["on"]) for each in options] == [
        ("language", "auto", None),
        ("name", "hidden", "shown"),
        ("friends", "off", "on"),
        ("news", "off", "on"),
        ("check", "on", "on"),
    ]
    assert {"value": "ru", "label": "Русский"} in options[0]["choices"]
    await ada.says("/settings")
    assert f"{options[2]['title']}: off" in ada.chat.buttons
    for values in ({"news": "on", "friends": "maybe"}, {"news": "on", "level": "hard"}, {"news": 1}):
        assert (await api.request(ada, "PUT", "api/settings", {"values": values})).error == (
            400,
            "bad_request",
        )
    assert (await api.ok(ada, "GET", "api/settings"))["options"] == options
