"""Every list tells players of the same name apart, by a number that follows their ids."""

from __future__ import annotations

import json
import re
from dataclasses import replace

import pytest

from tests.flows.steps import crack, create_room

FIRST, SECOND = re.compile(r"Alex(?! \(2\))"), re.compile(r"Alex \(2\)")


async def two_alexes(game):
    """Return two people called Alex, the one with the lower id first."""
    people = [await game.person(key, id=id) for key, id in (("Al", 7_001), ("Ali", 7_002))]
    for each in people:
        each.person.user = game.telegram.world.users[each.id] = replace(each.person.user, first_name="Alex")
    return people


def names_both(shown):
    text = shown if isinstance(shown, str) else json.dumps(shown, ensure_ascii=False)
    return bool(FIRST.search(text) and SECOND.search(text))


def wrong(chat, shift):
    return chat.secret[shift:] + chat.secret[:shift]


@pytest.mark.game(miniapp=True)
async def test_a_room_and_its_race(game):
    first, second = await two_alexes(game)
    await create_room(game, "Ali", "Al", "Bo")
    ada, bo = await game.person("Ada"), await game.person("Bo")
    assert names_both(bo.last)

    await ada.says("/invite")
    assert names_both(ada.last)
    removals = {
        each["text"]: each.get("callback_data") for row in ada.chat.messages[-1].keyboard for each in row
    }
    assert [data for label, data in removals.items() if SECOND.search(label)] == [f"/invite out {second.id}"]

    await ada.says("/new")
    await second.guesses(wrong(ada.chat, 1))
    await first.guesses(wrong(ada.chat, 2))
    assert names_both(ada.last)
    session = await (await ada.open_app()).client.call("GET", "api/session")
    assert names_both(session["room"]["members"])
    assert names_both(session["game"]["players"])

    await crack(ada)
    await ada.says("/board")
    assert names_both(ada.last)


@pytest.mark.game(miniapp=True)
async def test_a_groups_board_and_leaderboard(game):
    await two_alexes(game)
    group = await game.group("Fruit", "Al", "Ali")

    await group.al.says("/new")
    await group.ali.guesses(wrong(group, 1))
    await group.al.guesses(wrong(group, 2))

    [board] = [text for text in group.texts if wrong(group, 1) in text]
    lines = [line for line in board.splitlines() if "Alex" in line]
    assert [bool(SECOND.search(line)) for line in lines] == [
        True,
        False,
        True,
        False,
    ]  # standings, then guesses
    app = await group.al.open_app()
    assert names_both((await app.client.call("GET", "api/session"))["game"]["feed"])
    await crack(group.al)
    await group.al.says("/top all")
    assert names_both(group.last)


@pytest.mark.game(miniapp=True)
async def test_friends_and_rivals(game):
    ada, alexes = await game.person("Ada"), await two_alexes(game)
    for command in ("/new", "/daily"):
        await ada.says(command)
        await crack(ada)
        await ada.says("/share")
        for alex in alexes:
            await alex.starts(ada.chat.shared_link)
            if command == "/daily":
                await alex.presses("/friends accept")
            await crack(alex)

    for command in ("/rivals", "/friends", "/daily"):
        await ada.says(command)
        assert names_both(ada.last), command
    for command in ("/rivals", "/friends edit"):
        await ada.says(command)
        assert names_both(ada.chat.buttons), command
    app = await ada.open_app()
    assert names_both((await app.client.call("GET", "api/session"))["rivals"])
    assert names_both((await app.client.call("GET", "api/friends"))["friends"]["results"])


@pytest.mark.game(miniapp=True)
async def test_the_winner_of_a_race_is_named_as_on_its_board(game):
    first, second = await two_alexes(game)
    await create_room(game, "Al", "Ali")
    await first.says("/new")
    await first.guesses(wrong(first.chat, 1))
    app = await first.open_app()

    await crack(second)

    assert first.saw("Alex (2) cracked the code")
    shown = await app.client.call("GET", f"api/games/{game.games[0].id}")
    assert shown["game"]["ending"]["winner"] == "Alex (2)"
    session = await app.client.call("GET", "api/session")
    assert session["room"]["last_race"]["winner"] == "Alex (2)"


@pytest.mark.parametrize("contestants", [(), ("Ali",), ("Al", "Ali")])
async def test_all_lists_of_a_leaderboard_use_the_same_numbers(game, contestants):
    await two_alexes(game)
    group = await game.group("Fruit", "Al", "Ali")
    for name in contestants:
        await group[name].says("/daily")
        await group[name].presses("/daily join")
    for guesses, name in enumerate(reversed(contestants), 1):
        await group[name].alone.says("/daily")
        await crack(group[name].alone, guesses)
    if contestants:
        await game.pass_time(days=1)
    await group.al.says("/new")
    await group.al.guesses(wrong(group, 1))
    await crack(group.ali)
    assert group.al.saw("Alex (2) cracked the code")

    await group.al.says("/top all")

    leaders = [line for line in group.last.splitlines() if line.startswith("1. ")]
    assert [bool(SECOND.search(line)) for line in leaders] == [True] * (3 if contestants else 2)
