"""Comparing the daily with friends: links, consent, removal, limits, reminders and privacy."""

from __future__ import annotations

import json
import re

import pytest

from codemojex.play.friends import friendships
from codemojex.play.friends.links import LINK_LIFETIME
from codemojex.testing.leaks import LeakScan
from tests.flows.dailies import TUESDAY_NOON, crack_daily, todays_daily, wrong_guesses
from tests.flows.friends import accept, add_button, friends_of_ada, link_of, payload_in, registered
from tests.flows.steps import KEPT_AFTER_FORGET
from tests.support.wording import has_message, message_text, saw_message

# A periodic sweep would report a friend's result in the middle of a test.
pytestmark = pytest.mark.game(at=TUESDAY_NOON, secret=None)


async def friend_names(game, player):
    friends = await game.app.store.read(lambda tx: friendships.friends_of(tx, player.id))
    return [friend.name for friend in friends]


@pytest.mark.core
async def test_friends_compare_after_following_a_shared_result(game):
    scan = LeakScan(game)
    ada, bo, cy = [await game.person(name) for name in ("Ada", "Bo", "Cy")]
    await crack_daily(game, ada, 3)
    assert has_message(ada.last, "friends-tip")
    await ada.presses(message_text("share-button"))
    link, message_count = payload_in(ada.last), len(ada.chat.messages)
    assert re.search(r"\n([🟢🔶⚪]{5}\n){2}🟢{5}\n", ada.last)

    await accept(bo, link, "Ada")
    await accept(cy, link, "Ada")
    daily = todays_daily(game)
    await cy.guesses(wrong_guesses(daily, 9)[-1])
    await bo.guesses(wrong_guesses(daily, 8)[-1], daily.secret)

    assert has_message(bo.last, "friends-today", results="You 2 👑 · Ada 3")
    assert not has_message(bo.last, "daily-chart")
    assert len(ada.chat.messages) == message_count
    await ada.says("/daily")
    assert has_message(ada.last, "friends-today", results="Bo 2 👑 · You 3 · Cy still playing")
    assert await friend_names(game, bo) == ["Ada"]  # not Ada's other friend
    assert await scan.look() == []


async def test_opening_a_link_befriends_nobody_until_the_button_is_pressed(game):
    ada, bo = await registered(game, "Ada", "Bo")
    await crack_daily(game, ada, 4)

    await bo.starts(await link_of(ada))
    await bo.says("/friends")
    await ada.says("/friends")

    assert saw_message(bo, "friend-offer", name="Ada")
    assert has_message(bo.last, "friends-none")
    assert "Bo" not in ada.last


async def test_the_result_repeats_an_unanswered_offer_on_the_same_day_only(game):
    ada, bo, cy = await registered(game, "Ada", "Bo", "Cy")
    link = await link_of(ada)
    for player in (bo, cy):
        await player.starts(link)
        await player.guesses(todays_daily(game).secret)

    await bo.presses("/friends accept", on=bo.chat.messages[-1])
    await bo.says("/daily")
    assert await friend_names(game, bo) == ["Ada"]
    assert not has_message(bo.last, "friend-offer")

    await game.pass_time(days=1)
    await crack_daily(game, cy, 1)
    assert not has_message(cy.last, "friend-offer")


async def test_midnight_sends_nothing_to_a_player_who_has_finished(game):
    ada = await game.person("Ada")
    await crack_daily(game, ada, 2)
    await ada.says("/share", "/friends", "/stats")
    message_ids = [message.message_id for message in ada.chat.messages]

    await game.pass_time(days=1)

    assert not todays_daily(game).open
    assert [message.message_id for message in ada.chat.messages] == message_ids


@pytest.mark.parametrize("fault", ["forged", "malformed", "expired", "replaced", "own", "forgotten"])
async def test_an_invalid_link_opens_the_daily_and_befriends_nobody(game, fault):
    ada, bo = await registered(game, "Ada", "Bo")
    link = await link_of(ada)
    if fault == "expired":
        await game.pass_time(days=LINK_LIFETIME.days)
    elif fault == "replaced":
        await ada.presses(message_text("friends-button-replace"))
        assert payload_in(ada.last) != link
    elif fault == "forgotten":
        await ada.says("/privacy forget yes")
    link = {"forged": "daily_" + "A" * 12, "malformed": "daily_%00-'"}.get(fault, link)
    visitor = ada if fault == "own" else bo

    await visitor.starts(link)
    assert has_message(visitor.last, "card-day")
    assert not saw_message(visitor, "friend-offer")
    assert saw_message(visitor, "friend-unavailable") == (fault != "own")

    await visitor.says(f"/friends accept {link.removeprefix('daily_')}")
    assert has_message(visitor.last, "friend-unavailable")
    assert await friend_names(game, visitor) == []


