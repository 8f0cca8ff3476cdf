"""A forwarded command cannot answer the bot's question for the player. Otherwise it works like a typed one."""

from __future__ import annotations

import pytest

from codemojex.play.people.languages import LANGUAGES
from tests.flows.friends import add_button, link_of, registered
from tests.support.wording import has_message

NEAR = "🍌🍎🍇🍓🍒🍍"


@pytest.fixture
async def ada(game):
    """A player in the middle of a solo game."""
    player = await game.person("Ada")
    await player.says("/new", NEAR)
    return player


async def forward(game, player, text, *, hidden=False):
    """Make the player forward a message that someone else has written."""
    author = await game.person("Eve")
    await author.says(text)
    await player.forwards(author.said, hidden=hidden)


@pytest.mark.sampled(5)
@pytest.mark.parametrize(
    ("command", "unconfirmed"),
    [
        ("/giveup yes", "/giveup"),
        ("/giveup YES {id}", "/giveup {id}"),
        ("/privacy forget yes", "/privacy forget"),
        ("/coach yes", "/coach"),
        ("/new instead hard", "/new hard"),
    ],
)
async def test_a_forwarded_confirmation_gets_the_usual_question(game, ada, command, unconfirmed):
    played = ada.chat.played
    await ada.says(unconfirmed.format(id=played.id))
    question, buttons, message_count = ada.last, ada.chat.buttons, len(ada.chat.messages)

    await forward(game, ada, command.format(id=played.id))

    assert (ada.chat.texts[message_count:], ada.chat.buttons) == ([question], buttons)
    assert (ada.chat.played.id, ada.chat.played.open) == (played.id, True)
    assert "players.id" in await game.mentions(ada.id)


@pytest.mark.parametrize("language", LANGUAGES)
async def test_the_player_can_then_confirm_with_the_button(game, ada, language):
    await ada.says(f"/settings language {language}")
    await forward(game, ada, "/giveup yes", hidden=True)
    assert ada.chat.played.open

    await ada.presses("/giveup yes")

    assert ada.chat.played.closed_reason == "gave_up"


async def test_a_mistyped_forwarded_command_is_suggested_without_its_confirmation(game, ada):
    await forward(game, ada, "/privacyy forget yes")
    assert ada.chat.buttons == ["/privacy"]

    await ada.says("/privacyy export")
    assert ada.chat.buttons == ["/privacy export"]


async def test_a_forwarded_acceptance_only_offers_the_friendship(game):
    ada, bo = await registered(game, "Ada", "Bo")
    await bo.starts(await link_of(ada))
    keys = [key for each in bo.chat.messages for row in each.keyboard for key in row]
    [command] = [key["callback_data"] for key in keys if key["text"] == add_button("Ada")]
    await ada.says(command)

    await bo.forwards(ada.said)
    assert bo.chat.buttons[0] == add_button("Ada")
    await ada.says("/friends")
    assert "Bo" not in ada.last

    await bo.presses(add_button("Ada"))
    await ada.says("/friends")
    assert "Bo" in ada.last


async def test_other_forwarded_commands_are_obeyed(game):
    ada = await game.person("Ada")

    await forward(game, ada, "/new hard")
    assert ada.chat.played.level == "hard"

    await forward(game, ada, "/privacy export")
    assert has_message(ada.chat.texts[-2], "privacy-begun-export")
