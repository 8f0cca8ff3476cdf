"""The daily: each player has their own guesses, and a crack ends it only for that player."""

from __future__ import annotations

import asyncio
import json
import random
from datetime import timedelta

import pytest

from codemojex.audit import audit
from codemojex.game.refusals import AlreadySolved, DayOver, OutOfGuesses
from codemojex.play.admission.guesses import Guesses, Limits, Source
from codemojex.play.daily import daily
from codemojex.play.outbox import outbox
from codemojex.play.rooms.games import EndReason
from codemojex.store import schema
from tests.play.makers import ADA, BO, CY, FAR, NEAR, SECRET, T0, WRONG, Person, mint, puzzle
from tests.support.statements import rows

pytestmark = pytest.mark.slow

DAY = "2026-12-01"
TWO_GUESSES = Limits(daily=2, per_second=0)


async def _notices(table, kind):
    found = await rows(table.store, schema.notices, kind=kind)
    return [(row.chat_id, json.loads(row.data)) for row in found]


async def _send(table, at, tz="UTC", now=None):
    """Submit a guess whose message was sent at ``at``."""

    def submit(tx):
        admission = Guesses(tx, now or at, mint, table.limits, tz)
        source = Source(ADA.id, next(table.messages), at)
        return admission.submit(table.game, table.ada, list(NEAR), source)

    return await table.store.transact(submit)


async def test_daily_has_a_guess_limit_per_player_and_no_time_limit(store):
    table = await puzzle(store)
    assert (table.game.guess_limit, table.game.closes_at) == (8, None)
    for number in range(1, 9):
        assert (await table.guess(WRONG[number], ADA)).number == number
    with pytest.raises(OutOfGuesses):
        await table.guess(FAR, ADA)
    assert (await table.guess(FAR, BO)).number == 1


async def test_daily_ignores_a_requested_time_limit(store):
    table = await puzzle(store, minutes=5)
    assert table.game.closes_at is None


async def test_message_date_decides_the_day_however_late_it_arrives(store):
    table = await puzzle(store)
    midnight = T0.replace(hour=0) + timedelta(days=1)

    late = await _send(table, midnight - timedelta(seconds=1), now=midnight + timedelta(minutes=9))

    assert late.number == 1
    for sent in (midnight + timedelta(minutes=10), T0.replace(hour=0) - timedelta(seconds=1)):
        with pytest.raises(DayOver) as refusal:
            await _send(table, sent)
        assert refusal.value.day == DAY


@pytest.mark.parametrize(
    ("tz", "last"),
    [("Pacific/Kiritimati", "2026-12-01T09:59:59+00:00"), ("America/New_York", "2026-12-02T04:59:59+00:00")],
)
async def test_day_is_the_local_date_in_the_configured_zone(store, tz, last):
    table = await puzzle(store)
    last = T0.fromisoformat(last)
    with pytest.raises(DayOver):  # the grace period is only for a player who has begun
        await _send(table, last + timedelta(seconds=1), tz)
    assert (await _send(table, last, tz)).number == 1
    with pytest.raises(DayOver):
        await _send(table, last + timedelta(minutes=10, seconds=1), tz)


async def test_closed_daily_raises_day_over(store):
    table = await puzzle(store)
    first = await table.guess(FAR, ADA, message_id=11)
    await table.settle(EndReason.DAY_OVER)
    with pytest.raises(DayOver) as refusal:
        await table.guess(NEAR, ADA)
    assert refusal.value.day == DAY
    again = await table.guess(FAR, ADA, message_id=11)
    assert (again.id, again.duplicate) == (first.id, True)


async def test_player_cannot_guess_after_a_crack_even_before_it_is_scored(store):
    table = await puzzle(store)
    crack = await table.guess(SECRET, ADA)

    with pytest.raises(AlreadySolved):
        await table.guess(NEAR, ADA)
    await table.score(crack)
    with pytest.raises(AlreadySolved):
        await table.guess(NEAR, ADA)

    assert len(await table.guesses()) == 1
    assert (await table.guess(SECRET, BO)).number == 1


async def test_crack_is_reported_at_once_and_the_daily_stays_open(store):
    table = await puzzle(store)
    receipts = await table.admit((NEAR, BO), (SECRET, ADA), (FAR, BO), (SECRET, CY))

    batch = await table.score(*receipts)

    assert batch.to_settle == set()
    assert await table.settle() is None
    assert (await table.row()).state == "open"
    results = await _notices(table, "result")
    assert [(chat_id, data["exact"], data["total"]) for chat_id, data in results] == [
        (BO.id, 4, None), (ADA.id, 6, None), (BO.id, 0, None), (CY.id, 6, None),
    ]  # fmt: skip
    assert not any(row.late for row in await table.guesses())


