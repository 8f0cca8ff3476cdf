"""Hints: each reveals a symbol of the secret and its position, and costs 60 points. A player gets two."""

from __future__ import annotations

import asyncio
import itertools
import random
import threading

import pytest
from sqlalchemy import delete, insert, update

from codemojex.audit import audit
from codemojex.game.keyboards import Level, keyboard
from codemojex.game.modes import Mode, feedback
from codemojex.game.refusals import AlreadySolved, DayOver, GameOver, NoHintsLeft, OutOfGuesses
from codemojex.game.scoring import score
from codemojex.play.admission.guesses import Limits
from codemojex.play.aids import hints
from codemojex.play.rooms.games import EndReason
from codemojex.play.views import boards
from codemojex.store import schema
from tests.play.makers import (
    ADA,
    BO,
    CY,
    FAR,
    MISS,
    NEAR,
    SECRET,
    Person,
    friends_room,
    group,
    open_table,
    puzzle,
)
from tests.support.statements import rows

pytestmark = pytest.mark.slow

SHORT_SECRET = SECRET[:4]
PROOF = ("🍌🍎🍇🍓", "🍎🍌🍓🍇", "🍎🍇🍌🍓", "🍎🍌🍇🍒")  # only SHORT_SECRET gives their results
# Without results, a hint reveals the first spot. These results leave the second less certain.
NARROWING = ("🍎🍌🍒🍍", "🍒🍍🍎🍌", "🍎🍒🍍🍌")


async def _ask(table, person=ADA, seconds=1):
    player = table.people[person.id]
    return await table.store.transact(lambda tx: hints.ask(tx, table.game, player, table.at(seconds)))


async def _violations(table):
    report = await table.store.read(lambda tx: audit(tx, table.at(2)))
    return [violation.name for violation in report.violations]


async def _board(table, viewer=None):
    return await table.store.read(lambda tx: boards.board(tx, table.game.id, viewer))


async def test_the_event_loop_keeps_running_during_the_search(store, monkeypatch):
    table, loop = await friends_room(store, [ADA]), asyncio.get_running_loop()

    def search(*_):
        loop_has_run = threading.Event()
        loop.call_soon_threadsafe(loop_has_run.set)
        assert loop_has_run.wait(5)
        return 2

    monkeypatch.setattr(hints, "choose_position", search)

    assert (await _ask(table)).symbol == SECRET[1]


@pytest.mark.parametrize("mode", Mode)
async def test_two_hints_reveal_two_different_symbols_of_the_secret(store, mode):
    table = await friends_room(store, [ADA], mode=mode)
    first, second = await _ask(table), await _ask(table)
    assert {first.symbol, second.symbol} < set(SECRET)
    assert first.symbol != second.symbol
    assert [(hint.number, hint.remaining_count) for hint in (first, second)] == [(1, 1), (2, 0)]


async def test_third_hint_is_refused(table):
    await _ask(table)
    await _ask(table)
    with pytest.raises(NoHintsLeft) as refusal:
        await _ask(table)
    assert refusal.value.limit == 2
    assert len(await rows(table.store, schema.hints)) == 2


async def test_hint_names_a_symbol_at_its_position_and_stores_both(table):
    given = [await _ask(table), await _ask(table)]

    assert all(SECRET[hint.position - 1] == hint.symbol for hint in given)
    stored = sorted(await rows(table.store, schema.hints), key=lambda row: row.number)
    assert [(row.symbol, row.position) for row in stored] == [(hint.symbol, hint.position) for hint in given]


@pytest.mark.parametrize(
    ("open_game", "mode", "guesser", "is_scored", "is_visible"),
    [
        (friends_room, Mode.PEGS, ADA, True, True),
        (friends_room, Mode.CLASSIC, ADA, True, True),
        (group, Mode.PEGS, BO, True, True),
        (friends_room, Mode.PEGS, BO, True, False),
        (group, Mode.PEGS, ADA, False, False),
        (group, Mode.BLIND, ADA, True, False),
    ],
)
async def test_hint_uses_only_the_results_that_the_player_can_see(
    store, open_game, mode, guesser, is_scored, is_visible
):
    table = await open_game(store, mode=mode, level=Level.FIRST, secret=SHORT_SECRET)
    receipts = await table.admit(*((guess, guesser) for guess in NARROWING))
    if is_scored:
        await table.score(*receipts)

    assert (await _ask(table)).position == (2 if is_visible else 1)


async def test_hint_corrects_the_last_guess_once_the_results_prove_the_code(store):
    table = await open_table(store, mode=Mode.PEGS, level=Level.FIRST, secret=SHORT_SECRET)
    await table.score(*await table.admit(*((guess, ADA) for guess in PROOF)))

    assert [(await _ask(table)).position for _ in range(2)] == [4, 1]


