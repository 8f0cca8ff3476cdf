"""The app tells a contest's members what the chat tells them, and a player who was not listed learns how to be."""

from __future__ import annotations

import pytest

from tests.flows.contests import JOIN, MONDAY, PLAY, contest, listed, member_names, play
from tests.support.wording import has_message, message_text, saw_message

pytestmark = pytest.mark.game(at=MONDAY, secret=None, usual="", miniapp=True)


async def contests_in(app):
    return (await app.client.call("GET", "api/friends"))["friends"]["contests"]


def post_payload(group):
    return group.app_link.partition("startapp=")[2]


async def test_the_ending_has_the_lines_of_the_chats_result(game):
    group = await contest(game, "Bo")
    other = await game.group("Nuts & <b>", "Ada", "Bo")
    await other.ada.says("/daily")
    await other.ada.presses(JOIN)
    await play(group.bo, 2)
    app = await group.ada.open_app()
    assert await contests_in(app) is None

    await app.guess(app.secret)

    contests = await contests_in(app)
    await group.ada.alone.says("/daily")
    assert "\n\n" + "\n".join(contests["lines"]) + "\n\n" in group.ada.alone.last
    assert (len(contests["lines"]), contests["can_leave"]) == (4, True)
    assert has_message(contests["lines"][0], "contest-standing", group="Fruit", rank="1st of 2")


async def test_the_apps_way_to_leave_works_on_a_later_day(game):
    group = await contest(game)
    app = await group.ada.open_app()
    await app.guess(app.secret)
    await app.close()
    await game.pass_time(days=1)

    await group.ada.alone.starts("groups")
    await group.ada.alone.presses(message_text("contest-leave", group="Fruit"))

    assert await member_names(game) == []


async def test_a_player_without_a_group_is_told_nothing(game):
    app = await (await game.person("Ada")).open_app()
    await app.daily()
    await app.guess(app.secret)

    assert await contests_in(app) == {"lines": [], "can_leave": False}


@pytest.mark.parametrize("is_member", [False, True])
async def test_a_failed_lookup_tells_a_newcomer_how_to_join(game, is_member):
    group = await contest(game, *["Bo"] * is_member)
    group.group.hide_members()
    await game.pass_time(minutes=1)
    app = await group.bo.alone.open_app(group.app_link)
    await app.guess(app.secret)

    advice = [] if is_member else [message_text("contest-left-out")]
    assert (await app.client.call("POST", "api/daily")).get("left_out") == (advice or [None])[0]
    assert [
        line for line in (await contests_in(app))["lines"] if has_message(line, "contest-left-out")
    ] == advice

    await group.bo.presses(PLAY)
    assert listed(group.last) == ["Bo"]
    assert not has_message("\n".join((await contests_in(app))["lines"]), "contest-left-out")


async def test_play_in_chat_from_a_posts_link_opens_the_daily_and_tells_a_newcomer_how_to_join(game):
    group = await contest(game, "Ada")

    for player in (group.ada, group.bo):
        await player.alone.starts(post_payload(group))
        await player.alone.guesses(player.alone.chat.secret)
    await group.cy.alone.starts(post_payload(group)[:-1])

    assert [saw_message(each.alone, "contest-left-out") for each in (group.ada, group.bo, group.cy)] == [
        False,
        True,
        False,
    ]
    await group.bo.presses(PLAY)
    assert sorted(listed(group.last)) == ["Ada", "Bo"]
