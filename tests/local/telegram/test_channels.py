"""Channels: posts without a sender, linked discussion groups and forwards."""

from __future__ import annotations

import pytest
import telegram
from telegram import MessageOriginChannel, MessageOriginHiddenUser, MessageOriginUser

from codemojex.local.telegram import CannotDo, LocalTelegram, Person

pytestmark = pytest.mark.slow


async def test_channel_posts_and_their_edits_have_no_user(
    tg: LocalTelegram, ada: Person, bot: telegram.Bot
) -> None:
    news = tg.channel("News", admins=[ada])

    post = await ada.say(news, "/new")
    await ada.edit(post, "/help")

    _, posted, edited = await bot.get_updates(timeout=0)
    assert posted.channel_post is not None
    assert edited.edited_channel_post is not None
    assert posted.effective_user is None
    assert posted.channel_post.sender_chat is not None
    assert posted.channel_post.sender_chat.id == news.id
    assert edited.edited_channel_post.text == "/help"


async def test_a_channel_post_is_automatically_forwarded_to_the_linked_group(
    tg: LocalTelegram, ada: Person, bot: telegram.Bot
) -> None:
    news = tg.channel("News", admins=[ada])
    talk = tg.group("Talk", supergroup=True, privacy=False, known=True)
    news.link(talk)

    post = await ada.say(news, "six emojis")

    message = (await bot.get_updates(timeout=0))[-1].message
    assert message is not None
    assert message.from_user is not None
    assert message.sender_chat is not None
    assert (message.from_user.id, message.from_user.is_bot) == (777000, False)
    assert (message.is_automatic_forward, message.sender_chat.id) == (True, news.id)
    assert isinstance(message.forward_origin, MessageOriginChannel)
    assert message.forward_origin.message_id == post.message_id
    assert (await bot.get_chat(talk.id)).linked_chat_id == news.id


async def test_person_can_post_in_a_group_on_behalf_of_their_channel(
    tg: LocalTelegram, ada: Person, bot: telegram.Bot
) -> None:
    news = tg.channel("News", admins=[ada])
    talk = tg.group("Talk", [ada], supergroup=True, known=True)

    await ada.say(talk, "/new", send_as=news)

    message = (await bot.get_updates(timeout=0))[-1].message
    assert message is not None
    assert message.from_user is not None
    assert message.sender_chat is not None
    assert (message.from_user.id, message.sender_chat.id) == (136817688, news.id)


async def test_the_bot_posts_as_the_channel_and_a_non_member_cannot_post(
    tg: LocalTelegram, ada: Person, bot: telegram.Bot
) -> None:
    news = tg.channel("News", admins=[ada])

    sent = await bot.send_message(news.id, "from the bot")

    assert sent.from_user is None
    assert sent.sender_chat is not None
    with pytest.raises(CannotDo, match="Bo is not in News"):
        await tg.person("Bo").say(news, "me too")


async def test_a_forward_has_the_original_sender_in_forward_origin(
    tg: LocalTelegram, ada: Person, bot: telegram.Bot
) -> None:
    bo = tg.person("Bo")
    fruit = tg.group("Fruit", [ada, bo], privacy=False, known=True)
    original = await bo.say(fruit, "🍎🍌")

    await ada.forward(original)
    again = await ada.forward(original, fruit, hidden=True)
    await bo.forward(again, fruit)

    messages = [update.message for update in await bot.get_updates(timeout=0)]
    origins = [message.forward_origin for message in messages if message]
    assert isinstance(origins[1], MessageOriginUser)
    assert origins[1].sender_user.id == bo.id
    assert isinstance(origins[2], MessageOriginHiddenUser)
    assert origins[3] == origins[2]
    assert {message.text for message in messages if message} == {"🍎🍌"}
