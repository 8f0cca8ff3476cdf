"""Only a request that starts or joins a game registers a player. A new route is covered through `requests`."""

from __future__ import annotations

import pytest

from codemojex.miniapp.routes import ROUTES
from tests.miniapp.scenes import KINDS, Request, error_of, requests, scene
from tests.miniapp.stored import is_registered

pytestmark = pytest.mark.slow


STARTS = {
    "POST api/games",
    "POST api/daily",
    "POST api/challenges/{code}",
    "PUT api/room",
    "POST api/rooms/{code}/members",
}


@pytest.mark.parametrize("kind", KINDS)
async def test_only_start_routes_register_a_forgotten_player(game, kind):
    playing = await scene(game, kind)
    ada, app = playing.ada, playing.app
    all_requests = requests(app)
    assert {str(each).partition("?")[0] for each in all_requests} == {
        f"{one.method} {one.path}" for one in ROUTES
    }
    [guess] = [each for each in all_requests if each.template.endswith("/guesses")]
    assert (await guess.send(app.client)).status == 202
    await ada.says("/privacy forget yes")
    left = await game.mentions(ada.id)

    for request in all_requests:
        if str(request) not in STARTS:
            assert (await request.send(app.client)).status < 500, request
            assert set(await game.mentions(ada.id)) <= set(left), request

    assert not await is_registered(game, ada.id)


@pytest.mark.parametrize("kind", ["daily", "group"])
async def test_a_forgotten_player_continues_after_an_explicit_start(game, kind):
    playing = await scene(game, kind)
    app = playing.app
    [guess] = [each for each in requests(app) if each.template.endswith("/guesses")]
    await guess.send(app.client)
    await playing.ada.says("/privacy forget yes")

    assert error_of(await guess.send(app.client)) == (403, "forgotten")
    await (app.daily() if kind == "daily" else app.new_game())
    await app.reload()
    await app.guess(app.secret)

    assert [each.number for each in app.board.guesses] == [1, 2]


async def test_every_start_route_registers_a_new_player(game):
    playing = await scene(game, "challenge")
    await playing.other.invite()
    all_requests = requests(playing.app, playing.link.partition("=c_")[2], playing.other.room.code)
    starts = [each for each in all_requests if str(each) in STARTS]
    assert len(starts) == len(STARTS)

    for number, request in enumerate(starts):
        person = await game.person(f"Newcomer {number}")
        app = await person.open_app()
        assert app.session["registered_at"] is None
        assert (await request.send(app.client)).status == 200, request
        assert (await app.client.call("GET", "api/session"))["registered_at"] is not None, request


async def test_a_first_guess_in_a_group_joins_its_game(game):
    group = await game.group("Fruit", "Ada", "Bo")
    await group.bo.says("/new")
    app = await group.ada.open_app()
    await group.ada.alone.says("/privacy forget yes")  # without a trace in the game, she is a newcomer
    assert not await is_registered(game, group.ada.id)
    body, key = {"symbols": list(group.secret[::-1])}, {"Idempotency-Key": "first-guess"}
    guess = Request("POST", "api/games/{id}/guesses", body, {"id": app.board.id}, key)

    assert (await guess.send(app.client)).status == 202
    assert await is_registered(game, group.ada.id)