async def test_crack_writes_a_daily_done_notice_with_the_marks_and_streak(store):
    table = await puzzle(store)
    receipts = await table.admit((NEAR, ADA), (SECRET, ADA), (NEAR, BO))
    batch = await table.score(*receipts)
    [(chat_id, done)] = await _notices(table, "daily_done")
    assert (chat_id, done["day"], done["guesses"], done["streak"]) == (ADA.id, DAY, [[4, 2], [6, 0]], 1)
    assert [row.kind for row in await rows(store, schema.notices, chat_id=ADA.id)] == [
        "result", "result", "daily_done",
    ]  # fmt: skip
    assert len(batch.notices) == 4


async def test_using_every_guess_writes_a_daily_done_notice(store):
    table = await puzzle(store, limits=TWO_GUESSES)
    await table.score(await table.guess(NEAR, ADA))
    assert await _notices(table, "daily_done") == []
    await table.score(await table.guess(FAR, ADA))
    assert [data["cracked"] for _, data in await _notices(table, "daily_done")] == [False]
    [ada] = await rows(store, schema.days, player_id=ADA.id)
    assert (ada.day, ada.streak, ada.guesses) == (DAY, 1, 0)


@pytest.mark.parametrize("order", [(0, 1), (1, 0)])
@pytest.mark.parametrize("last", [FAR, SECRET])
async def test_daily_is_finished_once_in_any_scoring_order(store, order, last):
    table = await puzzle(store, limits=TWO_GUESSES)
    receipts = await table.admit((NEAR, ADA), (last, ADA))

    for n in order:
        await table.score(receipts[n])
        await table.score(receipts[n])

    results = [(data["cracked"], len(data["guesses"])) for _, data in await _notices(table, "daily_done")]
    assert results == [(last == SECRET, 2)]


async def test_result_counts_the_finishers_and_the_players_who_did_better(store):
    # Nine players take two guesses, Ada takes one, and Bo fails.
    crowd = [Person(8_500_000_000 + n, "Di") for n in range(9)]
    table = await puzzle(store, [ADA, BO, *crowd], limits=TWO_GUESSES)
    await table.score(*await table.admit(*[(guess, each) for each in crowd for guess in (NEAR, SECRET)]))
    before = {(data["players"], data["ahead"]) for _, data in await _notices(table, "daily_done")}

    await table.score(*await table.admit((SECRET, ADA)))
    await table.score(*await table.admit((NEAR, BO), (FAR, BO)))

    results = {id: (data["players"], data["ahead"]) for id, data in await _notices(table, "daily_done")}
    assert (before, results[ADA.id], results[BO.id]) == ({(9, 0)}, (10, 0), (11, 10))
    assert [(row.guesses, row.players) for row in await rows(store, schema.tallies)] == [
        (0, 1),
        (1, 1),
        (2, 9),
    ]
    again = await store.read(lambda tx: daily.result_of(tx, crowd[0].id, DAY))
    assert (again.players, again.ahead) == (11, 1)


async def test_ranks_count_the_other_finishers_of_the_same_batch(store):
    di, ed, flo = (Person(8_500_000_000 + n, "Di") for n in range(3))
    table = await puzzle(store, [ADA, BO, CY, di, ed, flo], limits=TWO_GUESSES)
    await table.score(*await table.admit((SECRET, flo)))
    tries = {ADA: [SECRET], BO: [NEAR, SECRET], CY: [NEAR, SECRET], di: [NEAR, FAR], ed: [NEAR, FAR]}

    await table.score(*await table.admit(*[(guess, each) for each in tries for guess in tries[each]]))

    results = {id: (data["players"], data["ahead"]) for id, data in await _notices(table, "daily_done")}
    assert [results[each.id] for each in tries] == [(6, 0), (6, 2), (6, 2), (6, 4), (6, 4)]


async def test_ranks_ignore_the_finishers_of_another_day_in_the_same_batch(store):
    today = await puzzle(store, [ADA], limits=TWO_GUESSES)
    tomorrow = await puzzle(store, [BO], limits=TWO_GUESSES, now=T0 + timedelta(days=1))

    await today.score(*await today.admit((SECRET, ADA)), *await tomorrow.admit((NEAR, BO), (SECRET, BO)))

    assert [(data["players"], data["ahead"]) for _, data in await _notices(today, "daily_done")] == [
        (1, 0)
    ] * 2


