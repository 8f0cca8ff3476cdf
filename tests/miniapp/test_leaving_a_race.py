"""The API takes a player out of a race in which they have guessed only if the request confirms it."""

from __future__ import annotations

import pytest

from tests.flows.steps import create_room
from tests.miniapp.ways_out import another_room, challenge, rematch


@pytest.mark.parametrize("way_out", [challenge, rematch, another_room])
async def test_leaving_a_race_takes_its_id(game, api, way_out):
    path = await way_out(game, api)
    ada, code = await game.person("Ada"), await create_room(game, "Bo")
    await ada.says("/new")
    await ada.guesses(ada.chat.secret[::-1])
    race_id = ada.chat.played.id

    async def is_in_room():
        room = (await api.ok(ada, "GET", "api/session"))["room"]
        return room is not None and room["code"] == code

    for query in ("", f"?leave_race={race_id + 1}"):
        reply = await api.request(ada, "POST", path + query)
        assert (*reply.error, reply.json["error"]["game_id"]) == (409, "leaves_race", race_id)
    assert await is_in_room()

    await api.ok(ada, "POST", f"{path}?leave_race={race_id}")
    assert not await is_in_room()
