"""Leave out the startup work that is the same for every ``game`` fixture, and would be a third of a short flow.

A conftest imports `short_startup` and `patient_game` to apply them to a folder. The tests in other folders start the
game in full.
"""

from __future__ import annotations

from collections.abc import Iterator
from pathlib import Path

import pytest

from codemojex.bot import admins, profile
from codemojex.miniapp import member_lookup, server
from codemojex.miniapp.routes import sharing
from codemojex.outbound import claims
from codemojex.outbound.limits import shared_rate_limits
from codemojex.upkeep.sweeper import Sweeper
from tests.support.levels import level_of
from tests.support.timers import PATIENT_S

# These are not with the other safe timers, because importing the bot would slow down the tests that do not need it.
_DEADLINES = [
    (admins, "_TIMEOUT_S"),
    (claims, "_CLOSE_TIMEOUT_S"),
    (member_lookup, "_TIMEOUT_S"),
    (server, "_STOP_TIMEOUT_S"),
    (shared_rate_limits, "_TIMEOUT_S"),
    (sharing, "_PREPARE_TIMEOUT_S"),
]


@pytest.fixture(autouse=True)
def patient_game(request: pytest.FixtureRequest) -> Iterator[None]:
    """Keep the game's short deadlines from expiring in a test that is merely slow."""
    is_whole_system = level_of(Path(request.node.nodeid.partition("::")[0])) == "full"
    with pytest.MonkeyPatch.context() as patch:
        if not (is_whole_system or request.node.get_closest_marker("realtime")):
            for module, name in _DEADLINES:
                patch.setattr(module, name, PATIENT_S)
        yield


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
                for name in ("_publish_menus", "publish_description", "publish_short_description"):
                    patch.setattr(profile, name, _do_nothing)
        yield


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
