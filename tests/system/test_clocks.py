"""The game uses the database's clock, even if a machine's clock is wrong."""

from __future__ import annotations

from collections.abc import AsyncIterator
from pathlib import Path

import pytest

import tests
from tests.faults.host import CLOCK
from tests.support.waiting import until
from tests.system.deployment import Deployment
from tests.system.messages import HARD_GAME_STARTED


@pytest.fixture
async def deployment(
    short_folder: Path, postgres_url: str, redis7_url: str, queue: str
) -> AsyncIterator[Deployment]:
    """A deployment on PostgreSQL, whose server has a clock of its own."""
    root = Path(tests.__file__).parents[1]
    settings = {"GUESS_QUEUE": queue, "NOTIFY_QUEUE": f"{queue}.notify", "PYTHONPATH": str(root)}
    made = Deployment(short_folder, postgres_url, redis7_url, settings)
    try:
        await made.start_telegram()
        yield made
    finally:
        await made.close()


async def test_worker_with_a_fast_clock_does_not_end_games_early(deployment: Deployment) -> None:
    deployment.start("bot")
    ada = await deployment.person("Ada")
    await ada.send("/new hard classic 5")
    await ada.wait_for_message(HARD_GAME_STARTED)

    # This worker, which also runs the sweep, has a clock that is two hours ahead.
    deployment.settings[CLOCK] = "7200"
    worker = deployment.run("worker", "tests.faults.host", "codemojex", "worker")
    await ada.send("🍌🍎🍇🍓🍒🍍")
    await ada.wait_for_message("/600")

    async def complained() -> bool:
        return "clock.skew" in worker.output

    await until(complained, "the worker says that its clock is off")
    await ada.send("🍎🍌🍇🍓🍒🍍")

    await ada.wait_for_message("10 guesses left")
    assert not any("Time's up" in text for text in await ada.inbox())
    assert (await deployment.audit()).violations == []
