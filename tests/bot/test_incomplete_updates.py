"""Updates that lack something that Telegram usually sends: the sender's language, or an old button's topic."""

from __future__ import annotations

import pytest

from codemojex.play.actions.miniapp import views
from codemojex.play.context import Actor
from codemojex.play.people.players import Person
from codemojex.store import schema
from tests.support.intake import ADA, FRUIT, NEAR, person
from tests.support.statements import rows
from tests.support.wording import message_text


def ada(language):
    profile = person(ADA) | {"language_code": language}
    return {"from": {name: value for name, value in profile.items() if value is not None}}


async def stored_language(harness):
    [player] = await rows(harness.store, schema.players)
    return player.language


@pytest.mark.parametrize("text", ["/start", "/stats", NEAR])
async def test_an_update_without_a_language_keeps_the_stored_one(harness, text):
    await harness.private(ADA, "/new", **ada("ru"))

    await harness.private(ADA, text, **ada(None))
    assert await stored_language(harness) == "ru"

    await harness.private(ADA, text, **ada("es"))
    assert await stored_language(harness) == "es"


async def test_the_stored_language_serves_a_new_group_and_the_app(harness):
    await harness.private(ADA, "/start", **ada("ru"))

    await harness.group(ADA, "/new", **ada(None))
    session = await harness.runner.run(Actor.for_app(Person(ADA, "Ada")), views.session)

    assert [chat.locale for chat in await rows(harness.store, schema.chats)] == [session.language] == ["ru"]


def old_press(harness, command, *, is_forum):
    raw = harness.callback(ADA, command, FRUIT)
    chat = raw["callback_query"]["message"]["chat"] | ({"is_forum": True} if is_forum else {})
    raw["callback_query"]["message"] = {"chat": chat, "message_id": 90, "date": 0}
    return raw


@pytest.mark.parametrize("command", ["/new easy", "/giveup", "/settings daily 09:00", "/daily play join"])
async def test_an_old_button_in_a_forum_asks_for_its_command(harness, command):
    await harness.take(old_press(harness, command, is_forum=True))

    assert harness.answers[-1].text == message_text("refused-topic-unknown", command=command)
    assert await harness.games() == await harness.notices() == []


async def test_an_old_button_works_in_a_group_without_topics(harness):
    await harness.take(old_press(harness, "/new", is_forum=False))

    assert len(await harness.games()) == 1


async def test_a_recent_button_works_in_the_general_topic(harness):
    raw = harness.callback(ADA, "/new", FRUIT)
    raw["callback_query"]["message"]["chat"]["is_forum"] = True

    await harness.take(raw)

    assert len(await harness.games()) == 1
