"""``GET api/events``. The poll is off unless a test turns it on, so every event here comes from a wake-up."""

from __future__ import annotations

import asyncio
import contextlib
import math
import socket
from collections.abc import AsyncIterator, Callable
from datetime import timedelta
from typing import Any

import pytest
from sqlalchemy import delete, update

from codemojex.local.miniapp_client import ApiError, MiniAppClient, StreamEvent
from codemojex.miniapp import auth, groups
from codemojex.miniapp.push import hub, reads
from codemojex.miniapp.push import stream as stream_state
from codemojex.miniapp.push.limits import MAX_STREAMS_PER_PLAYER
from codemojex.miniapp.routes import events
from codemojex.play.people import access
from codemojex.play.rooms import group_links
from codemojex.store import changes, schema
from codemojex.store.deployment import set_maintenance
from codemojex.store.errors import StoreDown
from codemojex.testing.participants import Participant
from tests.miniapp.raw import Api
from tests.support.waiting import WITHIN_S, until

SECRET, MISS, OTHER_MISS = "🍎🍌🍇🍓", "🍌🍎🍇🍒", "🍒🍎🍇🍌"
pytestmark = [pytest.mark.slow, pytest.mark.game(secret=SECRET)]


@pytest.fixture(autouse=True)
def no_poll(monkeypatch):
    monkeypatch.setattr(hub, "POLL_INTERVAL_S", math.inf)
    monkeypatch.setattr(hub, "_TICK_INTERVAL_S", 0.01)


class Screen:
    """One open stream."""

    def __init__(self, events: AsyncIterator[StreamEvent]) -> None:
        self._events = events

    async def next(self) -> tuple[str, Any] | None:
        async with asyncio.timeout(WITHIN_S):
            event = await anext(self._events, None)
        return event and (event.name, event.data)

    async def shows(self, name: str, condition: Callable[[Any], object] = lambda _: True) -> Any:
        """Return the data of the next event with this name that meets the condition."""
        while (event := await self.next()) is not None:
            if event[0] == name and condition(event[1]):
                return event[1]
        raise AssertionError("the stream has ended")

    async def ends_with(self) -> str:
        reason = (await self.shows("error"))["reason"]
        assert await self.next() is None
        return reason


@pytest.fixture
async def watch(api: Api):
    """Return a function that opens a stream, and skips its first snapshots."""
    async with contextlib.AsyncExitStack() as stack:

        async def watch(
            who: Participant, game_id: int | None = None, start_param: str | None = None
        ) -> Screen:
            opened = client(api, who, start_param).stream(game_id)
            screen = Screen(await stack.enter_async_context(opened))
            await screen.shows("room")
            return screen

        yield watch


def client(api: Api, who: Participant, start_param: str | None = None) -> MiniAppClient:
    return MiniAppClient(api.http, api.url, api.init_data(who, start_param), retry_s=0)


def group_link(game, group) -> str:
    return "g_" + group_links.make_token(game.telegram.token.encode(), group.id)


async def start(api: Api, who: Participant, path: str = "api/games") -> int:
    return (await api.ok(who, "POST", path))["game"]["id"]


def scored(count: int) -> Callable[[Any], bool]:
    return lambda game: sum(not guess["pending"] for guess in game["guesses"]) == count


async def streams_drop_to(api: Api, count: int) -> None:
    async def dropped() -> bool:
        return api.server.stats.streams == count

    await until(dropped, f"{count} streams are open", within_s=10)


async def test_stream_sends_the_current_state_and_then_changes_from_the_app_and_the_chat(game, api):
    ada = await game.person("Ada")
    game_id = await start(api, ada)
    async with client(api, ada).stream(game_id) as stream:
        screen = Screen(stream)
        assert await screen.next() == ("game", (await api.ok(ada, "GET", f"api/games/{game_id}"))["game"])
        assert await screen.next() == ("room", None)

        api.server.services.hub.wake_all()  # nothing has changed, so nothing is sent
        receipt = await client(api, ada).guess(game_id, MISS)
        name, shown = await screen.next()
        assert (name, [guess["id"] for guess in shown["guesses"]]) == ("game", [receipt["id"]])

        await ada.guesses(OTHER_MISS)
        await screen.shows("game", scored(2))
        await ada.says("/hint")
        await screen.shows("game", lambda game: game["hints"])
        await ada.guesses(SECRET)
        assert (await screen.shows("game", lambda game: game["ending"]))["ending"]["won"]

    await streams_drop_to(api, 0)
    assert not api.server.services.hub._by_topic


