"""A game on fakeredis, which is the embedded queue server on platforms that have no Valkey build."""

from __future__ import annotations

import pytest

from tests.play.makers import NEAR

pytest.importorskip("lupa", reason="fakeredis's Lua engine is not installed")


@pytest.fixture
def codemojex_queue(fakeredis_url: str) -> str:
    return fakeredis_url


@pytest.mark.core
async def test_a_game_is_scored_and_won_on_fakeredis(game, fakeredis_url):
    ada = await game.person("Ada")
    await ada.says("/new")

    await ada.guesses(NEAR)
    assert "560/600" in ada.last
    await ada.guesses(ada.chat.secret)

    assert ada.chat.winner == "Ada"
    assert game.app.settings.redis_url == fakeredis_url
