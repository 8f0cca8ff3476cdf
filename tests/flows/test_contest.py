"""A group's weekly contest: the winners that its posts name, and when those posts appear."""

from __future__ import annotations

import pytest

from codemojex.local.telegram import EventKind
from codemojex.testing.leaks import LeakScan
from tests.flows.contests import (
    JOIN,
    MONDAY,
    PLAY,
    as_old_post,
    contest,
    days_won,
    finish,
    line,
    listed,
    play,
    press_old_play,
    sent_count,
    winners,
)
from tests.flows.dailies import wrong_guesses
from tests.support.wording import has_message, message_text, saw_message

pytestmark = pytest.mark.game(at=MONDAY, secret=None, usual="", privacy=True)


# The guesses and hints of Ada, Bo, Cy and Di; then the winners and the table on the next day's post.
FIFTEEN_DAYS = [
    ("2 3 3 3", "Ada", "Ada 1"),
    ("3 2 2 3", "Bo Cy", "Ada 1, Bo 1, Cy 1"),
    ("2+2 3 4 4", "Bo", "Bo 2, Ada 1, Cy 1"),
    ("2+1 4 4 3", "Ada Di", "Ada 2, Bo 2, Cy 1, Di 1"),
    ("0 2 3 3", "Bo", "Bo 3, Ada 2, Cy 1, Di 1"),
    ("2 2 2 2", "Ada Bo Cy Di", "Bo 4, Ada 3, Cy 2, Di 2"),
    ("3 3 2 3", "Cy", ""),
    ("3 3 3 2", "Di", "Di 1"),
    ("2 3 3 3", "Ada", "Ada 1, Di 1"),
    ("3 3 1+1 3", "Cy", "Ada 1, Cy 1, Di 1"),
    ("3 3 3 2", "Di", "Di 2, Ada 1, Cy 1"),
    ("2 3 3 2", "Ada Di", "Di 3, Ada 2, Cy 1"),
    ("3 2 3 3", "Bo", "Di 3, Ada 2, Bo 1, Cy 1"),
    ("2 3 3 3", "Ada", ""),
    ("3 2 3 3", "Bo", "Bo 1"),
]
CHAMPIONS = {7: "Bo", 14: "Ada Di"}


@pytest.mark.thorough
async def test_five_people_keep_their_habits_for_fifteen_days(game):
    group = await game.group("Fruit", "Bo", "Cy", "Di", "Ed", admins=["Ada"])
    ada, bo, cy, di, ed = group.participants.values()
    await ada.presses(message_text("greet-daily"))
    for member in (ada, bo, di):
        assert await member.presses(JOIN) == message_text("contest-joined")
    await cy.says(JOIN)
    await bo.alone.says("/daily remind 18:00 UTC")
    sent_before = sent_count(group)

    for number, (results, day_winners, _) in enumerate(FIFTEEN_DAYS, start=1):
        scores = {
            who: map(int, each.split("+"))
            for who, each in zip((ada, bo, cy, di), results.split(), strict=True)
        }
        await play(ada, *scores[ada])  # always first: after day 1, even before the post
        await ada.alone.presses("/share")
        await game.pass_time(hours=0 if number == 1 else 2)
        await play(cy, *scores[cy])  # only types
        await cy.alone.says("/share")
        await di.presses(PLAY)  # never shares
        await di.alone.starts(di.link)
        await finish(di, *scores[di])
        await play(ed, 1)  # never joins, and would win every day
        await game.pass_time(hours=9)
        await bo.alone.presses(PLAY, on=bo.alone.chat.messages[-1])  # the reminder
        await finish(bo, *scores[bo])

        post = next(text for text in reversed(group.texts) if listed(text))
        assert sorted(listed(post)) == ["Ada", "Bo", "Cy", "Di"]
        assert " ".join(sorted(listed(post)[: len(day_winners.split())])) == day_winners
        assert sent_count(group) == sent_before + number - 1
        await game.pass_time(hours=13)
    await game.pass_time(hours=2)

    posts = [event.text for event in group.events if event.kind is EventKind.MESSAGE][sent_before:]
    for number, (post, (_, day_winners, table)) in enumerate(zip(posts, FIFTEEN_DAYS, strict=True), start=1):
        assert post.startswith("👑")
        assert (winners(post), days_won(post)) == (day_winners, table)
        assert winners(post, "🏆") == CHAMPIONS.get(number, "")
        assert has_message(post, "contest-streak", n=number)
    assert has_message(posts[3], "contest-with-hints", score="3 guesses")
    assert "1 guess + 1 hint" in line(posts[9], "👑")
    assert has_message(posts[4], "post-yesterday", cracked=3, n=4)
    await ed.says("/top")
    assert "1. Bo · 1 win" in group.last
    assert not group.saw("Ed")
    assert not saw_message(ed.alone, "contest-listed")
    assert not [
        each for post in group.messages for each in post.raw.get("entities", ()) if "mention" in each["type"]
    ]
    assert await LeakScan(game).look() == []


