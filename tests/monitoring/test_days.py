"""The figures of recent calendar days equal the database's rows, and are counted in small steps."""

from __future__ import annotations

import asyncio
import random
from datetime import UTC, datetime, timedelta
from zoneinfo import ZoneInfo

import pytest

from codemojex.monitoring.queries.days import Day, DayCounter
from codemojex.store import schema
from codemojex.upkeep.queries.retention import fold_games
from tests.play.makers import ADA, SECRET, T0, mint, open_table
from tests.play.plans import full_scans, record_statements
from tests.support.statements import rows, sent_by

TICK, HOUR, DAY = timedelta(microseconds=1), timedelta(hours=1), timedelta(days=1)
NOW = datetime(2026, 12, 1, 12, tzinfo=UTC)


@pytest.fixture(autouse=True)
def _small_ranges(monkeypatch):
    monkeypatch.setattr("codemojex.monitoring.queries.days._ROWS_PER_QUERY", 8)


class Past:
    """Writes rows with chosen times. At each time, a person joins and a game starts, in which two guesses are made."""

    def __init__(self, store) -> None:
        self._store, self._random, self._people = store, random.Random(1), [-5]
        self._game = self._guess = None

    async def add(self, times) -> None:
        if self._game is None:
            await (await open_table(self._store)).guess()
            self._game, self._guess = [
                (await rows(self._store, table))[0]._asdict() for table in (schema.games, schema.guesses)
            ]
            await self._store.transact(lambda tx: self._start(tx, times[0]))
        await self._store.transact(lambda tx: [self._write(tx, at) for at in times])

    def _start(self, tx, at) -> None:
        tx.execute(schema.guesses.delete())
        tx.execute(schema.games.update().values(opened_at=at))
        tx.execute(schema.players.insert().values(id=-5, first_name="", created_at=at + 4 * DAY, seen_at=at))

    def _write(self, tx, at) -> None:
        id = self._random.randrange(1, 10**9)
        self._people.append(id)
        tx.execute(schema.players.insert(), {"id": id, "first_name": "", "created_at": at, "seen_at": at})
        game = {**self._game, "id": 1_000 + len(self._people), "state": "closed", "opened_at": at}
        tx.execute(schema.games.insert(), game)
        for number in (1, 2):
            guess = {"id": mint("JOB"), "game_id": game["id"], "chat_id": id, "admitted_at": at}
            guess |= dict.fromkeys(("message_id", "ordinal", "number"), number)
            guess["player_id"] = self._random.choice([-5, ADA.id, *self._people[-3:]])
            tx.execute(schema.guesses.insert(), self._guess | guess)


async def count_every_row(store, now, tz) -> list[Day]:
    players, games, guesses = [
        await rows(store, each) for each in (schema.players, schema.games, schema.guesses)
    ]

    def date_of(at):
        return at.astimezone(ZoneInfo(tz)).date()

    return [
        Day(
            str(day),
            len({row.player_id for row in guesses if date_of(row.admitted_at) == day}),
            sum(row.id > 0 and date_of(row.created_at) == day for row in players),
            sum(date_of(row.opened_at) == day for row in games),
            sum(date_of(row.admitted_at) == day for row in guesses),
        )
        for day in (date_of(now) - age * DAY for age in range(7))
    ]


@pytest.mark.parametrize(
    ("tz", "change_day"),
    [
        pytest.param("Europe/Berlin", "2026-10-25", id="25 hours"),
        pytest.param("America/Santiago", "2026-09-06", id="23 hours, without a midnight"),
    ],
)
async def test_days_equal_the_rows_across_midnight_and_a_clock_change(store, tz, change_day):
    start = datetime.fromisoformat(change_day).replace(tzinfo=ZoneInfo(tz))
    midnights = [(start + days * DAY).astimezone(UTC) for days in range(-7, 3)]
    past, counter = Past(store), DayCounter(store.read, tz)
    await past.add([at + offset for at in midnights[:-2] for offset in (-TICK, 0 * TICK, 9 * HOUR)])

    for midnight in midnights[-2:]:
        # The third row is committed after midnight, but is dated before it.
        for at, now in [(-HOUR, -TICK), (0 * TICK, TICK), (-TICK, 2 * TICK), (HOUR, 2 * HOUR)]:
            await past.add([midnight + at])
            assert await counter.count(midnight + now) == await count_every_row(store, midnight + now, tz)


async def test_past_days_are_counted_once_and_no_statement_reads_a_whole_table(store):
    past, counter = Past(store), DayCounter(store.read, "UTC")
    await past.add([NOW - hours * HOUR for hours in range(240, 0, -6)])
    of_earlier_days = [
        row.id for row in await rows(store, schema.guesses) if row.admitted_at < NOW - 12 * HOUR
    ]

    with record_statements(store) as statements:
        first, simultaneous = await asyncio.gather(counter.count(NOW), counter.count(NOW))
    with sent_by(store) as sent:
        again = await counter.count(NOW)

    assert first == simultaneous == again == await count_every_row(store, NOW, "UTC")
    assert [sql for _, sql in await full_scans(store, statements) if "FROM deployment" not in sql] == []
    values = [each.values() if isinstance(each, dict) else each for sql, each in sent if "guesses" in sql]
    starts = [[value for value in each if str(value).startswith("JOB")] for each in values]
    assert starts
    assert all(ids and min(ids) >= of_earlier_days[-9] for ids in starts)  # at most one range is read again


async def test_days_stay_right_after_a_week_without_play_and_after_the_clock_is_set_back(store):
    past, counter = Past(store), DayCounter(store.read, "UTC")
    await past.add([NOW - 10 * DAY] * 8)
    assert (await counter.count(NOW - DAY))[0] == Day("2026-11-30", 0, 0, 0, 0)
    await past.add([NOW])
    for now in (NOW, NOW - 5 * DAY):
        assert await counter.count(now) == await count_every_row(store, now, "UTC")


async def test_days_that_retention_has_touched_are_left_out(store):
    cutoff = T0 + HOUR  # 13:00 UTC, which is 03:00 of the next day on Kiritimati

    async def days_shown(tz, kept_days, days_later=3):
        return len(await DayCounter(store.read, tz, kept_days).count(cutoff + days_later * DAY))

    for message_id in (1, 2):  # a room's last game is never deleted
        table = await open_table(store)
        await table.score(await table.guess(SECRET, message_id=message_id))
        await table.settle()
    await store.transact(lambda tx: tx.execute(schema.notices.update().values(sent_at=T0)))
    await store.transact(lambda tx: tx.execute(schema.guesses.update().values(told_at=T0)))
    assert await days_shown("UTC", 3) == 7

    assert (await store.transact(lambda tx: fold_games(tx, cutoff, 10))).deleted == 1

    zones = ("UTC", "Europe/Berlin", "America/New_York", "Pacific/Kiritimati")
    assert [await days_shown(tz, 3) for tz in zones] == [3, 3, 3, 3]
    assert [await days_shown(tz, 1, days_later=1) for tz in zones] == [1, 1, 1, 1]
    # After the setting has changed, only the UTC date of the cutoff is known.
    for kept_days in (0, 30):
        assert [await days_shown(tz, kept_days) for tz in zones] == [3, 2, 3, 3]
    assert await days_shown("UTC", 0, days_later=7) == 7
