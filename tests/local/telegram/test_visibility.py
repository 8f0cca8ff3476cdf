"""What the bot can see and where it may write: privacy mode, deleted messages, comments and permissions."""

from __future__ import annotations

import pytest
import telegram
from telegram.error import BadRequest, Forbidden

from codemojex.local.telegram import Group, LocalTelegram, Person

pytestmark = pytest.mark.slow


@pytest.mark.parametrize(("supergroup", "gap"), [(True, 6), (False, 1)])
async def test_hidden_chatter_leaves_an_id_gap_only_in_a_supergroup(
    tg: LocalTelegram, ada: Person, bot: telegram.Bot, supergroup: bool, gap: int
) -> None:
    group = tg.group("Fruit", admins=[ada], supergroup=supergroup, known=True)
    board = await bot.send_message(group.id, "board")
    for _ in range(5):
        await ada.say(group, "chatter")
    await ada.say(group, "/guess")

    assert [update["message"]["message_id"] for update in tg.pending()] == [board.message_id + gap]
    assert [message.text for message in group.messages] == ["board", *["chatter"] * 5, "/guess"]


async def test_a_reply_to_a_deleted_message_is_plain_and_privacy_mode_hides_it(
    tg: LocalTelegram, fruit: Group, bo: Person, bot: telegram.Bot
) -> None:
    board = await bot.send_message(fruit.id, "board")
    await bo.say(fruit, "in time", reply_to=board.message_id)
    await board.delete()

    late = await bo.say(fruit, "too late", reply_to=board.message_id)

    assert "reply_to_message" not in late.raw
    assert [update["message"]["text"] for update in tg.pending()] == ["in time"]


async def test_a_reply_to_a_deleted_message_stays_in_its_topic(
    tg: LocalTelegram, ada: Person, bot: telegram.Bot
) -> None:
    forum = tg.group("Fruit", admins=[ada], forum=True, known=True)
    topic = forum.topic("Games")
    board = await bot.send_message(forum.id, "board", message_thread_id=topic.id)
    await board.delete()

    assert (await ada.say(forum, "too late", reply_to=board.message_id)).thread_id == topic.id


async def test_only_replies_appear_in_a_comment_thread(
    tg: LocalTelegram, ada: Person, bot: telegram.Bot
) -> None:
    news, talk = tg.channel("News", [ada]), tg.group("Talk", admins=[ada], supergroup=True, known=True)
    news.link(talk)
    post = await ada.say(news, "post")
    comment = await ada.say(talk, "/new", reply_to=news.thread(post))

    await bot.send_message(talk.id, "outside")
    await bot.send_message(talk.id, "inside", reply_to_message_id=comment.message_id)

    assert [message.text for message in news.comments(post)] == ["/new", "inside"]


async def test_forbidden_media_is_refused_unless_the_bot_is_an_admin(fruit: Group, bot: telegram.Bot) -> None:
    fruit.forbid_media()
    with pytest.raises(BadRequest, match="Not enough rights to send documents"):
        await bot.send_document(fruit.id, b"x", filename="a.txt")
    await bot.send_message(fruit.id, "text is allowed")
    fruit.promote_bot()
    assert (await bot.send_document(fruit.id, b"x", filename="a.txt")).document


async def test_bot_cannot_start_a_private_chat_with_a_group_member(
    fruit: Group, bo: Person, bot: telegram.Bot
) -> None:
    await bo.say(fruit, "/new")
    with pytest.raises(Forbidden, match="can't initiate conversation"):
        await bot.send_message(bo.id, "hello")
    await bo.start()
    assert (await bot.send_message(bo.id, "hello")).text == "hello"
