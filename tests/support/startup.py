"""Leave out the startup work that is the same for every ``game`` fixture, and would be a third of a short flow.

A conftest imports `short_startup` to apply it to a folder. The tests in other folders start the game in full.
"""

from __future__ import annotations

from collections.abc import Iterator

import pytest

from codemojex.bot import profile
from codemojex.upkeep.sweeper import Sweeper


@pytest.fixture
def published_profile() -> None:
    """Declare that a test needs the bot's command menus or descriptions, which take 32 requests to publish."""


@pytest.fixture(autouse=True)
def short_startup(request: pytest.FixtureRequest) -> Iterator[None]:
    """Start the game without repairing its empty database and queue, and without an unused profile."""
    # Requesting `monkeypatch` here would keep the test's own patches in effect during the game's final checks.
    with pytest.MonkeyPatch.context() as patch:
        if "game" in request.fixturenames:
            _skip_first_repairs(patch)
            if "published_profile" not in request.fixturenames:
                skip_profile(patch)
        yield


def skip_profile(patch: pytest.MonkeyPatch) -> None:
    """Make a starting bot publish neither its command menus nor its descriptions."""
    for name in ("_publish_menus", "publish_description", "publish_short_description"):
        patch.setattr(profile, name, _do_nothing)


def _skip_first_repairs(patch: pytest.MonkeyPatch) -> None:
    """Make the first sweep treat its infrequent steps as done. They are next due at the usual time."""
    sweep = Sweeper.once

    async def first_sweep(sweeper: Sweeper) -> None:
        patch.setattr(Sweeper, "once", sweep)
        sweeper._last_run_at = {step: sweeper._clock() for step, _ in sweeper._steps}
        await sweep(sweeper)

    patch.setattr(Sweeper, "once", first_sweep)


async def _do_nothing(*_: object) -> None:
    pass