async def test_concurrent_scoring_always_detects_that_a_player_has_finished(crowd):
    """Each worker sees only committed scores, so the last of them must see all the others."""
    table = await puzzle(crowd, limits=Limits(daily=4, per_second=0))
    for round_ in range(25):
        # Three players have used all their guesses, and none is scored yet.
        people = [Person(8_200_000_000 + 10 * round_ + n, "Di") for n in range(3)]
        for person in people:
            await table.join(person)
        receipts = await table.admit(*[(wrong, person) for person in people for wrong in WRONG[:4]])
        random.Random(round_).shuffle(receipts)

        await asyncio.gather(*(table.score(*receipts[n::4]) for n in range(4)))

        done = [chat_id for chat_id, _ in await _notices(table, "daily_done")]
        assert sorted(done[-3:]) == [person.id for person in people]
        assert len(done) == 3 * (round_ + 1)
    report = await crowd.read(lambda tx: audit(tx, table.at(30)))
    assert report.violations == []


async def test_settlement_picks_the_earliest_crack_and_notifies_only_unfinished_players(store):
    # The first crack is unscored, and a later one is scored.
    table = await puzzle(store)
    first, *others = await table.admit((SECRET, BO), (SECRET, CY), (NEAR, ADA))
    await table.score(*others)

    settled = await table.settle(EndReason.DAY_OVER)

    row = await table.row()
    assert (settled.winner_id, row.winner_id, row.winning_guess_id) == (BO.id, BO.id, first.id)
    ended = dict(await _notices(table, "ended"))
    assert {id: (data["you_won"], data["best"]) for id, data in ended.items()} == {ADA.id: (False, 420)}
    assert {data["day"] for data in ended.values()} == {DAY}
    assert not any(guess.late for guess in await table.guesses())
    assert (await store.read(lambda tx: audit(tx, table.at(30)))).violations == []
    assert [chat_id for chat_id, _ in await _notices(table, "daily_done")] == [CY.id, BO.id]


async def test_uncracked_daily_ends_without_a_winner(store):
    table = await puzzle(store)
    await table.guess(NEAR, ADA)
    settled = await table.settle(EndReason.DAY_OVER)
    assert (settled.cause, settled.winner_id) == (EndReason.DAY_OVER, None)


async def test_daily_ends_ten_minutes_after_midnight(store):
    table = await puzzle(store)
    await table.score(await table.guess(SECRET, ADA))
    midnight = (T0.replace(hour=0) + timedelta(days=1) - T0).total_seconds()
    assert await table.settle(seconds=midnight + 599) is None
    assert (await table.settle(seconds=midnight + 600)).winner_id == ADA.id


async def test_forgotten_player_gets_no_ending(store):
    table = await puzzle(store, [ADA, Person(-77, "Nobody")])
    await table.guess(NEAR, ADA)
    await table.guess(NEAR, Person(-77, "Nobody"))
    await table.settle(EndReason.DAY_OVER)
    assert [chat_id for chat_id, _ in await _notices(table, "ended")] == [ADA.id]


async def test_open_daily_does_not_leak_its_secret_to_unfinished_players(store):
    """The secret shares no symbol with any guess here, so any trace of it is a leak."""
    hidden = "🥝🍑🍋🍉🍈🍐"
    table = await puzzle(store, secret=hidden)
    await table.score(*await table.admit((SECRET, ADA), (NEAR, ADA), (hidden, BO), (FAR, CY)))
    waiting = [await store.read(lambda tx, id=p.id: outbox.pending_notices(tx, id, 10)) for p in (ADA, CY)]
    text = "".join(repr(notice.data) for notices in waiting for notice in notices)
    assert text
    assert not set(hidden) & set(text)


@pytest.mark.parametrize("size", [1, 60])
async def test_scoring_a_daily_batch_takes_a_constant_number_of_statements(store, size, statements):
    people = [Person(8_400_000_000 + n, "Di") for n in range(20)]
    table = await puzzle(store, people)
    receipts = await table.admit(*[(WRONG[n // 20], people[n % 20]) for n in range(size)])

    with statements(store) as sent:
        await table.score(*receipts)

    assert len(sent) <= 6


async def test_scoring_a_daily_reads_standings_only_for_players_in_the_batch(store, statements):
    table = await puzzle(store)
    await table.score(*await table.admit((NEAR, BO), (FAR, CY)))
    with statements(store) as sent:
        await table.score(await table.guess(NEAR, ADA))
    tables = [text for text in sent if "group by guesses.game_id, guesses.player_id" in text.lower()]
    assert len(tables) == 1
    assert any(f"guesses.player_id {which}" in tables[0] for which in ("IN", "= ANY"))


async def test_concurrent_workers_write_one_daily_done_notice(store):
    table = await puzzle(store, limits=TWO_GUESSES)
    receipts = await table.admit((NEAR, ADA), (FAR, ADA))
    await asyncio.gather(*(table.score(*receipts) for _ in range(4)))
    assert len(await _notices(table, "result")) == 2
    assert len(await _notices(table, "daily_done")) == 1
