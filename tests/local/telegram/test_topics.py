"""Forum topics, including General, which has no thread id."""

from __future__ import annotations

import pytest
import telegram
from telegram.error import BadRequest

from codemojex.local.telegram import CannotDo, Group, LocalTelegram, Person

pytestmark = pytest.mark.slow


@pytest.fixture
def forum(tg: LocalTelegram, ada: Person) -> Group:
    return tg.group("Forum", [ada], forum=True, known=True)


async def test_a_topic_id_is_the_id_of_its_opening_message(
    ada: Person, forum: Group, bot: telegram.Bot
) -> None:
    games = forum.topic("Games")

    await ada.say(forum, "/new", topic=games)

    opened, original = [update.message for update in await bot.get_updates(timeout=0)]
    assert opened is not None
    assert original is not None
    assert opened.forum_topic_created is not None
    assert opened.forum_topic_created.name == "Games"
    assert (original.message_thread_id, original.is_topic_message) == (opened.message_id, True)
    assert original.chat.is_forum
    # A topic message that is not a reply appears as a reply to the opening message.
    assert original.reply_to_message is not None
    assert original.reply_to_message.message_id == opened.message_id
    assert games.id == opened.message_id


async def test_the_thread_id_of_a_reply_in_general_is_not_a_valid_topic(
    ada: Person, forum: Group, bot: telegram.Bot
) -> None:
    sent = await bot.send_message(forum.id, "board")

    await ada.say(forum, "/new")
    await ada.say(forum, "a reply", reply_to=sent.message_id)

    plain, reply = [update.message for update in await bot.get_updates(timeout=0)]
    assert plain is not None
    assert reply is not None
    assert (plain.message_thread_id, plain.is_topic_message) == (None, None)
    assert (reply.message_thread_id, reply.is_topic_message) == (sent.message_id, None)
    for thread in (sent.message_id, 1):
        with pytest.raises(BadRequest, match="Message thread not found"):
            await bot.send_message(forum.id, "x", message_thread_id=thread)


async def test_a_reply_thread_in_a_supergroup_is_not_a_topic(
    tg: LocalTelegram, ada: Person, bot: telegram.Bot
) -> None:
    supergroup = tg.group("Large", [ada], supergroup=True, known=True)
    first = await bot.send_message(supergroup.id, "board")

    second = await ada.say(supergroup, "a reply", reply_to=first.message_id)
    third = await bot.send_message(supergroup.id, "an answer", reply_to_message_id=second.message_id)

    assert third.message_thread_id == first.message_id
    assert not third.is_topic_message
    with pytest.raises(BadRequest, match="Message thread not found"):
        await bot.send_message(supergroup.id, "x", message_thread_id=first.message_id)


async def test_the_bot_sends_to_a_topic_by_thread_id_or_by_reply(
    ada: Person, forum: Group, bot: telegram.Bot
) -> None:
    games, other = forum.topic("Games"), forum.topic("Other")
    original = await ada.say(forum, "/new", topic=games)

    await bot.send_message(forum.id, "by id", message_thread_id=games.id)
    await bot.send_message(forum.id, "by reply", reply_to_message_id=original.message_id)
    await bot.send_message(forum.id, "to General")

    assert [message.text for message in games.messages] == ["/new", "by id", "by reply"]
    assert other.messages == []
    assert (await games.wait_for("by")).text == "by reply"
    assert (await forum.wait_for("to General")).thread_id is None


async def test_sending_to_a_closed_or_deleted_topic_is_refused(
    ada: Person, forum: Group, bot: telegram.Bot
) -> None:
    games = forum.topic("Games")

    games.close()
    with pytest.raises(BadRequest, match=r"(?i)topic_closed"):
        await bot.send_message(forum.id, "x", message_thread_id=games.id)
    with pytest.raises(CannotDo, match="closed"):
        await ada.say(forum, "x", topic=games)
    games.reopen()
    await bot.send_message(forum.id, "x", message_thread_id=games.id)
    games.delete()
    with pytest.raises(BadRequest, match="Message thread not found"):
        await bot.send_message(forum.id, "x", message_thread_id=games.id)
    with pytest.raises(CannotDo, match="deleted"):
        await ada.say(forum, "x", topic=games)
    assert forum.messages == []


async def test_a_private_chat_has_topics_once_the_bot_allows_them(
    tg: LocalTelegram, ada: Person, bot: telegram.Bot
) -> None:
    with pytest.raises(CannotDo, match="no topics"):
        ada.topic("Games")
    tg.allow_topics()
    games = ada.topic("Games")

    await ada.say(None, "/new", topic=games)
    await bot.send_message(ada.id, "a card", message_thread_id=games.id)

    original = (await bot.get_updates(timeout=0))[-1].message
    assert original is not None
    assert (original.message_thread_id, original.is_topic_message) == (games.id, True)
    assert [message.text for message in games.messages] == ["/new", "a card"]
    with pytest.raises(BadRequest, match="Message thread not found"):
        await bot.send_message(ada.id, "x", message_thread_id=games.id + 1)
