"""The routes that add, list and remove friends. tests/flows/test_friends.py covers the rules behind them."""

from __future__ import annotations

import pytest

from codemojex.play.friends import friendships
from codemojex.play.people import access
from codemojex.play.people.pseudonyms import hash_id
from tests.flows.steps import change_gate
from tests.miniapp.scenes import friend_token_of, scene

pytestmark = pytest.mark.slow


async def daily_players(game, api, *names):
    players = [await game.person(name) for name in names]
    for player in players:
        await api.ok(player, "POST", "api/daily")
    return players


async def token_of(api, player, method="PUT"):
    return (await api.ok(player, method, "api/friend-link"))["link"].partition("=daily_")[2]


async def add(api, player, **body):
    response = await api.ok(player, "POST", "api/friends", body)
    return response["status"], response["name"]


async def sender_of(api, player, token):
    return (await api.ok(player, "GET", f"api/friend-links/{token}"))["name"]


async def friends_of(api, player, **options):
    """Return the keys of a player's friends, by name."""
    results = (await api.ok(player, "GET", "api/friends", **options))["friends"]["results"]
    return {row["name"]: row["key"] for row in results if not row["you"]}


async def test_a_link_adds_its_sender_and_either_friend_can_remove_the_other(game, api):
    ada, bo = await daily_players(game, api, "Ada", "Bo")
    token = await token_of(api, ada)
    assert (await sender_of(api, bo, token), await sender_of(api, ada, token)) == ("Ada", None)
    assert await friends_of(api, bo) == {}

    for _ in range(2):
        assert await add(api, bo, token=token) == ("friends", "Ada")

    assert await sender_of(api, bo, token) is None
    listing = await api.request(ada, "GET", "api/friends")
    assert str(bo.id) not in listing.body.decode()
    key = (await friends_of(api, ada))["Bo"]
    await api.ok(bo, "DELETE", f"api/friends/{key}")  # the key is Ada's, so it names nobody for Bo
    assert list(await friends_of(api, bo)) == ["Ada"]
    for _ in range(2):
        assert (await api.ok(ada, "DELETE", f"api/friends/{key}"))["friends"]["results"] == []
    assert await friends_of(api, bo) == {}
    assert await add(api, bo, token=token) == ("requested", "Ada")


async def test_a_request_to_a_rival_is_accepted_by_its_key(game, api):
    playing = await scene(game, "challenge")
    ada, bo = playing.ada, await game.person("Bo")
    await playing.app.guess(playing.app.secret)
    (stranger,) = await daily_players(game, api, "Cy")

    assert await add(api, stranger, game_id=playing.app.board.id) == ("unavailable", None)
    assert await add(api, ada, game_id=playing.app.board.id) == ("requested", "Bo")
    [request] = (await api.ok(bo, "GET", "api/friends"))["friends"]["received"]
    assert await add(api, stranger, key=request["key"]) == ("unavailable", None)
    assert await add(api, bo, key=request["key"]) == ("friends", "Ada")


async def test_a_replaced_link_and_a_full_list_add_nobody(game, api, monkeypatch):
    monkeypatch.setattr(friendships, "MAX_FRIENDS", 1)
    ada, bo, cy = await daily_players(game, api, "Ada", "Bo", "Cy")
    old_token, token = await token_of(api, ada), await token_of(api, ada, "POST")

    assert await add(api, bo, token=old_token) == await add(api, ada, token=token) == ("unavailable", None)
    assert await add(api, bo, token=token) == ("friends", "Ada")
    assert await add(api, cy, token=token) == ("other_list_full", "Ada")
    assert await add(api, bo, token=await token_of(api, cy)) == ("own_list_full", "Cy")


async def test_the_body_must_name_one_player_in_one_valid_way(game, api):
    [ada] = await daily_players(game, api, "Ada")
    invalid_bodies = [{}, {"token": None}, {"token": "A", "key": "a"}, {"key": "a", "game_id": 1}]
    invalid_bodies += [{name: text} for name in ("token", "key") for text in ("", "A" * 33, "A B", "A\n")]
    invalid_bodies += [{"game_id": value} for value in (0, 2**63, "1", True)]

    for body in invalid_bodies:
        assert (await api.request(ada, "POST", "api/friends", body)).error == (400, "bad_request"), body
    for body in ({"token": "A" * 32}, {"key": "a" * 32}, {"game_id": 2**63 - 1}):
        assert await add(api, ada, **body) == ("unavailable", None)


async def test_a_banned_friend_is_hidden_and_their_link_is_invalid(game, api):
    ada, bo, cy = await daily_players(game, api, "Ada", "Bo", "Cy")
    token, mark = await token_of(api, ada), hash_id(ada.id, game.app.settings.token().encode())
    await add(api, bo, token=token)

    await change_gate(game, lambda tx, now: access.ban(tx, ada.id, mark, now))

    assert b"Ada" not in (await api.request(bo, "GET", "api/friends")).body
    assert await sender_of(api, cy, token) is None
    assert await add(api, cy, token=token) == ("unavailable", None)
    await change_gate(game, lambda tx, _: access.unban(tx, ada.id, mark))
    assert list(await friends_of(api, ada)) == ["Bo"]


async def test_an_unregistered_caller_can_read_but_is_not_stored(game, api):
    [ada], eve = await daily_players(game, api, "Ada"), await game.person("Eve")
    token = await token_of(api, ada)

    assert (await sender_of(api, eve, token), await friends_of(api, eve)) == ("Ada", {})
    await api.ok(eve, "DELETE", "api/friends/none")
    for request in (
        ("POST", "api/friends", {"token": token}),
        ("PUT", "api/friend-link"),
        ("POST", "api/friend-link"),
    ):
        assert (await api.request(eve, *request)).error == (403, "forgotten")
    assert await game.mentions(eve.id) == []


async def test_a_group_launch_uses_the_players_own_friends(game, api):
    playing = await scene(game, "group")
    await playing.app.guess(playing.app.secret[::-1])
    message_count = len(playing.group.group.messages)

    body = {"token": await friend_token_of(playing.other)}
    assert (await playing.app.client.call("POST", "api/friends", body))["status"] == "friends"

    start_param = playing.link.partition("startapp=")[2]
    friends = await friends_of(api, playing.ada, start_param=start_param)
    assert friends == await friends_of(api, playing.ada)
    await playing.app.client.call("DELETE", f"api/friends/{friends['Bo']}")
    await game.rest()
    assert (await friends_of(api, playing.ada), len(playing.group.group.messages)) == ({}, message_count)
