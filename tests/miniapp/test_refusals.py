"""Every route refuses the wrong caller and bad input, changes nothing when it does, and serves the right caller."""

from __future__ import annotations

import json
from dataclasses import replace
from datetime import timedelta
from urllib.parse import parse_qsl, urlencode

import pytest

from bench.worst_requests.listeners import send_request
from codemojex.local.telegram.init_data import sign
from codemojex.miniapp import auth
from codemojex.play.actions import runner
from codemojex.play.people import access
from codemojex.play.people.pseudonyms import hash_id
from codemojex.play.rooms import group_links
from codemojex.store.deployment import set_maintenance
from codemojex.testing.miniapp import ApiError
from tests.flows.steps import change_gate
from tests.miniapp.scenes import Request, assert_served, error_of, every_route, requests, scene
from tests.miniapp.stored import nothing_changes
from tests.support.wording import message_text

pytestmark = [pytest.mark.slow, pytest.mark.game(secret=None, dice=7, usual="")]

NOT_YOURS = {(403, "not_your_game"), (404, "no_such_game")}
NOT_A_MEMBER = {(403, "not_a_member")}
NO_GROUP = {(404, "no_such_group")}


def init_data(game, player, start_param=None, *, token=None, age=timedelta()):
    signed_at = (game.clock() - age).timestamp()
    user = {"id": player.id, "first_name": player.name}
    return sign(token or game.telegram.token, user, auth_date=signed_at, start_param=start_param)


def client_of(game, player, start_param=None):
    return game.miniapps.client(player.id, init_data(game, player, start_param))


async def assert_refused(request, client, expected, case=""):
    response = await request.send(client)
    assert error_of(response) in expected, f"{request} {case}: {response.body.decode()}"
    assert response.data.keys() == {"error"}
    assert response.data["error"]["message"]


def bad_credentials(game, player):
    """Map the name of each way to get initData wrong to that initData and the reason for refusing it."""
    valid = dict(parse_qsl(init_data(game, player)))
    expired = init_data(game, player, age=auth.INIT_DATA_LIFETIME + timedelta(seconds=2))
    bot_id, _, key = game.telegram.token.partition(":")
    other_user = json.dumps({"id": player.id + 1, "first_name": "Bo"})
    invalid = {
        "another user": urlencode(valid | {"user": other_user}),
        "a second user": urlencode([*valid.items(), ("user", other_user)]),
        "an added start_param": urlencode(valid | {"start_param": "daily"}),
        "a renewed date": urlencode(dict(parse_qsl(expired)) | {"auth_date": valid["auth_date"]}),
        "another hash": urlencode(valid | {"hash": valid["hash"][::-1]}),
        "an empty hash": urlencode(valid | {"hash": ""}),
        "no hash": urlencode({name: value for name, value in valid.items() if name != "hash"}),
        "no user": sign(game.telegram.token, None, auth_date=game.clock.unix()),
        "a future date": init_data(game, player, age=timedelta(days=-1)),
        "another bot": init_data(game, player, token=f"{int(bot_id) + 1}:{key}"),
        "a revoked token": init_data(game, player, token=f"{bot_id}:{key[::-1]}"),
    }
    named = {name: (data, "auth_invalid") for name, data in invalid.items()}
    return named | {"missing": (None, "auth_missing"), "expired": (expired, "auth_expired")}


async def test_every_route_refuses_missing_altered_expired_and_foreign_init_data(game):
    ada, all_requests = await every_route(game)

    for request in all_requests:
        async with nothing_changes(game):
            for case, (data, reason) in bad_credentials(game, ada).items():
                await assert_refused(request, game.miniapps.client(ada.id, data), {(401, reason)}, case)
        await assert_served(game, request, client_of(game, ada))


