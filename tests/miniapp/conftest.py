"""In this folder, the ``game`` fixture also serves the Mini App, on a free port."""

from __future__ import annotations

from collections.abc import AsyncIterator
from dataclasses import replace

import pytest

from codemojex.testing.game import Game
from codemojex.testing.setup import Setup
from tests.miniapp.raw import Api
from tests.support import compiled
from tests.support.startup import published_profile, short_startup  # fixtures by import

compiled.share()


@pytest.fixture
def game_setup(game_setup: Setup) -> Setup:
    served = {"miniapp_url": "https://game.example/", "miniapp_listen": "127.0.0.1:0"}
    return replace(game_setup, settings=served | dict(game_setup.settings))


@pytest.fixture
async def api(game: Game) -> AsyncIterator[Api]:
    async with Api(game) as api:
        yield api
