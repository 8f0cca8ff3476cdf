"""Settlement: a game ends once, the earliest admitted crack wins, and all players are notified."""

from __future__ import annotations

import json

import pytest

from codemojex.game.modes import Mode
from codemojex.game.refusals import NothingToGiveUp
from codemojex.game.secret import commitment
from codemojex.play.admission.guesses import Limits
from codemojex.play.lifecycle import settlement
from codemojex.play.outbox import outbox
from codemojex.play.rooms.games import EndReason
from codemojex.store import schema
from tests.play.makers import (
    ADA,
    BO,
    CY,
    FAR,
    GROUP,
    NEAR,
    NONCE,
    SECRET,
    T0,
    friends_room,
    group,
    mint,
    open_table,
)
from tests.support.statements import rows


async def _notices(table):
    return [(row.kind, row.chat_id, json.loads(row.data)) for row in await rows(table.store, schema.notices)]


async def test_a_crack_wins_and_the_game_is_closed(table):
    crack = await table.guess(SECRET)
    await table.score(crack)

    settled = await table.settle()

    row = await table.row()
    assert (row.state, row.closed_reason, row.closed_at) == ("closed", "cracked", table.at(6))
    assert (row.winner_id, row.winning_guess_id) == (ADA.id, crack.id)
    assert (settled.cause, settled.winner_id) == (EndReason.CRACKED, ADA.id)


async def test_the_first_admitted_crack_wins_even_if_its_id_sorts_last(store, monkeypatch):
    table = await group(store)
    first_id, second_id = sorted((mint("JOB"), mint("JOB")), reverse=True)  # from two processes' clocks
    with monkeypatch.context() as minting:
        minting.setattr("tests.play.makers.mint", lambda _: first_id)
        first = await table.guess(SECRET, ADA)
        minting.setattr("tests.play.makers.mint", lambda _: second_id)
        second = await table.guess(SECRET, BO)
    await table.score(second, first)

    await table.settle()

    row = await table.row()
    assert (row.winner_id, row.winning_guess_id) == (ADA.id, first_id)


async def test_winner_gets_the_result_and_then_the_ending(table):
    await table.score(await table.guess(NEAR), await table.guess(SECRET))

    settled = await table.settle()

    notices = await _notices(table)
    assert [(kind, data.get("total")) for kind, _, data in notices] == [
        ("result", 560), ("result", 600), ("ended", None),
    ]  # fmt: skip
    assert len(settled.notices) == 2
    assert notices[-1][2] == {
        "game": table.game.id,
        "reason": "cracked", "winner": "Ada Lovelace", "winner_id": ADA.id, "you_won": True, "guesses": 2,
        "best": 600, "exact": 6, "misplaced": 0, "mode": "classic", "secret": list(SECRET), "nonce": NONCE,
        "commitment": commitment(tuple(SECRET), NONCE), "level": "hard", "hints": 0, "rank": 1, "of": 1,
        "room": "private", "day": None, "next": False, "rating": 1617, "moved": 117,
        "streak": 0, "next_level": "expert", "easier_level": None, "daily_unplayed": True, "lost_duel": False,
    }  # fmt: skip


async def test_settling_again_changes_nothing(table):
    await table.score(await table.guess(SECRET))
    await table.settle()
    before = await table.row(), await _notices(table), await table.guesses()
    assert await table.settle(seconds=99) is None
    assert await table.settle(EndReason.GAVE_UP, seconds=99) is None
    assert (await table.row(), await _notices(table), await table.guesses()) == before


async def test_game_without_a_reason_to_end_stays_open(table):
    await table.score(await table.guess(NEAR))
    await table.guess(FAR)
    assert await table.settle() is None
    assert (await table.row()).state == "open"
    assert [row.points for row in await table.guesses()] == [560, None]


async def test_settling_an_unknown_game_returns_none(store):
    assert await store.transact(lambda tx: settlement.settle(tx, 99, T0, mint, tz="UTC")) is None


async def test_an_earlier_crack_that_is_scored_later_wins(store):
    table = await group(store)
    first = await table.guess(SECRET, BO)
    second = await table.guess(SECRET, ADA)
    await table.score(second)

    settled = await table.settle()

    assert settled.winner_id == BO.id
    assert [(row.id, row.points, row.late) for row in await table.guesses()] == [
        (first.id, 600, False), (second.id, 600, True),
    ]  # fmt: skip


async def test_guesses_after_the_winner_are_late_and_do_not_count(store):
    table = await group(store)
    await table.guess(NEAR, ADA)
    await table.guess(SECRET, BO)
    await table.guess(NEAR, CY)
    await table.score(*[row.id for row in await table.guesses()])

    await table.settle()

    notices = await _notices(table)
    assert [(kind, data.get("late")) for kind, _, data in notices] == [
        ("result", False), ("result", False), ("late", True), ("ended", None),
    ]  # fmt: skip
    late = notices[2][2]
    assert (late["total"], late["best"], late["rank"]) == (560, None, None)


