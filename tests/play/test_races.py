"""Invariants that must hold when real transactions run concurrently in random order."""

from __future__ import annotations

import asyncio
import itertools
import random

import pytest

from codemojex.audit import audit
from codemojex.game.refusals import GameOver, NothingToGiveUp
from codemojex.play.rooms.games import EndReason
from codemojex.play.rooms.rooms import ChatRef
from codemojex.store import schema
from tests.play.makers import ADA, FAR, GROUP, MISS, NEAR, SECRET, Person, friends_room, group, open_table
from tests.support.statements import rows

pytestmark = pytest.mark.slow

# SQLite allows one writer at a time, so it has fewer interleavings to explore.
ROUNDS = {"PostgreSQL": 70, "SQLite": 40}
DUELS = 200
SCORERS = 3

# Every landing plays a tenth of the rounds.
some_or_all_rounds = pytest.mark.parametrize("percent", [10, pytest.param(100, marks=pytest.mark.thorough)])


async def _run_shuffled(rng, *tasks):
    """Run tasks concurrently, each after a short random delay."""

    async def delayed(task):
        for _ in range(rng.randrange(4)):
            await asyncio.sleep(0)
        return await task

    return await asyncio.gather(*(delayed(task) for task in tasks), return_exceptions=True)


async def _score_and_settle(table, ids):
    """Score a batch and settle the game if it may have ended, as a worker does."""
    batch = await table.score(*ids)
    if batch.to_settle:
        await table.settle()
    return batch.scored


async def _assert_audit_passes(table):
    report = await table.store.read(lambda tx: audit(tx, table.at(30)))
    assert report.violations == []


