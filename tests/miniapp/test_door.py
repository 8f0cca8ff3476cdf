"""A full server refuses newcomers at the door, and keeps serving the players who are inside."""

from __future__ import annotations

import asyncio
import math
from itertools import count

import pytest

from codemojex.concurrency.loop_delay import LoopDelay
from codemojex.miniapp import door
from codemojex.miniapp.door import Door
from codemojex.miniapp.push.hub import Hub
from codemojex.play.actions.runner import Runner
from tests.support.statements import sent_by
from tests.support.waiting import until

TOO_LONG_S = door.MAX_WAIT_S * 2


class Scene:
    """A door whose clock, waiting time and free streams the test sets."""

    def __init__(self) -> None:
        self.now_s, self.waited_s = 0.0, 0.0
        self.streaming: set[int] = set()
        self.free_streams = 5_000
        self.door = Door(
            lambda: self.waited_s,
            lambda id: id in self.streaming,
            lambda: self.free_streams,
            lambda: self.now_s,
        )
        self._ids = count(1_000)

    def arrive(self, people: int, within_s: float = 0.0) -> int:
        """Send newcomers to the door at a steady rate, and return how many it admits."""
        admitted = 0
        for _ in range(people):
            self.now_s += within_s / people
            admitted += self.door.admit(next(self._ids))
        return admitted

    def fill(self) -> None:
        """Have one newcomer refused, and then let the backlog drain."""
        self.waited_s = TOO_LONG_S
        assert self.arrive(1) == 0
        self.waited_s = 0.0


@pytest.fixture
def scene() -> Scene:
    return Scene()


def test_any_crowd_is_admitted_until_requests_wait_too_long(scene):
    scene.waited_s = door.MAX_WAIT_S
    assert scene.arrive(3_000) == 3_000
    scene.waited_s = TOO_LONG_S
    assert scene.arrive(100, within_s=10) == 0
    assert (scene.door.admitted, scene.door.refused) == (3_000, 100)


def test_a_stream_is_reserved_for_each_newcomer_until_they_open_it_or_stay_away(scene):
    scene.free_streams = 3
    assert [scene.door.admit(id) for id in (1, 2, 3, 4, 1)] == [True, True, True, False, True]

    scene.door.release(2)  # their stream opens, and is closed again
    assert scene.arrive(5) == 1
    scene.now_s = door.RESERVE_S - 1
    assert scene.arrive(5) == 0
    scene.now_s = door.RESERVE_S
    assert scene.arrive(5) == 3


def test_a_player_is_a_newcomer_ten_minutes_after_they_were_last_served(scene):
    assert scene.door.admit(1)
    scene.door.remember(2)
    scene.waited_s = TOO_LONG_S
    scene.now_s = 599
    assert scene.door.admit(1)
    scene.now_s = 601
    assert [scene.door.admit(id) for id in (1, 2, 2)] == [True, False, False]

    scene.streaming.add(2)
    assert scene.door.admit(2)
    assert scene.door.admitted == 1


def test_the_door_forgets_the_least_recently_served_player_at_its_limit(scene, monkeypatch):
    monkeypatch.setattr(door, "MAX_REMEMBERED", 3)
    for id in (1, 2, 3, 1, 4):
        scene.door.remember(id)
    scene.waited_s = TOO_LONG_S
    assert [scene.door.admit(id) for id in (1, 2, 3, 4)] == [True, False, True, True]


@pytest.mark.parametrize("full_for_s", [0, 30])
def test_a_drained_backlog_does_not_let_the_waiting_crowd_in_at_once(scene, full_for_s):
    scene.arrive(1_000, within_s=10)
    scene.waited_s = TOO_LONG_S
    scene.arrive(100, within_s=full_for_s)
    scene.waited_s = 0.0
    assert scene.arrive(1_000) <= 25
    assert 50 < scene.arrive(1_000, within_s=1) < 100


