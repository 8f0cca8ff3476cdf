"""The whole game on a system clock that jumps. Telegram's clock, ``game.clock``, stays correct."""

from __future__ import annotations

import re
from collections.abc import AsyncIterator
from dataclasses import replace
from datetime import timedelta
from functools import partial
from unittest.mock import AsyncMock

import pytest

from codemojex.process import bot
from codemojex.store.clock import SharedClock
from codemojex.testing import setup
from codemojex.testing.game import Game
from codemojex.testing.setup import Servers, Setup, running_game
from tests.play.makers import FAR, NEAR, SECRET
from tests.support.system_clock import SystemClock
from tests.support.timers import NEVER_S

HOUR = timedelta(hours=1)
LEAP = timedelta(days=400)


@pytest.fixture
async def system(own_database_url: str, monkeypatch: pytest.MonkeyPatch) -> SystemClock:
    return await SystemClock.install(own_database_url, monkeypatch)


@pytest.fixture
def deploy(system, own_database_url, codemojex_queue, queue, tmp_path, monkeypatch):
    """Starts a game that reads the time as a deployment does, with rate limits and retention."""
    overrides = setup._overrides
    monkeypatch.setattr(setup, "_overrides", lambda *args: replace(overrides(*args), clock=None))
    # The tests decide when the bot reads the system clock, and when it sweeps.
    monkeypatch.setattr(SharedClock, "run", lambda clock: clock._stop.wait())
    settings = {"games_kept_days": 90, "notices_kept_days": 14, "guesses_per_second": 1, "guesses_burst": 20}
    chosen = Setup(usual="hard classic", miniapp=True, settings=settings | {"sweep_seconds": NEVER_S})
    monkeypatch.setattr(bot, "check_owner", AsyncMock())  # each local Telegram has a new bot
    return partial(running_game, chosen, Servers(codemojex_queue, queue, own_database_url, tmp_path))


@pytest.fixture
async def game(deploy) -> AsyncIterator[Game]:
    async with deploy() as running:
        yield running


async def step(game: Game, system: SystemClock, by: timedelta) -> None:
    """Step the system clock, and let the bot notice it and sweep."""
    await system.step(by)
    await game.app.clock.sync()
    await game.sweep()


def logged(game: Game) -> list[str]:
    """Return the keys of the log events about jumps."""
    return re.findall(r"clock\.jump\w+", game.log.stream.getvalue())


@pytest.mark.thorough
async def test_a_group_keeps_playing_after_the_clock_steps_back(game, system):
    group = await game.group("Fruit", "Ada", "Bo")
    await group.ada.says("/new 15")
    await group.ada.guesses(NEAR)

    await step(game, system, -HOUR)
    await group.bo.guesses(SECRET)

    assert group.winner == "Bo"
    await game.ends_well()


async def test_the_app_opens_after_the_clock_steps_back(game, system):
    ada = await game.person("Ada")
    await ada.says("/new")

    await step(game, system, -HOUR)
    app = await ada.open_app()
    await app.guess(SECRET)

    assert app.board.ending.won


@pytest.mark.thorough
async def test_brief_forward_clock_jump_deletes_no_data_and_ends_no_game(game, system):
    ada, bo, cy = [await game.person(name) for name in ("Ada", "Bo", "Cy")]
    for _ in range(2):
        await ada.says("/new")
        await ada.guesses(SECRET)
    await bo.says("/daily")
    await cy.says("/new 15")
    before = await game.played()

    await step(game, system, LEAP)
    await cy.guesses(NEAR)
    await step(game, system, -LEAP)
    await cy.guesses(FAR)

    assert await game.played() == before
    assert [guess.points for guess in await game.guesses_of(before[-1])] == [560, 240]
    assert logged(game) == ["clock.jumped", "clock.jump_reverted"]
    await game.ends_well()


@pytest.mark.thorough
async def test_bot_that_restarts_during_a_clock_jump_ends_no_game(deploy, system):
    async with deploy() as game:
        await (await game.person("Ada")).says("/daily")
        await game.app.clock.sync()
    await system.step(LEAP)

    async with deploy() as game:
        await game.sweep()

        assert [played.closed_at for played in await game.played()] == [None]
        assert logged(game) == ["clock.jumped"]


async def test_message_date_confirms_a_real_clock_jump_before_the_message_is_handled(game, system):
    ada = await game.person("Ada")
    game.clock.forward(LEAP)
    await step(game, system, LEAP)

    await ada.says("/new 15")
    await game.sweep()

    [played] = await game.played()
    assert played.closed_at is None
    assert abs(played.opened_at - game.clock()) < HOUR
    assert logged(game) == ["clock.jumped", "clock.jump_accepted"]


async def test_opening_the_app_confirms_a_real_clock_jump(game, system):
    ada = await game.person("Ada")
    game.clock.forward(LEAP)
    await step(game, system, LEAP)

    await ada.open_app()

    assert logged(game) == ["clock.jumped", "clock.jump_accepted"]


async def test_a_group_keeps_playing_after_a_wrong_time_was_accepted_and_corrected(game, system):
    group = await game.group("Fruit", "Ada", "Bo")
    await step(game, system, LEAP)
    await system.elapse(HOUR)
    await game.app.clock.sync()
    await group.ada.says("/new 15")
    await group.ada.guesses(NEAR)

    await step(game, system, -LEAP - HOUR)
    await group.bo.guesses(FAR)
    await game.sweep()

    assert "Bo · 240/600" in await group.board()
    [played] = await game.played()
    assert played.closes_at < game.clock() + HOUR


@pytest.mark.thorough
async def test_a_cached_membership_expires_when_the_clock_is_corrected(game, system):
    group = await game.group("Fruit", "Ada", "Bo")
    await group.ada.says("/new 15")
    app = await group.bo.open_app()
    await step(game, system, HOUR)
    game.app.clock.confirm(system.now())
    await app.reload()
    lookups = membership_lookups(game)

    await step(game, system, -HOUR)
    game.app.clock.confirm(system.now())
    await app.reload()

    assert membership_lookups(game) > lookups


def membership_lookups(game: Game) -> int:
    return sum(request.method == "getChatMember" for request in game.telegram.requests)
