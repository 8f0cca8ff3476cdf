"""An open game of each kind, and a valid request for each route, for the tests that cover the whole API."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass, field, replace
from typing import Any

from codemojex.local.miniapp_client import ApiError, MiniAppClient, Response
from codemojex.miniapp.routes import ROUTES
from codemojex.testing.game import Game
from codemojex.testing.groups import Group
from codemojex.testing.miniapp import MiniApp
from codemojex.testing.participants import Participant

KINDS = ("solo", "daily", "challenge", "room", "group")


@dataclass(frozen=True)
class Scene:
    """Ada's open game.

    Attributes:
        other: Bo's app. He plays the same game, except that he is the challenger of a challenge and absent from a solo.
        link: the link to the challenge, the room or the group.
    """

    ada: Participant
    app: MiniApp
    other: MiniApp
    link: str | None = None
    group: Group | None = None


async def scene(game: Game, kind: str, mode: str = "pegs") -> Scene:
    """Open a game of this kind, in which nobody has guessed. Its level is ``easy``, except in a weekend's daily."""
    ada, bo = await game.person("Ada"), await game.person("Bo")
    if kind == "group":
        group = await game.group("Fruit", "Ada", "Bo")
        await group.bo.says(f"/new easy {mode}")
        return Scene(ada, await group.ada.open_app(), await group.bo.open_app(), group.app_link, group)
    other, link = await bo.open_app(), None
    if kind == "challenge":
        await other.new_game("easy", mode)
        await other.guess(other.secret[::-1], other.secret)
        link = (await other.share())["link"]
    elif kind == "room":
        link = await other.invite()
    app = await ada.open_app(link)
    if kind == "solo":
        await app.new_game("easy", mode)
    elif kind == "daily":
        await app.daily()
        await other.daily()
    elif kind == "room":
        await bo.says(f"/new easy {mode}")
    assert (app.board.kind, app.board.mode) == (kind, mode)
    return Scene(ada, app, other, link)


@dataclass(frozen=True)
class Request:
    """A request to the route with this method and ``template``."""

    method: str
    template: str
    body: Any = None
    values: Mapping[str, object] = field(default_factory=dict)
    headers: Mapping[str, str] = field(default_factory=dict)

    def __str__(self) -> str:
        return f"{self.method} {self.template}"

    @property
    def names_game(self) -> bool:
        return "{id}" in self.template

    def having(self, **values: object) -> Request:
        """Return this request with other values in its path."""
        return replace(self, values={**self.values, **values})

    async def send(self, client: MiniAppClient) -> Response:
        """Send it once. For the event stream, the response is its first event."""
        if not self.template.startswith("api/events"):
            return await client.send(
                self.method, self.template.format(**self.values), self.body, self.headers
            )
        try:
            async with client.stream(self.values["id"] if self.names_game else None) as events:
                return Response(200, {}, (await anext(events)).body)
        except ApiError as error:
            return error.response


def requests(
    app: MiniApp, challenge: str = "none", room: str = "none", friend: str = "none"
) -> list[Request]:
    """Return a request for every route, about the game on ``app``'s screen.

    If that is an open challenge, and the codes are valid, they all succeed in this order.
    """
    board = app.board
    notes = {"crossed_out": [board.keys[-1]], "locked": [None] * board.places}
    wrong = list(app.secret[1:] + app.secret[0])
    ids = {"id": board.id, "number": 1}
    return [
        Request("GET", "api/session"),
        Request("GET", "api/stats"),
        Request("GET", "api/leaderboard"),
        Request("GET", "api/settings"),
        Request("PUT", "api/settings", {"language": "en", "named": True}),
        Request("GET", "api/events"),
        Request("PUT", "api/reminder", {"enabled": True, "time": "08:30", "time_zone": "Europe/Berlin"}),
        Request("POST", "api/challenges/{code}", values={"code": challenge}),
        Request("GET", "api/games/{id}", values=ids),
        Request("GET", "api/events?game={id}", values=ids),
        Request("POST", "api/games/{id}/guesses", {"symbols": wrong}, ids, {"Idempotency-Key": "same-key"}),
        Request("PUT", "api/games/{id}/notes", notes, ids),
        Request("PUT", "api/games/{id}/hints/{number}", values=ids),
        Request("POST", "api/games/{id}/give-up", values=ids),
        Request("POST", "api/games/{id}/review", values=ids),
        Request("POST", "api/games/{id}/share", values=ids),
        Request("POST", "api/games/{id}/rematch", values=ids),
        Request("GET", "api/friend-links/{code}", values={"code": friend}),
        Request("POST", "api/friends", {"token": friend}),
        Request("GET", "api/friends"),
        Request("DELETE", "api/friends/{code}", values={"code": "none"}),
        Request("PUT", "api/friend-link"),
        Request("POST", "api/friend-link"),
        Request("POST", "api/games", {"level": "easy", "theme": "fruit", "solo": True}),
        Request("POST", "api/daily"),
        Request("PUT", "api/room"),
        Request("POST", "api/room/games", {"level": "easy"}),
        Request("DELETE", "api/room"),
        Request("POST", "api/rooms/{code}/members", values={"code": room}),
    ]


async def friend_token_of(app: MiniApp) -> str:
    """Return the token in a player's friend link."""
    return (await app.client.call("PUT", "api/friend-link"))["link"].partition("=daily_")[2]


def error_of(response: Response) -> tuple[int, str | None]:
    """Return a response's status, and its reason if it is an error."""
    return response.status, response.data["error"]["reason"] if response.status >= 400 else None


async def assert_served(game: Game, request: Request, client: MiniAppClient) -> None:
    """Check that a request succeeds, and wait for its effects."""
    response = await request.send(client)
    assert response.status < 300, f"{request}: {response.body.decode()}"
    await game.rest()


async def every_route(game: Game) -> tuple[Participant, list[Request]]:
    """Return Ada, and requests to every route that succeed in order when she sends them."""
    playing = await scene(game, "challenge")
    await playing.other.invite()
    all_requests = requests(
        playing.app,
        playing.link.partition("=c_")[2],
        playing.other.room.code,
        await friend_token_of(playing.other),
    )
    for app in (playing.app, playing.other):
        await app.close()
    covered = {(each.method, each.template.partition("?")[0]) for each in all_requests}
    assert covered == {(route.method, route.path) for route in ROUTES}, "add new routes to requests()"
    return playing.ada, all_requests
