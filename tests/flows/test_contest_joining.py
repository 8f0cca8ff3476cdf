"""Play joins a group's contest: who consents by which button, what they are told, and how long it lasts."""

from __future__ import annotations

import pytest

from codemojex.play.daily import contestants, renewals
from codemojex.texts.steps import PLAY_AND_JOIN_COMMAND
from codemojex.upkeep import memberships
from tests.flows.contests import (
    JOIN,
    MONDAY,
    PLAY,
    TODAY,
    contest,
    line,
    listed,
    member_names,
    old_app_link,
    play,
    sent,
)
from tests.support.wording import has_message, message_text

pytestmark = pytest.mark.game(at=MONDAY, secret=None, usual="", privacy=True)
with_app = pytest.mark.game(at=MONDAY, secret=None, usual="", privacy=True, miniapp=True)


def notifying_count(game, group):
    return sum(not each.params.get("disable_notification") for each in sent(game, group))


def looked_up_names(game):
    lookups = [each for each in game.telegram.requests if each.method == "getChatMember"]
    return [game.name_of(int(each.params["user_id"])) for each in lookups]


@pytest.mark.core
async def test_the_greeting_publishes_the_post_and_play_joins_for_the_following_days(game):
    group = await game.group("Fruit", "Ada", "Bo")
    await group.ada.presses(group.buttons[0])
    assert has_message(group.last, "post-rules")
    await group.bo.presses(group.buttons[0])

    for is_first_day in (True, False):
        await play(group.ada)
        await play(group.bo)
        assert listed(group.last) == ["Bo"]
        assert not has_message(group.last, "post-rules")
        assert has_message(group.bo.alone.last, "contest-listed", groups="Fruit")
        assert has_message(group.bo.alone.last, "contest-first-result", groups="Fruit") == is_first_day
        assert message_text("contest-groups") in group.bo.alone.chat.buttons
        await game.pass_time(days=1)


async def test_the_first_result_says_so_even_if_it_comes_days_after_joining(game):
    group = await contest(game)
    await play(group.bo)
    await game.pass_time(days=1)
    await group.bo.presses(PLAY)
    await game.pass_time(days=2)

    await play(group.bo)

    assert has_message(group.bo.alone.last, "contest-first-result")


@pytest.mark.thorough
@with_app
async def test_every_message_with_a_joining_button_or_link_says_that_it_joins(game):
    group = await contest(game)
    await group.bo.replies("🍎🍌🍇🍓🍒")
    for _ in range(8):  # the last posts also announce their pause
        await game.pass_time(days=1)

    shown = [event.message for event in group.events if event.message is not None]
    joining = [
        each for each in shown if each.callback_data(PLAY_AND_JOIN_COMMAND) or "_join_" in str(each.keyboard)
    ]
    assert {has_message(each.text, "post-over") for each in joining if "💤" in each.text} == {True, False}
    for message in joining:
        keys = ["post-how-app"] if "_join_" in str(message.keyboard) else ["post-how", "post-next"]
        assert any(has_message(message.text, key) for key in keys), message.text


async def test_typing_the_buttons_commands_lists_nobody(game):
    group = await contest(game)

    await group.bo.says(PLAY_AND_JOIN_COMMAND, TODAY)
    await play(group.bo)

    assert not group.saw("Bo")
    assert await member_names(game) == []


@with_app
async def test_an_earlier_releases_link_and_offer_list_a_player_for_one_day(game):
    group = await contest(game)
    app = await group.bo.open_app(old_app_link(group))
    await app.guess(app.secret)
    await group.cy.forges("/daily play")
    await play(group.cy)
    assert listed(group.last) == ["Bo", "Cy"]

    await game.pass_time(days=1)
    for player in (group.bo, group.cy):
        await play(player)

    assert listed(group.last) == []


@with_app
@pytest.mark.parametrize("way", ["/daily leave", "/privacy forget yes"])
async def test_a_launch_joins_once_so_a_reload_does_not_undo_leaving(game, way):
    group, outsider = await contest(game), await game.person("Di")
    link, position = group.app_link, len(group.texts) - 1
    await outsider.open_app(link)
    app = await group.bo.open_app(link)
    assert await member_names(game) == ["Bo"]

    await (group.bo if way == "/daily leave" else group.bo.alone).says(way)
    await app.reload()
    await app.guess(app.secret)
    assert (await member_names(game), listed(group.texts[position])) == ([], [])

    await game.pass_time(minutes=1)
    await group.bo.open_app(link)
    assert (await member_names(game), listed(group.texts[position])) == (["Bo"], ["Bo"])
    await game.pass_time(minutes=1)
    await group.bo.open_app(link)
    bodies = [each.response.data for each in game.miniapps.received if each.request == "POST api/daily"]
    assert [body.get("joined") for body in bodies] == [
        None,
        {"title": "Fruit"},
        None,
        {"title": "Fruit"},
        None,
    ]