def test_the_pace_falls_each_time_that_the_server_fills_up_but_never_to_zero(scene):
    scene.arrive(1_000, within_s=10)
    admitted = []
    for _ in range(60):
        scene.fill()
        admitted.append(scene.arrive(100, within_s=0.5))
    assert admitted[0] > admitted[5] > admitted[-1] > 0


@pytest.mark.parametrize("calm_s", [10, 1e6])
def test_the_pace_recovers_while_requests_do_not_wait(scene, calm_s):
    scene.fill()
    scene.arrive(100, within_s=calm_s)
    assert scene.arrive(300, within_s=1) == 300


def test_refusals_are_reported_until_a_quarter_of_an_hour_has_passed_without_one(scene):
    assert scene.door.recent_refusals() is None
    scene.fill()
    scene.now_s = 800
    scene.fill()
    scene.now_s = 1_600
    assert scene.door.recent_refusals() == (2, 800)
    scene.now_s = 1_701
    assert scene.door.recent_refusals() is None
    scene.fill()
    assert scene.door.recent_refusals() == (1, 0)


@pytest.mark.parametrize("backlog", [Runner, Hub, LoopDelay])
async def test_a_full_server_refuses_only_a_newcomers_session_and_runs_no_query(
    game, api, monkeypatch, backlog
):
    ada, bo, cy = [await game.person(name) for name in ("Ada", "Bo", "Cy")]
    await api.ok(ada, "GET", "api/session")
    await game.rest()
    monkeypatch.setattr(backlog, "waited_s", math.inf)

    with sent_by(game.app.store) as statements:
        replies = [await api.request(bo, "GET", "api/session") for _ in range(2)]
    assert [(each.error, each.headers["Retry-After"]) for each in replies] == [
        ((503, "server_full"), "5")
    ] * 2
    assert [each for each in statements if str(bo.id) in str(each[1])] == []

    await api.ok(ada, "GET", "api/session")
    await api.ok(cy, "POST", "api/daily")  # Cy's page was loaded from another process
    await api.ok(cy, "GET", "api/session")


async def test_a_player_is_served_for_as_long_as_their_stream_is_open(game, api, monkeypatch):
    ada, server_door = await game.person("Ada"), api.server.door
    monkeypatch.setattr(Runner, "waited_s", math.inf)
    headers = {"Authorization": f"tma {api.init_data(ada)}"}
    async with api.http.get(f"{api.url}api/events", headers=headers):
        server_door._served_at.clear()
        await api.ok(ada, "GET", "api/session")
        server_door._served_at.clear()
    await until(lambda: api.server.stats.streams == 0)
    await api.ok(ada, "GET", "api/session")


async def test_newcomers_wait_for_a_stream_and_leave_the_spare_ones_to_players(game, api, monkeypatch):
    ada, bo, cy = [await game.person(name) for name in ("Ada", "Bo", "Cy")]
    monkeypatch.setattr(door, "MAX_WAIT_S", math.inf)
    monkeypatch.setattr(door, "RESERVE_S", math.inf)
    monkeypatch.setattr("codemojex.miniapp.push.hub.SPARE_SHARE", 0.4)
    api.server.services.hub.capacity = 3

    def stream(person):
        return api.http.get(f"{api.url}api/events", headers={"Authorization": f"tma {api.init_data(person)}"})

    await api.ok(ada, "GET", "api/session")
    async with stream(ada):
        await api.ok(bo, "GET", "api/session")
        async with stream(bo):
            assert (await api.request(cy, "GET", "api/session")).error == (503, "server_full")
            async with stream(ada) as spare:
                assert spare.status == 200
        await until(lambda: api.server.stats.streams == 1)
        await api.ok(cy, "GET", "api/session")


async def test_api_requests_measure_the_delay_of_the_event_loop(game, api, monkeypatch):
    measured = asyncio.Event()
    monkeypatch.setattr(LoopDelay, "measure", lambda _: measured.set())
    await api.ok(await game.person("Ada"), "GET", "api/session")
    assert measured.is_set()
