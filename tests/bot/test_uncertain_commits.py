"""An update takes effect exactly once when commits fail or lose their replies, or files run out."""

from __future__ import annotations

import errno
from contextlib import suppress

import pytest

from codemojex.bot.batch import Batch
from codemojex.store.deployment import set_maintenance
from codemojex.store.engine import StoreDown
from tests.bot.desk import ADA, NEAR, Desk, Raw
from tests.commits import SUCCEEDS, FaultyCommits

FAULTS = ("F", "L", "FFF", "LLL")


async def deliver(desk: Desk, *updates: Raw) -> None:
    """Deliver updates until they are acknowledged, as Telegram does."""
    while True:
        with suppress(StoreDown):
            return await desk.take(*updates)


@pytest.mark.parametrize("script", FAULTS)
async def test_a_redelivered_batch_takes_effect_once(desk: Desk, script: str) -> None:
    await desk.private(ADA, "/new")
    before = len(await desk.notices())

    with FaultyCommits(desk.store, script):
        await deliver(desk, desk.message(ADA, NEAR), desk.message(ADA, "/ping"))

    assert await desk.guesses() == [NEAR]
    assert len(await desk.notices()) == before + 1
    assert desk.rereads == 1


@pytest.mark.parametrize("fault", FAULTS)
@pytest.mark.parametrize("healthy", [0, 1], ids=["the check for locks", "the updates"])
async def test_held_updates_are_processed_after_maintenance(desk: Desk, healthy: int, fault: str) -> None:
    await desk.private(ADA, "/new")
    await desk.store.transact(lambda tx: set_maintenance(tx, desk.now))
    await desk.intake._ask()
    await desk.private(ADA, NEAR)
    await desk.store.transact(lambda tx: set_maintenance(tx, None))
    assert await desk.guesses() == []

    with FaultyCommits(desk.store, SUCCEEDS * healthy + fault):
        for _ in range(len(fault) + 1):
            with suppress(StoreDown):
                await desk.intake._ask()  # as `Intake.run` does every few seconds

    assert await desk.guesses() == [NEAR]


@pytest.mark.parametrize("code", [errno.EMFILE, errno.ENFILE])
async def test_an_update_is_not_quarantined_when_its_handler_runs_out_of_files(
    desk: Desk, code: int, monkeypatch: pytest.MonkeyPatch
) -> None:
    def load_catalog(*_: object) -> None:
        raise OSError(code, "Too many open files")

    ping = desk.message(ADA, "/ping")
    with monkeypatch.context() as patch:
        patch.setattr(Batch, "_call", load_catalog)
        with pytest.raises(StoreDown):
            await desk.take(ping)

    await desk.take(ping)

    assert await desk.outcomes([ping]) == ["handled"]
