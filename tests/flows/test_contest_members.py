"""Membership of a group's weekly contest: where it applies, and each way in which it ends."""

from __future__ import annotations

import json

import pytest

from codemojex.play.people import access
from codemojex.testing.leaks import LeakScan
from tests.flows.contests import JOIN, MONDAY, PLAY, contest, days_won, listed, member_names, play, winners
from tests.support.wording import has_message, message_text, saw_message

pytestmark = pytest.mark.game(at=MONDAY, secret=None, usual="", privacy=True)


@pytest.mark.thorough
@pytest.mark.parametrize("way", ["button", "command", "departure", "removal", "unannounced", "ban", "forget"])
@pytest.mark.parametrize("button", [JOIN, PLAY])
async def test_a_former_member_vanishes_from_the_post_and_is_not_listed_again(game, button, way):
    group = await contest(game, "Ada")
    bo = group.bo
    await bo.presses(button)
    await play(bo, 1)
    await play(group.ada, 2)
    await game.pass_time(days=1)
    await bo.presses(PLAY)
    await play(bo)
    scan = LeakScan(game)
    assert await scan.look() == []
    position = len(group.texts) - 1
    assert (winners(group.last), days_won(group.last), listed(group.last)) == ("Bo", "Bo 1", ["Bo"])

    if way == "button":
        assert has_message(bo.alone.last, "contest-listed", groups="Fruit")
        await bo.alone.presses("/daily leave")
        await bo.alone.presses(message_text("contest-leave", group="Fruit"))
        assert has_message(bo.alone.last, "contest-left")
    elif way == "command":
        await bo.says("/daily leave")
    elif way == "ban":
        await game.app.store.transact(lambda tx: access.ban(tx, bo.id, "mark", game.clock()))
        await group.ada.presses(PLAY)  # a ban shows with the next edit
        await game.app.store.transact(lambda tx: access.unban(tx, bo.id, "mark"))
    elif way == "forget":
        await bo.alone.says("/privacy forget yes")
        assert not [each for each in await game.mentions(bo.id) if each.startswith("contest")]
    elif way == "unannounced":  # as in a large group, where only an admin bot is told
        group.group.promote_bot()
        group.group.leave(bo.person, by=group.ada.person, silent=True)
        await game.rest()
    else:
        group.group.leave(bo.person, by=group.ada.person if way == "removal" else None)
        await game.rest()

    post = group.texts[position]
    assert (winners(post), days_won(post), listed(post)) == ("", "", [])
    assert await member_names(game) == ["Ada"]
    await game.pass_time(days=1)
    await play(bo)
    assert (days_won(group.last), listed(group.last)) == ("", [])
    assert not has_message(bo.alone.last, "contest-listed")
    assert await scan.look() == []


async def test_leaving_one_group_keeps_the_other_which_the_export_names(game):
    fruit, work = await contest(game, "Bo"), await game.group("<b>Work", "Bo")
    bo = work.bo.alone
    await work.bo.says(JOIN)
    await play(bo)
    assert has_message(bo.last, "contest-listed", groups="<b>Work and Fruit")
    await game.pass_time(days=1)

    await bo.says("/daily leave Fruit", f"/daily leave -{'9' * 30}", "/daily leave -5")
    assert not saw_message(bo, "contest-left")
    await bo.presses(f"/daily leave {fruit.id}")
    await bo.says("/privacy export")

    export = json.loads(game.document(next(each for each in bo.chat.messages if "document" in each.raw)))
    assert [(row["title"], row["joined_day"]) for row in export["contestants"]] == [("<b>Work", "2026-11-30")]
    assert [(row["chat_id"], row["guesses"]) for row in export["contest_wins"]] == [(work.id, 1)]


async def test_a_membership_lapses_after_thirty_days_without_a_sign_in_that_group(game):
    group, other = await contest(game, "Ada", "Bo", "Cy"), await game.group("Work", "Bo")
    bo = group.bo.alone
    await game.pass_time(days=28)
    await game.pass_time(days=1)
    await group.ada.replies("morning")
    await other.bo.says("/top")
    for member in (group.ada, bo):
        await play(member)
        assert has_message(member.alone.last, "contest-lapsing", groups="Fruit") == (member is bo)
    assert listed(group.last) == ["Ada", "Bo"]

    await game.pass_time(days=1)
    await game.sweep()

    assert [text for text in bo.chat.texts if has_message(text, "contest-lapsed", group="Fruit")] == [bo.last]
    assert await member_names(game) == ["Ada"]
    # Cy has never opened a private chat.
    assert not [
        each for each in game.telegram.requests if str(each.params.get("chat_id")) == str(group.cy.id)
    ]


async def test_each_topic_has_its_own_contest(game):
    forum = await game.group("Fruit", "Bo", admins=["Ada"], forum=True)
    topic = await forum.opens_topic("Puzzles")
    for chat in (forum, topic):
        await chat.ada.says("/settings daily 09:00")
    await forum.ada.presses(JOIN)
    await topic.bo.presses(JOIN, inaccessible=True)
    await play(forum.ada, 1)
    await play(forum.bo, 2)
    await game.pass_time(days=1)

    assert (days_won(forum.last), days_won(topic.last)) == ("Ada 1", "Bo 1")
    await topic.ada.says("/top")
    assert "1. Bo" in topic.last
    await forum.bo.says("/daily leave")
    assert "Bo" not in topic.texts[-2]


@pytest.mark.thorough
@pytest.mark.parametrize("how", [{}, {"new_first": True}, {"told": False}], ids=str)
async def test_a_supergroup_keeps_the_members_the_table_and_the_streak(game, how):
    group = await contest(game, "Ada")
    await play(group.ada)
    await group.ada.alone.says("/daily leave")
    await game.pass_time(days=1)
    await group.cy.presses(PLAY)

    moved = await group.upgrades(**how)
    await moved.bo.says("/daily", JOIN)  # unless the bot was told, this starts a second contest
    for member in moved.participants.values():
        await play(member)
    assert [listed(text) for text in moved.texts if listed(text)] == [["Ada", "Bo", "Cy"]]
    await game.pass_time(days=1)

    assert days_won(moved.last) == "Ada 2, Bo 1, Cy 1"
    assert has_message(moved.last, "contest-streak", n=2)
    await group.ada.alone.presses(f"/daily leave {group.id}")
    assert days_won(moved.last) == "Bo 1, Cy 1"