@pytest.mark.parametrize("mode", Mode)
@pytest.mark.parametrize("level", [Level.FIRST, Level.EASY])
async def test_every_hint_that_is_left_is_given_for_a_new_spot_and_is_counted(store, mode, level):
    rng, keys = random.Random(f"{mode} {level}"), keyboard(level=level).chars
    for number in range(4):
        person, secret = Person(8_200_000_000 + number, "Di"), "".join(rng.sample(keys, level.places))
        table = await open_table(store, [person], mode=mode, level=level, secret=secret)
        given = []
        for guess_count in (2 * number, 1):
            guesses = {"".join(rng.sample(keys, level.places)) for _ in range(guess_count)} - {secret}
            await table.score(*await table.admit(*((guess, person) for guess in sorted(guesses))))
            given.append(await _ask(table, person))

        assert len({hint.position for hint in given if secret[hint.position - 1] == hint.symbol}) == 2
        assert (await _board(table, person.id)).mine.hints == 2


async def test_hint_ignores_scores_that_are_not_published(store):
    table = await group(store, mode=Mode.PEGS, level=Level.FIRST, secret=SHORT_SECRET)
    await table.score(*await table.admit(*((guess, BO) for guess in NARROWING)))
    await store.transact(lambda tx: tx.execute(delete(schema.notices)))

    assert (await _ask(table)).position == 1


async def test_daily_hint_ignores_the_results_of_other_players(store):
    table = await puzzle(store)
    position = (await _ask(table, ADA)).position
    await table.score(*await table.admit((NEAR, ADA), (FAR, ADA)))

    assert (await _ask(table, BO)).position == position


@pytest.mark.parametrize("mode", Mode)
async def test_position_is_the_same_for_all_secrets_that_give_the_same_visible_results(store, mode):
    rng, chars = random.Random(str(mode)), keyboard(level=Level.FIRST).chars
    codes = list(map("".join, itertools.permutations(chars, 4)))

    def visible_result(secret, guess):
        result = score(secret, guess)
        return feedback(mode, result.total, result.exact, result.misplaced)

    for round_number in range(3):
        secret, guess = rng.sample(codes, 2)
        twins = [
            code
            for code in codes
            if code != guess and visible_result(code, guess) == visible_result(secret, guess)
        ]
        positions = set()
        for n, twin in enumerate(rng.sample(twins, 3)):
            person = Person(8_100_000_000 + 10 * round_number + n, "Di")
            table = await open_table(store, [person], mode=mode, level=Level.FIRST, secret=twin)
            await table.score(await table.guess(guess, person))
            positions.add((await _ask(table, person)).position)
        assert len(positions) == 1


@pytest.mark.parametrize(
    ("old_symbol", "expected_hints"), [("🍎", [("🍎", 1)]), ("🍌", [("🍌", None), ("🍎", 1)])]
)
async def test_hint_without_a_position_gains_it_for_free_if_its_symbol_is_revealed(
    store, old_symbol, expected_hints
):
    table = await open_table(store, level=Level.FIRST, secret=SHORT_SECRET)
    old_hint = {"game_id": table.game.id, "player_id": ADA.id, "number": 1, "asked_at": table.at(0)}
    await store.transact(lambda tx: tx.execute(insert(schema.hints).values(**old_hint, symbol=old_symbol)))

    hint = await _ask(table)

    assert (hint.symbol, hint.position, hint.remaining_count) == ("🍎", 1, 2 - len(expected_hints))
    assert await store.read(lambda tx: hints.revealed_symbols(tx, table.game.id, ADA.id)) == expected_hints
    assert await _violations(table) == []


@pytest.mark.parametrize("wrong_position", [-6, 0, 2, 7])
async def test_audit_reports_a_hint_with_a_wrong_position(table, wrong_position):
    await _ask(table)
    change = update(schema.hints).values(symbol=SECRET[0], position=wrong_position)
    await table.store.transact(lambda tx: tx.execute(change))

    assert await _violations(table) == ["hint_untrue"]


async def test_hint_limit_is_per_player(store):
    table = await group(store)
    for person in (ADA, BO):
        assert [(await _ask(table, person)).number for _ in range(2)] == [1, 2]


async def test_concurrent_requests_get_two_distinct_hints(table):
    outcomes = await asyncio.gather(*(_ask(table) for _ in range(5)), return_exceptions=True)
    given = [outcome for outcome in outcomes if isinstance(outcome, hints.Hint)]
    assert sorted(hint.number for hint in given) == [1, 2]
    assert len({hint.symbol for hint in given}) == 2
    assert sum(isinstance(outcome, NoHintsLeft) for outcome in outcomes) == 3


