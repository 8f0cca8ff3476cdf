"""Which messages count as guesses: almost any emojis in private, but in a group only those meant for its game."""

from __future__ import annotations

import pytest

from tests.bot.desk import ADA, BO, BOT_ID, FRUIT, MISS, NEAR, SECRET

REPLIED = {
    "message_id": 90,
    "date": 1,
    "chat": {"id": FRUIT, "type": "supergroup", "title": "Fruit"},
    "from": {"id": BOT_ID, "is_bot": True, "first_name": "codemojex"},
}
FORWARDED = {"forward_origin": {"type": "hidden_user", "date": 1, "sender_user_name": "Zoë"}}


async def test_six_emojis_in_private_are_a_guess(desk):
    await desk.private(ADA, "/new", SECRET, f"/guess {NEAR}")

    assert await desk.guesses() == [SECRET, NEAR]
    assert len(desk.queued) == 2


@pytest.mark.parametrize(
    ("text", "expected"),
    [
        ("🍎🍌", "you sent 2"),
        ("🍎", "you sent 1"),
        ("Apple", "you sent 1"),
        ("/guess", "To guess, pick 6"),
        ("/guess hello", "an emoji called “hello”"),
        ("🍎🍎🍇🍓🍒🍍", "can't repeat"),
        ("🐶🍌🍇🍓🍒🍍", "This game doesn't use"),
        ("hello", "To guess, send"),
        ("/gues", "Did you mean /guess"),
    ],
)
async def test_invalid_guess_in_private_is_explained_and_not_counted(desk, text, expected):
    await desk.private(ADA, "/new", text)

    assert expected in await desk.last_reply(ADA)
    assert await desk.guesses() == []


async def test_guess_without_a_game_suggests_new(desk):
    await desk.private(ADA, SECRET)

    assert "/new" in await desk.last_reply(ADA)


async def test_a_forwarded_guess_does_not_count(desk):
    await desk.private(ADA, "/new")
    await desk.private(ADA, SECRET, **FORWARDED)

    assert await desk.guesses() == []
    assert "Forwarded" in await desk.last_reply(ADA)


async def test_guess_from_a_bot_is_ignored(desk):
    await desk.group(ADA, "/new")
    update = desk.message(BO, SECRET, FRUIT)
    update["message"]["from"]["is_bot"] = True

    await desk.take(update)

    assert await desk.guesses() == []
    assert await desk.outcomes([update]) == ["ignored"]


@pytest.mark.parametrize(
    "text", ["hello there", "😂", "😂😂😂😂😂😂", "🍎", "🍎🍌", "/dance", "/new@other_bot"]
)
async def test_group_chatter_is_ignored(desk, text):
    await desk.group(ADA, "/new")
    before = await desk.replies(FRUIT)

    await desk.group(BO, text)

    assert await desk.replies(FRUIT) == before
    assert await desk.guesses() == []


async def test_emojis_in_a_group_without_a_game_are_no_guess(desk):
    await desk.group(BO, SECRET)

    assert await desk.replies(FRUIT) == []


async def test_six_emojis_in_a_group_are_a_guess_and_invalid_ones_are_explained(desk):
    await desk.group(ADA, "/new")
    await desk.group(BO, NEAR, "🐶🍌🍇🍓🍒🍍")

    assert await desk.guesses() == [NEAR]
    assert "This game doesn't use" in await desk.last_reply(FRUIT)


@pytest.mark.parametrize(
    ("text", "expected"),
    [("🍎🍌", "you sent 2"), ("hello", "To guess, send"), ("😂😂😂😂😂😂", "This game doesn't use")],
)
async def test_a_reply_to_the_bot_is_always_answered(desk, text, expected):
    await desk.group(ADA, "/new")

    await desk.group(BO, text, reply_to_message=REPLIED)

    assert expected in await desk.last_reply(FRUIT)


async def test_commands_and_the_bots_name_are_case_insensitive(desk):
    await desk.take(desk.message(ADA, "/new@Codemojex_Bot", FRUIT), desk.message(BO, f"/GUESS {NEAR}", FRUIT))

    assert await desk.guesses() == [NEAR]


@pytest.mark.parametrize("gap", ["\n", "\u00a0", "  ", ""])
async def test_guess_may_follow_the_command_after_any_whitespace_or_none(desk, gap):
    await desk.group(ADA, "/new")
    length = len("/guess@codemojex_bot")
    command = [{"type": "bot_command", "offset": 0, "length": length}]

    await desk.group(BO, f"/guess@codemojex_bot{gap}{NEAR}", entities=command)

    assert await desk.guesses() == [NEAR]


async def test_pins_fill_their_positions_in_plain_guesses(desk):
    # A guess may fill only the unpinned positions, or give all six.
    await desk.private(ADA, "/new", "/pin 1 🍌", "/pin 6 🍍", "🍎🍇🍓🍒", MISS)

    assert await desk.guesses() == [NEAR, "🍌🍑🍋🍉🍈🍍"]


async def test_pins_apply_only_to_their_own_player(desk):
    await desk.group(ADA, "/new", "/pin 1 🍌")
    await desk.take(
        desk.message(BO, SECRET, FRUIT),
        desk.message(ADA, MISS, FRUIT),
        desk.message(ADA, "🍎🍇🍓🍒🍍", FRUIT),
    )

    assert await desk.guesses() == [SECRET, "🍌🍑🍋🍉🍈🍐", NEAR]


async def test_each_topic_is_a_separate_room_and_general_has_no_thread_id(desk):
    topic = {"message_thread_id": 5, "is_topic_message": True}

    # One game in a topic and one in General, where replies carry a thread id that is not a topic's.
    await desk.group(ADA, "/new", **topic)
    await desk.group(ADA, "/new")
    await desk.group(BO, NEAR, **topic)
    await desk.group(BO, SECRET, message_thread_id=77)

    assert [row.thread_id for row in await desk.notices(FRUIT)] == [5, 0]
    assert await desk.guesses() == [NEAR, SECRET]
    assert len(await desk.games()) == 2


async def test_message_in_a_topic_created_by_the_bot_is_not_a_reply_to_it(desk):
    opened = REPLIED | {"forum_topic_created": {"name": "Fruit", "icon_color": 1}}

    await desk.group(BO, "hello", reply_to_message=opened, message_thread_id=5, is_topic_message=True)

    assert await desk.replies(FRUIT) == []
