"""The bot stays out of conversation, although Telegram reports some reactions as edits."""

from __future__ import annotations

import random
from datetime import timedelta

import pytest

from codemojex.store.deployment import set_maintenance
from tests.flows.contests import MONDAY
from tests.flows.steps import change_gate
from tests.support.wording import message_text, saw_message

NEAR, FAR = "🍌🍎🍇🍓🍒🍍", "🍍🍒🍓🍇🍌🍎"
CHATTER = (
    "😂😂😂😂",
    "🔥🔥🔥🔥",
    "👍",
    "🍎🍌🍇🍓",
    NEAR,
    f"lunch? {FAR}",
    "apple banana grapes strawberry",
    "🎲",
    "hello",
)


def requests_since(game, chat, start):
    """Return the methods of the bot's requests about a chat, from request number ``start`` on."""
    return [each.method for each in game.telegram.requests[start:] if each.chat_id == chat.id]


async def react_to_last_message(game, author, reader):
    await reader.person.react(author.said, "👍")
    await game.rest()


@pytest.mark.game(at=MONDAY, secret=None, usual="")
async def test_a_group_that_is_not_playing_gets_only_its_scheduled_post_in_a_day_of_chat(game):
    group = await game.group("Fruit", "Bo", "Cy", admins=["Ada"], supergroup=True)
    chat, rng = group.group, random.Random(1)
    ada, bo, cy = (each.person for each in (group.ada, group.bo, group.cy))
    news = game.telegram.channel("News", [bo], bot=False)
    chat.promote_bot()  # it now receives every message
    await group.ada.says("/settings daily 18:00")
    start, message_count = len(game.telegram.requests), len(group.messages)

    for _ in range(4):
        for text in CHATTER:
            for author, send_as in [(ada, chat), (bo, news), (bo, None), (cy, None)]:
                message = await author.say(chat, text, send_as=send_as)
                await cy.react(message, "🔥")
                if send_as is None and "text" in message.raw:
                    await author.edit(message, rng.choice(CHATTER[:-2]))
        await bo.sticker("😂", chat)
        await cy.forward(await bo.say(chat, NEAR), chat)
        await cy.say(chat, "👏👏👏👏", reply_to=group.messages[-1])
        await game.pass_time(hours=6)

    # The edit closes the post at midnight.
    assert requests_since(game, group, start) == ["sendMessage", "editMessageText"]
    assert len(group.messages) == message_count + 1
    assert saw_message(group, "post-how")


@pytest.mark.game(acts_per_second=1, guesses_per_second=1)
async def test_a_flood_of_emojis_draws_a_warning_only_during_a_game(game):
    group = await game.group("Fruit", "Ada", "Bo")

    async def flood(player):
        async with game.hurry():
            await player.says(*["😂"] * 40, at=game.clock())

    await flood(group.ada)
    assert not saw_message(group, "refused-too-much")
    await group.bo.says("/new")
    await flood(group.bo)
    assert saw_message(group, "refused-too-much")


async def test_emojis_draw_a_maintenance_notice_only_during_a_game(game):
    idle, playing = await game.group("Idle", "Ada"), await game.group("Playing", "Bo")
    await idle.ada.says("/new", "/giveup")
    await playing.bo.says("/new")
    start = len(game.telegram.requests)
    await change_gate(game, set_maintenance)

    for player in (idle.ada, playing.bo):
        await player.says(NEAR)

    assert [requests_since(game, chat, start).count("sendMessage") for chat in (idle, playing)] == [0, 1]
    await change_gate(game, lambda tx, _: set_maintenance(tx, None))


async def test_a_reaction_is_not_answered_during_a_game(game):
    group = await game.group("Fruit", "Ada", "Bo")
    await group.ada.says("/new")

    for text in ("😂😂😂😂😂😂", "🍎🍎🍎🍎🍎🍎", NEAR[:5], NEAR, f"maybe {FAR}?", f"so {NEAR} was close"):
        await group.ada.says(text)
        await react_to_last_message(game, group.ada, group.bo)
    await group.bo.says(f"I agree with {NEAR}")
    await react_to_last_message(game, group.bo, group.ada)

    assert not saw_message(group, "aside-edited")


async def test_a_reaction_to_a_message_from_before_the_game_is_not_answered(game):
    group = await game.group("Fruit", "Ada", "Bo", "Cy")
    await group.cy.says(FAR)
    await game.pass_time(seconds=2)
    await group.bo.says("/new")
    await react_to_last_message(game, group.cy, group.bo)
    await group.bo.guesses(group.secret, at=game.clock() + timedelta(seconds=5))  # Telegram's clock is ahead
    await group.ada.says("/new")
    await react_to_last_message(game, group.bo, group.ada)

    assert not saw_message(group, "aside-edited")


async def test_an_edit_into_a_new_guess_is_explained(game):
    group = await game.group("Fruit", "Bo")
    await group.bo.says("/new", FAR)

    await group.bo.edits(NEAR)

    assert group.last == message_text("aside-edited")


async def test_a_players_reaction_in_their_private_chat_is_not_answered(game):
    ada = await game.person("Ada")

    for texts in ([NEAR], ["/new", FAR], ["👍"]):
        await ada.says(*texts)
        await react_to_last_message(game, ada, ada)

    assert not saw_message(ada, "aside-edited")


@pytest.mark.sampled(2)
@pytest.mark.parametrize("in_group", [False, True])
async def test_a_reaction_to_a_guess_that_pins_have_completed_is_not_answered(game, in_group):
    ada = (await game.group("Fruit", "Ada")).ada if in_group else await game.person("Ada")
    await ada.says("/new", "/pin 6 🍍")

    # The pin completes the first guess, and replaces an emoji of the second. The third is refused as a repeat.
    for text in (NEAR[:5], "🍎🍌🍇🍒🍓🍋", NEAR[:5], "👍"):
        await ada.says(text)
        await react_to_last_message(game, ada, ada)
    await ada.says(FAR[1:])
    message = ada.said
    await ada.says("/pin 6 🍋")
    await ada.person.react(message, "👍")
    await game.rest()

    assert len(await ada.chat.guessed()) == 3
    assert not saw_message(ada.chat, "aside-edited")


async def test_a_reaction_to_a_remark_about_a_guess_is_not_answered_if_its_author_has_pins(game):
    group = await game.group("Fruit", "Ada", "Bo")
    await group.ada.says("/new", NEAR)

    for text in ("/pin 6 🍋", f"so {NEAR} was close", "😂😂😂😂😂"):
        await group.bo.says(text)
        await react_to_last_message(game, group.bo, group.ada)

    assert not saw_message(group, "aside-edited")


@pytest.mark.game(at=MONDAY, secret=None, usual="")
async def test_the_answer_to_an_edit_does_not_reveal_what_others_guessed_in_the_daily(game):
    ada, bo = await game.person("Ada"), await game.person("Bo")
    await ada.says("/daily")
    await bo.says("/daily", "hello")
    secret = ada.chat.secret
    await ada.guesses(secret)

    await bo.edits("".join(secret))

    assert bo.last == message_text("aside-edited")


async def test_an_anonymous_admins_emojis_are_not_answered_unless_they_are_a_new_guess(game):
    group = await game.group("Fruit", "Bo", admins=["Ada"], supergroup=True)
    await group.bo.says("/new", NEAR)

    await group.ada.says("🔥🔥🔥🔥🔥🔥", NEAR[:4], NEAR, send_as=group.group)
    assert not saw_message(group, "aside-anonymous")
    await group.ada.says(FAR, send_as=group.group)
    assert saw_message(group, "aside-anonymous")
