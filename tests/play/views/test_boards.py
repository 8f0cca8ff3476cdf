"""Boards show what the mode allows, in the right order, and never the secret of an open game."""

from __future__ import annotations

import json

import pytest
from sqlalchemy import update

from codemojex.game.modes import Mode
from codemojex.play.admission import enqueued
from codemojex.play.outbox import outbox
from codemojex.play.rooms import games
from codemojex.play.rooms.games import EndReason
from codemojex.play.views import boards
from codemojex.store import schema
from tests.play.makers import ADA, BO, CY, FAR, GROUP, MISS, NEAR, NONCE, SECRET, group, open_table
from tests.support.statements import rows, sent_by

OTHER = "🥝🍑🍋🍉🍈🍐"


async def _board(table, viewer=None):
    return await table.store.read(lambda tx: boards.board(tx, table.game.id, viewer))


async def _standing(table, person):
    return (await _board(table, person.id)).mine


async def _played(store, mode=Mode.CLASSIC):
    """Return a group game in which Ada has scored 240 and 560, Bo 560 before her, and Cy 0."""
    table = await group(store, mode=mode)
    receipts = await table.admit((FAR, ADA), (NEAR, BO), (NEAR, ADA), (MISS, CY))
    await table.score(*receipts)
    return table


async def test_rank_is_by_best_guess_and_the_earlier_guess_breaks_ties(store):
    table = await _played(store)

    board = await _board(table, ADA.id)

    assert [(row.rank, row.name, row.best, row.guesses) for row in board.rows] == [
        (1, "Bo", 560, 1), (2, "Ada Lovelace", 560, 2), (None, "Cy", 0, 1),
    ]  # fmt: skip
    assert board.game == table.game
    assert board.mine == boards.ViewerStanding(best=560, rank=2, of=2, guesses=2)


async def test_player_without_points_has_no_rank(store):
    table = await _played(store)
    assert await _standing(table, CY) == boards.ViewerStanding(best=0, rank=None, of=2, guesses=1)


async def test_player_without_guesses_has_an_empty_standing(table):
    assert await _standing(table, BO) == boards.ViewerStanding(best=None, rank=None, of=0, guesses=0)
    assert (await _board(table)).rows == ()
    assert (await _board(table)).mine is None


async def test_unscored_guess_counts_only_in_the_number_of_guesses(table):
    await table.guess(NEAR)
    assert await _standing(table, ADA) == boards.ViewerStanding(best=None, rank=None, of=0, guesses=1)


async def test_late_guesses_never_count(store):
    table = await group(store)
    await table.admit((FAR, ADA), (SECRET, BO), (NEAR, ADA), (NEAR, CY))
    await table.settle(EndReason.CLOCK)

    board = await _board(table)

    assert [(row.rank, row.name, row.best) for row in board.rows] == [
        (1, "Bo", 600),
        (2, "Ada Lovelace", 240),
    ]


async def test_open_blind_game_shows_guess_counts_but_no_ranking(store):
    table = await _played(store, Mode.BLIND)
    board = await _board(table, BO.id)
    assert [(row.player_id, row.guesses) for row in board.rows] == [(ADA.id, 2), (BO.id, 1), (CY.id, 1)]
    assert {(row.rank, row.best, row.exact, row.misplaced) for row in board.rows} == {(None,) * 4}
    assert board.mine == boards.ViewerStanding(best=None, rank=None, of=0, guesses=1)


async def test_an_open_pegs_game_shows_pegs_and_no_totals(store):
    table = await _played(store, Mode.PEGS)
    board = await _board(table, BO.id)
    assert [(row.rank, row.best, row.exact, row.misplaced) for row in board.rows] == [
        (1, None, 4, 2), (2, None, 4, 2), (None, None, 0, 0),
    ]  # fmt: skip
    assert board.mine.best is None


@pytest.mark.parametrize(("mode", "best"), [(Mode.BLIND, 560), (Mode.PEGS, 420)])
async def test_a_closed_game_shows_everything(store, mode, best):
    table = await _played(store, mode)
    await table.settle(EndReason.CLOCK)
    board = await _board(table)
    assert [(row.rank, row.best) for row in board.rows] == [(1, best), (2, best), (None, 0)]
    assert (board.game.secret, board.game.nonce) == (tuple(SECRET), NONCE)


async def test_an_unknown_game_is_an_error(store):
    with pytest.raises(LookupError):
        await store.read(lambda tx: boards.board(tx, 99))


@pytest.mark.parametrize("mode", list(Mode))
async def test_views_of_an_open_game_contain_neither_its_secret_nor_its_nonce(store, mode):
    """The secret shares no symbol with any guess here, so any trace of it is a leak."""
    table = await group(store, mode=mode, secret=OTHER)
    await table.score(*await table.admit((SECRET, ADA), (NEAR, BO), (FAR, CY)))

    def read_views(tx):
        return [
            games.find_open_game(tx, table.room),
            games.last_closed_game(tx, table.room),
            games.game(tx, table.game.id),
            boards.board(tx, table.game.id, ADA.id),
            outbox.pending_notices(tx, GROUP, 100),
            enqueued.find_unqueued(tx, 100),
        ]

    seen = [table.game, *await table.store.read(read_views)]

    assert all(
        view.secret is None and view.nonce is None for view in (seen[0], seen[1], seen[3], seen[4].game)
    )
    hidden = "".join(map(repr, seen)).replace(repr(table.game.keyboard), "")
    assert NONCE not in hidden
    assert not set(OTHER) & set(hidden)


async def test_view_queries_select_the_secret_only_for_closed_games(store):
    """Checks the SQL that is actually sent."""
    table = await _played(store)

    with sent_by(store) as sent:
        await _board(table, ADA.id)
        await _standing(table, ADA)
        await table.store.read(lambda tx: games.find_open_game(tx, table.room))
        await table.store.read(lambda tx: games.last_closed_game(tx, table.room))
        await table.guess(MISS)

    # Admission compares a guess with the secret, which yields only a boolean.
    comparison = ".symbols = (SELECT games.secret FROM games WHERE games.id = submitted.game_id)"
    statements = [" ".join(statement.split()).replace(comparison, "") for statement, _ in sent]
    reading = [text for text in statements if "secret" in text or "nonce" in text]
    assert len(reading) >= 4
    for text in reading:
        assert text.count("games.secret") == text.count("THEN games.secret END AS secret") == 1
        assert text.count("games.nonce") == text.count("THEN games.nonce END AS nonce") == 1
        assert "CASE WHEN (games.state = " in text


async def test_unsettled_crack_has_no_notice(store):
    table = await open_table(store)
    await table.score(*await table.admit((NEAR, ADA), (SECRET, ADA)))
    notices = [json.loads(row.data) for row in await rows(store, schema.notices)]
    assert [data["symbols"] for data in notices] == [list(NEAR)]


async def test_board_shows_the_players_current_name(store):
    table = await _played(store)
    renamed = (
        update(schema.players).where(schema.players.c.id == BO.id).values(first_name="<3</a>", last_name="&")
    )
    await store.transact(lambda tx: tx.execute(renamed))
    assert (await _board(table)).rows[0].name == "<3</a> &"
