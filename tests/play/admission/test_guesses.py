"""Admission: which guesses are accepted or refused, and that a message counts only once."""

from __future__ import annotations

import asyncio
import json
import traceback
from datetime import timedelta

import pytest

from codemojex.game.modes import Mode
from codemojex.game.refusals import (
    AlreadyTried,
    DayOver,
    GameOver,
    OutOfGuesses,
    Repeated,
    TooFast,
    Unknown,
    WrongLength,
)
from codemojex.play.admission.guesses import Guesses, Limits, Receipt, Source, Submission
from codemojex.play.rooms.games import EndReason
from codemojex.store import schema
from tests.play import makers
from tests.play.makers import (
    ADA,
    BO,
    CY,
    FAR,
    MISS,
    NEAR,
    SECRET,
    T0,
    WRONG,
    friends_room,
    group,
    mint,
    open_table,
    puzzle,
)
from tests.support.statements import rows


async def test_submit_stores_the_guess_with_its_source_and_order(table):
    receipt = await table.guess(NEAR, message_id=77, update_id=900_001)

    row = (await table.guesses())[0]
    assert (row.id, row.game_id, row.player_id) == (receipt.id, table.game.id, ADA.id)
    assert (row.chat_id, row.message_id, row.update_id) == (ADA.id, 77, 900_001)
    assert (row.symbols, row.number, row.ordinal, row.late) == (NEAR, 1, 1, False)
    assert row.admitted_at == table.at(1)
    assert (row.points, row.enqueued_at, row.scored_at, row.told_at) == (None, None, None, None)


async def test_job_payload_holds_only_the_game_id(table):
    receipt = await table.guess(SECRET)
    assert json.loads(receipt.item.payload) == {"v": 1, "game": table.game.id}


async def test_resubmitting_a_message_returns_the_first_receipt_and_uses_no_guess(table):
    first = await table.guess(NEAR, message_id=11)

    again = await table.guess(NEAR, message_id=11)

    assert (again.id, again.number, again.duplicate) == (first.id, 1, True)
    assert not first.duplicate
    assert len(await table.guesses()) == 1
    assert (await table.guess(FAR)).number == 2


async def test_resubmitting_a_message_after_the_game_ends_returns_the_first_receipt(table):
    first = await table.guess(NEAR, message_id=11)
    await table.give_up()

    again = await table.guess(NEAR, message_id=11)

    assert (again.id, again.duplicate, again.game_id) == (first.id, True, table.game.id)


async def test_equal_message_ids_in_different_chats_are_not_duplicates(store):
    table = await group(store)
    first = await table.guess(NEAR, ADA, message_id=11)
    second = await table.guess(NEAR, BO, message_id=11, chat_id=BO.id)
    assert first.id != second.id
    assert not second.duplicate


async def test_concurrent_submissions_of_one_message_store_one_guess(table):
    receipts = await asyncio.gather(*(table.guess(NEAR, message_id=11) for _ in range(8)))
    assert len({receipt.id for receipt in receipts}) == 1
    assert sum(not receipt.duplicate for receipt in receipts) == 1
    assert len(await table.guesses()) == 1


@pytest.mark.parametrize(
    ("symbols", "refusal"),
    [
        (SECRET + "🥝", WrongLength),
        (SECRET[:5], WrongLength),
        ("", WrongLength),
        ("🍎🍎🍇🍓🍒🍍", Repeated),
        ("🍎🚀🍇🍓🍒🍍", Unknown),
        ("🍎🥥🍇🍓🍒🍍", Unknown),
    ],
)
async def test_invalid_symbols_are_refused_and_use_no_guess(table, symbols, refusal):
    with pytest.raises(refusal):
        await table.guess(symbols)
    assert await table.guesses() == []
    assert (await table.guess(NEAR)).number == 1


async def test_closed_game_refuses_guesses(table):
    await table.give_up()
    with pytest.raises(GameOver):
        await table.guess(NEAR)


async def test_expired_game_refuses_guesses_before_it_is_settled(store):
    table = await open_table(store, minutes=1)
    await table.guess(NEAR, seconds=59.9)

    with pytest.raises(GameOver):
        await table.guess(FAR, seconds=60)

    assert len(await table.guesses()) == 1


async def test_only_a_player_who_has_begun_the_daily_can_guess_just_after_midnight(store):
    # Ada has guessed, Bo has only opened the puzzle, and Cy has done neither.
    table = await puzzle(store)
    await table.guess(FAR, ADA)
    opened = schema.players.update().where(schema.players.c.id == BO.id).values(daily=T0.date().isoformat())
    await store.transact(lambda tx: tx.execute(opened))
    seconds = timedelta(hours=12, minutes=1).total_seconds()

    assert [(await table.guess(NEAR, person, seconds=seconds)).number for person in (ADA, BO)] == [2, 1]
    with pytest.raises(DayOver):
        await table.guess(NEAR, CY, seconds=seconds)


