"""Flows have the plugin's fixtures; their engines share what they compile."""

from __future__ import annotations

from dataclasses import replace

import pytest

from codemojex.testing.setup import Setup
from tests import compiled

compiled.share()


@pytest.fixture
def game_setup(request: pytest.FixtureRequest, game_setup: Setup) -> Setup:
    """Most flows tell guesses apart by their points, on a keyboard with six symbols to miss with: `/new` opens that.

    What it opens for players, those flows are about that say ``@pytest.mark.game(usual="")``.
    """
    chosen = any("usual" in mark.kwargs for mark in request.node.iter_markers("game"))
    return game_setup if chosen else replace(game_setup, usual="hard classic")
