"""`/settings` for players and groups, and `/privacy`."""

from __future__ import annotations

import base64
import gzip
import json

import pytest

from codemojex.bot.handlers.settings import read_setting
from codemojex.game.refusals import NotASetting
from codemojex.play.rooms.preferences import PERSONAL, SHARED
from codemojex.store import schema
from tests.bot.desk import ADA, BO, FRUIT, NEAR, SECRET
from tests.play.makers import rows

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
def test_a_word_names_a_setting_and_a_second_one_what_it_is_to_be(words, word):
    name, *_ = words.lower().split()
    assert read_setting(words.split(), SHARED) == (SHARED[name], word)


def test_without_a_word_nothing_is_named():
    assert read_setting([], PERSONAL) == (None, None)


@pytest.mark.parametrize(
    "words",
    ["mode hard", "language xx", "language en ru", "a b c", "level hard", "clock 0", "clock 1441", "clock ²"],
)
def test_other_words_set_nothing(words):
    known = SHARED if words.startswith("clock") else PERSONAL
    with pytest.raises(NotASetting):
        read_setting(words.split(), known)


async def test_the_usual_mode_is_that_of_the_next_game(desk):
    await desk.private(ADA, "/settings mode pegs", "/new", "/giveup yes", "/new classic")

    assert [game.mode for game in await desk.games()] == ["pegs", "classic"]


async def test_a_chosen_language_is_spoken_at_once_and_from_then_on(desk):
    await desk.private(ADA, "/settings language ru", "/ping")
    await desk.private(ADA, "/ping")

    said = await desk.hears(ADA)
    assert "Настройки" in said[0]
    assert "I'm here" not in said[2]

    # "auto" returns to the language that Telegram reports.
    await desk.tap(ADA, "/settings language auto")
    assert "Settings" in await desk.last(ADA)


async def test_the_first_message_of_a_person_is_answered_in_their_language(desk):
    update = desk.message(ADA, "/start")
    update["message"]["from"] = RUSSIAN

    await desk.take(update)

    assert "Привет" in json.loads((await desk.notices(ADA))[0].data)["text"]


async def test_settings_have_buttons_for_who_may_choose(desk):
    desk.admins[FRUIT] = [ADA]
    await desk.group(ADA, "/settings")
    await desk.group(BO, "/settings")
    await desk.private(BO, "/settings")

    assert ["markup" in json.loads(row.data) for row in await desk.notices()] == [True, False, True]


async def test_only_admins_choose_for_a_group(desk):
    desk.admins[FRUIT] = [ADA]
    await desk.group(BO, "/settings")

    await desk.group(BO, "/settings mode pegs")
    refused = await desk.last(FRUIT)
    toast = await desk.tap(BO, "/settings mode blind", FRUIT)
    nothing = (await rows(desk.store, schema.chats))[0].mode
    await desk.group(ADA, "/settings mode pegs")
    await desk.tap(ADA, "/settings language ru", FRUIT)

    assert "admins" in refused
    assert "admins" in toast
    assert nothing is None
    [chat] = await rows(desk.store, schema.chats)
    assert (chat.mode, chat.locale) == ("pegs", "ru")


async def test_nobody_chooses_for_somebody_else(desk):
    await desk.private(ADA, "/start")

    await desk.tap(BO, "/settings mode pegs", ADA)

    assert [row.mode for row in await rows(desk.store, schema.players) if row.id == ADA] == [None]


async def test_a_group_speaks_the_language_of_who_opened_its_first_game(desk):
    update = desk.message(ADA, "/new", FRUIT)
    update["message"]["from"] = RUSSIAN

    await desk.take(update)
    await desk.group(BO, "/ping")

    assert (await rows(desk.store, schema.chats))[0].locale == "ru"
    assert "I'm here" not in json.loads((await desk.notices(FRUIT))[-1].data)["text"]


async def test_everything_stored_about_a_person_is_handed_over_as_a_file(desk):
    await desk.private(ADA, "/new", NEAR, "/privacy export")
    await desk.privacy_worker.once()

    [document] = [row for row in await desk.notices(ADA) if row.kind == "document"]
    data = json.loads(document.data)
    assert data["name"].endswith(".json")
    content = gzip.decompress(base64.b64decode(data["packed"])).decode()
    assert NEAR in content
    assert json.loads(content)


@pytest.mark.parametrize("how", ["/privacy forget yes", "button"])
async def test_a_forgotten_person_leaves_guesses_without_a_name(desk, how):
    await desk.private(ADA, "/new", NEAR)
    await desk.private(ADA, "/privacy forget")
    asked = json.loads((await desk.notices(ADA))[-1].data)
    data = [button["callback_data"] for button in asked["markup"]["inline_keyboard"][0]]

    if how == "button":
        await desk.tap(ADA, data[0])
    else:
        await desk.private(ADA, how)
    await desk.privacy_worker.once()

    assert [row.id < 0 for row in await rows(desk.store, schema.players)] == [True]
    assert await desk.guesses() == [NEAR]
    assert (await desk.games())[0].state == "closed"


async def test_a_person_who_keeps_everything_is_not_forgotten(desk):
    await desk.private(ADA, "/new", NEAR, "/privacy forget")
    await desk.tap(ADA, "/privacy forget no")
    said = await desk.last(ADA)

    assert "Nothing was deleted" in said
    assert [row.id for row in await rows(desk.store, schema.players)] == [ADA]


async def test_nobody_forgets_somebody_else(desk):
    await desk.private(ADA, "/start")

    await desk.tap(BO, "/privacy forget yes", ADA)

    assert [row.id for row in await rows(desk.store, schema.players)] == [ADA]


async def test_what_is_done_while_somebody_is_being_forgotten_is_forgotten_with_the_rest(desk):
    await desk.private(ADA, "/new", NEAR, "/privacy forget yes", "/giveup yes", "/new", SECRET)
    await desk.privacy_worker.once()

    assert await desk.guesses() == [NEAR, SECRET]
    assert [row.id < 0 for row in await rows(desk.store, schema.players)] == [True]
    assert await rows(desk.store, schema.poison) == []
