"""Edits, forwards, and messages from bots or anonymous senders never count as moves."""

from __future__ import annotations

import pytest

from codemojex.store import schema
from tests.support.intake import ADA, BO, FRUIT, NEAR, SECRET
from tests.support.statements import rows
from tests.support.wording import message_text

pytestmark = pytest.mark.slow

GROUP_ITSELF = {"id": FRUIT, "type": "supergroup", "title": "Fruit"}


def edited(harness, user_id, text, chat=None):
    update = harness.message(user_id, text, chat)
    update["edited_message"] = update.pop("message") | {"edit_date": int(harness.now.timestamp())}
    return update


def anonymous_message(harness, text):
    """Build a message from an anonymous admin."""
    return harness.message(1_087_968_824, text, FRUIT, sender_chat=GROUP_ITSELF)


async def test_each_group_member_is_warned_once_that_edits_do_not_count(harness):
    await harness.group(ADA, "/new")

    await harness.take(*(edited(harness, user_id, SECRET, FRUIT) for user_id in (ADA, ADA, BO)))

    assert [message_text("aside-edited") in text for text in (await harness.replies(FRUIT))[1:]] == [
        True,
        True,
    ]
    assert await harness.guesses() == []


async def test_edited_chatter_in_a_group_is_ignored(harness):
    await harness.take(edited(harness, ADA, "hello again", FRUIT))
    assert await harness.replies(FRUIT) == []


async def test_an_edited_command_is_not_run(harness):
    await harness.take(edited(harness, ADA, "/new"))

    assert await harness.games() == []
    assert message_text("aside-edited") in await harness.last_reply(ADA)


async def test_chatter_from_an_anonymous_admin_is_ignored(harness):
    await harness.take(
        anonymous_message(harness, "good morning"),
        anonymous_message(harness, "👍"),
        anonymous_message(harness, "/new@other_bot"),
    )
    assert await harness.replies(FRUIT) == []


async def test_anonymous_admin_can_use_top_and_rules_but_not_new(harness):
    await harness.group(ADA, "/new", NEAR)

    await harness.take(
        anonymous_message(harness, "/new"),
        anonymous_message(harness, "/top"),
        anonymous_message(harness, "/rules"),
    )

    assert len(await harness.games()) == 1
    replies = (await harness.replies(FRUIT))[1:]
    assert message_text("aside-anonymous") in replies[0]
    assert "Fruit" in replies[1]
    assert "apple" in replies[2]
    assert {row.id for row in await rows(harness.store, schema.players)} == {ADA}


async def test_user_posting_as_a_channel_cannot_give_up_or_change_settings(harness):
    await harness.group(ADA, "/new", NEAR)
    channel = {"id": -1_009_000_000_009, "type": "channel", "title": "Mine"}

    await harness.take(
        *(
            harness.message(136_817_688, text, FRUIT, sender_chat=channel)
            for text in ("/giveup", "/settings mode pegs")
        )
    )

    assert (await harness.game(FRUIT)).state == "open"
    assert (await rows(harness.store, schema.chats))[0].mode is None
    assert (await harness.replies(FRUIT))[1:] == [message_text("aside-anonymous")] * 2


@pytest.mark.parametrize(
    "fields",
    [
        {"forward_origin": {"type": "hidden_user", "date": 1_796_000_000, "sender_user_name": "Bo"}},
        {"from": {"id": ADA, "is_bot": True, "first_name": "Ada"}},
    ],
    ids=["forwarded", "a bot's"],
)
async def test_guesses_that_are_forwarded_or_from_bots_are_not_admitted(harness, fields):
    await harness.private(ADA, "/new")

    await harness.private(ADA, NEAR, **fields)

    assert await harness.guesses() == []
