"""The day's one message about friends who have joined or finished the daily."""

from __future__ import annotations

import json
from dataclasses import replace

import pytest

from tests.flows.dailies import TUESDAY_NOON, crack_daily, todays_daily, wrong_guesses
from tests.flows.friends import STOP, accept, link_of, registered, reports_of, shared_daily
from tests.support.wording import has_message, message_text

# A periodic sweep would report a friend's result in the middle of a test.
pytestmark = pytest.mark.game(at=TUESDAY_NOON, secret=None)


@pytest.mark.core
async def test_the_sender_gets_one_message_that_later_news_edits(game):
    link, ada, bo, cy = await shared_daily(game, "Bo", "Cy")
    message_count = len(ada.chat.messages)

    await accept(bo, link, "Ada")
    await game.pass_time(minutes=10)
    assert ada.last == message_text("report-joined", name="Bo")
    await crack_daily(game, bo, 4)
    await game.sweep()
    assert "Bo joined, and beat you 4 to 6" in ada.last
    await accept(cy, link, "Ada")
    await crack_daily(game, cy, 7)
    await game.sweep()

    assert has_message(ada.last, "friends-today", results="Bo 4 👑 · You 6 · Cy 7")
    assert has_message(ada.last, "report-more-joined", n=1)
    assert len(ada.chat.messages) == message_count + 1
    assert reports_of(bo) == reports_of(cy) == []


@pytest.mark.parametrize(
    ("own_guesses", "friends_guesses", "outcome"),
    [(3, 5, "report-lost"), (3, 3, "report-tied"), (3, None, "report-missed"), (None, 2, "report-cracked")],
)
async def test_a_friend_who_finishes_later_on_another_day_is_reported(
    game, own_guesses, friends_guesses, outcome
):
    link, ada, bo = await shared_daily(game, "Bo", guesses=1)
    await accept(bo, link, "Ada")
    await game.pass_time(days=1)

    for player, guesses in ((ada, own_guesses), (bo, friends_guesses)):
        if guesses is None:
            await player.says("/daily")
            await player.guesses(*wrong_guesses(todays_daily(game), 10))
        else:
            await crack_daily(game, player, guesses)
    await game.sweep()

    [report] = reports_of(ada)  # yesterday's news was stale before the sweep saw it
    assert has_message(report.text, outcome)
    assert not has_message(report.text, "report-joined-and-finished")
    assert reports_of(bo) == []


async def test_one_tap_turns_the_messages_off_and_the_setting_turns_them_on(game):
    link, ada, bo, cy, di = await shared_daily(game, "Bo", "Cy", "Di", guesses=1)
    await accept(bo, link, "Ada")
    await game.pass_time(minutes=10)

    await ada.presses(STOP)
    await game.pass_time(days=1)
    await accept(cy, link, "Ada")
    await game.pass_time(minutes=10)
    assert len(reports_of(ada)) == 1

    await ada.says("/settings friends on")
    await accept(di, link, "Ada")
    await game.pass_time(minutes=10)
    assert len(reports_of(ada)) == 2


@pytest.mark.thorough
async def test_nothing_is_reported_about_a_player_who_is_not_a_friend(game):
    link, ada, bo, cy, di = await shared_daily(game, "Bo", "Cy", "Di", guesses=1)
    await bo.starts(link)  # he does not agree to compare
    for player in (cy, di):
        await accept(player, link, "Ada")
        await player.says("/friends edit")
        await player.presses("/friends remove")
    await ada.says("/friends")
    await accept(di, link, "Ada")
    await ada.says("/friends edit")
    await ada.presses("/friends remove")
    await accept(di, link, "Ada")  # after Ada's removal, this is only a request

    for player in (bo, cy, di):
        await crack_daily(game, player, 1)
    await game.sweep()

    assert reports_of(ada) == []


@pytest.mark.thorough
@pytest.mark.parametrize("answer", ["/friends", "/share", "/friends invite"])
async def test_messages_stop_after_three_are_ignored_until_the_player_shows_interest(game, answer):
    link, ada, *friends = await shared_daily(game, "Bo", "Cy", "Di", "Ed", "Flo", guesses=1)

    for friend in friends[:4]:
        await accept(friend, link, "Ada")
        await game.pass_time(minutes=10)
        await game.pass_time(days=1)
    assert [has_message(each.text, "report-last") for each in reports_of(ada)] == [False, False, True]

    await ada.says(answer)
    await accept(friends[4], link, "Ada")
    await game.pass_time(minutes=10)
    assert ada.last == message_text("report-joined", name="Flo")


@pytest.mark.thorough
async def test_playing_the_daily_after_a_message_answers_it(game):
    ada, *friends = await registered(game, "Ada", "Bo", "Cy", "Di", "Ed")
    link = await link_of(ada)

    for friend in friends:
        await accept(friend, link, "Ada")
        await game.pass_time(minutes=10)
        assert ada.chat.messages[-1].callback_data("/daily")
        await game.pass_time(minutes=1)
        await crack_daily(game, ada, 1)
        await game.pass_time(days=1)

    assert [has_message(each.text, "report-last") for each in reports_of(ada)] == [False] * 4


@pytest.mark.parametrize(
    ("zone", "is_silent"),
    [(None, False), ("UTC-4:30", True), ("UTC-4", False), ("UTC+9:30", False), ("UTC+10", True)],
)
async def test_the_message_is_silent_at_night_if_the_zone_is_known(game, zone, is_silent):
    """The night is from 22:00 to 08:00, and the test runs at noon in UTC."""
    link, ada, bo = await shared_daily(game, "Bo", guesses=1)
    if zone:
        await ada.says(f"/daily zone {zone}")

    await accept(bo, link, "Ada")
    await game.pass_time(minutes=10)

    [request] = [
        each for each in game.telegram.requests if each.chat_id == ada.id and "Bo" in str(each.params)
    ]
    assert bool(request.params.get("disable_notification")) == is_silent


@pytest.mark.game(at=TUESDAY_NOON, secret=None, miniapp=True)
async def test_a_removed_friend_does_not_learn_a_new_name(game):
    link, ada, bo = await shared_daily(game, "Bo", guesses=1)
    await accept(bo, link, "Ada")
    await ada.says("/friends edit")
    await ada.presses("/friends remove")
    await accept(bo, link, "Ada")

    ada.person.user = replace(ada.person.user, first_name="Grace")
    await ada.says("/friends invite new", "/new")
    await bo.says("/friends")
    assert has_message(bo.last, "friends-sent", names="Ada")
    app = await bo.open_app()
    assert [each["name"] for each in (await app.client.call("GET", "api/friends"))["friends"]["sent"]] == [
        "Ada"
    ]
    await bo.says("/privacy export")
    [file] = [each for each in bo.chat.messages if "document" in each.raw]
    assert [each["first_name"] for each in json.loads(game.document(file))["friendships"]] == ["Ada"]

    await ada.says("/friends")
    await ada.presses("/friends add")
    await bo.says("/friends")
    assert "Grace" in bo.last