async def test_guess_beyond_the_limit_raises_out_of_guesses(store):
    table = await open_table(store, limits=Limits(alone=2, per_second=0))
    assert [(await table.guess(wrong)).number for wrong in WRONG[:2]] == [1, 2]

    with pytest.raises(OutOfGuesses) as refusal:
        await table.guess(SECRET)

    assert refusal.value.limit == 2
    assert len(await table.guesses()) == 2


async def test_guess_limit_is_per_player_in_a_group(store):
    table = await group(store, limits=Limits(group=1, per_second=0))
    for person in (ADA, BO, CY):
        assert (await table.guess(NEAR, person)).number == 1
    with pytest.raises(OutOfGuesses):
        await table.guess(FAR, BO)
    assert [row.ordinal for row in await table.guesses()] == [1, 2, 3]


@pytest.mark.parametrize(
    ("mode", "shown"),
    [(Mode.CLASSIC, (560, None, None)), (Mode.PEGS, (None, 4, 2)), (Mode.BLIND, (None, None, None))],
)
async def test_repeated_guess_is_refused_with_the_score_that_the_mode_reveals(store, mode, shown):
    table = await group(store, mode=mode)
    await table.guess(FAR, ADA)
    first = await table.guess(NEAR, ADA)

    # Repeat the guess before it is scored, and again after.
    with pytest.raises(AlreadyTried) as early:
        await table.guess(NEAR, ADA)
    await table.score(first)
    with pytest.raises(AlreadyTried) as late:
        await table.guess(NEAR, ADA)

    reported = [(each.value.number, each.value.total, each.value.exact) for each in (early, late)]
    assert reported == [(2, None, None), (2, shown[0], shown[1])]
    assert late.value.misplaced == shown[2]
    assert (await table.guess(MISS, ADA)).number == 3


async def test_guess_from_another_player_or_an_earlier_game_is_not_a_repeat(store):
    table = await group(store)
    await table.guess(NEAR, ADA)
    assert (await table.guess(NEAR, BO)).number == 1
    await table.settle(EndReason.CLOCK)

    again = await group(store)

    assert (await again.guess(NEAR, ADA, message_id=99)).number == 1


async def test_only_one_of_concurrent_identical_guesses_is_admitted(table):
    outcomes = await asyncio.gather(*(table.guess(NEAR) for _ in range(8)), return_exceptions=True)
    assert sum(isinstance(outcome, AlreadyTried) for outcome in outcomes) == 7
    assert [row.number for row in await table.guesses()] == [1]


async def test_repeated_guesses_count_against_the_rate_limit(store):
    table = await open_table(store, limits=Limits())
    await table.guess(NEAR)

    def again(tx):
        source = Source(ADA.id, next(table.messages), table.at(1))
        with pytest.raises((AlreadyTried, TooFast)) as refusal:
            Guesses(tx, table.at(1), mint, Limits()).submit(table.game, table.ada, list(NEAR), source)
        return refusal.type

    assert [await store.transact(again) for _ in range(4)] == [AlreadyTried, AlreadyTried, TooFast, TooFast]


async def _flood(table, tries):
    """Submit ``tries`` guesses at the same instant, committing refusals as the bot does, and return the outcomes."""
    outcomes = []
    for wrong in WRONG[:tries]:

        def submit(tx, wrong=wrong):
            source = Source(ADA.id, next(table.messages), T0)
            try:
                Guesses(tx, T0, mint, Limits()).submit(table.game, table.ada, list(wrong), source)
            except TooFast as refusal:
                return "warned" if refusal.tell else "silent"
            return "admitted"

        outcomes.append(await table.store.transact(submit))
    return outcomes


async def test_rate_limit_warns_once_and_uses_no_guesses(table):
    assert await _flood(table, 6) == ["admitted"] * 3 + ["warned"] + ["silent"] * 2
    assert len(await table.guesses()) == 3


async def test_rate_limit_uses_message_timestamps(store):
    """Eight guesses sent a second apart are within the limit, even if they are all handled after an outage."""
    table = await open_table(store, limits=Limits())
    for seconds in range(8):
        await table.guess(WRONG[seconds], seconds=seconds)
    assert len(await table.guesses()) == 8


async def test_rate_limit_is_per_player(store):
    table = await group(store, limits=Limits())
    for wrong in WRONG[:3]:
        await table.guess(wrong, ADA)
    with pytest.raises(TooFast):
        await table.guess(NEAR, ADA)
    assert not (await table.guess(NEAR, BO)).duplicate


