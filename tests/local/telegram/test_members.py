"""Members and admins: joining, leaving, and the bot's membership queries."""

from __future__ import annotations

import pytest
import telegram
from telegram.error import BadRequest

from codemojex.local.telegram import CannotDo, Group, LocalTelegram, Person
from tests.local.telegram.conftest import Call

pytestmark = pytest.mark.slow


async def test_joining_and_leaving_produce_service_messages(
    tg: LocalTelegram, ada: Person, bo: Person, fruit: Group, bot: telegram.Bot
) -> None:
    cy = tg.person("Cy")

    fruit.join(cy, by=ada)
    fruit.leave(bo)

    joined, left = [update.message for update in await bot.get_updates(timeout=0)]
    assert joined is not None
    assert left is not None
    assert [user.first_name for user in joined.new_chat_members] == ["Cy"]
    assert left.left_chat_member is not None
    assert left.left_chat_member.id == bo.id
    with pytest.raises(CannotDo, match="Bo is not in Fruit"):
        await bo.say(fruit, "hello?")


async def test_hidden_members_are_reported_only_to_an_admin_bot(
    tg: LocalTelegram, ada: Person, bo: Person, fruit: Group, bot: telegram.Bot
) -> None:
    fruit.hide_members("USER_ID_INVALID")

    for person in (bo, tg.person("Cy")):
        with pytest.raises(BadRequest, match=r"(?i)USER_ID_INVALID"):
            await bot.get_chat_member(fruit.id, person.id)
    assert [admin.user.id for admin in await bot.get_chat_administrators(fruit.id)] == [ada.id]

    fruit.promote_bot()
    assert (await bot.get_chat_member(fruit.id, bo.id)).status == "member"


async def test_a_bot_that_is_no_admin_misses_silent_joins_and_departures(
    tg: LocalTelegram, bo: Person, fruit: Group, bot: telegram.Bot
) -> None:
    await bot.get_updates(timeout=0, allowed_updates=["message", "chat_member"])

    fruit.join(tg.person("Cy"), silent=True)
    fruit.leave(bo, silent=True)

    assert await bot.get_updates(timeout=0) == ()


async def test_chat_member_updates_reach_an_admin_bot_that_subscribed(
    tg: LocalTelegram, bo: Person, fruit: Group, bot: telegram.Bot
) -> None:
    await bot.get_updates(timeout=0, allowed_updates=["chat_member"])
    fruit.promote(bo)
    fruit.promote_bot()

    fruit.demote(bo)

    (update,) = await bot.get_updates(timeout=0)
    assert update.chat_member is not None
    assert update.chat_member.old_chat_member.status == "administrator"
    assert update.chat_member.new_chat_member.status == "member"


async def test_get_chat_member_and_get_chat_administrators_report_each_status(
    tg: LocalTelegram, ada: Person, bo: Person, fruit: Group, bot: telegram.Bot
) -> None:
    stranger = tg.person("Cy")
    dee = tg.person("Dee")
    fruit.join(dee)
    fruit.promote(dee)
    fruit.leave(bo, by=ada)

    people = [ada.id, dee.id, bo.id, stranger.id, bot.id]
    statuses = [(await bot.get_chat_member(fruit.id, user)).status for user in people]

    assert statuses == ["creator", "administrator", "kicked", "left", "member"]
    admins = await bot.get_chat_administrators(fruit.id)
    assert [admin.user.first_name for admin in admins] == ["Ada", "Dee"]
    fruit.promote_bot()
    assert bot.id in [admin.user.id for admin in await bot.get_chat_administrators(fruit.id)]
    with pytest.raises(BadRequest, match="User not found"):
        await bot.get_chat_member(fruit.id, 1)


async def test_a_private_chat_has_a_member_and_no_administrators(ada: Person, bot: telegram.Bot) -> None:
    await ada.send("hi")
    assert (await bot.get_chat_member(ada.id, ada.id)).status == "member"
    with pytest.raises(BadRequest, match="There are no administrators in the private chat"):
        await bot.get_chat_administrators(ada.id)


async def test_a_group_without_admins_gets_a_separate_owner(
    tg: LocalTelegram, ada: Person, bo: Person
) -> None:
    group = tg.group("Fruit", members=[ada, bo])
    assert [group.status(person) for person in (ada, bo, group.owner)] == ["member", "member", "creator"]


async def test_an_anonymous_admin_is_not_listed_but_taps_as_herself(
    tg: LocalTelegram, ada: Person, bo: Person, bot: telegram.Bot
) -> None:
    large = tg.group("Large", admins=[bo, ada], supergroup=True, known=True)
    keys = telegram.InlineKeyboardMarkup([[telegram.InlineKeyboardButton("x", callback_data="x")]])
    menu = await bot.send_message(large.id, "menu", reply_markup=keys)

    await ada.say(large, "hello", send_as=large)
    await ada.press(menu.message_id, "x", where=large)

    assert tg.pending()[-1]["callback_query"]["from"]["id"] == ada.id
    assert [each.user.id for each in await bot.get_chat_administrators(large.id)] == [bo.id]
    await ada.say(large, "it is me")
    assert [each.user.id for each in await bot.get_chat_administrators(large.id)] == [bo.id, ada.id]


@pytest.mark.parametrize(("version", "has_field"), [((9, 6), False), ((10, 0), True)])
async def test_an_older_server_omits_later_fields_from_updates_and_results(
    tg: LocalTelegram, bo: Person, fruit: Group, call: Call, version: tuple[int, int], has_field: bool
) -> None:
    tg.set_api_version(*version)
    await call("getUpdates", allowed_updates='["chat_member"]')
    fruit.promote_bot()

    fruit.restrict(bo)

    _, reply = await call("getChatMember", chat_id=fruit.id, user_id=bo.id)
    assert tg.pending()[-1]["chat_member"]["new_chat_member"] == reply["result"]
    assert reply["result"]["status"] == "restricted"
    assert ("can_react_to_messages" in reply["result"]) == has_field