async def test_every_route_refuses_a_banned_player_and_everyone_during_maintenance(game):
    ada, all_requests = await every_route(game)
    client, mark = client_of(game, ada), hash_id(ada.id, game.app.settings.token().encode())
    gates = {
        (403, "banned"): (
            lambda tx, now: access.ban(tx, ada.id, mark, now),
            lambda tx, _: access.unban(tx, ada.id, mark),
        ),
        (503, "under_maintenance"): (set_maintenance, lambda tx, _: set_maintenance(tx, None)),
    }

    for error, (close, reopen) in gates.items():
        app = await ada.open_app()
        await change_gate(game, close)
        assert app.disconnected == error[1]
        async with nothing_changes(game):
            for request in all_requests:
                await assert_refused(request, client, {error})
        await change_gate(game, reopen)

    for request in all_requests:
        await assert_served(game, request, client)


async def assert_only_ada_is_served(game, playing, outsiders):
    """Send each request about Ada's game as each outsider, then as her. ``outsiders``: name -> (client, errors)."""
    kind = playing.app.board.kind
    for request in filter(lambda each: each.names_game, requests(playing.app)):
        rematch = request.template.endswith("rematch")  # the only route that her challenger may use too
        async with nothing_changes(game):
            for case, (client, expected) in outsiders.items():
                if not (rematch and kind == "challenge" and client is playing.other.client):
                    await assert_refused(request, client, expected, case)
        if rematch and kind != "challenge":
            await assert_refused(request, playing.app.client, {(404, "no_such_challenge")})
        else:
            await assert_served(game, request, playing.app.client)
    assert playing.app.board.ending.reason == "gave_up"


@pytest.mark.parametrize("kind", ["solo", "challenge"])
async def test_every_game_route_refuses_another_players_game(game, kind):
    playing = await scene(game, kind)
    group = await game.group("Fruit", "Ada", "Cy")
    await group.cy.says("/new")

    outsiders = {
        "Bo, her challenger if she has one": playing.other.client,
        "an unknown user": client_of(game, await game.person("Di")),
        "a member of her group": (await group.cy.open_app()).client,
    }
    await assert_only_ada_is_served(
        game, playing, {name: (each, NOT_YOURS) for name, each in outsiders.items()}
    )


async def test_every_game_route_refuses_players_who_are_not_in_the_room(game):
    playing = await scene(game, "room")
    bo, cy, di, ed = [await game.person(name) for name in ("Bo", "Cy", "Di", "Ed")]
    removed, left, elsewhere = (
        await cy.open_app(playing.link),
        await di.open_app(playing.link),
        await ed.open_app(),
    )
    await elsewhere.invite()
    await left.guess(left.secret[::-1])

    await left.leave_room()
    await bo.says(f"/invite out {cy.id}")

    assert [app.disconnected for app in (removed, left)] == ["not_your_game"] * 2
    # Di has guessed, so the game becomes part of her history when it ends. Until then she has no access.
    async with nothing_changes(game):
        for request in filter(lambda each: each.names_game, requests(playing.app)):
            await assert_refused(request, left.client, NOT_YOURS)
    await assert_refused(
        Request("POST", "api/rooms/{code}/members", values={"code": playing.link.partition("=r_")[2]}),
        removed.client,
        {(404, "no_such_room")},
    )
    outsiders = {"removed": removed, "in another room": elsewhere}
    await assert_only_ada_is_served(
        game, playing, {name: (app.client, NOT_YOURS) for name, app in outsiders.items()}
    )


async def test_a_group_link_serves_only_current_members_of_that_group(game):
    playing = await scene(game, "group")
    group, start_param = playing.group, playing.link.partition("startapp=")[2]
    other = await game.group("Nuts", "Ed")
    await other.ed.says("/new")
    left, kicked = await group.joins("Cy"), await group.joins("Di")
    were_in = [await left.open_app(), await kicked.open_app()]
    wrong_key = "g_" + group_links.make_token(b"1:another bot", group.id)

    group.group.leave(left.person)
    group.group.leave(kicked.person, by=group.group.owner)
    await game.pass_time(minutes=2)  # membership is cached

    assert [app.disconnected for app in were_in] == ["not_a_member"] * 2
    by_link = {
        "never joined": (client_of(game, other.ed, start_param), NOT_A_MEMBER),
        "unknown to Telegram": (client_of(game, await game.person("Flo"), start_param), NOT_A_MEMBER),
        "left": (were_in[0].client, NOT_A_MEMBER),
        "kicked": (were_in[1].client, NOT_A_MEMBER),
        "a made-up token": (client_of(game, playing.ada, "g_" + "A" * 40), NO_GROUP),
        "another bot's token": (client_of(game, playing.ada, wrong_key), NO_GROUP),
    }
    start, session = Request("POST", "api/games", {"group": True}), Request("GET", "api/session")
    async with nothing_changes(game):
        for case, (client, expected) in by_link.items():
            await assert_refused(session, client, expected, case)
            await assert_refused(start, client, expected, case)
    for request in (session, start):
        await assert_served(game, request, playing.app.client)
    by_id = {
        "another group's token": ((await other.ed.open_app()).client, NOT_YOURS),
        "no token": (client_of(game, other.ed), NOT_YOURS),
        "a member without a token": (client_of(game, group.bo), NOT_YOURS),
    }
    await assert_only_ada_is_served(game, playing, by_link | by_id)


