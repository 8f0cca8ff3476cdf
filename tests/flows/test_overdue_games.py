"""The check that reports games whose time is long up, whatever keeps them open."""

from __future__ import annotations

from datetime import timedelta

import pytest

from codemojex.game.calendar import daily_closes_at, local_day
from codemojex.monitoring.checks.outcomes import check_outcomes
from codemojex.monitoring.findings import OVERDUE_GAMES, Level
from codemojex.store import heartbeats, schema
from codemojex.store.deployment import end_maintenance, set_maintenance
from tests.monitoring.makers import heartbeat
from tests.support.statements import rows


@pytest.mark.sampled(2)
@pytest.mark.parametrize("command", ["/new 15", "/daily"])
async def test_an_overdue_game_fails_the_check_only_if_a_bot_has_had_time_to_end_it(game, command):
    store, minute = game.app.store, timedelta(minutes=1)
    ada = await game.person("Ada")
    await ada.says(command)
    [row] = await rows(store, schema.games)
    deadline = row.closes_at or daily_closes_at(local_day(game.clock(), "UTC"), "UTC")

    async def level(minutes_late: float, **bot) -> Level:
        await store.transact(lambda tx: tx.execute(schema.heartbeats.delete()))
        await store.transact(lambda tx: heartbeats.record(tx, [heartbeat("bot", **bot)]))
        findings = await check_outcomes(store, None, deadline + minutes_late * minute, "UTC")
        return next(each.level for each in findings if each.what == OVERDUE_GAMES)

    assert [await level(9.9), await level(10.1)] == [Level.OK, Level.FAILED]
    excuses = [{"started_s": 500}, {"state": "stopped"}, {"state": "stalled"}, {"state": "standby"}]
    assert [await level(60, **bot) for bot in excuses] == [Level.NOTE] * 4

    await store.transact(lambda tx: set_maintenance(tx, deadline - minute))
    assert await level(60) is Level.NOTE
    await store.transact(lambda tx: end_maintenance(tx, deadline + 60 * minute))
    assert [await level(69.9), await level(70.1)] == [Level.NOTE, Level.FAILED]
