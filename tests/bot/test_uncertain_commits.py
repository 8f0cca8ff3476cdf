"""An update takes effect exactly once when commits fail or lose their replies, or files run out."""

from __future__ import annotations

import errno
from contextlib import suppress
from typing import Any

import pytest

from codemojex.bot.batch import Batch
from codemojex.play.admission import updates
from codemojex.store.deployment import set_maintenance
from codemojex.store.engine import StoreDown, open_store
from tests.bot.desk import ADA, NEAR, Desk, Raw
from tests.commits import SUCCEEDS, FaultyCommits
from tests.proxy import FaultProxy

FAULTS = ("F", "L", "FFF", "LLL")


async def deliver(desk: Desk, *batch: Raw) -> None:
    """Deliver updates until they are acknowledged, as Telegram does."""
    while True:
        with suppress(StoreDown):
            return await desk.take(*batch)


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
    await desk.intake._refresh_gate()
    await desk.private(ADA, NEAR)
    await desk.store.transact(lambda tx: set_maintenance(tx, None))
    assert await desk.guesses() == []

    with FaultyCommits(desk.store, SUCCEEDS * healthy + fault):
        for _ in range(len(fault) + 1):
            with suppress(StoreDown):
                await desk.intake._refresh_gate()  # as `Intake.run` does every few seconds

    assert await desk.guesses() == [NEAR]


async def test_an_update_is_not_quarantined_when_the_connection_keeps_breaking_at_commit(
    postgres_url: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    record_all = updates.record_all

    def record_and_disconnect(*arguments: Any) -> None:
        record_all(*arguments)  # the last statement before COMMIT
        if cuts:
            cuts.pop()()

    async with FaultProxy(postgres_url, resp=False) as proxy:
        desk, cuts = Desk(open_store(proxy.url)), [proxy.cut] * 3
        monkeypatch.setattr(updates, "record_all", record_and_disconnect)
        ping = desk.message(ADA, "/ping")

        await deliver(desk, ping)

        outcomes = await desk.outcomes([ping])
        await desk.store.aclose()
    assert (outcomes, cuts) == (["handled"], [])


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
