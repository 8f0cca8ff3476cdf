"""The "Open app" button of a board opens that board's game, whichever game the player has started since."""

from __future__ import annotations

import re
from urllib.parse import urlsplit

import pytest

from tests.support.wording import message_text

pytestmark = [pytest.mark.slow, pytest.mark.game(secret=None, miniapp=True)]


async def board_button(player):
    """Return the address that the button of the player's newest board opens."""
    await player.presses(message_text("card-more"))
    [address] = [
        button["web_app"]["url"]
        for message in player.chat.messages[-1:]
        for row in message.keyboard
        for button in row
        if button["text"] == message_text("open-app")
    ]
    return address


async def opened_game(api, player, address):
    """Return the game that the page shows for an address, by making the page's requests."""
    session = await api.ok(player, "GET", f"api/session?{urlsplit(address).query}")
    if session["launch"] is None:
        return session["game"]
    assert session["launch"]["kind"] == "game"
    return (await api.ok(player, "GET", f"api/games/{session['launch']['code']}"))["game"]


async def test_each_private_board_opens_its_own_game_even_after_it_has_ended(game, api):
    ada, bo = await game.person("Ada"), await game.person("Bo")
    await bo.says("/new")
    await bo.guesses(bo.chat.secret)
    await bo.says("/share")
    challenge = re.search(r"\?start=(\w+)", bo.last)[1]
    await bo.says("/invite")
    room = re.search(r"\?start=(r_\w+)", bo.last)[1]
    boards = {}

    async def play(kind, *commands, finish):
        await ada.says(*commands)
        boards[kind] = game.games[-1].id, await board_button(ada), not finish
        if finish:
            await ada.guesses(game.games[-1].secret)

    await play("challenge", f"/start {challenge}", finish=True)
    await play("solo", "/new", finish=False)
    await play("daily", "/daily", finish=False)
    await play("room", f"/start {room}", "/new", finish=False)

    for kind, (id, address, is_playing) in boards.items():
        opened = await opened_game(api, ada, address)
        assert (opened["id"], opened["kind"], opened["playing"]) == (id, kind, is_playing)
    # The buttons of version 0.2.0 name no game, so they open the current one.
    assert (await opened_game(api, ada, game.app.settings.miniapp_url))["kind"] == "room"


async def test_a_group_board_opens_the_game_of_its_group_and_has_no_button_once_it_has_ended(game):
    club, nuts = await game.group("Club", "Ada"), await game.group("Nuts", "Ada")
    await club.ada.says("/new")
    await nuts.ada.says("/new")
    await club.ada.alone.says("/daily")
    link = club.app_link

    assert (await club.ada.open_app()).board.id == club.played.id
    assert (await nuts.ada.open_app()).board.id == nuts.played.id

    await club.ada.guesses(club.secret)
    assert not any(
        each.get("url") == link for message in club.messages for row in message.keyboard for each in row
    )
    assert (await club.ada.open_app(link)).board.ending.winner == "Ada"
