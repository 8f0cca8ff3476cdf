"""A database that versions 0.2.0 and 0.3.0 wrote together opens whole, with the points that 0.3.0 would have shown.

The two versions took turns over two dailies. The first was on a Sunday that ended a month, and 0.2.0 counted it for the
next day, week and month. ``repaired.json`` is the `points` table after 0.3.0's own sweep had corrected it.
"""

from __future__ import annotations

import asyncio
from datetime import datetime
from functools import partial
from zoneinfo import ZoneInfo

import pytest
from sqlalchemy import make_url

from codemojex.local.telegram import LocalTelegram
from codemojex.store import revision
from codemojex.testing.setup import Servers, Setup, running_game
from tests.compat.data import database_dump, leaderboards
from tests.compat.data.recorders.stage import QUEUE
from tests.compat.data.recordings import data_of, read, read_json
from tests.compat.data.rows import as_text, losses, read_tables
from tests.support.commands import run_codemojex

FOLDER = data_of("e6a0543") / "with-71dd5f3"
ZONE = "Asia/Tokyo"
RESTARTED_AT = datetime(2026, 6, 1, 1, 10, tzinfo=ZoneInfo(ZONE))
PLAYERS = {"Ada": 7001, "Bo": 7002, "Cy": 7003, "Dee": 7004, "Eli": 7005}
TOKEN = "7000000001:" + "x" * 35


@pytest.fixture
def files(empty_database_url):
    return FOLDER / make_url(empty_database_url).get_backend_name()


@pytest.fixture
def url(empty_database_url, files):
    database_dump.load(read(files / "database.gz"), empty_database_url)
    return empty_database_url


def points_in(url):
    return sorted(map(as_text, read_tables(url)["points"]))


def test_db_upgrade_repairs_the_points_as_version_0_3_did_and_changes_nothing_else(url, files, tmp_path):
    before, repaired = read_tables(url), sorted(map(as_text, read_json(files / "repaired.json")))
    assert leaderboards.settled(before, "2026-05-31", "unsettled_points").total()  # of a settled daily
    assert PLAYERS["Eli"] not in leaderboards.settled(before, "2026-06-01")  # who has finished the open one

    done = run_codemojex("db", "upgrade", home=tmp_path, DATABASE_URL=url, DAILY_TZ=ZONE)

    assert done.returncode == 0, done.stderr
    assert points_in(url) == repaired
    assert losses(before, read_tables(url), ignore={"points"}) == {}

    revision.downgrade(url, to="0037")
    revision.upgrade(url, ZONE)
    assert points_in(url) == repaired


def test_a_failed_repair_changes_nothing_and_can_be_run_again(url, files, monkeypatch):
    def fail(_):
        raise OSError("the disk is full")

    before = read_tables(url)
    with monkeypatch.context() as patch:
        patch.setattr(revision, "_check_references", fail)
        with pytest.raises(OSError, match="full"):
            revision.upgrade(url, ZONE)
    assert losses(before, read_tables(url)) == losses(read_tables(url), before) == {}

    revision.upgrade(url, ZONE)

    assert points_in(url) == sorted(map(as_text, read_json(files / "repaired.json")))


async def test_the_open_daily_counts_once_when_this_version_settles_it(
    url, emq_server, tmp_path, monkeypatch
):
    await asyncio.to_thread(revision.upgrade, url, ZONE)
    early = +leaderboards.settled(read_tables(url), "2026-06-01", "unsettled_points")
    setup = Setup(secret=None, at=RESTARTED_AT, settings={"daily_tz": ZONE})
    monkeypatch.setattr("codemojex.testing.setup.LocalTelegram", partial(LocalTelegram, TOKEN))

    async with running_game(setup, Servers(emq_server, QUEUE, url, tmp_path)) as game:
        for counter in ("update", "message"):
            game.telegram.world.counters.advance_past(counter, 1_070_000)  # past the recorded ids
        for name, id in PLAYERS.items():
            await game.person(name, id=id)
        await game.sweep()
        await game.ends_well()
        await game.pass_time(days=1)
        await game.ends_well()

    after = read_tables(url)
    daily_id = max(each["id"] for each in after["games"])
    results = {each["player_id"]: each["points"] for each in after["finishes"] if each["game_id"] == daily_id}
    assert early == {id: results[id] for name, id in PLAYERS.items() if name != "Dee"}
    assert {row["unsettled_points"] for row in after["points"]} == {0}
