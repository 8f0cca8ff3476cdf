"""Membership changes: players who block the bot, groups that add or remove it, and supergroup migrations."""

from __future__ import annotations

import json

import pytest

from codemojex.store import schema
from tests.bot.desk import ADA, BO, FRUIT, NEAR
from tests.play.makers import rows


async def test_player_who_blocks_the_bot_is_unreachable_until_they_unblock_it(desk):
    await desk.private(ADA, "/start")

    await desk.take(desk.member(ADA, ADA, "member", "kicked"))
    [blocked] = await rows(desk.store, schema.players)
    await desk.take(desk.member(ADA, ADA, "kicked", "member"))
    [back] = await rows(desk.store, schema.players)

    assert blocked.unreachable_at is not None
    assert back.unreachable_at is None


@pytest.mark.parametrize(
    ("status", "expected"), [("member", "Make me an admin"), ("administrator", "or just send emojis")]
)
async def test_bot_added_to_a_group_explains_how_to_guess(desk, status, expected):
    await desk.take(desk.member(FRUIT, ADA, "left", status))
    assert expected in await desk.last_reply(FRUIT)


async def test_group_greeting_uses_the_language_of_the_user_who_added_the_bot(desk):
    update = desk.member(FRUIT, ADA, "left", "member")
    update["my_chat_member"]["from"]["language_code"] = "ru"

    await desk.take(update)

    assert "Всем привет" in json.loads((await desk.notices(FRUIT))[0].data)["text"]


async def test_promoting_the_bot_sends_no_greeting(desk):
    await desk.take(desk.member(FRUIT, ADA, "member", "administrator"))
    assert await desk.replies(FRUIT) == []


async def test_sees_all_follows_the_bots_admin_status(desk):
    found = []

    for old, new in (("left", "member"), ("member", "administrator"), ("administrator", "member")):
        await desk.take(desk.member(FRUIT, ADA, old, new))
        [chat] = await rows(desk.store, schema.chats)
        found.append(chat.sees_all)

    assert found == [False, True, False]


async def test_group_that_removes_the_bot_is_unreachable_until_its_next_message(desk):
    await desk.take(desk.member(FRUIT, ADA, "left", "member"))

    await desk.take(desk.member(FRUIT, ADA, "member", "kicked"))
    [gone] = await rows(desk.store, schema.chats)
    await desk.group(BO, "/new")
    [back] = await rows(desk.store, schema.chats)

    assert gone.unreachable_at is not None
    assert back.unreachable_at is None


async def test_bot_added_to_a_channel_sends_nothing(desk):
    update = desk.member(FRUIT, ADA, "left", "administrator")
    update["my_chat_member"]["chat"]["type"] = "channel"

    await desk.take(update)

    assert await desk.outcomes([update]) == ["handled"]
    assert await desk.replies(FRUIT) == []


async def test_board_is_sent_again_after_a_supergroup_migration(desk):
    new = -1_009_000_000_002
    await desk.group(ADA, "/new", NEAR)

    moved = desk.message(ADA, "", FRUIT, migrate_to_chat_id=new)
    del moved["message"]["text"]
    await desk.take(moved)

    assert await desk.replies(FRUIT) == []
    assert "[card]" in await desk.replies(new)
    [card] = await rows(desk.store, schema.cards)
    assert (card.chat_id, card.message_id) == (new, None)


@pytest.mark.parametrize("field", ["migrate_to_chat_id", "migrate_from_chat_id"])
async def test_migration_of_a_private_chat_is_ignored(desk, field):
    await desk.private(ADA, "/new")

    await desk.take(desk.message(ADA, "", **{field: -1_009_000_000_777}))

    assert [row.chat_id for row in await rows(desk.store, schema.rooms)] == [ADA]