async def test_room_stream_reports_joins_game_starts_progress_timeouts_and_departures(game, api, watch):
    ada, bo = await game.person("Ada"), await game.person("Bo")
    lobby = await watch(ada)
    code = (await api.ok(ada, "PUT", "api/room"))["room"]["code"]
    await lobby.shows("room", lambda room: room["code"] == code)

    await bo.says(f"/join {code}")
    await lobby.shows("room", lambda room: len(room["members"]) == 2)
    await bo.says("/new")
    board = await watch(ada, (await lobby.shows("room", lambda room: room["game_id"]))["game_id"])
    await bo.guesses(MISS)
    await board.shows("game", lambda game: any(player["guesses"] for player in game["players"]))

    await game.pass_time(hours=2)
    assert (await board.shows("game", lambda game: game["ending"]))["ending"]["reason"] == "clock"
    await lobby.shows("room", lambda room: room["game_id"] is None)
    await bo.says("/leave")
    await lobby.shows("room", lambda room: len(room["members"]) == 1)
    await ada.says("/leave")
    await lobby.shows("room", lambda room: room is None)


async def test_a_daily_guess_or_hint_wakes_only_its_player(game, api, watch):
    ada, topics = await game.person("Ada"), set()
    game_id = await start(api, ada, "api/daily")
    screen = await watch(ada, game_id)
    game.app.store.listeners.append(topics.update)

    await api.ok(ada, "PUT", f"api/games/{game_id}/hints/1")
    await client(api, ada).guess(game_id, (await game.played())[0].secret)

    assert (await screen.shows("game", lambda game: game["ending"]))["ending"]["won"]
    assert topics == {changes.player(ada.id)}


async def test_large_audience_is_refreshed_in_the_background_but_the_guesser_immediately(
    game, api, watch, monkeypatch
):
    club = await game.group("Club", "Ada", "Bo")
    await club.ada.says("/new")
    link, game_id = group_link(game, club), (await game.played())[0].id
    guesser, spectator = await watch(club.ada, game_id, link), await watch(club.bo, game_id, link)
    monkeypatch.setattr(hub, "MAX_URGENT_STREAMS", 1)
    monkeypatch.setattr(stream_state, "BACKGROUND_GAP_S", 3_600)
    before = api.server.stats.events

    for count, guess in enumerate((MISS, OTHER_MISS), 1):
        await client(api, club.ada, link).guess(game_id, guess)
        await guesser.shows("game", scored(count))
    assert api.server.stats.events == before + 2

    api.server.services.hub.wake([changes.player(club.bo.id)])
    assert len((await spectator.shows("game"))["feed"]) == 2


async def test_a_score_lost_in_a_crash_is_recomputed_identically(game, api, watch):
    """The worker does not wait for the disk, so a player may see a score that a power failure then undoes."""
    ada = await game.person("Ada")
    game_id = await start(api, ada, "api/daily")
    screen, secret = await watch(ada, game_id), (await game.played())[0].secret
    for guess in (secret[::-1], secret):
        await client(api, ada).guess(game_id, guess)
    shown = await screen.shows("game", lambda game: game["ending"])
    await game.rest()

    def undo_scoring(tx):
        for table in (schema.days, schema.tallies, schema.points, schema.notices):
            tx.execute(delete(table))
        unscored = dict.fromkeys(("points", "exact", "misplaced", "scored_at", "enqueued_at", "told_at"))
        tx.execute(update(schema.guesses).values(unscored))

    await game.app.store.transact(undo_scoring)
    with pytest.raises(ApiError):  # knowing the code earns no further guess
        await client(api, ada).guess(game_id, secret[1:] + secret[0])
    game.clock.forward(timedelta(seconds=game.app.settings.sweep_after_seconds + 1))
    await game.sweep()

    assert (await api.ok(ada, "GET", f"api/games/{game_id}"))["game"] == shown


async def test_polling_recovers_from_lost_wakeups_and_outages(game, api, watch, monkeypatch):
    ada = await game.person("Ada")
    game_id = await start(api, ada)
    screen, failed = await watch(ada, game_id), asyncio.Event()

    def unavailable(*_, **__):
        failed.set()
        raise StoreDown("the database is restarting")

    with monkeypatch.context() as patch:
        patch.setattr(reads, "snapshots", unavailable)
        await ada.guesses(MISS)
        await failed.wait()
        with pytest.raises(ApiError, match="503 unavailable"):
            await watch(ada, game_id)
    monkeypatch.setattr(hub, "POLL_INTERVAL_S", 0)
    await screen.shows("game", scored(1))

    game.app.store.listeners.clear()
    await ada.guesses(OTHER_MISS)
    await screen.shows("game", scored(2))
    await ada.says("/invite")
    await screen.shows("room", lambda room: room is not None)