BAD_BODIES = {
    "truncated JSON": (b'{"symbols": [', 400),
    "invalid UTF-8": (b'{"level": "\xff"}', 400),
    "an array": (b"[]", 400),
    "deep nesting": (b"[" * 2000 + b"]" * 2000, 400),
    "an unknown field": (b'{"player_id": 1}', 400),
    "oversized": (b'{"level": "%s"}' % (b"x" * 20_000), 413),
}
BAD_VALUES = (7, -1.5, {"a": 1}, [[]], [7], "\0", "\ud800", ["\0"], ["\ud800"] * 5, "../" * 300, ["x"] * 200)
BAD_NUMBERS = ("0", "-1", "1.5", "one", "%D9%A1", "1%00", str(2**63), "9" * 5000)
BAD_CODES = ("%00", "%ED%A0%80", "%27%20OR%201=1", "x" * 5000)


def malformed(request):
    """Yield the name, the request and the acceptable statuses for each way to break ``request``."""
    if request.body is not None:
        for name, (body, status) in BAD_BODIES.items():
            yield name, replace(request, body=body), {status}
        for name in request.body:
            for value in BAD_VALUES:
                yield f"{name}={value!r:.40}", replace(request, body=request.body | {name: value}), {400, 422}
    elif request.method != "GET":
        yield "oversized", replace(request, body=BAD_BODIES["oversized"][0]), {413}
    for name, values, statuses in (
        ("id", BAD_NUMBERS, {400}),
        ("number", BAD_NUMBERS, {400}),
        ("code", BAD_CODES, {400, 404}),
    ):
        for value in values if f"{{{name}}}" in request.template else ():
            yield f"{name}={value:.40}", request.having(**{name: value}), statuses
    if request.names_game:
        yield "a game that does not exist", request.having(id=2**63 - 1), {403, 404}
    for name in request.headers:
        yield f"no {name}", replace(request, headers={}), {400}
        for value in ("short", "k" * 65, "not a token", "ключ-ключ"):
            yield f"{name}={value}", replace(request, headers={name: value}), {400}


async def test_every_route_refuses_malformed_and_oversized_input_with_a_reason(game):
    ada, all_requests = await every_route(game)
    client = client_of(game, ada)
    oversized = game.miniapps.client(ada.id, init_data(game, ada) + "&x=" + "x" * auth.MAX_BYTES)

    for request in all_requests:
        async with nothing_changes(game):
            await assert_refused(request, oversized, {(431, "headers_too_large")})
            for case, broken, statuses in malformed(request):
                response = await broken.send(client)
                status, reason = error_of(response)
                assert status in statuses, f"{request} with {case}: {status} {response.body.decode():.300}"
                assert reason
        await assert_served(game, request, client)


@pytest.mark.game(guesses_per_second=0.01)
async def test_the_app_and_the_chat_share_the_limit_on_guesses(game):
    playing = await scene(game, "solo")
    ada, app, code = playing.ada, playing.app, playing.app.secret
    turned = [code[n:] + code[:n] for n in range(1, 5)]
    started_at = game.clock().replace(microsecond=0)  # Telegram dates messages in whole seconds
    await ada.guesses(*turned[:2])
    await app.guess(turned[2])

    with pytest.raises(ApiError, match="429 too_fast") as refused:
        await app.guess(turned[3])
    refilled_s = (game.clock() - started_at).total_seconds()
    await ada.guesses(turned[3])

    assert len(app.board.guesses) == 3
    assert 100 - refilled_s <= refused.value.retry_after_s <= 100
    await game.pass_time(seconds=100)
    await app.guess(turned[3])
    assert len(app.board.guesses) == 4