async def test_a_removed_friend_who_reopens_the_link_only_makes_a_request(game):
    ada, bo = await friends_of_ada(game, "Bo")
    link = await link_of(ada)

    await ada.says("/friends")
    await ada.presses(message_text("friends-button-edit"))
    await ada.presses("✖️ Bo")
    assert (await friend_names(game, ada), await friend_names(game, bo)) == ([], [])

    await accept(bo, link, "Ada")
    assert saw_message(bo, "friend-requested", name="Ada")
    assert await friend_names(game, bo) == []

    await ada.says("/friends")
    await ada.presses(add_button("Bo"))
    assert await friend_names(game, bo) == ["Ada"]


async def test_a_key_works_only_for_the_player_who_received_it(game):
    ada, bo, cy = await friends_of_ada(game, "Bo", "Cy")
    await ada.says("/friends edit")
    remove_bo = ada.chat.messages[-1].keyboard[0][0]["callback_data"]

    await cy.says(remove_bo, remove_bo.replace("remove", "add"))

    assert has_message(cy.last, "friend-unavailable")
    assert await friend_names(game, ada) == ["Bo", "Cy"]
    assert str(bo.id) not in remove_bo


async def test_rivals_become_friends_only_when_both_agree(game):
    ada, bo = await registered(game, "Ada", "Bo")
    await ada.says("/new")
    await ada.guesses(ada.chat.secret)
    await ada.says("/share")
    await bo.starts(payload_in(ada.last))
    await bo.guesses(bo.chat.secret)
    button = message_text("friends-button-rival")

    await bo.presses(button)
    assert saw_message(bo, "friend-requested", name="Ada")
    assert await friend_names(game, bo) == []

    await ada.presses(button)
    assert await friend_names(game, bo) == ["Ada"]


async def test_a_request_to_a_room_member_reveals_no_result_and_can_be_declined(game):
    ada, bo = await registered(game, "Ada", "Bo")
    await crack_daily(game, ada, 4)
    await ada.says("/invite")
    await bo.starts(payload_in(ada.last))

    await bo.says("/friends")
    await bo.presses(add_button("Ada"))
    assert has_message(bo.last, "friends-sent", names="Ada")
    assert not has_message(bo.last, "score-guesses", n=4)

    await ada.says("/daily")
    assert has_message(ada.last, "friends-received", n=1, names="Bo")
    await ada.says("/friends edit")
    await ada.presses("✖️ Bo")
    await bo.says("/friends")
    assert not has_message(bo.last, "friends-sent")


async def test_a_full_list_refuses_new_friends_on_either_side(game, monkeypatch):
    monkeypatch.setattr(friendships, "MAX_FRIENDS", 1)
    ada, _, cy = await friends_of_ada(game, "Bo", "Cy")
    assert saw_message(cy, "friend-other-list-full", name="Ada")

    await accept(ada, await link_of(cy), "Cy")

    assert saw_message(ada, "friend-own-list-full", name="Cy")
    assert await friend_names(game, ada) == ["Bo"]


@pytest.mark.thorough
async def test_days_won_count_hints_and_start_again_on_monday(game):
    ada, bo = await friends_of_ada(game, "Bo")
    await bo.says("/hint")
    await crack_daily(game, bo, 2)
    await crack_daily(game, ada, 2)
    await game.pass_time(days=1)
    await crack_daily(game, bo, 1)
    assert has_message(bo.last, "friends-week", results="Ada 1")
    assert not has_message(bo.last, "friends-week", results="Ada 1 · You 1")  # Ada may still win today
    await crack_daily(game, ada, 1)
    assert has_message(ada.last, "friends-week", results="You 2 · Bo 1")

    await game.pass_time(days=5)
    await ada.says("/friends")
    assert not has_message(ada.last, "friends-week")


async def test_the_reminder_carries_todays_news_or_else_yesterdays(game):
    ada, bo = await friends_of_ada(game, "Bo")
    await ada.says("/daily zone UTC", "/daily remind 18:00")
    await crack_daily(game, bo, 5)
    await game.sweep()
    message_count, result = len(ada.chat.messages), message_text("score-guesses", n=5)

    await game.pass_time(hours=6, minutes=1)
    assert has_message(ada.last, "reminder-friend-cracked", name="Bo", result=result)
    assert len(ada.chat.messages) == message_count + 1

    await game.pass_time(days=1)
    assert has_message(ada.last, "reminder-friend-won", name="Bo", result=result)


async def test_export_lists_friends_and_forgetting_removes_both_directions(game):
    ada, bo = await friends_of_ada(game, "Bo")
    await crack_daily(game, ada, 1)
    await crack_daily(game, bo, 2)
    await ada.says("/privacy export")
    export = json.loads(game.document(ada.chat.messages[-1]))
    assert [(row["first_name"], row["is_friend"]) for row in export["friendships"]] == [("Bo", True)]
    assert len(export["friend_links"]) == 1
    assert str(bo.id) not in json.dumps(export)

    await ada.says("/privacy forget yes")

    assert await friend_names(game, bo) == []
    assert set(await game.mentions(ada.id)) <= KEPT_AFTER_FORGET
