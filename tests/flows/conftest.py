"""Setup for the flow tests, which use the plugin's fixtures and share one SQL compilation cache."""

from __future__ import annotations

from dataclasses import replace
from datetime import UTC, datetime

import pytest

from codemojex.testing.setup import Setup
from tests.support import compiled
from tests.support.startup import published_profile, short_startup  # fixtures by import

compiled.share()

_TUESDAY_NOON = datetime(2026, 12, 1, 12, tzinfo=UTC)


@pytest.fixture
def game_setup(request: pytest.FixtureRequest, game_setup: Setup) -> Setup:
    """Make `/new` start a hard classic game, in which guesses differ by points and a guess can miss entirely.

    Tests of the real defaults opt out with ``@pytest.mark.game(usual="")``.

    The clock starts at a fixed time, because the daily's level and the weekly lists depend on the weekday.
    """
    game_setup = replace(game_setup, at=game_setup.at or _TUESDAY_NOON)
    chosen = any("usual" in mark.kwargs for mark in request.node.iter_markers("game"))
    return game_setup if chosen else replace(game_setup, usual="hard classic")
