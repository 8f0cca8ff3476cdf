"""Setup for the flow tests, which use the plugin's fixtures and share one SQL compilation cache."""

from __future__ import annotations

from dataclasses import replace

import pytest

from codemojex.testing.setup import Setup
from tests.support import compiled
from tests.support.startup import published_profile, short_startup  # fixtures by import

compiled.share()


@pytest.fixture
def game_setup(request: pytest.FixtureRequest, game_setup: Setup) -> Setup:
    """Make `/new` start a hard classic game, in which guesses differ by points and a guess can miss entirely.

    Tests of the real defaults opt out with ``@pytest.mark.game(usual="")``.
    """
    chosen = any("usual" in mark.kwargs for mark in request.node.iter_markers("game"))
    return game_setup if chosen else replace(game_setup, usual="hard classic")
