"""Launches from a group's board."""

from __future__ import annotations

import asyncio
import inspect
import json
from datetime import timedelta

import pytest
from telegram import ChatMemberRestricted

from codemojex.miniapp import groups
from codemojex.play.rooms import group_links

pytestmark = [pytest.mark.slow, pytest.mark.game(secret="🍎🍌🍇🍓")]

PERMISSIONS = [name for name in inspect.signature(ChatMemberRestricted).parameters if name.startswith("can_")]


def link(game, chat) -> str:
    return "g_" + group_links.make_token(game.telegram.token.encode(), chat.id, chat.thread)


def lookups(game) -> int:
    return sum(request.method == "getChatMember" for request in game.telegram.requests)


async def test_a_member_plays_the_game_of_the_linked_topic(game, api):
    group = await game.group("Club", "Ada", "Bo", forum=True)
    topic = await group.opens_topic("Games")
    await group.bo.says("/new")
    await topic.bo.says("/new", "🍌🍎🍇🍒")
    launch = {"start_param": link(game, topic)}
    session = await api.ok(group.ada, "GET", "api/session", **launch)
    assert (session["group"], session["launch"]["kind"]) == ({"title": "Club"}, "group")
    assert [(row["name"], row["symbols"]) for row in session["game"]["feed"]] == [("Bo", list("🍌🍎🍇🍒"))]

    path, key = f"api/games/{session['game']['id']}", {"Idempotency-Key": "12345678"}
    assert (await api.request(group.ada, "GET", path)).error == (403, "not_your_game")
    await api.ok(group.ada, "POST", f"{path}/guesses", {"symbols": list("🍎🍌🍇🍓")}, headers=key, **launch)
    await game.rest()
    assert (await api.ok(group.bo, "GET", path, **launch))["game"]["ending"]["winner"] == "Ada"
    shared = await api.ok(group.ada, "POST", f"{path}/share", **launch)
    assert shared["challenge"] is False
    assert (await group.ada.person.send_prepared(shared["prepared_id"])).text == shared["text"]
    assert (await api.ok(group.ada, "POST", "api/games", **launch))["game"]["kind"] == "solo"


async def test_where_only_admins_start_games_any_member_can_join_one(game, api):
    group = await game.group("Club", "Bo", admins=["Ada"])
    await group.ada.says("/settings start admins")
    request = {"body": {"group": True}, "start_param": link(game, group)}
    assert (await api.request(group.bo, "POST", "api/games", **request)).error == (403, "opened_by_admins")
    started = (await api.ok(group.ada, "POST", "api/games", **request))["game"]
    assert started["kind"] == "group"
    assert (await api.ok(group.bo, "POST", "api/games", **request))["game"]["id"] == started["id"]


async def test_membership_is_cached_until_it_expires(game, api):
    group, eve = await game.group("Club", "Ada"), await game.person("Eve")
    await group.ada.says("/new")

    async def statuses(who):
        requests = (api.request(who, "GET", "api/stats", start_param=link(game, group)) for _ in range(3))
        return {reply.status for reply in await asyncio.gather(*requests)}

    assert (await statuses(group.ada), await statuses(eve), lookups(game)) == ({200}, {403}, 2)
    group.group.leave(group.ada.person)
    group.group.join(eve.person)
    game.clock.forward(groups.REFUSAL_TTL)
    assert (await statuses(group.ada), await statuses(eve), lookups(game)) == ({200}, {200}, 3)
    game.clock.forward(groups.MEMBER_TTL)
    assert await statuses(group.ada) == {403}


async def test_only_a_current_unmuted_membership_is_accepted(game, api, monkeypatch):
    group = await game.group("Club", "Ada")
    await group.ada.says("/new")
    telegram = game.telegram
    monkeypatch.setattr(groups, "MEMBER_TTL", timedelta(0))
    monkeypatch.setattr(groups, "REFUSAL_TTL", timedelta(0))

    async def outcome(start_param=None):
        reply = await api.request(group.ada, "GET", "api/stats", start_param=start_param or link(game, group))
        return None if reply.status == 200 else reply.error

    restricted = {"status": "restricted", "until_date": 0, "is_member": True} | dict.fromkeys(
        PERMISSIONS, True
    )
    for member, expected in [
        (restricted, None),
        (restricted | {"can_send_messages": False}, (403, "muted")),
        (restricted | {"is_member": False}, (403, "not_a_member")),
        ({"status": "kicked", "until_date": 0}, (403, "not_a_member")),
        ({"status": "left"}, (403, "not_a_member")),
        ({"status": "a future status"}, (403, "not_a_member")),
    ]:
        user = {"id": group.ada.id, "first_name": "Ada", "is_bot": False}
        telegram.intercept(json.dumps({"ok": True, "result": member | {"user": user}}), "getChatMember")
        assert await outcome() == expected, member

    for status, description, expected in [
        (400, "Bad Request: chat not found", (404, "no_such_group")),
        (403, "Forbidden: bot was kicked from the supergroup chat", (404, "no_such_group")),
    ]:
        telegram.fail_next("getChatMember", status=status, description=description)
        assert await outcome() == expected, description

    assert await outcome("g_" + "A" * 40) == (404, "no_such_group")
    assert await outcome() is None
