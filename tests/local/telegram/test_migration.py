"""Upgrading a group to a supergroup: both chats report it, and the old one rejects requests."""

from __future__ import annotations

from pathlib import Path

import pytest
import telegram
from telegram.error import ChatMigrated

from codemojex.local.telegram import CannotDo, Group, LocalTelegram, Person

pytestmark = pytest.mark.slow


@pytest.fixture
def fruit(tg: LocalTelegram, ada: Person) -> Group:
    return tg.group("Fruit", admins=[ada], known=True)


async def test_upgrade_posts_a_service_message_in_both_chats_and_restarts_message_ids(
    tg: LocalTelegram, ada: Person, fruit: Group, bot: telegram.Bot
) -> None:
    await ada.say(fruit, "/new")

    supergroup = fruit.upgrade()

    _, old, joined, new = await bot.get_updates(timeout=0)
    assert old.message is not None
    assert new.message is not None
    assert (old.message.chat.id, old.message.migrate_to_chat_id) == (fruit.id, supergroup.id)
    assert (new.message.chat.id, new.message.migrate_from_chat_id) == (supergroup.id, fruit.id)
    assert new.message.message_id == 1
    # Telegram also sends my_chat_member for the new chat, as if the bot had just joined.
    assert joined.my_chat_member is not None
    assert joined.my_chat_member.chat.id == supergroup.id
    assert (await ada.say(supergroup, "/board")).message_id == 2
    assert (await bot.send_message(supergroup.id, "board")).message_id == 3


async def test_requests_to_an_upgraded_group_fail_with_the_new_chat_id(
    ada: Person, fruit: Group, bot: telegram.Bot
) -> None:
    sent = await bot.send_message(fruit.id, "board")

    supergroup = fruit.upgrade()

    for call in (
        bot.send_message(fruit.id, "x"),
        sent.edit_text("x"),
        bot.delete_message(fruit.id, sent.message_id),
        bot.set_message_reaction(fruit.id, sent.message_id, "🔥"),
        bot.get_chat_member(fruit.id, ada.id),
    ):
        with pytest.raises(ChatMigrated) as caught:
            await call
        assert caught.value.new_chat_id == supergroup.id
    with pytest.raises(CannotDo, match="became a supergroup"):
        await ada.say(fruit, "anybody?")


async def test_upgrade_with_new_first_sends_the_new_chats_message_first(
    fruit: Group, bot: telegram.Bot
) -> None:
    fruit.upgrade(new_first=True)
    messages = [update.message for update in await bot.get_updates(timeout=0) if update.message]
    assert [message.migrate_to_chat_id is None for message in messages] == [True, False]


async def test_upgrade_keeps_members_and_rights_and_cannot_be_repeated(
    tg: LocalTelegram, ada: Person, fruit: Group, bot: telegram.Bot
) -> None:
    fruit.promote_bot()

    supergroup = fruit.upgrade()

    assert (await bot.get_chat_member(supergroup.id, ada.id)).status == "creator"
    assert (await bot.get_chat_member(supergroup.id, bot.id)).status == "administrator"
    assert list(tg.groups) == [fruit.id, supergroup.id]
    with pytest.raises(CannotDo, match="supergroup already"):
        supergroup.upgrade()
    with pytest.raises(CannotDo, match="supergroup already"):
        fruit.upgrade()


async def test_supergroup_message_ids_start_at_1_even_with_a_state_file(tmp_path: Path) -> None:
    tg = LocalTelegram(state=tmp_path / "telegram.json")
    fruit = tg.group("Fruit", known=True)
    posted = await fruit.owner.say(fruit, "/new")

    supergroup = fruit.upgrade()

    assert posted.message_id > 1_000
    assert [message.message_id for message in supergroup.messages] == [1]
