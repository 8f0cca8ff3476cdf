"""`/settings` for players and groups, and `/privacy`."""

from __future__ import annotations

import base64
import gzip
import json

import pytest

from codemojex.bot.handlers.settings import read_setting
from codemojex.game.refusals import NotASetting
from codemojex.play.people.preferences import GROUP_CHAT_SETTINGS, PERSONAL_SETTINGS
from codemojex.store import schema
from tests.support.intake import ADA, BO, FRUIT, NEAR, SECRET
from tests.support.statements import rows
from tests.support.wording import has_message, message_text

RUSSIAN = {"id": ADA, "is_bot": False, "first_name": "Ада", "language_code": "ru-RU"}


@pytest.mark.parametrize(
    ("words", "word"),
    [
        ("LANGUAGE Ru", "ru"),
        ("mode Pegs", "pegs"),
        ("clock 045", "45"),
        ("clock", None),
        ("theme food", "food"),
    ],
)
def test_read_setting_parses_a_name_and_an_optional_value(words, word):
    name, *_ = words.lower().split()
    assert read_setting(words.split(), GROUP_CHAT_SETTINGS) == (GROUP_CHAT_SETTINGS[name], word)


def test_read_setting_returns_no_setting_without_arguments():
    assert read_setting([], PERSONAL_SETTINGS) == (None, None)


@pytest.mark.parametrize(
    "words",
    ["mode hard", "language xx", "language en ru", "a b c", "level hard", "clock 0", "clock 1441", "clock ²"],
)
def test_read_setting_rejects_unknown_names_and_invalid_values(words):
    known = GROUP_CHAT_SETTINGS if words.startswith("clock") else PERSONAL_SETTINGS
    with pytest.raises(NotASetting):
        read_setting(words.split(), known)


async def test_mode_setting_is_the_default_for_new_games(harness):
    await harness.private(ADA, "/settings mode pegs", "/new", "/giveup yes", "/new classic")

    assert [game.mode for game in await harness.games()] == ["pegs", "classic"]


async def test_language_setting_applies_immediately_and_persists(harness):
    await harness.private(ADA, "/settings language ru", "/ping")
    await harness.private(ADA, "/ping")

    replies = await harness.replies(ADA)
    assert "Настройки" in replies[0]
    assert not has_message(replies[2], "ping")

    # "auto" returns to the language that Telegram reports.
    await harness.tap(ADA, "/settings language auto")
    assert message_text("settings") in await harness.last_reply(ADA)


async def test_first_reply_uses_the_language_of_the_telegram_client(harness):
    update = harness.message(ADA, "/start")
    update["message"]["from"] = RUSSIAN

    await harness.take(update)

    assert "Привет" in json.loads((await harness.notices(ADA))[0].data)["text"]


async def test_settings_have_buttons_only_for_users_who_can_change_them(harness):
    harness.admins[FRUIT] = [ADA]
    await harness.group(ADA, "/settings")
    await harness.group(BO, "/settings")
    await harness.private(BO, "/settings")

    assert ["markup" in json.loads(row.data) for row in await harness.notices()] == [True, False, True]


async def test_only_admins_can_change_group_settings(harness):
    harness.admins[FRUIT] = [ADA]
    await harness.group(BO, "/settings")

    await harness.group(BO, "/settings mode pegs")
    refused = await harness.last_reply(FRUIT)
    toast = await harness.tap(BO, "/settings mode blind", FRUIT)
    nothing = (await rows(harness.store, schema.chats))[0].mode
    await harness.group(ADA, "/settings mode pegs")
    await harness.tap(ADA, "/settings language ru", FRUIT)

    assert message_text("refused-admins-only") in refused
    assert message_text("refused-admins-only") in toast
    assert nothing is None
    [chat] = await rows(harness.store, schema.chats)
    assert (chat.mode, chat.locale) == ("pegs", "ru")


async def test_player_cannot_change_another_players_settings(harness):
    await harness.private(ADA, "/start")

    await harness.tap(BO, "/settings mode pegs", ADA)

    assert [row.mode for row in await rows(harness.store, schema.players) if row.id == ADA] == [None]


async def test_group_takes_the_language_of_the_player_who_starts_its_first_game(harness):
    update = harness.message(ADA, "/new", FRUIT)
    update["message"]["from"] = RUSSIAN

    await harness.take(update)
    await harness.group(BO, "/ping")

    assert (await rows(harness.store, schema.chats))[0].locale == "ru"
    assert not has_message(json.loads((await harness.notices(FRUIT))[-1].data)["text"], "ping")


@pytest.mark.slow
async def test_privacy_export_sends_the_players_data_as_a_json_file(harness):
    await harness.private(ADA, "/new", NEAR, "/privacy export")
    await harness.privacy_worker.once()

    [document] = [row for row in await harness.notices(ADA) if row.kind == "document"]
    data = json.loads(document.data)
    assert data["name"].endswith(".json")
    content = gzip.decompress(base64.b64decode(data["packed"])).decode()
    assert NEAR in content
    assert json.loads(content)


@pytest.mark.slow
@pytest.mark.parametrize("how", ["/privacy forget yes", "button"])
async def test_privacy_forget_anonymizes_guesses_and_closes_the_game(harness, how):
    await harness.private(ADA, "/new", NEAR)
    await harness.private(ADA, "/privacy forget")
    asked = json.loads((await harness.notices(ADA))[-1].data)
    data = [button["callback_data"] for button in asked["markup"]["inline_keyboard"][0]]

    if how == "button":
        await harness.tap(ADA, data[0])
    else:
        await harness.private(ADA, how)
    await harness.privacy_worker.once()

    assert [row.id < 0 for row in await rows(harness.store, schema.players)] == [True]
    assert await harness.guesses() == [NEAR]
    assert (await harness.games())[0].state == "closed"


async def test_declining_privacy_forget_deletes_nothing(harness):
    await harness.private(ADA, "/new", NEAR, "/privacy forget")
    await harness.tap(ADA, "/privacy forget no")
    replies = await harness.last_reply(ADA)

    assert message_text("privacy-kept") in replies
    assert [row.id for row in await rows(harness.store, schema.players)] == [ADA]


async def test_player_cannot_confirm_privacy_forget_for_another(harness):
    await harness.private(ADA, "/start")

    await harness.tap(BO, "/privacy forget yes", ADA)

    assert [row.id for row in await rows(harness.store, schema.players)] == [ADA]


@pytest.mark.slow
async def test_privacy_forget_covers_activity_between_the_request_and_the_deletion(harness):
    await harness.private(ADA, "/new", NEAR, "/privacy forget yes", "/giveup yes", "/new", SECRET)
    await harness.privacy_worker.once()

    assert await harness.guesses() == [NEAR, SECRET]
    assert [row.id < 0 for row in await rows(harness.store, schema.players)] == [True]
    assert await rows(harness.store, schema.poison) == []
