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
from tests.support.commits import SUCCEEDS, FaultyCommits
from tests.support.intake import ADA, NEAR, IntakeHarness, Raw
from tests.support.proxy import FaultProxy

FAULTS = ("F", "L", "FFF", "LLL")


async def deliver(harness: IntakeHarness, *batch: Raw) -> None:
    """Deliver updates until they are acknowledged, as Telegram does."""
    while True:
        with suppress(StoreDown):
            return await harness.take(*batch)


@pytest.mark.parametrize("script", FAULTS)
async def test_a_redelivered_batch_takes_effect_once(harness: IntakeHarness, script: str) -> None:
    await harness.private(ADA, "/new")
    before = len(await harness.notices())

    with FaultyCommits(harness.store, script):
        await deliver(harness, harness.message(ADA, NEAR), harness.message(ADA, "/ping"))

    assert await harness.guesses() == [NEAR]
    assert len(await harness.notices()) == before + 1
    assert harness.rereads == 1


@pytest.mark.slow
@pytest.mark.parametrize("fault", FAULTS)
@pytest.mark.parametrize("healthy", [0, 1], ids=["the check for locks", "the updates"])
async def test_held_updates_are_processed_after_maintenance(
    harness: IntakeHarness, healthy: int, fault: str
) -> None:
    await harness.private(ADA, "/new")
    await harness.store.transact(lambda tx: set_maintenance(tx, harness.now))
    await harness.intake._refresh_gate()
    await harness.private(ADA, NEAR)
    await harness.store.transact(lambda tx: set_maintenance(tx, None))
    assert await harness.guesses() == []

    with FaultyCommits(harness.store, SUCCEEDS * healthy + fault):
        for _ in range(len(fault) + 1):
            with suppress(StoreDown):
                await harness.intake._refresh_gate()  # as `Intake.run` does every few seconds

    assert await harness.guesses() == [NEAR]


@pytest.mark.matrix
async def test_an_update_is_not_quarantined_when_the_connection_keeps_breaking_at_commit(
    postgres_url: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    record_all = updates.record_all

    def record_and_disconnect(*arguments: Any) -> None:
        record_all(*arguments)  # the last statement before COMMIT
        if cuts:
            cuts.pop()()

    async with FaultProxy(postgres_url, resp=False) as proxy:
        harness, cuts = IntakeHarness(open_store(proxy.url)), [proxy.cut] * 3
        monkeypatch.setattr(updates, "record_all", record_and_disconnect)
        ping = harness.message(ADA, "/ping")

        await deliver(harness, ping)

        outcomes = await harness.outcomes([ping])
        await harness.store.aclose()
    assert (outcomes, cuts) == (["handled"], [])


@pytest.mark.parametrize("code", [errno.EMFILE, errno.ENFILE])
async def test_update_is_not_quarantined_when_its_handler_runs_out_of_file_descriptors(
    harness: IntakeHarness, code: int, monkeypatch: pytest.MonkeyPatch
) -> None:
    def load_catalog(*_: object) -> None:
        raise OSError(code, "Too many open files")

    ping = harness.message(ADA, "/ping")
    with monkeypatch.context() as patch:
        patch.setattr(Batch, "_call", load_catalog)
        with pytest.raises(StoreDown):
            await harness.take(ping)

    await harness.take(ping)

    assert await harness.outcomes([ping]) == ["handled"]


@pytest.mark.parametrize("error_type", [StoreDown, RuntimeError])
async def test_lost_commit_reply_admits_the_guess_once_and_triggers_a_reread(
    harness: IntakeHarness, error_type: type[Exception]
) -> None:
    store = harness.store
    await harness.private(ADA, "/new")
    transact = store.transact

    async def lost(fn, **options):
        await transact(fn, **options)
        store.transact = transact
        raise error_type("the answer was lost")

    store.transact = lost
    guess = harness.message(ADA, NEAR)
    with suppress(error_type):  # an error other than an outage is retried at once
        await harness.take(guess)

    await harness.take(guess)

    assert await harness.guesses() == [NEAR]
    assert harness.rereads == 1
