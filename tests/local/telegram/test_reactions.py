"""Reactions: the bot may set one from Telegram's list, and receives people's reactions where permitted."""

from __future__ import annotations

import json

import pytest
import telegram
from telegram.constants import ReactionEmoji
from telegram.error import BadRequest

from codemojex.local.telegram import CannotDo, EventKind, LocalTelegram, Person
from codemojex.local.telegram.message_methods import ALLOWED_REACTIONS, is_allowed_reaction
from tests.local.telegram.conftest import Call

pytestmark = pytest.mark.slow


def test_allowed_reactions_match_the_list_in_python_telegram_bot() -> None:
    assert {emoji.value.replace("\ufe0f", "") for emoji in ReactionEmoji} == ALLOWED_REACTIONS


@pytest.mark.parametrize("emoji", ["❤", "❤\ufe0f", "👍", "🤷\u200d♂\ufe0f"])
def test_is_allowed_ignores_variation_selectors(emoji: str) -> None:
    assert is_allowed_reaction(emoji)


async def test_the_bot_can_set_replace_and_remove_its_reaction(ada: Person, bot: telegram.Bot) -> None:
    message = await ada.send("🍎")

    for emoji in ("🔥", "🎉", None):
        assert await bot.set_message_reaction(ada.id, message.message_id, emoji)
        assert ada.reactions(message) == {bot.id: [emoji] if emoji else []}
    events = [event for event in ada.inbox if event.kind is EventKind.REACTION]
    assert [event.detail for event in events] == ["🔥", "🎉", ""]


@pytest.mark.parametrize(
    ("reaction", "expected_error"),
    [
        ([{"type": "emoji", "emoji": "🍎"}], "REACTION_INVALID"),
        ([{"type": "emoji", "emoji": "🔥"}, {"type": "emoji", "emoji": "👍"}], "REACTIONS_TOO_MANY"),
        ([{"type": "paid"}], 'does not model reactions of type "paid"'),
        ([{"type": "other"}], "invalid reaction type"),
        (["🔥"], "can't parse reaction types"),
        ([{"type": "emoji", "emoji": "🔥", "big": 1}], 'knows no field "big"'),
    ],
)
async def test_a_bad_reaction_is_refused(
    ada: Person, call: Call, reaction: list[object], expected_error: str
) -> None:
    message = await ada.send("x")
    status, body = await call(
        "setMessageReaction", chat_id=ada.id, message_id=message.message_id, reaction=json.dumps(reaction)
    )
    assert status == 400
    assert expected_error in body["description"]
    assert ada.reactions(message) == {}


async def test_reacting_to_a_missing_message_is_refused(ada: Person, bot: telegram.Bot) -> None:
    await ada.send("x")
    with pytest.raises(BadRequest, match="Message to react not found"):
        await bot.set_message_reaction(ada.id, 99, "🔥")


async def test_group_reactions_reach_only_an_admin_bot_that_subscribed(
    tg: LocalTelegram, ada: Person, bot: telegram.Bot
) -> None:
    await bot.get_updates(timeout=0, allowed_updates=["message_reaction"])
    fruit = tg.group("Fruit", [ada], known=True)
    board = await bot.send_message(fruit.id, "board")

    await ada.react(board.message_id, "👍", where=fruit)
    fruit.promote_bot()
    await ada.react(board.message_id, "🔥", where=fruit)

    (update,) = await bot.get_updates(timeout=0)
    assert update.message_reaction is not None
    old, new = update.message_reaction.old_reaction, update.message_reaction.new_reaction
    assert [getattr(each[0], "emoji", "") for each in (old, new)] == ["👍", "🔥"]
    with pytest.raises(CannotDo, match="🍎 is not a valid reaction"):
        await ada.react(board.message_id, "🍎", where=fruit)


async def test_only_the_first_reaction_to_a_message_is_also_reported_as_an_edit(
    tg: LocalTelegram, ada: Person
) -> None:
    message = await ada.send("hello")

    await ada.react(message, "👍")
    await ada.react(message, "🔥")

    _, update = tg.pending()
    assert update["edited_message"].pop("edit_date") >= message.raw["date"]
    assert update["edited_message"] == message.raw == ada.chat.messages[message.message_id].raw
