"""A contest that no admin has scheduled: its posts follow the players, and each one leads to today's puzzle."""

from __future__ import annotations

import re
from collections import Counter
from dataclasses import replace
from datetime import UTC, datetime

import pytest

from codemojex.testing.leaks import LeakScan
from tests.flows.contests import (
    JOIN,
    MONDAY,
    PLAY,
    days_won,
    finish,
    line,
    listed,
    play,
    press_old_play,
    sent,
    winners,
)
from tests.support.wording import has_message, message_text, saw_message

pytestmark = pytest.mark.game(at=MONDAY, secret=None, usual="", privacy=True)

ANNA, BROWN, LEE = "Anna", "Christopher B.", "Christopher L."
# Each day's winners, by week. Without its Monday, the first week would end in a tie.
CROWNS = [
    *([ANNA], [BROWN], [ANNA], [LEE], [ANNA], [BROWN], [LEE]),
    *([LEE], [ANNA], [ANNA, BROWN], [ANNA], [BROWN], [ANNA], [ANNA, LEE]),
    [BROWN],
]
CHAMPIONS = {7: "Anna, with 3 wins", 14: "Anna, with 5 wins"}


def table_of(post):
    return Counter({name: int(n) for name, n in re.findall(r"(\w[^,]*) (\d+)", days_won(post))})


async def joined_group(game):
    """Return a group in which Ada has asked for Monday's post and joined the contest."""
    group = await game.group("Fruit", "Bo", "Cy", admins=["Ada"])
    await group.ada.says("/daily")
    await group.ada.presses(JOIN)
    return group


@pytest.mark.thorough
@pytest.mark.game(at=datetime(2026, 11, 30, 1, tzinfo=UTC), secret=None, usual="", privacy=True)
async def test_an_evening_group_plays_for_fifteen_days_without_an_admin(game):
    """They meet at 20:00 in New York, fifty minutes after the previous puzzle has closed."""
    group = await game.group("Supper", "Anna Kowalska", "Christopher Brown", "Christopher Lee", "Ed")
    anna, brown, lee, ed = group.participants.values()
    # The others have typed their whole name into Telegram's first field.
    brown.person.user = replace(brown.person.user, first_name="Christopher", last_name="Brown")
    await brown.says("/daily")
    for member in (brown, lee):
        await member.presses(JOIN)
    sent_before, table = len(sent(game, group)), Counter()

    for day, crowned in enumerate(CROWNS):
        players = [(anna, ANNA), (brown, BROWN), (lee, LEE)]
        await play(ed, 1)  # never presses a button, and would win every day
        for player, name in players[day % 3 :] + players[: day % 3]:
            guess_count = 2 if name in crowned else 3
            if player is anna:
                await anna.presses(PLAY, on=group.messages[-1])
                await anna.alone.starts(anna.link)
                await finish(anna, guess_count)
            else:
                await play(player, guess_count)
            assert has_message(player.alone.last, "contest-listed", groups="Supper")
        open_post = group.last
        await game.pass_time(hours=24)
        closed_post = group.last

        assert sorted(re.findall(r"^🎉 (.+) · \d guesses", open_post, re.MULTILINE)) == [ANNA, BROWN, LEE]
        assert has_message(closed_post, "post-over")
        assert sorted(re.findall(r"^🎉 (.+) · .* 👑$", closed_post, re.MULTILINE)) == crowned
        for post in (open_post, closed_post):
            assert [name for _, name in players if name in line(post, "👑")] == (
                CROWNS[day - 1] if day else []
            )
            assert line(post, "🏆").partition(": ")[2].rstrip("!") == CHAMPIONS.get(day, "")
        table = table if day % 7 else Counter()
        assert table_of(open_post) == table
        table += Counter(crowned)
        assert table_of(closed_post) == table
        assert len(sent(game, group)) == sent_before + day

    assert all(each.params.get("disable_notification") for each in sent(game, group)[sent_before:])
    await ed.says("/top")
    assert f"1. {BROWN} · 1 win" in group.last
    assert CHAMPIONS[14] in group.last
    assert not group.saw("Ed")
    assert not saw_message(ed.alone, "contest-listed")
    assert await LeakScan(game).look() == []


