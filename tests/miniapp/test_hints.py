"""A hint's search runs outside any transaction, so a crowd's hints hold up no other request."""

from __future__ import annotations

import asyncio
import math
import threading

import pytest

from codemojex.game.admission import RateLimit
from codemojex.play.aids import hints
from codemojex.play.context.rate_limits import RateLimitKind
from tests.support.waiting import until


class Searches:
    """Replaces the search with one that chooses the second position, once the test lets it finish."""

    def __init__(self) -> None:
        self.count, self.may_finish = 0, threading.Event()

    def __call__(self, *_: object) -> int:
        self.count += 1
        assert self.may_finish.wait(60)
        return 2


@pytest.fixture
def searches(monkeypatch):
    monkeypatch.setattr(hints, "choose_position", searches := Searches())
    monkeypatch.setattr("codemojex.miniapp.server.TIMEOUT_S", 60)
    monkeypatch.setattr("codemojex.miniapp.door.MAX_WAIT_S", math.inf)
    yield searches
    searches.may_finish.set()


async def _open_daily(api, person):
    return f"api/games/{(await api.ok(person, 'POST', 'api/daily'))['game']['id']}"


async def test_the_players_can_write_while_their_hints_are_searched(game, api, searches):
    people = [await game.person(f"Player {number}") for number in range(5)]
    [path] = set(await asyncio.gather(*(_open_daily(api, person) for person in people)))
    taken = asyncio.gather(*(api.ok(person, "PUT", f"{path}/hints/1") for person in people))
    await until(lambda: searches.count)

    async with asyncio.timeout(20):
        for person in people:
            assert (await api.request(person, "PUT", f"{path}/notes", {})).status == 204
            await api.ok(person, "PUT", "api/reminder", {"enabled": True})
    assert searches.count == 1, "the searches take turns in one thread"
    searches.may_finish.set()

    assert [each["game"]["hint_positions"] for each in await taken] == [[2]] * 5
    assert searches.count == 5


async def test_only_a_players_next_hint_is_searched(game, api, searches):
    searches.may_finish.set()
    path = await _open_daily(api, ada := await game.person("Ada"))

    statuses = [(await api.request(ada, "PUT", f"{path}/hints/{n}")).status for n in (2, 1, 1, 3)]

    assert [status == 200 for status in statuses] == [False, True, True, False]
    assert searches.count == 1


async def test_a_search_counts_once_against_the_limit_on_hints(game, api, searches, monkeypatch):
    searches.may_finish.set()
    path = await _open_daily(api, ada := await game.person("Ada"))
    monkeypatch.setitem(api.server.services.runner._limiter._rates, RateLimitKind.HINT, RateLimit(1e-6, 1))

    statuses = [(await api.request(ada, "PUT", f"{path}/hints/{n}")).status for n in (1, 1, 2)]

    assert (statuses, searches.count) == ([200, 200, 429], 1)


async def test_a_hint_avoids_a_spot_that_is_locked_in_the_app_or_pinned_in_chat(game, api):
    ada, bo = await game.person("Ada"), await game.person("Bo")
    await bo.says("/new first", "/pin 1 🍎", "/hint")
    app = await ada.open_app()
    await app.new_game("first")
    await app.note(locked=["🍎", None, None, None])
    await app.hint()

    for player, played in ((ada, app.played), (bo, bo.chat.played)):
        assert (await api.ok(player, "GET", f"api/games/{played.id}"))["game"]["hint_positions"] == [2]