@pytest.mark.core
async def test_play_on_an_earlier_releases_post_lasts_one_day_and_its_crown_counts_for_the_week(game):
    group = await contest(game, "Ada")
    await press_old_play(group.bo)
    await play(group.bo, 1)
    await play(group.ada, 2)
    await game.pass_time(days=1)
    await play(group.bo, 1)
    assert (winners(group.last), days_won(group.last), listed(group.last)) == ("Bo", "Bo 1", [])

    await group.bo.presses(JOIN)
    assert (days_won(group.last), listed(group.last)) == ("Bo 1", ["Bo"])
    await game.pass_time(days=1)
    await group.bo.presses(JOIN)
    assert days_won(group.last) == "Bo 2"


@pytest.mark.thorough
@pytest.mark.game(games_kept_days=1)
async def test_top_shows_days_without_a_post_beside_the_races_even_after_retention(game):
    group = await game.group("Fruit", "Ada", "Bo", "Cy")
    for member in group.participants.values():
        await member.says(JOIN)
    await group.ada.says("/top")
    assert has_message(group.last, "contest-no-wins")
    for _ in range(2):
        await play(group.ada, 1, hints=2)
        await play(group.bo, 2)
        await play(group.cy, 2)
        await game.pass_time(days=1)
    await game.pass_time(days=2)

    await group.ada.says("/new")
    await group.ada.says(f"/guess {group.secret}", "/top")
    table, _, races = group.last.partition("\n\n")
    assert table.splitlines()[1:] == ["1. Bo · 2 wins", "1. Cy · 2 wins"]
    assert "Ada" in races
    await group.ada.says("/top global")
    assert not has_message(group.last, "contest-title")


@pytest.mark.thorough
async def test_a_failed_daily_keeps_the_streak_and_a_day_without_a_result_ends_it(game):
    group = await contest(game, "Ada")
    await play(group.ada, 0)
    await game.pass_time(days=1)
    assert has_message(group.last, "contest-streak", n=1)
    assert not winners(group.last)

    await group.ada.presses(PLAY)
    await game.pass_time(days=1)
    assert not has_message(group.last, "contest-streak")
    await play(group.ada)
    await game.pass_time(days=1)
    assert has_message(group.last, "contest-streak", n=1)


async def test_a_midnight_post_gets_yesterday_by_an_edit_after_the_grace_period(game):
    group = await contest(game, "Ada", "Bo", hour="00:00")
    await play(group.ada, 3)
    await play(group.cy, 1)
    await group.bo.alone.says("/daily")
    await group.bo.alone.guesses(*wrong_guesses(group.bo.alone.chat.played, 1))
    await game.pass_time(hours=14, minutes=42)
    await finish(group.bo, 1)
    await group.cy.presses(JOIN)  # too late for yesterday
    sent_before = sent_count(group)
    assert "December 1" in group.last.splitlines()[0]

    await game.pass_time(minutes=10)

    assert (winners(group.last), days_won(group.last)) == ("Bo", "Bo 1")
    assert sent_count(group) == sent_before
    assert await LeakScan(game).look() == []