async def test_a_result_creates_the_post_however_long_ago_the_last_tap_was(game):
    group = await joined_group(game)
    await game.pass_time(days=20)

    await play(group.ada)

    assert listed(group.last) == ["Ada"]
    assert has_message(group.ada.alone.last, "contest-listed")


@pytest.mark.parametrize(
    ("setting", "is_posted", "is_shared"),
    [("off", False, False), ("18:00", False, True), ("auto", True, True)],
)
async def test_a_result_creates_the_post_only_if_no_admin_chose_otherwise(
    game, setting, is_posted, is_shared
):
    group = await joined_group(game)
    await group.ada.says("/settings")
    assert any(message_text("setting-daily-auto") in label for label in group.buttons)
    await group.ada.says("/settings daily 20:00", f"/settings daily {setting}")
    await game.pass_time(days=1)

    await play(group.ada)

    assert group.saw("December 1") == is_posted
    assert has_message(group.ada.alone.last, "contest-listed") == is_shared


async def test_a_result_in_the_grace_period_creates_no_post_for_the_day_that_is_over(game):
    group = await joined_group(game)
    await game.pass_time(days=1)
    await group.ada.alone.says("/daily")
    await group.ada.alone.guesses(group.ada.alone.chat.secret[::-1])
    await game.pass_time(hours=14, minutes=42)

    await finish(group.ada, 1)

    assert not group.saw("December")
    assert not has_message(group.ada.alone.last, "contest-listed")


async def test_a_deleted_post_stays_deleted_until_someone_asks_for_it(game):
    group = await joined_group(game)
    await group.bo.presses(JOIN)
    await group.ada.deletes(group.messages[-1])
    sent_before = len(sent(game, group))

    await play(group.ada)
    await play(group.bo)
    assert len(sent(game, group)) == sent_before
    assert not has_message(group.bo.alone.last, "contest-listed")

    await group.cy.says("/daily")
    await group.cy.presses(PLAY)
    assert listed(group.last) == ["Ada", "Bo"]
    assert has_message(group.last, "post-playing", n=1)


async def test_the_first_post_of_a_week_names_the_champion_even_on_its_sunday(game):
    group = await joined_group(game)
    await play(group.ada)
    await game.pass_time(days=13)

    await group.bo.presses(PLAY)
    assert winners(group.last, "🏆") == "Ada"
    await game.pass_time(days=1)
    assert has_message(group.last, "post-over")
    assert winners(group.last, "🏆") == "Ada"
    await group.bo.presses(PLAY)
    assert not winners(group.last, "🏆")


async def test_my_groups_includes_a_group_that_lists_only_an_earlier_win(game):
    group = await joined_group(game)
    await press_old_play(group.bo)
    await play(group.bo)
    await game.pass_time(days=1)
    await play(group.ada)
    await play(group.bo)
    assert days_won(group.last) == "Bo 1"
    assert not has_message(group.bo.alone.last, "contest-listed")

    await group.bo.alone.presses("/daily leave")
    await group.bo.alone.presses(f"/daily leave {group.id}")

    assert (winners(group.last), days_won(group.last)) == ("", "")


async def test_asking_for_the_post_notifies_nobody_but_a_scheduled_one_does(game):
    group = await game.group("Fruit", "Bo", "Cy", admins=["Ada"])
    await group.ada.says("/settings daily 12:00")
    sent_before = len(sent(game, group))
    for member in group.participants.values():
        await member.says("/daily")
    await game.pass_time(days=1, hours=3)

    silences = [bool(each.params.get("disable_notification")) for each in sent(game, group)[sent_before:]]
    assert silences == [True, True, True, False]


async def test_one_result_creates_the_post_of_each_topic_that_may_have_one(game):
    forum, gone = await game.group("Forum", admins=["Ada"], forum=True), await game.group("Gone", "Ada")
    topic = await forum.opens_topic("Puzzles")
    for chat in (forum, topic, gone):
        await chat.ada.says(JOIN)
    await forum.ada.says("/settings daily off")
    gone.group.remove_bot()
    await game.pass_time(days=1)
    sent_before = len(sent(game, gone))

    await play(forum.ada)

    assert listed(topic.last) == ["Ada"]
    assert not forum.saw("December 1")
    assert len(sent(game, gone)) == sent_before
    assert line(forum.ada.alone.last, "👥") == message_text("contest-listed", groups="Forum")
