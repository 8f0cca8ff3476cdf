"""deleteMessage and deleteMessages: which messages a bot may delete, and for how long."""

from __future__ import annotations

import time
from collections.abc import AsyncIterator

import pytest
import telegram
from telegram.error import BadRequest

from codemojex.local.telegram import Group, LocalTelegram, Options, Person
from tests.local.telegram.conftest import Call

pytestmark = pytest.mark.slow

HOUR_S = 3_600.0


class Clock:
    """A fake clock in Unix seconds that the test advances."""

    def __init__(self) -> None:
        self.now = time.time()

    def __call__(self) -> float:
        return self.now


@pytest.fixture
def clock() -> Clock:
    return Clock()


@pytest.fixture
async def tg(clock: Clock) -> AsyncIterator[LocalTelegram]:
    async with LocalTelegram(options=Options(clock=clock)) as local:
        yield local


async def test_a_message_older_than_two_days_cannot_be_deleted(
    clock: Clock, ada: Person, fruit: Group, bot: telegram.Bot
) -> None:
    fruit.promote_bot()
    chats = {ada.id: "for everyone", fruit.id: "for everyone"}
    await ada.send("/start")
    old = [await bot.send_message(chat, "old") for chat in chats]
    clock.now += 47 * HOUR_S
    new = [await bot.send_message(chat, "new") for chat in chats]

    clock.now += 2 * HOUR_S

    for message in old:
        with pytest.raises(BadRequest, match="Message can't be deleted for everyone"):
            await message.delete()
    for message in new:
        assert await message.delete()


async def test_a_dice_message_in_a_private_chat_cannot_be_deleted_for_a_day(
    clock: Clock, ada: Person, bot: telegram.Bot
) -> None:
    thrown = await ada.dice()
    with pytest.raises(BadRequest, match="can't be deleted"):
        await bot.delete_message(ada.id, thrown.message_id)
    clock.now += 25 * HOUR_S
    assert await bot.delete_message(ada.id, thrown.message_id)


async def test_delete_messages_skips_missing_and_duplicate_ids(ada: Person, bot: telegram.Bot) -> None:
    await ada.send("/start")
    sent = [(await bot.send_message(ada.id, str(number))).message_id for number in range(3)]

    await bot.delete_messages(ada.id, [*sent[:2], sent[0], 9_999])

    assert [message.text for message in ada.messages] == ["/start", "2"]


async def test_delete_messages_deletes_nothing_if_one_message_is_not_deletable(
    fruit: Group, bo: Person, bot: telegram.Bot
) -> None:
    board = await bot.send_message(fruit.id, "board")
    posted = await bo.say(fruit, "mine")

    with pytest.raises(BadRequest, match="Message can't be deleted"):
        await bot.delete_messages(fruit.id, [board.message_id, posted.message_id])

    assert [message.text for message in fruit.messages] == ["board", "mine"]


@pytest.mark.parametrize(
    ("numbers", "expected_error"),
    [
        ("[]", "message identifiers are not specified"),
        (str(list(range(1, 102))), "too many message identifiers specified"),
        ('["x"]', "must be an Integer"),
        ("7", "must be of type Array"),
    ],
)
async def test_delete_messages_refuses_an_invalid_id_list(
    ada: Person, call: Call, numbers: str, expected_error: str
) -> None:
    await ada.send("/start")
    status, body = await call("deleteMessages", chat_id=ada.id, message_ids=numbers)
    assert (status, expected_error in body["description"]) == (400, True)
