"""Which messages count as guesses: almost any emojis in private, but in a group only those meant for its game."""

from __future__ import annotations

import pytest

from tests.support.intake import ADA, BO, FORWARDED, FRUIT, MISS, NEAR, REPLIED, SECRET
from tests.support.wording import has_message, message_text


async def test_six_emojis_in_private_are_a_guess(harness):
    await harness.private(ADA, "/new", SECRET, f"/guess {NEAR}")

    assert await harness.guesses() == [SECRET, NEAR]
    assert len(harness.queued) == 2


@pytest.mark.slow
@pytest.mark.parametrize(
    ("text", "key", "values"),
    [
        ("🍎🍌", "refused-not-six", {"count": 2}),
        ("🍎", "refused-not-six", {"count": 1}),
        ("Apple", "refused-not-six", {"count": 1}),
        ("/guess", "refused-empty", {"places": 6}),
        ("/guess hello", "refused-not-a-name", {"n": 1, "names": "hello"}),
        ("🍎🍎🍇🍓🍒🍍", "refused-repeated", {"symbol": "🍎"}),
        ("🐶🍌🍇🍓🍒🍍", "refused-unknown", {"shown": "🐶"}),
        ("hello", "aside-playing", {}),
        ("/gues", "did-you-mean", {"suggestion": "/guess"}),
    ],
)
async def test_invalid_guess_in_private_is_explained_and_not_counted(harness, text, key, values):
    await harness.private(ADA, "/new", text)

    assert has_message(await harness.last_reply(ADA), key, **values)
    assert await harness.guesses() == []


async def test_guess_without_a_game_suggests_new(harness):
    await harness.private(ADA, SECRET)

    assert "/new" in await harness.last_reply(ADA)


async def test_a_forwarded_guess_does_not_count(harness):
    await harness.private(ADA, "/new")
    await harness.private(ADA, SECRET, **FORWARDED)

    assert await harness.guesses() == []
    assert message_text("refused-forwarded") in await harness.last_reply(ADA)


async def test_guess_from_a_bot_is_ignored(harness):
    await harness.group(ADA, "/new")
    update = harness.message(BO, SECRET, FRUIT)
    update["message"]["from"]["is_bot"] = True

    await harness.take(update)

    assert await harness.guesses() == []
    assert await harness.outcomes([update]) == ["ignored"]


@pytest.mark.parametrize(
    "text", ["hello there", "😂", "😂😂😂😂😂😂", "🍎", "🍎🍌", "/dance", "/new@other_bot"]
)
async def test_group_chatter_is_ignored(harness, text):
    await harness.group(ADA, "/new")
    before = await harness.replies(FRUIT)

    await harness.group(BO, text)

    assert await harness.replies(FRUIT) == before
    assert await harness.guesses() == []


async def test_emojis_in_a_group_without_a_game_are_not_treated_as_a_guess(harness):
    await harness.group(BO, SECRET)

    assert await harness.replies(FRUIT) == []


async def test_six_emojis_in_a_group_are_a_guess_and_invalid_ones_are_explained(harness):
    await harness.group(ADA, "/new")
    await harness.group(BO, NEAR, "🐶🍌🍇🍓🍒🍍")

    assert await harness.guesses() == [NEAR]
    assert has_message(await harness.last_reply(FRUIT), "aside-elsewhere")


@pytest.mark.slow
@pytest.mark.parametrize(
    ("text", "key", "values"),
    [
        ("🍎🍌", "refused-not-six", {"count": 2}),
        ("hello", "aside-playing", {}),
        ("😂😂😂😂😂😂", "aside-elsewhere", {}),
    ],
)
async def test_a_reply_to_the_bot_is_always_answered(harness, text, key, values):
    await harness.group(ADA, "/new")

    await harness.group(BO, text, reply_to_message=REPLIED)

    assert has_message(await harness.last_reply(FRUIT), key, **values)


async def test_commands_and_the_bots_name_are_case_insensitive(harness):
    await harness.take(
        harness.message(ADA, "/new@Codemojex_Bot", FRUIT), harness.message(BO, f"/GUESS {NEAR}", FRUIT)
    )

    assert await harness.guesses() == [NEAR]


@pytest.mark.slow
@pytest.mark.parametrize("gap", ["\n", "\u00a0", "  ", ""])
async def test_guess_may_follow_the_command_after_any_whitespace_or_none(harness, gap):
    await harness.group(ADA, "/new")
    length = len("/guess@codemojex_bot")
    command = [{"type": "bot_command", "offset": 0, "length": length}]

    await harness.group(BO, f"/guess@codemojex_bot{gap}{NEAR}", entities=command)

    assert await harness.guesses() == [NEAR]


async def test_pins_fill_their_positions_in_plain_guesses(harness):
    # A guess may fill only the unpinned positions, or give all six.
    await harness.private(ADA, "/new", "/pin 1 🍌", "/pin 6 🍍", "🍎🍇🍓🍒", MISS)

    assert await harness.guesses() == [NEAR, "🍌🍑🍋🍉🍈🍍"]


async def test_pins_apply_only_to_their_own_player(harness):
    await harness.group(ADA, "/new", "/pin 1 🍌")
    await harness.take(
        harness.message(BO, SECRET, FRUIT),
        harness.message(ADA, MISS, FRUIT),
        harness.message(ADA, "🍎🍇🍓🍒🍍", FRUIT),
    )

    assert await harness.guesses() == [SECRET, "🍌🍑🍋🍉🍈🍐", NEAR]


async def test_each_topic_is_a_separate_room_and_general_has_no_thread_id(harness):
    topic = {"message_thread_id": 5, "is_topic_message": True}

    # One game in a topic and one in General, where replies carry a thread id that is not a topic's.
    await harness.group(ADA, "/new", **topic)
    await harness.group(ADA, "/new")
    await harness.group(BO, NEAR, **topic)
    await harness.group(BO, SECRET, message_thread_id=77)

    assert [row.thread_id for row in await harness.notices(FRUIT)] == [5, 0]
    assert await harness.guesses() == [NEAR, SECRET]
    assert len(await harness.games()) == 2


async def test_message_in_a_topic_created_by_the_bot_is_not_a_reply_to_it(harness):
    opened = REPLIED | {"forum_topic_created": {"name": "Fruit", "icon_color": 1}}

    await harness.group(BO, "hello", reply_to_message=opened, message_thread_id=5, is_topic_message=True)

    assert await harness.replies(FRUIT) == []