@some_or_all_rounds
async def test_earliest_admitted_crack_is_the_only_winner_in_any_scoring_order(crowd, percent):
    for round_ in range(ROUNDS[crowd.kind] * percent // 100):
        # Five guesses in random order, at least one of them a crack.
        rng = random.Random(round_)
        people = [Person(7_000_000_000 + 10 * round_ + n, f"P{n}") for n in range(3)]
        table = await open_table(crowd, people)
        crack = SECRET, rng.choice(people)
        others = [(code, who) for code in (SECRET, NEAR, FAR, MISS) for who in people if (code, who) != crack]
        entries = rng.sample([crack, *rng.sample(others, 4)], 5)
        receipts = await table.admit(*entries)

        # Several workers score overlapping subsets, each in its own order.
        parts = [rng.sample(receipts, rng.randint(2, 5)) for _ in range(SCORERS)]
        scored = await _run_shuffled(rng, *(_score_and_settle(table, part) for part in parts))
        scored.append(await _score_and_settle(table, receipts))

        assert not [outcome for outcome in scored if isinstance(outcome, BaseException)]
        row = await table.row()
        earliest = receipts[[code for code, _ in entries].index(SECRET)]
        assert (row.state, row.winning_guess_id) == ("closed", earliest.id)
        scored_ids = [id for batch in scored for id in batch]
        assert len(scored_ids) == len(set(scored_ids))
        assert all(guess.points is not None for guess in await table.guesses())
        notices = await rows(crowd, schema.notices, game_id=table.game.id)
        assert sorted(n.guess_id for n in notices if n.guess_id) == sorted(receipt.id for receipt in receipts)
        assert sum(n.kind == "ended" for n in notices) == 1
    await _assert_audit_passes(table)


@some_or_all_rounds
async def test_first_admitted_of_two_simultaneous_cracks_wins(crowd, percent):
    """Their guesses are admitted at once, then scored by two workers at once, and by a third that got both."""
    people = [Person(7_300_000_000 + n, f"P{n}") for n in range(3)]
    for round_ in range(DUELS * percent // 100):
        # Alternate between a group and a friends' room. A third player's guess arrives at any point.
        rng = random.Random(round_)
        chat = ChatRef(GROUP - round_, "supergroup", "Fruit")
        table = await (open_table(crowd, people, chat=chat) if round_ % 2 else friends_room(crowd, people))
        duel = [(SECRET, people[0]), (SECRET, people[1]), (NEAR, people[2])]
        table.messages = itertools.count(10 * round_ + 1)
        receipts = await _run_shuffled(rng, *(table.guess(*entry) for entry in duel))

        parts = [receipts[:1], receipts[1:], rng.sample(receipts, 3)]
        workers = [_score_and_settle(table, part) for part in rng.sample(parts, 3)]
        outcomes = await _run_shuffled(rng, *workers)

        assert not [outcome for outcome in outcomes if isinstance(outcome, BaseException)]
        first, second = [guess for guess in await table.guesses() if guess.exact == 6]
        row = await table.row()
        assert (row.closed_reason, row.winner_id, row.winning_guess_id) == (
            "cracked", first.player_id, first.id,
        )  # fmt: skip
        assert (first.late, second.late) == (False, True)
        await _assert_notified_once(table, second, 1 if round_ % 2 else 3)
    await _assert_audit_passes(table)


async def _assert_notified_once(table, loser, chats):
    """Assert one notice per guess, a ``late`` notice for the second crack, and one ending per chat."""
    notices = await rows(table.store, schema.notices, game_id=table.game.id)
    kinds = {notice.guess_id: notice.kind for notice in notices if notice.guess_id}
    assert len(kinds) == 3
    assert kinds[loser.id] == "late"
    ends = [notice.chat_id for notice in notices if notice.kind == "ended"]
    assert len(ends) == len(set(ends)) == chats


@pytest.mark.parametrize("rival", ["give_up", "clock"])
async def test_crack_that_races_another_ending_either_wins_or_is_not_admitted(crowd, rival):
    for round_ in range(25):
        rng = random.Random(round_)
        person = Person(7_100_000_000 + round_, "Ada")
        table = await open_table(crowd, [person], minutes=None if rival == "give_up" else 1)
        end = 6 if rival == "give_up" else 61

        async def crack(table=table, person=person):
            receipt = await table.guess(SECRET, person)
            await _score_and_settle(table, [receipt])
            return receipt

        async def ending(table=table, end=end):
            return await table.settle(EndReason.GAVE_UP if rival == "give_up" else None, seconds=end)

        guessed, _ = await _run_shuffled(rng, crack(), ending())

        row = await table.row()
        if isinstance(guessed, GameOver):
            assert (row.winner_id, await table.guesses()) == (None, [])
        else:
            assert (row.closed_reason, row.winning_guess_id) == ("cracked", guessed.id)
        notices = await rows(crowd, schema.notices, game_id=table.game.id)
        assert sum(notice.kind == "ended" for notice in notices) == 1
    await _assert_audit_passes(table)


async def test_concurrent_give_ups_end_the_game_once(crowd):
    table = await open_table(crowd, [ADA])
    outcomes = await asyncio.gather(*(table.give_up() for _ in range(4)), return_exceptions=True)
    assert sum(isinstance(outcome, NothingToGiveUp) for outcome in outcomes) == 3
    assert len(await rows(crowd, schema.notices, kind="ended")) == 1


async def test_audit_passes_after_concurrent_play_in_many_rooms(crowd):
    rng = random.Random(3)
    people = [Person(7_200_000_000 + n, f"P{n}") for n in range(6)]
    tables = [await open_table(crowd, [person]) for person in people]
    tables.append(await group(crowd, people))

    async def play(table, person):
        for code in rng.sample([NEAR, FAR, MISS, SECRET], 4):
            try:
                receipt = await table.guess(code, person)
            except GameOver:
                return
            await _score_and_settle(table, [receipt])

    players = [(table, person) for table in tables for person in people if person.id in table.people]
    outcomes = await _run_shuffled(rng, *(play(table, person) for table, person in players))

    assert not [outcome for outcome in outcomes if outcome is not None]
    await _assert_audit_passes(tables[0])
