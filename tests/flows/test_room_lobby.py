"""A room's invitation, and rooms that go dormant."""

from __future__ import annotations

from urllib.parse import parse_qs, urlsplit

import pytest

from tests.flows.steps import buttons, crack, create_room
from tests.support.wording import message_text

pytestmark = pytest.mark.game(secret=None, dice=7, usual="")


async def room(game, command="/invite"):
    """Ada sends Bo an invitation with its Send button, and he opens it."""
    ada, bo = await game.person("Ada"), await game.person("Bo")
    await ada.says(command)
    [link] = parse_qs(urlsplit(buttons(ada)[0]).query)["url"]
    await bo.starts(link)
    return ada, bo


async def race(game, *players):
    """Everyone guesses once; the last player cracks the code."""
    code = players[0].chat.secret
    for player in players[:-1]:
        await player.guesses(code[::-1])
    await players[-1].guesses(code)


def kinds(game):
    return [each.kind for each in game.games]


async def test_start_opens_one_game_however_many_members_press_it(game):
    ada, bo = await room(game)

    for player in (ada, bo):
        await player.presses(message_text("room-start"))
    await race(game, ada, bo)

    assert kinds(game) == ["link"]
    assert bo.chat.winner == "Bo"


async def test_invite_with_a_player_count_creates_a_room_that_waits_for_that_many_players(game):
    await room(game, "/invite 2")
    assert kinds(game) == ["link"]


@pytest.mark.parametrize("command", ["/invite new", "/invite out 5", "/invite start"])
async def test_room_commands_explain_that_the_player_is_not_in_a_room(game, command):
    ada = await game.person("Ada")
    await ada.says(command)
    assert (ada.last, buttons(ada)) == (message_text("left-none"), ["/invite"])


async def test_new_starts_a_solo_game_in_a_dormant_room_without_notifying_members(game):
    ada, bo = await room(game)
    await ada.says("/new")
    await race(game, ada, bo)
    await game.pass_time(days=30)
    events = len(bo.chat.events)

    for _ in range(2):
        await ada.presses("/new")
        await crack(ada)

    assert kinds(game) == ["link", "private", "private"]
    assert [each.winner_id for each in ada.chat.games] == [ada.id, ada.id]
    assert len(bo.chat.events) == events
    assert sum(text.startswith("💤") for text in ada.chat.texts) == 1


async def test_a_member_plays_solo_between_races_without_leaving(game):
    ada, bo = await room(game)
    await ada.says("/new")
    await race(game, ada, bo)
    event_count = len(bo.chat.events)

    await ada.presses("/new solo")
    await crack(ada)
    await ada.presses("/new")
    assert len(bo.chat.events) == event_count

    await bo.says("/new")
    await race(game, bo, ada)
    await ada.says("/new solo")  # resumes the game that the race interrupted
    await ada.guesses(ada.chat.secret)
    assert kinds(game) == ["link", "private", "private", "link"]
    assert [each.winner_id for each in game.games] == [bo.id, ada.id, ada.id, ada.id]
    assert message_text("room-open") not in "".join(game.transcript.lines)


async def test_a_room_is_dormant_only_for_members_who_have_not_played_there_recently(game):
    # Ada has played in the room within the last day, and Bo has not.
    ada, bo = await room(game)
    await game.pass_time(hours=20)
    await ada.says("/new")
    await race(game, ada)
    await game.pass_time(hours=20)

    await bo.says("/new")
    await crack(bo)
    await ada.says("/new")

    # Once the room has an open game, Bo's guesses go to it too.
    await race(game, bo)
    assert kinds(game) == ["link", "private", "link"]
    assert (bo.chat.played.kind, bo.chat.winner) == ("link", "Bo")


async def test_opening_a_dormant_room_wakes_it_without_interrupting_a_solo_game(game):
    ada, bo = await room(game)
    await game.pass_time(days=30)
    await bo.says("/new")

    await ada.says("/invite")
    await crack(bo)
    await ada.says("/new")

    assert bo.chat.winner == "Bo"
    assert kinds(game) == ["private", "link"]


async def test_the_news_of_a_new_member_offers_to_start_only_if_no_race_is_running(game):
    code = await create_room(game, "Bo")
    ada, cy = await game.person("Ada"), await game.person("Cy")
    await ada.says("/new")

    await cy.starts(f"r_{code}")

    news = [message for message in ada.chat.messages if "joined your room" in message.text]
    assert [bool(message.keyboard) for message in news] == [True, False]
