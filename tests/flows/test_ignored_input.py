"""Input that never counts as a guess: edits, forwards, channels, anonymous admins, bots, dice and unknown updates."""

from __future__ import annotations

import pytest

from tests.support.wording import has_message, message_text

NEAR = "🍌🍎🍇🍓🍒🍍"  # 560
FAR = "🍍🍒🍓🍇🍌🍎"  # 240


async def test_an_edited_message_never_counts_and_is_explained_once(game):
    ada = await game.person("Ada")
    await ada.says("/new")
    await ada.says("hello")

    await ada.edits(ada.chat.secret)
    await ada.edits(NEAR)

    assert await ada.chat.guessed() == []
    assert sum(message_text("aside-edited") in text for text in ada.chat.texts) == 1


@pytest.mark.sampled(4)
@pytest.mark.parametrize(
    ("in_group", "text"),
    [
        (False, "🍌🍇🍓"),
        (True, "🍌🍇🍓"),
        (False, "banana grapes strawberry"),
        (True, "/guess 🍌🍇🍓"),
        (False, "🍌🍇🍎"),  # repeats a pinned emoji
    ],
)
async def test_an_edit_that_fills_only_the_unpinned_spots_is_explained(game, in_group, text):
    ada = (await game.group("Fruit", "Ada")).ada if in_group else await game.person("Ada")
    await ada.says("/new", "/pin 1 🍎", "/pin 5 🍒", "/pin 6 🍍", "🍓🍇🍌")

    await ada.edits(text)

    assert ada.last == message_text("aside-edited")
    assert [each.symbols for each in await ada.chat.guessed()] == ["🍎🍓🍇🍌🍒🍍"]


async def test_editing_a_guess_does_not_submit_another(game):
    group = await game.group("Fruit", "Ada", "Bo")
    await group.ada.says("/new")
    await group.bo.guesses(FAR)

    await group.bo.edits(group.secret)

    assert [each.symbols for each in await group.guessed()] == [FAR]
    assert group.played.open


@pytest.mark.parametrize("hidden", [False, True])
async def test_a_forwarded_guess_does_not_count(game, hidden):
    ada, bo = await game.person("Ada"), await game.person("Bo")
    await ada.says("/new")
    await bo.says("/new")
    await ada.guesses(NEAR)

    await bo.forwards(ada.said, hidden=hidden)

    assert message_text("refused-forwarded") in bo.last
    assert await bo.chat.guessed() == []


async def test_an_anonymous_admin_cannot_guess_and_is_notified_once(game):
    group = await game.group("Fruit", "Bo", admins=["Ada"], supergroup=True)
    await group.bo.says("/new")

    await group.ada.says(group.secret, NEAR, send_as=group.group)

    assert await group.guessed() == []
    assert sum(message_text("aside-anonymous") in text for text in group.texts) == 1


async def test_anonymous_admin_can_end_a_game_that_has_no_players(game):
    group = await game.group("Fruit", "Bo", admins=["Ada"], supergroup=True)
    await group.bo.says("/new")

    await group.ada.says("/giveup", send_as=group.group)
    ended = group.played.closed_reason
    await group.bo.says("/new")
    await group.bo.guesses(FAR)
    await group.ada.says("/giveup", send_as=group.group)

    # Once the game has a guess, giving up takes a vote, which an anonymous admin cannot cast.
    assert ended == "gave_up"
    assert group.played.open
    assert message_text("refused-not-a-player") in group.last


async def test_a_user_posting_as_a_channel_cannot_guess(game):
    group = await game.group("Fruit", "Ada", "Bo", supergroup=True)
    news = game.telegram.channel("News", [group.bo.person], bot=False)
    await group.ada.says("/new")

    await group.bo.says(group.secret, send_as=news)

    assert await group.guessed() == []
    assert message_text("aside-anonymous") in group.last


async def test_channel_posts_and_their_automatic_forwards_are_ignored(game):
    group = await game.group("Fruit", "Ada", "Bo", supergroup=True)
    news = game.telegram.channel("News", [group.bo.person])
    news.link(group.group)
    await group.ada.says("/new")
    message_count = len(group.messages)

    await group.bo.person.say(news, group.secret)
    await game.rest()

    assert await group.guessed() == []
    assert len(group.messages) == message_count


async def test_a_dice_message_is_ignored(game):
    """Telegram delivers a lone dice emoji as a dice message without text."""
    group = await game.group("Fruit", "Ada")
    await group.ada.says("/new")
    message_count = len(group.messages)

    for emoji in "🎲🎯🏀⚽🎳🎰":
        await group.ada.throws(emoji)

    assert await group.guessed() == []
    assert len(group.messages) == message_count


async def test_guess_from_another_bot_is_ignored(game):
    group = await game.group("Fruit", "Ada")
    await group.ada.says("/new")
    robot = {"id": 6_000_000_001, "is_bot": True, "first_name": "Robot"}
    message_count = len(group.messages)

    game.telegram.inject({"message": group.ada.said.raw | {"from": robot, "text": NEAR, "message_id": 900}})
    await game.rest()

    assert await group.guessed() == []
    assert len(group.messages) == message_count


async def test_an_update_of_an_unknown_kind_does_not_block_later_ones(game):
    """An update of an unknown kind arrives with all fields set to None."""
    ada = await game.person("Ada")
    await ada.says("/new")

    game.telegram.inject({"something_new": {"id": 7}})
    await ada.guesses(NEAR)

    assert "560/600" in ada.last


async def test_a_message_delivered_twice_counts_as_one_guess(game):
    """Telegram has been seen to deliver one message under two update ids."""
    ada = await game.person("Ada")
    await ada.says("/new")
    await ada.guesses(NEAR)

    game.telegram.inject({"message": ada.said.raw}, {"message": ada.said.raw})
    await game.rest()

    assert len(await ada.chat.guessed()) == 1


async def test_a_long_chain_of_joined_emojis_is_refused_as_too_long(game):
    ada = await game.person("Ada")
    await ada.says("/new")

    await ada.says("\u200d".join("🍎" * 1_000))

    assert has_message(ada.last, "refused-too-long")
    assert await ada.chat.guessed() == []


async def test_a_guess_that_is_one_emoji_short_is_answered_unless_the_group_is_quiet(game):
    group = await game.group("Fruit", "Bo", admins=["Ada"])
    await group.ada.says("/new")
    await group.bo.says(NEAR[:5])
    answer = group.last
    await group.ada.says("/settings quiet on")
    message_count = len(group.messages)

    await group.bo.says(*[NEAR[:5]] * 12)  # more than the rate limit for mistakes allows

    assert has_message(answer, "refused-not-six", places=6, count=5)
    assert len(group.messages) == message_count
    assert await group.guessed() == []
