"""Topics: each forum topic is a room, including General, which has no thread id. A private chat is always one room."""

from __future__ import annotations

import pytest

from tests.support.wording import has_message, message_text


async def test_each_topic_has_a_game_of_its_own(game):
    forum = await game.group("Forum", "Ada", "Bo", forum=True)
    fruit = await forum.opens_topic("Fruit")
    animals = await forum.opens_topic("Animals")

    await fruit.ada.says("/new")
    await animals.ada.says("/new animals")
    await animals.bo.guesses(animals.secret)

    assert animals.winner == "Bo"
    assert fruit.played.open
    assert animals.saw(message_text("ended-other-won", winner="Bo"))
    assert not fruit.saw(message_text("ended-other-won", winner="Bo"))


async def test_the_general_topic_is_a_room_whose_messages_have_no_thread_id(game):
    """A reply in a forum's General topic has no usable thread id."""
    forum = await game.group("Forum", "Ada", "Bo", forum=True)
    topic = await forum.opens_topic("Fruit")

    await forum.ada.says("/new")
    await forum.bo.guesses(forum.secret)

    assert forum.winner == "Bo"
    assert not topic.messages
    sends = [each for each in game.telegram.requests if each.method == "sendMessage"]
    assert sends
    assert all("message_thread_id" not in each.params for each in sends)


@pytest.mark.game(privacy=True)
async def test_reply_in_the_general_topic_counts_for_that_topics_game(game):
    # A reply in General carries the id of its reply thread, which is not a topic.
    forum = await game.group("Forum", "Ada", "Bo", forum=True)
    await forum.ada.says("/new")

    await forum.bo.replies(forum.secret)

    assert forum.winner == "Bo"


async def test_private_chat_topics_share_one_game_and_get_replies_in_the_same_topic(game):
    game.telegram.allow_topics()
    ada = await game.person("Ada")
    one, other = ada.person.topic("One"), ada.person.topic("Other")

    async def says(topic, text):
        await ada.person.say(None, text, topic=topic)
        await game.rest()

    await says(one, "/new")
    await says(other, "🍌🍎🍇🍓🍒🍍")
    await says(one, "/hint")
    await says(other, ada.chat.secret)

    # There is one game. Its card is in the topic used last, and nothing is sent outside the topics.
    assert len(game.games) == 1
    assert ada.chat.winner == "Ada"
    assert ada.chat.messages == []
    in_one, in_other = (
        [message.text for message in topic.messages if message.text[0] != "/"] for topic in (one, other)
    )
    assert [has_message(text, "hint") for text in in_one] == [True]
    card, ending = (text for text in in_other if not has_message(text, "hint") and len(text) > 6)
    assert "🍌🍎🍇🍓🍒🍍 ▰▰▰▰▱ 560" in card
    assert has_message(ending, "ended-you-won-hinted")