async def test_expired_or_closed_game_refuses_hints(store):
    table = await open_table(store, minutes=1)
    with pytest.raises(GameOver):
        await _ask(table, seconds=60)
    await table.give_up()
    with pytest.raises(GameOver):
        await _ask(table)
    assert await rows(store, schema.hints) == []


async def test_hint_is_refused_when_the_player_has_no_guesses_left(store):
    table = await group(store, limits=Limits(group=1, per_second=0))
    await table.guess(NEAR, ADA)
    with pytest.raises(OutOfGuesses):
        await _ask(table, ADA)
    assert (await _ask(table, BO)).number == 1


async def test_hint_is_refused_once_a_crack_is_admitted(store):
    """Any further guess would be late, so a hint is useless even before the crack is scored."""
    table = await group(store)
    await table.guess(NEAR, BO)
    await table.guess(SECRET, ADA)
    for person in (ADA, BO):
        with pytest.raises(GameOver):
            await _ask(table, person)
    await table.settle()
    assert await rows(store, schema.hints) == []


async def test_daily_refuses_hints_after_a_correct_guess_or_the_end_of_the_day(store):
    table = await puzzle(store)
    await table.guess(SECRET, ADA)
    with pytest.raises(AlreadySolved):
        await _ask(table, ADA)
    assert (await _ask(table, BO)).number == 1
    await table.settle(EndReason.DAY_OVER)
    with pytest.raises(DayOver):
        await _ask(table, BO)


async def test_each_hint_costs_sixty_points_in_the_ranking(store):
    # 560 with one hint ranks above 480 without hints.
    table = await group(store)
    await _ask(table, ADA)
    third = "🍎🍌🍇🍓🍍🥝"  # 480
    await table.score(*await table.admit((NEAR, ADA), (third, BO), (FAR, CY)))
    assert [(row.name, row.rank, row.best, row.hints) for row in (await _board(table)).rows] == [
        ("Ada Lovelace", 1, 560, 1), ("Bo", 2, 480, 0), ("Cy", 3, 240, 0),
    ]  # fmt: skip

    # With two hints, it ranks below.
    await _ask(table, ADA)

    board = await _board(table, ADA.id)
    assert [(row.name, row.rank, row.best, row.hints) for row in board.rows] == [
        ("Bo", 1, 480, 0), ("Ada Lovelace", 2, 560, 2), ("Cy", 3, 240, 0),
    ]  # fmt: skip
    assert board.mine == boards.ViewerStanding(best=560, rank=2, of=3, guesses=1, hints=2)


@pytest.mark.parametrize("first", [ADA, BO])
async def test_earlier_guess_breaks_a_tie_after_hint_costs(store, first):
    # 560 with a hint ties with 500 without one.
    table = await group(store)
    await _ask(table, ADA)
    entries = [(NEAR, ADA), ("🍎🍌🍇🍓🍒🥝", BO)]

    await table.score(*await table.admit(*sorted(entries, key=lambda entry: entry[1] != first)))

    board = await _board(table)
    assert sorted(row.best for row in board.rows) == [500, 560]
    assert board.rows[0].player_id == first.id


async def test_player_with_no_points_after_hint_costs_has_no_rank(store):
    table = await group(store)
    await _ask(table, ADA)
    await _ask(table, ADA)
    low_guess = "🍓🥝🍋🍉🍈🍐"  # 40

    await table.score(*await table.admit((low_guess, ADA), (MISS, CY), (low_guess, BO)))

    board = await _board(table, ADA.id)
    assert [(row.player_id, row.rank, row.best) for row in board.rows] == [
        (BO.id, 1, 40), (ADA.id, None, 40), (CY.id, None, 0),
    ]  # fmt: skip
    assert (board.mine.rank, board.mine.of) == (None, 1)


async def test_standing_shows_hints_taken_before_the_first_guess(table):
    await _ask(table)
    assert (await _board(table, ADA.id)).mine == boards.ViewerStanding(None, None, 0, 0, hints=1)
    assert (await _board(table, BO.id)).mine == boards.ViewerStanding(None, None, 0, 0, hints=0)


async def test_crack_wins_regardless_of_hints(store):
    # Ada ranks first, although Bo's 560 points are more than her 600 less two hints.
    table = await group(store)
    await _ask(table, ADA)
    await _ask(table, ADA)
    await table.score(*await table.admit((NEAR, BO), (SECRET, ADA)))

    settled = await table.settle()

    assert settled.winner_id == ADA.id
    finishes = {row.player_id: row for row in await rows(store, schema.finishes)}
    assert [(finishes[p.id].points, finishes[p.id].rank, finishes[p.id].won) for p in (ADA, BO)] == [
        (480, 1, True), (560, 2, False),
    ]  # fmt: skip
