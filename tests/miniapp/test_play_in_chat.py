"""The links behind the page's "Play in chat" buttons lead to a board in the chat."""

from __future__ import annotations

from typing import Any

import pytest

from codemojex.local.telegram.model import Message
from codemojex.testing.participants import Participant
from codemojex.texts.deep_links import game_payload
from tests.miniapp.scenes import scene

pytestmark = [pytest.mark.slow, pytest.mark.game(secret=None, dice=7, usual="")]


def has_keys(message: Message, board: dict[str, Any]) -> bool:
    labels = [button["text"] for row in message.keyboard for button in row]
    return labels[: len(board["keys"])] == board["keys"]


async def gets_board(player: Participant, payload: str, board: dict[str, Any]) -> None:
    """Follow a link, and check that the answer has the keys of this game."""
    await player.starts(payload)
    assert has_keys(player.chat.messages[-1], board), payload


async def test_a_link_shows_its_game_even_if_the_player_has_moved_on_to_another(game, api):
    ada = (playing := await scene(game, "room")).ada
    race = (await api.ok(ada, "GET", "api/session"))["game"]
    solo = (await api.ok(ada, "POST", "api/games", {"solo": True, "theme": "animals"}))["game"]
    daily = (await api.ok(ada, "POST", "api/daily"))["game"]

    for board in (race, solo, daily, race):
        await gets_board(ada, game_payload(board["id"]), board)
        assert (await api.ok(ada, "GET", "api/session"))["game"]["id"] == board["id"]
        await gets_board(ada, "play", board)
    await gets_board(ada, "new", solo)

    # Between races, a link must not start a game for the whole room.
    await playing.other.guess(playing.other.secret)
    await (bo := await game.person("Bo")).starts("play")
    await bo.guesses(bo.chat.secret)  # the daily comes first
    await bo.starts("play")
    assert playing.app.room.code in bo.last
    assert len(await game.played()) == 3


async def test_a_link_without_a_game_of_the_players_own_starts_a_solo_game(game, api):
    foreign = (await scene(game, "solo")).app.board.id

    for name, payload in {"Cy": "play", "Di": "new", "Ed": game_payload(foreign), "Flo": "game_999"}.items():
        player = await game.person(name)
        await player.starts(payload)
        board = (await api.ok(player, "GET", "api/session"))["game"]
        assert (board["kind"], board["id"] > foreign) == ("solo", True)
        assert has_keys(player.chat.messages[-1], board)


async def test_a_rematch_link_starts_the_rematch(game, api):
    playing = await scene(game, "challenge")
    await playing.app.guess(playing.app.secret)

    await playing.ada.starts(f"rematch_{playing.app.board.id}")

    assert (await api.ok(playing.ada, "GET", "api/session"))["game"]["rival"]["name"] == "Bo"
