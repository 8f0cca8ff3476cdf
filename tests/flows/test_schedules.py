"""Scheduled events in a group: the automatic next round and the daily post."""

from __future__ import annotations

from datetime import UTC, datetime

import pytest

from tests.support.wording import has_message, message_text

MORNING = datetime(2026, 12, 1, 9, tzinfo=UTC)


async def test_the_next_round_starts_automatically_until_one_goes_unplayed(game):
    group = await game.group("Fruit", "Bo", admins=["Ada"])
    await group.ada.says("/settings next on", "/settings clock 5", "/new")

    await group.bo.guesses(group.secret)
    announced = group.last
    before = len(group.games)
    await game.pass_time(seconds=30)
    meanwhile = len(group.games)
    await game.pass_time(seconds=31)

    # Another sweep must not start a second round.
    await game.sweep()
    assert message_text("ended-next") in announced
    assert (before, meanwhile, len(group.games)) == (1, 1, 2)
    assert (group.played.closes_at - group.played.opened_at).total_seconds() == 5 * 60
    assert group.buttons

    # Nobody plays that round.
    await game.pass_time(minutes=6)
    await game.pass_time(minutes=6)

    assert len(group.games) == 2
    assert message_text("ended-next") not in group.last


async def test_a_manually_started_game_replaces_the_automatic_next_round(game):
    group = await game.group("Fruit", "Bo", admins=["Ada"])
    await group.ada.says("/settings next on", "/new")
    await group.bo.guesses(group.secret)

    await group.bo.says("/new hard")
    await game.pass_time(seconds=61)

    assert [each.level for each in group.games][1:] == ["hard"]


async def test_any_member_can_give_up_an_unplayed_automatic_round(game):
    group = await game.group("Fruit", "Bo", "Cy", admins=["Ada"])
    await group.ada.says("/settings next on", "/new")
    await group.bo.guesses(group.secret)
    await game.pass_time(seconds=61)

    await group.cy.says("/giveup")

    assert group.played.closed_reason == "gave_up"
    assert len(group.games) == 2


async def test_no_round_starts_in_a_group_that_removed_the_bot(game):
    group = await game.group("Fruit", "Bo", admins=["Ada"])
    await group.ada.says("/settings next on", "/new")
    await group.bo.guesses(group.secret)

    group.group.remove_bot()
    await game.pass_time(seconds=61)

    assert len(group.games) == 1


@pytest.mark.game(at=MORNING)
async def test_the_daily_post_appears_on_schedule_lists_finishers_and_later_reveals_the_code(
    game,
):
    forum = await game.group("Fruit", "Bo", "Cy", admins=["Ada"], forum=True)
    topic = await forum.opens_topic("Puzzles")
    await topic.ada.says("/settings daily 12:00")
    before = len(topic.messages)

    # The post appears at noon, and two members play through its button.
    await game.pass_time(hours=3)
    posted = topic.last
    for each in (topic.bo, topic.cy):
        await each.presses(message_text("button-daily"))
        assert each.link.endswith("?start=daily")
        await each.alone.starts("daily")
    secret = topic.bo.alone.chat.secret
    await topic.bo.alone.guesses(secret[::-1], secret)
    await game.pass_time(seconds=4)
    board = topic.last

    # Changing the hour on the same day must not post it again.
    await topic.ada.says("/settings daily 15:00")
    await game.pass_time(hours=3)

    posts = [text for text in topic.texts if "December 1" in text]
    assert len(topic.messages) == before + 2
    assert has_message(posted, "daily-title")
    assert posts == [board]
    assert "🎉 Bo · 2 guesses" in board
    assert message_text("post-playing", n=1) in board
    assert not any(symbol in board for symbol in secret)

    # The day ends, and the next post is due.
    await game.pass_time(hours=12)
    over = next(text for text in topic.texts if "December 1" in text)
    await game.pass_time(hours=12)

    assert message_text("post-over", day="December 1", symbols=secret) in over
    assert "🎉 Bo · 2 guesses" in over
    assert message_text("post-yesterday", symbols=secret, cracked=1, n=1) in topic.last
    assert not forum.saw("December 1")


@pytest.mark.game(at=MORNING)
async def test_daily_post_resumes_after_topic_closure_bot_removal_and_chat_migration(game):
    forum = await game.group("Fruit", "Bo", admins=["Ada"], forum=True)
    topic = await forum.opens_topic("Puzzles")
    small = await game.group("Small", "Cy", admins=["Ada"])
    await topic.ada.says("/settings daily 12:00")
    await small.ada.says("/settings daily 12:00")

    # Neither chat is reachable on the first day.
    topic.topic.close()
    small.group.remove_bot()
    await game.pass_time(hours=4)
    silent = not forum.saw("December 1") and not small.saw("December 1")

    # Both are reachable on the second.
    topic.topic.reopen()
    small.group.add_bot()
    moved = await small.upgrades()
    await game.pass_time(hours=23)

    assert silent
    assert "December 2" in topic.last
    assert sum("December 2" in text for text in moved.texts) == 1