async def test_id_collision_is_retried_with_a_new_id(table, monkeypatch):
    first = await table.guess(NEAR)
    ids = iter([first.id, first.id])
    monkeypatch.setattr(makers, "mint", lambda namespace: next(ids, None) or mint(namespace))

    second = await table.guess(FAR)

    assert second.id != first.id
    assert [row.id for row in await table.guesses()] == [first.id, second.id]


async def test_concurrent_guesses_are_serialized(store):
    """Ordinals have no gaps or duplicates, and ids and numbers follow the same order."""
    table = await group(store)

    await asyncio.gather(*(table.guess(wrong, who) for wrong in WRONG[:7] for who in (ADA, BO, CY)))

    found = await table.guesses()
    assert [row.ordinal for row in found] == list(range(1, 22))
    assert [row.id for row in found] == sorted(row.id for row in found)
    for person in (ADA, BO, CY):
        numbers = [row.number for row in found if row.player_id == person.id]
        assert numbers == list(range(1, 8))


@pytest.mark.slow
async def test_guess_that_races_settlement_is_scored_or_refused(store):
    """Whichever comes first, no guess is left in a closed game without a score."""
    for round_ in range(12):
        table = await open_table(store, [makers.Person(6_000_000_000 + round_, "Di")])
        person = makers.Person(6_000_000_000 + round_, "Di")

        outcome, _ = await asyncio.gather(
            table.guess(NEAR, person), table.settle(EndReason.CLOCK), return_exceptions=True
        )

        found = await table.guesses()
        assert isinstance(outcome, GameOver) or len(found) == 1
        assert all(row.scored_at is not None for row in found)
        row = await table.row()
        assert all(guess.admitted_at <= row.closed_at for guess in found)


async def test_submit_takes_four_statements(store, statements):
    """The game lock, the stored state, the rate limit and the insert."""
    for n, make in enumerate([open_table, group, friends_room, puzzle], 1):
        table = await make(store, [ADA], limits=Limits())
        with statements(store) as sent:
            await table.guess(NEAR, ADA, message_id=n, seconds=9 * n)
        assert len(sent) == 4
        await table.settle(EndReason.CLOCK)


async def _admit(table, *entries, limits=makers.NO_RATE_LIMIT):
    """Submit guesses in one call, and return each one's number or the reason why it was refused."""

    def admit(tx):
        submissions = [
            Submission(table.game.id, person.id, symbols, Source(ADA.id, next(table.messages), T0))
            for symbols, person in entries
        ]
        return Guesses(tx, T0, mint, limits).submit_many(submissions)

    results = await table.store.transact(admit)
    return [each.number if isinstance(each, Receipt) else each.reason for each in results]


async def test_submit_many_judges_each_guess_as_if_earlier_ones_were_written(store):
    table = await group(store, limits=Limits(group=3, per_second=0))
    day = await puzzle(store)
    day.messages = table.messages

    # Refused: a repeat, a guess over the limit, guesses that are too fast, and a guess after a crack.
    attempts = (NEAR, ADA), (NEAR, BO), (FAR, ADA), (NEAR, ADA), (MISS, BO)
    assert await _admit(table, *attempts) == [1, 1, 2, "already_tried", 2]
    assert await _admit(table, (MISS, ADA), (FAR, ADA), (FAR, BO)) == [3, "out_of_guesses", 3]
    attempts = [(wrong, CY) for wrong in WRONG[:4]]
    assert await _admit(table, *attempts, limits=Limits(burst=2)) == [1, 2, "too_fast", "too_fast"]
    assert await _admit(day, (NEAR, ADA), (SECRET, ADA), (FAR, ADA)) == [1, 2, "already_solved"]
    assert [row.ordinal for row in await table.guesses()] == list(range(1, 9))


async def test_submit_many_takes_as_many_statements_as_submit(store, statements):
    table = await group(store, limits=Limits())
    with statements(store) as sent:
        admitted = await _admit(
            table, *[(wrong, who) for wrong in WRONG[:3] for who in (ADA, BO, CY)], limits=Limits()
        )
    assert (len(admitted), len(sent)) == (9, 4)


async def test_naive_datetime_is_rejected_before_it_is_stored(table):
    naive = (T0 + timedelta(seconds=1)).replace(tzinfo=None)

    def submit(tx):
        source = Source(ADA.id, 1, naive)
        Guesses(tx, naive, mint, Limits()).submit(table.game, table.ada, list(NEAR), source)

    with pytest.raises(Exception, match="datetime") as refusal:
        await table.store.transact(submit)
    assert "must have a time zone" in "".join(traceback.format_exception(refusal.value))
    assert await rows(table.store, schema.guesses) == []
