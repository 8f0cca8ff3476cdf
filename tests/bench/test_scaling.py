"""The benchmark of more processes runs every role, and its section shows a failed audit."""

from __future__ import annotations

import random

import pytest

from bench import checks
from bench.crowd.subjects import DAILY_LEVEL, open_daily
from bench.page import scaling
from bench.scaling import measuring
from codemojex.game.keyboards import Level
from codemojex.local.telegram import LocalTelegram
from codemojex.play.daily import daily
from codemojex.play.people import players
from tests.play.makers import ADA, NONCE
from tests.support.postgres import SERVER, postgres_server


@pytest.mark.timeout(600)
async def test_every_role_is_measured_with_one_process_and_with_several(monkeypatch):
    monkeypatch.setenv(SERVER, postgres_server().set(drivername="postgresql").render_as_string(False))

    data = await measuring.compare(measuring.SMOKE)

    assert list(data["roles"]) == ["worker", "bot", "notifier"]
    assert all(runs[name][0]["per_s"] > 0 for runs in data["roles"].values() for name in ("one", "many"))
    assert checks.section_failures("scaling", data) == []


def test_the_section_shows_the_gain_and_a_failed_audit():
    runs = {"count": 8, "one": [{"per_s": 100}, {"per_s": 50}], "many": [{"per_s": 400}, {"per_s": 300}]}
    data = {"roles": {"worker": runs}, "violations": ["tallies"]}

    assert "| 8 workers | Guesses scored | 75 | 350 | 5.00× (4.00 to 6.00) |" in scaling.section(data)
    assert "audit failed:** tallies" in scaling.section(data)
    assert len(checks.section_failures("scaling", data)) == 1


async def test_the_bot_keeps_the_benchmarks_level_on_a_weekend(store, monkeypatch):
    monkeypatch.setattr(daily, "level_of", lambda _: Level.NORMAL)
    game = await open_daily(store, LocalTelegram())

    def open_as_the_bot_does(tx):
        now = game.opened_at
        return daily.get_or_open(
            tx, now, "UTC", now, random.Random(), NONCE, players.upsert_player(tx, ADA, now)
        )

    found = await store.transact(open_as_the_bot_does)

    assert (found.id, found.keyboard.places) == (game.id, DAILY_LEVEL.places)