async def test_pending_result_of_a_late_guess_becomes_a_late_notice(store):
    # Cy's guesses are scored before Bo's earlier crack.
    table = await group(store)
    crack = await table.guess(SECRET, BO)
    sent = await table.guess(NEAR, CY)
    pending = await table.guess(FAR, CY)
    await table.score(sent, pending)
    await store.transact(lambda tx: _send(tx, table, sent))

    await table.score(crack)
    await table.settle()

    by_guess = {row.guess_id: row for row in await rows(store, schema.notices) if row.guess_id}
    assert by_guess[pending.id].kind == "late"
    assert json.loads(by_guess[pending.id].data)["late"] is True
    assert by_guess[sent.id].kind == "result"


def _send(tx, table, receipt):
    waiting = outbox.pending_notices(tx, table.room.chat_id, 10)
    mine = [notice for notice in waiting if notice.guess_id == receipt.id]
    outbox.claim(tx, mine, table.at(5))


async def test_giving_up_ends_the_game_without_a_winner(table):
    await table.score(await table.guess(NEAR))

    settled = await table.give_up()

    row = await table.row()
    assert (row.closed_reason, row.winner_id, row.winning_guess_id) == ("gave_up", None, None)
    assert settled.cause is EndReason.GAVE_UP
    kind, chat_id, data = (await _notices(table))[-1]
    assert (kind, chat_id, data["reason"], data["winner"], data["you_won"]) == (
        "ended", ADA.id, "gave_up", None, False,
    )  # fmt: skip
    assert (data["best"], data["guesses"], data["secret"]) == (560, 1, list(SECRET))


async def test_crack_admitted_before_giving_up_still_wins(table):
    await table.guess(SECRET)
    settled = await table.give_up()
    assert (settled.cause, settled.winner_id) == (EndReason.CRACKED, ADA.id)


async def test_settlement_scores_and_reports_unscored_guesses(table):
    first, second = await table.guess(NEAR), await table.guess(FAR)
    await table.give_up()
    assert [row.points for row in await table.guesses()] == [560, 240]
    assert [data.get("total") for _, _, data in await _notices(table)] == [560, 240, None]
    assert (await table.score(first, second)).already_scored == [first.id, second.id]


async def test_giving_up_without_an_open_game_is_refused(table):
    await table.give_up()
    with pytest.raises(NothingToGiveUp):
        await table.give_up()


async def test_game_times_out_at_its_time_limit_and_not_before(store):
    table = await open_table(store, minutes=1)
    await table.score(await table.guess(NEAR))

    early, due = await table.settle(seconds=59), await table.settle(seconds=60)

    assert early is None
    assert (due.cause, due.winner_id) == (EndReason.CLOCK, None)


async def test_unscored_crack_wins_when_the_time_runs_out(store):
    table = await open_table(store, minutes=1)
    await table.guess(SECRET)
    settled = await table.settle(seconds=61)
    assert (settled.cause, settled.winner_id) == (EndReason.CRACKED, ADA.id)


async def test_last_solo_guess_ends_the_game(store):
    table = await open_table(store, limits=Limits(alone=2, per_second=0))
    await table.score(await table.guess(NEAR), await table.guess(FAR))
    settled = await table.settle()
    assert (settled.cause, (await table.row()).closed_reason) == (EndReason.OUT_OF_GUESSES, "out_of_guesses")


async def test_correct_last_guess_wins_the_game(store):
    table = await open_table(store, limits=Limits(alone=2, per_second=0))
    await table.score(await table.guess(NEAR), await table.guess(SECRET))
    assert (await table.settle()).cause is EndReason.CRACKED


async def test_group_gets_one_ending_with_the_winners_name(store):
    table = await group(store)
    await table.score(await table.guess(NEAR, ADA), await table.guess(SECRET, BO))
    await table.settle()
    ended = [(chat_id, data) for kind, chat_id, data in await _notices(table) if kind == "ended"]
    assert [chat_id for chat_id, _ in ended] == [GROUP]
    assert (ended[0][1]["winner"], ended[0][1]["you_won"], ended[0][1]["winner_id"]) == ("Bo", False, BO.id)


async def test_blind_game_reveals_points_only_in_its_ending(store):
    table = await friends_room(store, [ADA], mode=Mode.BLIND)
    await table.score(await table.guess(NEAR))
    await table.give_up()
    notices = await _notices(table)
    assert [(kind, data.get("total"), data["best"]) for kind, _, data in notices] == [
        ("result", None, None), ("ended", None, 560),
    ]  # fmt: skip


async def test_a_game_never_closes_before_its_last_guess(table):
    """Settlement may have read the clock before the last guess took the lock."""
    await table.guess(NEAR, seconds=50)
    await table.settle(EndReason.GAVE_UP, seconds=49)
    assert (await table.row()).closed_at == table.at(50)
