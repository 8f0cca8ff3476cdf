"""The sweep runs by itself, and its ten-minute steps run before a flow's next action, never in the middle of it.

One of those steps erases the record of the menus sent to visitors, which changes what a button does.
"""

from __future__ import annotations

import asyncio
from datetime import timedelta

import pytest

from codemojex.config.settings import Settings
from codemojex.upkeep.queries import future_times
from tests.support.waiting import until


@pytest.mark.thorough
@pytest.mark.realtime
@pytest.mark.game(sweep_seconds=Settings.model_fields["sweep_seconds"].default)
async def test_the_sweep_ends_expired_games_by_itself_at_its_default_interval(game):
    ada = await game.person("Ada")

    for _ in range(2):  # the sweep at startup could end the first game
        await ada.says("/new 1")
        assert (await game.played())[-1].open
        game.clock.forward(timedelta(minutes=2))
        await until(game.played, "the game has ended", holds=lambda games: not games[-1].open, within_s=30)

    assert [each.closed_reason for each in await game.played()] == ["clock", "clock"]


async def test_first_sweep_finishes_before_a_flow_test_starts(game):
    assert game.app.sweeper.last_good_at is not None


async def test_overlapping_sweeps_run_a_ten_minute_step_once(game, monkeypatch):
    calls, reschedule = [], future_times.reschedule
    monkeypatch.setattr(
        future_times, "reschedule", lambda tx, **options: calls.append(1) or reschedule(tx, **options)
    )
    game.clock.forward(timedelta(minutes=15))

    await asyncio.gather(game.sweep(), game.sweep())

    assert len(calls) == 1


async def test_unregistered_user_gets_a_new_menu_after_the_sweep_deletes_the_old_record(game):
    ada = await game.person("Ada")
    await ada.says("/rules")
    await ada.presses("Animals")
    assert len(ada.chat.messages) == 1

    await game.pass_time(minutes=15)
    await ada.presses("Food")

    assert len(ada.chat.messages) == 2
    assert "pizza" in ada.last


async def test_sweep_erases_the_confirmation_sent_to_a_forgotten_player(game):
    ada = await game.person("Ada")
    await ada.says("/new")
    await ada.says("/privacy forget yes")
    await game.pass_time(minutes=15)

    assert not await game.mentions(ada.id)
