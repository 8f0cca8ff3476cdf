"""A guess from the Mini App counts once and its result arrives, whatever breaks. See `tests.faults.miniapp`."""

from __future__ import annotations

from collections.abc import AsyncIterator

import pytest
import pytest_asyncio

from tests.faults import places
from tests.faults.lengths import WHOLE
from tests.faults.miniapp import FAULTS, app_stage, lose_reply_to_commit, survive
from tests.faults.stage import Stage

pytestmark = [pytest.mark.asyncio(loop_scope="session"), pytest.mark.timeout(300)]

ONE_OF_EACH_KIND = (
    "drop before the commit",
    "drop after the commit",
    "double tap on two bots",
    "offline until settled",
    "kill the bot at committed",
    "kill the worker at scored",
    "restart the queue at flushing",
)


async def check_audit(stage: Stage) -> None:
    code, report = await stage.audit()
    assert (code, report["violations"]) == (0, [])


@pytest.mark.skipif(WHOLE, reason="every fault is tried")
async def test_a_guess_survives_one_fault_of_each_kind():
    async with app_stage("sqlite") as stage:
        for name in ONE_OF_EACH_KIND:
            print(name)  # shown if it fails
            await survive(stage, FAULTS[name])
        await check_audit(stage)


@pytest_asyncio.fixture(scope="module", loop_scope="session", params=list(places.PAIRS))
async def two_bots(request: pytest.FixtureRequest, at_length: None) -> AsyncIterator[Stage]:
    async with app_stage(request.param) as stage:
        yield stage


@pytest.mark.parametrize("name", FAULTS)
async def test_a_guess_survives_a_fault_at_any_step(two_bots, name):
    if FAULTS[name] is lose_reply_to_commit and not two_bots.on_postgres:
        pytest.skip("SQLite has no connection to lose")
    try:
        await survive(two_bots, FAULTS[name])
    except BaseException:
        print(await two_bots.explain())
        await two_bots.repair()
        raise
    await check_audit(two_bots)
