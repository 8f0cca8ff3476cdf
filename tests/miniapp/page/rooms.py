"""A friends' room, set up through the API."""

from __future__ import annotations

from codemojex.testing.game import Game
from tests.miniapp.raw import Api


async def room_of(game: Game, api: Api, owner: str, member: str) -> str:
    """Return the code of a new room with these two players."""
    code = (await api.ok(await game.person(owner), "PUT", "api/room"))["room"]["code"]
    await api.ok(await game.person(member), "POST", f"api/rooms/{code}/members")
    return code
