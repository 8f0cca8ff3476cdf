"""Edits and anonymous messages never count as moves, and each sender is warned once."""

from __future__ import annotations

from codemojex.store import schema
from tests.bot.desk import ADA, BO, FRUIT, NEAR, SECRET
from tests.play.makers import rows

GROUP_ITSELF = {"id": FRUIT, "type": "supergroup", "title": "Fruit"}


def edited(desk, user_id, text, chat=None):
    update = desk.message(user_id, text, chat)
    update["edited_message"] = update.pop("message") | {"edit_date": int(desk.now.timestamp())}
    return update


def anonymous_message(desk, text):
    """Build a message from an anonymous admin."""
    return desk.message(1_087_968_824, text, FRUIT, sender_chat=GROUP_ITSELF)


async def test_each_group_member_is_warned_once_that_edits_do_not_count(desk):
    await desk.group(ADA, "/new")

    await desk.take(*(edited(desk, user_id, SECRET, FRUIT) for user_id in (ADA, ADA, BO)))

    assert ["Edited" in text for text in (await desk.replies(FRUIT))[1:]] == [True, True]
    assert await desk.guesses() == []


async def test_edited_chatter_in_a_group_is_ignored(desk):
    await desk.take(edited(desk, ADA, "hello again", FRUIT))
    assert await desk.replies(FRUIT) == []


async def test_an_edited_command_is_not_run(desk):
    await desk.take(edited(desk, ADA, "/new"))

    assert await desk.games() == []
    assert "Edited" in await desk.last_reply(ADA)


async def test_chatter_from_an_anonymous_admin_is_ignored(desk):
    await desk.take(
        anonymous_message(desk, "good morning"),
        anonymous_message(desk, "👍"),
        anonymous_message(desk, "/new@other_bot"),
    )
    assert await desk.replies(FRUIT) == []


async def test_anonymous_admin_can_use_top_and_rules_but_not_new(desk):
    await desk.group(ADA, "/new", NEAR)

    await desk.take(
        anonymous_message(desk, "/new"), anonymous_message(desk, "/top"), anonymous_message(desk, "/rules")
    )

    assert len(await desk.games()) == 1
    replies = (await desk.replies(FRUIT))[1:]
    assert "Anonymous admins" in replies[0]
    assert "Fruit" in replies[1]
    assert "apple" in replies[2]
    assert {row.id for row in await rows(desk.store, schema.players)} == {ADA}


async def test_user_posting_as_a_channel_cannot_give_up_or_change_settings(desk):
    await desk.group(ADA, "/new", NEAR)
    channel = {"id": -1_009_000_000_009, "type": "channel", "title": "Mine"}

    await desk.take(
        *(
            desk.message(136_817_688, text, FRUIT, sender_chat=channel)
            for text in ("/giveup", "/settings mode pegs")
        )
    )

    # The two commands get one warning between them.
    assert (await desk.game(FRUIT)).state == "open"
    assert (await rows(desk.store, schema.chats))[0].mode is None
    assert len(await desk.replies(FRUIT)) == 2
