"""An idle intake stops reloading the bans and the maintenance mode, but never acts on old ones."""

from __future__ import annotations

import asyncio

import pytest

from codemojex.bot import intake
from codemojex.store.deployment import set_maintenance
from tests.support.intake import ADA, NEAR, IntakeHarness
from tests.support.waiting import until


async def test_maintenance_that_began_while_idle_holds_the_next_guess_only_until_it_ends(
    harness: IntakeHarness, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(intake, "GATE_MAX_AGE_S", 0.01)
    monkeypatch.setattr(intake, "_IDLE_RELOAD_DELAY_S", 3_600)
    await harness.private(ADA, "/new")
    run = asyncio.create_task(harness.intake.run())
    await until(lambda: harness.intake._is_gate_stale)

    await harness.store.transact(lambda tx: set_maintenance(tx, harness.now))
    await harness.private(ADA, NEAR)
    assert await harness.guesses() == []

    await harness.store.transact(lambda tx: set_maintenance(tx, None))
    await until(lambda: bool(harness.queued))
    harness.intake.stop()
    await run
    assert await harness.guesses() == [NEAR]
