"""``GET api/events?after=CURSOR``, for clients behind a proxy that buffers streams."""

from __future__ import annotations

import asyncio
import json
import re
from typing import Any

import pytest

from codemojex.miniapp.routes import events
from codemojex.testing.participants import Participant
from tests.miniapp.raw import Api
from tests.support.waiting import until


async def poll(api: Api, who: Participant, game_id: int, cursor: str) -> dict[str, Any]:
    reply = await api.request(who, "GET", f"api/events?game={game_id}&after={cursor}")
    assert reply.status == 200
    return {
        name: json.loads(data) for name, data in re.findall("event: (.*)\ndata: (.*)", reply.body.decode())
    }


@pytest.mark.slow
async def test_a_long_poll_ends_at_the_first_change_after_its_cursor(game, api, monkeypatch):
    ada, bo = await game.person("Ada"), await game.person("Bo")
    game_id = (await api.ok(ada, "POST", "api/games"))["game"]["id"]
    first = await poll(api, ada, game_id, "")
    assert list(first) == ["game", "room", "cursor"]

    async def is_waiting() -> bool:
        return api.server.stats.streams == 1

    waiting = asyncio.create_task(poll(api, ada, game_id, first["cursor"]))
    await until(is_waiting, "the poll waits")
    await api.ok(ada, "PUT", f"api/games/{game_id}/hints/1")
    second = await waiting
    assert len(second["game"]["hints"]) == 1
    assert await poll(api, ada, game_id, first["cursor"]) == second  # a change between two polls is not lost

    monkeypatch.setattr(events, "LONG_POLL_S", 0.01)
    assert await poll(api, ada, game_id, second["cursor"]) == {"cursor": second["cursor"]}
    refused = await api.request(bo, "GET", f"api/events?game={game_id}&after={second['cursor']}")
    assert refused.error == (403, "not_your_game")
    assert api.server.stats.streams == 0
