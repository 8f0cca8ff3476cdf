"""The sweep's ten-minute steps run before a flow's next action, never in the middle of it.

One of them erases the record of the menus sent to visitors, which changes what a button does.
"""

from __future__ import annotations

import asyncio
from datetime import timedelta

from codemojex.upkeep.queries import future_times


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