async def test_a_stream_ends_when_its_player_loses_access(game, api, watch, monkeypatch):
    club = await game.group("Club", "Ada")
    ada, bo, cy = [await game.person(name) for name in ("Ada", "Bo", "Cy")]
    runner, store = api.server.services.runner, game.app.store
    await club.ada.says("/new")
    await start(api, bo)
    member = await watch(ada, None, group_link(game, club))
    forgotten, banned, private = await watch(bo), await watch(cy), await watch(ada)

    await bo.says("/privacy forget yes")
    assert await forgotten.ends_with() == "forgotten"

    monkeypatch.setattr(hub, "POLL_INTERVAL_S", 0)
    await store.transact(lambda tx: access.ban(tx, cy.id, runner.rules.hash_id(cy.id), game.clock()))
    await runner.load_gate()
    assert await banned.ends_with() == "banned"

    club.group.leave(ada.person)
    game.clock.forward(groups.MEMBER_TTL)
    await ada.says("/invite")  # membership is checked before each event or ping
    assert await member.ends_with() == "not_a_member"

    game.clock.forward(auth.INIT_DATA_LIFETIME)
    assert await private.ends_with() == "auth_expired"

    await game.sweep()
    anyone = await watch(ada)
    await store.transact(lambda tx: set_maintenance(tx, game.clock()))
    await runner.load_gate()
    assert await anyone.ends_with() == "under_maintenance"


async def test_streams_are_limited_for_each_player_and_for_the_process(game, api, watch, monkeypatch):
    ada, bo, hub_ = await game.person("Ada"), await game.person("Bo"), api.server.services.hub
    oldest, *_ = [await watch(ada) for _ in range(MAX_STREAMS_PER_PLAYER)]

    refused = await api.request(ada, "GET", "api/events")
    assert (refused.error, refused.headers["Retry-After"]) == ((429, "too_many_streams"), "5")

    monkeypatch.setattr(hub, "REPLACEABLE_AFTER_S", 0)
    newest = await watch(ada)
    assert await oldest.next() is None
    await streams_drop_to(api, MAX_STREAMS_PER_PLAYER)

    hub_.capacity = MAX_STREAMS_PER_PLAYER
    assert (await api.request(bo, "GET", "api/events")).error == (503, "server_full")
    assert (await api.request(bo, "GET", "api/events?game=x")).error == (400, "bad_request")

    hub_.stop()
    assert await newest.next() is None
    assert (await api.request(bo, "GET", "api/events")).error == (503, "unavailable")


async def test_an_idle_stream_is_pinged_and_proxies_are_asked_not_to_buffer(game, api, monkeypatch):
    monkeypatch.setattr(events, "PING_INTERVAL_S", 0.01)
    headers = {"Authorization": f"tma {api.init_data(await game.person('Ada'))}"}

    async with api.http.get(f"{api.url}api/events", headers=headers) as response:
        assert await response.content.readuntil(b"\n\n") == b"event: room\ndata: null\n\n"
        assert await response.content.readuntil(b"\n\n") == b": ping\n\n"
        assert response.content_type == "text/event-stream"
        assert response.headers["Cache-Control"] == "no-store, no-transform"
        assert response.headers["X-Accel-Buffering"] == "no"


async def test_a_client_that_stops_reading_is_disconnected_without_delaying_others(
    game, api, watch, monkeypatch
):
    ada = await game.person("Ada")
    game_id = await start(api, ada)
    screen, stats = await watch(ada, game_id), api.server.stats
    write, stalled = events._write, asyncio.Event()

    async def fill_buffers(response, data):
        monkeypatch.setattr(events, "_write", write)
        writing = asyncio.ensure_future(response.write(b":" * 2**24))
        stalled.set()
        await give_up.wait()
        assert not writing.done()
        writing.cancel()
        monkeypatch.setattr(events, "WRITE_TIMEOUT_S", 0.01)
        await write(response, b":" * 2**17)

    give_up = asyncio.Event()
    monkeypatch.setattr(events, "_write", fill_buffers)
    with socket.create_connection((api.host, api.port)) as deaf:
        request = (
            f"GET /api/events?game={game_id} HTTP/1.1\r\nHost: x\r\nAuthorization: tma {api.init_data(ada)}"
        )
        deaf.sendall(f"{request}\r\n\r\n".encode())
        await stalled.wait()
        before = stats.events

        await client(api, ada).guess(game_id, MISS)
        await screen.shows("game", scored(1))
        assert stats.events == before + 1  # nothing was read or queued for the stalled client

        give_up.set()
        await streams_drop_to(api, 1)
