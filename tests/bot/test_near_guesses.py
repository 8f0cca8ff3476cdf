"""Messages that are almost a guess: a code with extras around it, and a code of the wrong length in a group."""

from __future__ import annotations

import pytest

from tests.support.intake import ADA, BO, FORWARDED, FRUIT, REPLIED
from tests.support.wording import has_message, message_text

pytestmark = pytest.mark.slow

CODE = "🍎🍌🍇🍓"


@pytest.mark.parametrize(
    "text",
    [
        f"{CODE} 🤞",
        f"🙏🏽{CODE}❤️🔥",
        f"{CODE} 🤞!",
        f"/guess {CODE} 🤞",
        f"maybe {CODE} 🤔",
        "apple banana grapes strawberry 🍀",
        "abcd 🤞",
        "1234 🤞",
    ],
)
async def test_emojis_around_a_private_guess_are_ignored(harness, text):
    await harness.private(ADA, "/new first")
    await harness.private(ADA, text)

    assert await harness.guesses() == [CODE]


async def test_emojis_around_a_guess_that_fills_the_unpinned_spots_are_ignored(harness):
    await harness.private(ADA, "/new first", "/pin 1 🍎", "/pin 2 🍌", "🍇🍓 🤞")

    assert await harness.guesses() == [CODE]


@pytest.mark.parametrize(
    "text",
    [f"{CODE}🥝", "🍎🍌✅ 🍇🍓❌", f"fingers crossed {CODE} 🤞", "apple banana grapes strawberry good luck"],
)
async def test_a_doubtful_private_guess_is_offered_on_a_button(harness, text):
    await harness.private(ADA, "/new first")
    await harness.private(ADA, text)

    assert message_text("perhaps") in await harness.last_reply(ADA)
    assert await harness.guesses() == []


async def test_names_among_other_words_need_confirmation_after_the_command_too(harness):
    await harness.private(ADA, "/new first", "/guess apple banana grapes strawberry good luck")

    assert has_message(await harness.last_reply(ADA), "did-you-mean", suggestion=CODE)
    assert await harness.guesses() == []


async def test_emojis_around_a_guess_that_addresses_the_bot_are_ignored(harness):
    await harness.group(ADA, "/new first")
    await harness.group(BO, f"{CODE} 🤞", reply_to_message=REPLIED)

    assert await harness.guesses() == [CODE]


@pytest.mark.parametrize(
    ("text", "count"),
    [("🍎🍌🍇", 3), ("🍎 🍌 🍇?", 3), ("🍎🍌🍇🍓🍒", 5), ("🍎🍌🍌🍇🍓", 5), ("🍎🍌🍇🍓🍒 🤞", 5)],
)
async def test_a_group_guess_that_is_one_emoji_short_or_long_is_answered(harness, text, count):
    await harness.group(ADA, "/new first")
    await harness.group(BO, text)

    assert has_message(await harness.last_reply(FRUIT), "refused-not-six", places=4, count=count)
    assert await harness.guesses() == []


async def test_group_conversation_that_resembles_a_short_guess_is_ignored(harness):
    await harness.group(ADA, "/new first")
    replies = await harness.replies(FRUIT)

    await harness.group(
        BO, "🍎🍎🍎", "🍎🍌🍇 are in", "🍎🍌✅ 🍇❌❌", "🍎🍌🍇🍓🍒🍍", "apple banana grapes", "🍎🍌😂"
    )
    await harness.group(ADA, "🍎🍌🍇", **FORWARDED)

    assert await harness.replies(FRUIT) == replies
    assert await harness.guesses() == []