@pytest.mark.game(acts_per_second=0.01)
async def test_app_and_chat_share_the_rate_limit_on_join_code_attempts(game):
    ada, bo = await game.person("Ada"), await game.person("Bo")
    host, client = await bo.open_app(), client_of(game, ada)
    await host.invite()
    join = Request("POST", "api/rooms/{code}/members", values={"code": host.room.code})
    await ada.says("/join AAAAAA", "/join BBBBBB", "/join CCCCCC")
    await assert_refused(join.having(code="DDDDDD"), client, {(404, "no_such_room")})
    accept = Request("POST", "api/challenges/{code}", values={"code": "EEEEEE"})
    await assert_refused(accept, client, {(404, "no_such_challenge")})

    await assert_refused(join, client, {(429, "too_much")})
    refused = await join.send(client)
    wait_s = int(refused.headers["Retry-After"])
    assert message_text("api-too-much", n=wait_s) in refused.data["error"]["message"]
    await ada.says(f"/join {host.room.code}")

    assert len(host.room.members) == 1
    await game.pass_time(seconds=wait_s - 100)
    await assert_refused(join, client, {(429, "too_much")})
    await game.pass_time(seconds=100)
    await assert_served(game, join, client)
    assert len(host.room.members) == 2


@pytest.mark.game(acts_per_second=0.01, guesses_per_second=0.01)
async def test_every_route_that_writes_is_rate_limited(game):
    ada, all_requests = await every_route(game)
    client = client_of(game, ada)

    for request in filter(lambda each: each.method != "GET", all_requests):
        for _ in range(100):
            if (response := await request.send(client)).status == 429:
                break
        assert response.status == 429, request
        assert int(response.headers["Retry-After"]) > 0


async def status_without_a_body(api, player):
    """Announce a body that never comes. A server that waits for it answers 408."""
    head = f"POST /api/games HTTP/1.1\r\nHost: x\r\nAuthorization: tma {api.init_data(player)}\r\n"
    return await send_request(api.port, f"{head}Content-Length: 10\r\n\r\n".encode())


async def test_a_banned_player_is_refused_before_the_body_is_read(game, api, monkeypatch):
    monkeypatch.setattr(runner, "GATE_MAX_AGE_S", 3_600)
    ada = await game.person("Ada")
    mark = hash_id(ada.id, game.app.settings.token().encode())
    await game.app.store.transact(lambda tx: access.ban(tx, ada.id, mark, game.clock()))
    await api.server.services.runner.load_gate()

    assert await status_without_a_body(api, ada) == 403


@pytest.mark.game(acts_per_second=0.001, guesses_per_second=0.001)
async def test_malformed_requests_count_against_a_limit_that_is_checked_before_the_body_is_read(game, api):
    ada, bob = await game.person("Ada"), await game.person("Bob")

    statuses = [(await api.request(ada, "POST", "api/games", data=b"text")).status for _ in range(200)]

    assert set(statuses[:100]) == {415}
    assert statuses[-1] == await status_without_a_body(api, ada) == 429
    assert (await api.request(bob, "POST", "api/games")).status == 200


@pytest.mark.game(acts_per_second=0.001, guesses_per_second=0.001)
@pytest.mark.parametrize(
    ("method", "path", "status"), [("GET", "api/nothing", 404), ("PUT", "api/games", 405)]
)
async def test_requests_without_a_route_count_against_the_same_limit(game, api, method, path, status):
    ada = await game.person("Ada")

    statuses = [(await api.request(ada, method, path)).status for _ in range(200)]

    assert set(statuses[:100]) == {status}
    assert statuses[-1] == (await api.request(ada, "POST", "api/games")).status == 429
    assert api.server.stats.responses["POST api/games", 429] == 1