@pytest.mark.thorough
async def test_a_result_gives_the_players_rank_in_the_group(game, monkeypatch):
    group = await contest(game, "Ada", "Bo", "Cy")
    di, ed = await group.joins("Di"), await group.joins("Ed")
    for player in (di, ed):
        await player.presses(PLAY, on=group.messages[-1])

    for player, score, rank, finishers in (
        (group.ada, (2,), 1, 1),
        (group.bo, (0,), None, 2),
        (group.cy, (1, 2), 2, 3),
        (di, (2,), 1, 4),
    ):
        await play(player, *score)
        place = message_text("rank", n=rank or 0, of=finishers)
        name = message_text("contest-your-group")
        expected = message_text("contest-standing", n=finishers, group=name, rank=place) if rank else ""
        assert line(player.alone.last, "📊") == expected

    monkeypatch.setattr(contestants, "_MAX_RANKED_CONTESTS", 0)
    await play(ed)
    assert not line(ed.alone.last, "📊")
    assert has_message(ed.alone.last, "contest-listed")


async def test_a_races_ending_offers_the_daily(game):
    group = await game.group("Fruit", "Ada")
    await group.ada.presses("/new")
    await group.ada.says(f"/guess {group.secret}")

    await group.ada.presses(message_text("button-today"), on=group.messages[-1])

    assert has_message(group.last, "post-how")
    assert await member_names(game) == []


async def test_the_chosen_time_moves_an_early_post_down_and_notifies_once_even_if_it_is_changed(game):
    group = await contest(game, hour="12:00")
    await group.bo.presses(TODAY)
    await group.bo.presses(PLAY)
    await play(group.bo)
    count, early_post = notifying_count(game, group), group.messages[-1]

    await game.pass_time(hours=3)
    assert notifying_count(game, group) == count + 1
    assert group.messages[-1].message_id > early_post.message_id
    assert [listed(text) for text in group.texts if listed(text)] == [["Bo"]]

    await group.ada.says("/settings daily 15:00")
    count = notifying_count(game, group)
    await game.pass_time(hours=3)
    assert notifying_count(game, group) == count
    await game.pass_time(days=1)
    assert notifying_count(game, group) == count + 1


async def test_the_chosen_time_does_not_bring_back_a_deleted_post(game):
    group = await contest(game, hour="12:00")
    await group.bo.presses(TODAY)
    await group.bo.presses(JOIN)
    await group.ada.deletes(group.messages[-1])
    await play(group.bo)
    count = len(sent(game, group))

    await game.pass_time(hours=3)

    assert len(sent(game, group)) == count


@pytest.mark.thorough
@pytest.mark.parametrize("is_reported", [True, False])
async def test_from_day_24_telegram_is_asked_once_a_day_about_members_who_still_play(
    game, monkeypatch, is_reported
):
    monkeypatch.setattr(renewals, "_PAGE_SIZE", 2)
    monkeypatch.setattr(memberships, "_LOOKUP_PAUSE_S", 0)
    group = await game.group("Fruit", "Ada", "Bo", "Cy", supergroup=True)
    for player in group.participants.values():
        await player.says(JOIN)
    group.group.leave(group.cy.person, silent=True)
    if not is_reported:
        group.group.hide_members()
    await game.pass_time(days=16)
    await play(group.ada)  # and then stops
    await game.pass_time(days=7, hours=23)
    await play(group.bo)
    await play(group.cy)
    assert looked_up_names(game) == []

    for _ in range(4):
        await game.pass_time(hours=12)

    assert looked_up_names(game) == ["Bo", "Cy"] * (1 if is_reported else 2)
    assert await member_names(game) == (["Ada", "Bo"] if is_reported else ["Ada", "Bo", "Cy"])
    await game.pass_time(days=5)
    assert await member_names(game) == (["Bo"] if is_reported else [])
