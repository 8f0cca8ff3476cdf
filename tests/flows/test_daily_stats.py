"""A finished daily is in the player's statistics at once, and is counted only once when its day ends."""

from __future__ import annotations

from datetime import UTC, datetime

import pytest

from codemojex.play.views import stats
from tests.flows.dailies import start_daily, wrong_guesses

pytestmark = pytest.mark.game(at=datetime(2026, 12, 1, 12, tzinfo=UTC))


async def _stats(game, player):
    return await game.app.store.read(lambda tx: stats.stats(tx, player.id, "2026-12-01"))


@pytest.mark.parametrize("cracks", [True, False])
async def test_stats_count_a_finished_daily_before_and_after_settlement(game, cracks):
    first, ada = await start_daily(game, "Bo"), await start_daily(game, "Ada")
    played = ada.chat.played
    await first.guesses(played.secret)
    await ada.says("/hint")
    await ada.guesses(*wrong_guesses(played, 9))
    unfinished = await _stats(game, ada)

    await ada.guesses(played.secret if cracks else wrong_guesses(played, 10)[-1])
    before = await _stats(game, ada)
    await game.pass_time(hours=13)
    after = await _stats(game, ada)

    assert unfinished.games == 0
    assert (before.games, before.cracked) == (1, cracks)
    assert (before.levels, before.totals) == (after.levels, after.totals)
    assert (before.rated, after.rated, after.rating) == (0, 0, None)


async def test_history_shows_an_open_daily_only_in_private(game):
    group = await game.group("Fruit", "Ada")
    ada = group.ada.alone
    await ada.says("/daily")
    played = ada.chat.played
    await ada.guesses(played.secret)

    await ada.says("/stats games")
    await ada.presses("▶ 1")
    await group.ada.says("/stats games", f"/stats game {played.id}")

    assert played.secret in ada.last
    assert not any(played.secret in text for text in group.texts)
