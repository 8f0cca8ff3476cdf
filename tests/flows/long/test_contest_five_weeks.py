"""A group that only presses the first button still has its contest five weeks later."""

from __future__ import annotations

import re

import pytest

from codemojex.testing.leaks import LeakScan
from tests.flows.contests import MONDAY, PLAY, finish, listed, member_names, sent
from tests.flows.dailies import wrong_guesses
from tests.support.wording import has_message, message_text, saw_message

pytestmark = pytest.mark.game(at=MONDAY, secret=None, usual="", privacy=True, miniapp=True)

NAMES = ["Ada", "Bo", "Cy", "Di", "Ed"]
DAYS = 35
DAY_OFF = 12


async def finish_in_app(app, guesses):
    await app.guess(*wrong_guesses(app.played, guesses - 1), app.secret)
    await app.close()


async def first_visit(player, guesses):
    """Press the first button of the group's post. Ed takes Open app instead, and Ada and Bo ask for reminders."""
    if player.name == "Ed":
        await finish_in_app(await player.open_app(), guesses)
        return
    await player.presses(player.chat.buttons[0])
    await player.alone.starts(player.link)
    await finish(player, guesses)
    if player.name in ("Ada", "Bo"):
        await player.alone.presses(message_text("button-remind-me"))


async def come_back(player, guesses):
    """Return without visiting the group: by the app's menu button, by a reminder, or by Today's puzzle."""
    if player.name == "Ed":
        app = await player.alone.open_app()
        assert app.session["daily"]["opens_first"]
        await app.daily()
        await finish_in_app(app, guesses)
        return
    label = "button-in-chat" if player.name in ("Ada", "Bo") else "button-today"
    await player.alone.presses(message_text(label), on=player.alone.chat.messages[-1])
    await finish(player, guesses)


@pytest.mark.parametrize("variant", ["no admin", "chosen time", "membership unreported"])
async def test_five_people_play_for_five_weeks_without_typing_a_command(game, variant):
    group = await game.group("Fruit", *NAMES)
    players, scan = list(group.participants.values()), LeakScan(game)
    if variant == "membership unreported":
        group.group.hide_members()
    await group.cy.presses(group.buttons[0])
    assert await member_names(game) == []
    if variant == "chosen time":
        group.group.promote(group.ada.person)
        for command in ("/settings", "/settings daily", "/settings daily 18:00"):
            await group.ada.presses(command)
        await game.pass_time(minutes=6)  # the button leaves a fresher post where it is
        await group.cy.presses(message_text("button-today"))
    warned_on = []

    for day in range(DAYS):
        sent_before, best = len(sent(game, group)), NAMES[day % 5]
        playing = [] if day == DAY_OFF else players[: 5 if day % 7 == 0 or day < 2 else 4 + (best == "Ed")]
        for player in playing:
            await (come_back if day else first_visit)(player, 1 if player.name == best else 2)
        if has_message(group.cy.alone.last, "contest-lapsing"):
            warned_on.append(day)
            for player in players:
                await player.presses(PLAY)
        elif variant == "chosen time" and day:  # someone opens yesterday's post each morning
            await group.di.presses(PLAY)
        await game.pass_time(hours=9)

        notifying = [
            each for each in sent(game, group)[sent_before:] if not each.params.get("disable_notification")
        ]
        assert len(notifying) == (variant == "chosen time"), day
        post_id = group.messages[-1].message_id
        if playing:
            assert has_message(group.last, "post-how-app"), day
            assert sorted(listed(group.last)) == [each.name for each in playing], day
        await game.pass_time(hours=15, minutes=0 if day else 40)
        if playing:
            post = next(each.text for each in group.messages if each.message_id == post_id)
            assert re.findall(r"^🎉 (\w+) · .* 👑$", post, re.MULTILINE) == [best], day

    assert warned_on == ([27] if variant == "membership unreported" else [])
    assert await member_names(game) == NAMES
    assert not any(saw_message(each.alone, "contest-lapsed") for each in players)
    for player in players[:4]:
        assert sum(has_message(text, "contest-first-result") for text in player.alone.chat.texts) == 1
    assert await scan.look() == []


async def test_a_group_that_plays_only_in_the_app_is_warned_and_keeps_its_posts(game):
    group = await game.group("Fruit", *NAMES[:3])
    players, warned_on = list(group.participants.values()), []
    group.group.hide_members()
    await group.cy.presses(group.buttons[0])

    for day in range(DAYS):
        is_warned = False
        for place, player in enumerate(players, 1):
            app = await (player.alone if day else player).open_app()
            await app.daily()
            await finish_in_app(app, place)
            ending = "\n".join((await app.client.call("GET", "api/friends"))["friends"]["contests"]["lines"])
            rank, name = message_text("rank", n=place, of=place), message_text("contest-your-group")
            assert message_text("contest-standing", n=place, group=name, rank=rank) in ending, day
            assert has_message(ending, "contest-first-result") == (day == 0)
            if has_message(ending.splitlines()[0], "contest-lapsing", groups="Fruit"):
                is_warned = True
                await player.presses(PLAY)
        warned_on += [day] * is_warned
        await game.pass_time(hours=9)
        assert listed(group.last) == NAMES[:3], day
        await game.pass_time(hours=15, minutes=0 if day else 40)

    assert warned_on == [27]
    assert await member_names(game) == NAMES[:3]
    assert [player.alone.chat.texts for player in players] == [[]] * 3