@pytest.mark.parametrize("resume", ["result", "tap", "command", "setting"])  # `.ci/run` runs the first
async def test_posts_pause_after_seven_idle_ones_and_resume(game, resume):
    group = await contest(game, "Bo")
    sent_before = sent_count(group)
    for day in range(1, 10):
        await game.pass_time(days=1)
        assert has_message(group.last, "contest-paused") == (day >= 7)
    assert sent_count(group) == sent_before + 7

    if resume == "tap":
        await group.cy.presses(PLAY)
        assert has_message(group.last, "post-playing", n=1)
    elif resume == "result":
        await play(group.bo)
        assert not has_message(group.bo.alone.last, "contest-listed")  # the next post is due only tomorrow
    else:
        await group.ada.says("/daily" if resume == "command" else "/settings daily 08:00")
    assert ("December 9" in group.last) == (resume != "result")
    await game.pass_time(days=1)

    assert "December 10" in group.last
    assert not has_message(group.last, "contest-paused")


async def test_the_post_that_turning_them_on_sends_is_the_first_of_the_seven(game):
    group = await contest(game)
    for _ in range(8):
        await game.pass_time(days=1)
    assert sum(has_message(text, "post-over") for text in group.texts) == 7


@pytest.mark.thorough
async def test_a_members_result_on_the_last_post_calls_the_pause_off(game):
    group = await contest(game, "Bo", hour="00:00")
    for _ in range(7):
        await game.pass_time(days=1)
    await play(group.bo)
    assert saw_message(group, "contest-paused")
    assert not has_message(group.last, "contest-paused")

    await game.pass_time(hours=14, minutes=42)
    assert "December 8" in group.last


@pytest.mark.thorough
@pytest.mark.game(miniapp=True)
async def test_the_posts_app_link_counts_as_play_for_members_of_the_group_only(game):
    group = await contest(game, "Ada")
    link, outsider = group.app_link, await game.person("Di")
    old_link = link.partition("=")[0] + "=daily"
    forged_link = link[:-1] + ("B" if link.endswith("A") else "A")
    for player, followed_link in (
        (group.ada, old_link),
        (group.bo, link),
        (group.cy, old_link),
        (group.cy, forged_link),
        (outsider, link),
    ):
        app = await player.open_app(followed_link)
        assert app.session["launch"] == {"kind": "daily", "code": None}
        if followed_link != forged_link:
            await app.guess(app.secret)

    assert listed(group.last) == ["Ada", "Bo"]
    assert has_message(group.last, "post-how-app")
    await outsider.says(link)  # pasted into the chat, it is not mistaken for a friend's link
    assert not saw_message(outsider, "friend-unavailable")


@pytest.mark.parametrize(("hour", "is_posted"), [("09:00", True), ("12:00", False)])
async def test_after_days_offline_todays_post_appears_if_its_hour_has_passed(game, hour, is_posted):
    group = await contest(game, hour=hour)
    sent_before = sent_count(group)

    await game.pass_time(days=3)
    assert group.saw("December 3") == is_posted
    await game.pass_time(hours=3)

    assert "December 3" in group.last
    assert sent_count(group) == sent_before + 1


async def test_small_talk_in_reply_to_the_post_gets_no_answer_but_a_guess_does(game):
    group = await contest(game)
    sent_before = sent_count(group)
    for text in ("well done Bo!", "lol", "nice", "wow", "hello", "👏", "😂😂😂😂😂"):
        await group.bo.replies(text)
    assert sent_count(group) == sent_before

    await group.bo.replies("🍎🍌🍇🍓🍒")
    assert sent_count(group) == sent_before + 1


@pytest.mark.parametrize(("hour", "joins"), [("00:00", False), ("09:00", False), ("09:00", True)])
async def test_play_in_the_grace_period_lists_the_puzzle_that_it_opens(game, hour, joins):
    group = await contest(game, hour=hour)
    yesterdays_post = group.messages[-1] if joins else as_old_post(group.messages[-1])
    await group.bo.alone.says("/daily")
    await group.bo.alone.guesses(*wrong_guesses(group.bo.alone.chat.played, 1))
    await game.pass_time(hours=14, minutes=43)

    for player in (group.bo, group.cy):  # Bo returns to yesterday's puzzle, and Cy starts today's
        await player.presses(PLAY, on=yesterdays_post)
        await play(player)
    await game.pass_time(hours=10)
    await play(group.bo)

    assert (winners(group.last), listed(group.last)) == ("Bo", ["Cy", "Bo"] if joins else ["Cy"])
    assert has_message(group.last, "post-how")  # later players still learn what Play shares
