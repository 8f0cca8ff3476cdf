"""Migrations preserve existing data and keep it consistent."""

from __future__ import annotations

import asyncio
from datetime import UTC, datetime

import pytest
from sqlalchemy import inspect, text

from alembic import command
from codemojex.audit import audit
from codemojex.game.keyboards import THEMES
from codemojex.game.rating import INITIAL_RATING
from codemojex.game.secret import commitment
from codemojex.play.admission.guesses import Guesses, Limits, Source
from codemojex.play.lifecycle import scores, settlement
from codemojex.play.people import players
from codemojex.play.rooms import games
from codemojex.store import revision, schema
from codemojex.store.engine import open_store
from codemojex.upkeep.queries import sweep
from tests.play.makers import NONCE, SECRET, mint
from tests.support.statements import rows

pytestmark = pytest.mark.slow

MONDAY = datetime(2026, 11, 30, 12, tzinfo=UTC)
ROWS_AT_0001 = (
    "INSERT INTO players (id, first_name, created_at, seen_at) VALUES (1, 'Ada', '{t}', '{t}')",
    "INSERT INTO rooms (id, kind, chat_id, title, created_at) VALUES (7, 'private', 1, '', '{t}')",
    "INSERT INTO games (id, room_id, mode, level, theme, keyboard, secret, nonce, commitment, guess_limit,"
    " state, opened_by, opened_at) VALUES"
    " (3, 7, 'classic', 'normal', 'fruit', 'k', 's', 'n', 'c', 12, 'open', 1, '{t}')",
    "INSERT INTO guesses (id, game_id, player_id, chat_id, message_id, ordinal, number, symbols, admitted_at)"
    " VALUES ('JOB00000000001', 3, 1, 1, 11, 1, 1, 's', '{t}')",
    "INSERT INTO notices (id, chat_id, kind, game_id, guess_id, data, created_at)"
    " VALUES ('JOB00000000002', 1, 'result', 3, 'JOB00000000001', '{{}}', '{t}')",
)
# Two closed games: one was won with the second guess, and one was given up.
CLOSED_GAMES = (
    "INSERT INTO games (id, room_id, mode, level, theme, keyboard, secret, nonce, commitment, guess_limit, state,"
    " opened_by, opened_at, closed_at, closed_reason, winner_id, winning_guess_id) VALUES"
    " (4, 7, 'classic', 'normal', 'fruit', 'abcdefghijkl', 'abcdef', 'n', 'c', 12, 'closed', 1, '{t}',"
    " '{t}', 'cracked', 1, 'JOB00000000004'),"
    " (5, 7, 'classic', 'normal', 'fruit', 'abcdefghijkl', 'abcdef', 'n', 'c', 12, 'closed', 1, '{t}',"
    " '{t}', 'gave_up', NULL, NULL)",
    "INSERT INTO guesses (id, game_id, player_id, chat_id, message_id, ordinal, number, symbols, points, exact,"
    " misplaced, admitted_at, enqueued_at, scored_at, told_at) VALUES"
    " ('JOB00000000003', 4, 1, 1, 12, 1, 1, 'bacdef', 480, 2, 4, '{t}', '{t}', '{t}', '{t}'),"
    " ('JOB00000000004', 4, 1, 1, 13, 2, 2, 'abcdef', 600, 6, 0, '{t}', '{t}', '{t}', '{t}'),"
    " ('JOB00000000005', 5, 1, 1, 14, 1, 1, 'ghijkl', 0, 0, 0, '{t}', '{t}', '{t}', '{t}')",
)
COUNT_LINKED_ROWS = (
    "SELECT count(*) FROM notices JOIN guesses ON guesses.id = notices.guess_id"
    " JOIN games ON games.id = guesses.game_id JOIN rooms ON rooms.id = games.room_id"
    " JOIN players ON players.id = guesses.player_id WHERE rooms.chat_id = 1"
)


@pytest.fixture
def version():
    """The revision at which the test's database starts."""
    return "0001"


@pytest.fixture
async def old_database(empty_database_url, monkeypatch, version):
    """A store at the revision `version`, and a function that runs SQL statements on it."""
    to_head = command.upgrade
    monkeypatch.setattr(command, "upgrade", lambda config, _: to_head(config, version))
    monkeypatch.setattr(revision, "_make_tables", revision._run_migrations)
    await asyncio.to_thread(revision.upgrade, empty_database_url)
    monkeypatch.undo()
    store = open_store(empty_database_url)

    async def run(lines):
        for line in lines:
            # SQLite stores times as text without a zone, so use the application's format.
            statement = text(line.format(t="2026-11-30 00:00:00.000000"))
            await store.transact(lambda tx, statement=statement: tx.execute(statement))
        await store.aclose()  # an open connection would count as a running old release

    yield store, run
    await store.aclose()


async def test_upgrade_from_0001_keeps_games(old_database, empty_database_url):
    store, run = old_database
    await run(ROWS_AT_0001)

    message = await asyncio.to_thread(revision.upgrade, empty_database_url)

    assert f"from 0001 to revision {revision.head()}." in message
    await revision.check(store)
    assert (await store.read(lambda tx: tx.execute(text(COUNT_LINKED_ROWS)))).scalar_one() == 1


async def test_upgrade_from_0001_backfills_results_and_leaderboards(old_database, empty_database_url):
    store, run = old_database
    await run([*ROWS_AT_0001, *CLOSED_GAMES])

    await asyncio.to_thread(revision.upgrade, empty_database_url)

    board = {row.period: row for row in await rows(store, schema.seasons)}
    moved = [row.moved for row in await rows(store, schema.finishes)]
    assert set(board) == {"2026-11", "all"}
    assert {(row.scope, row.player_id, row.rating, row.games, row.wins) for row in board.values()} == {
        (0, 1, INITIAL_RATING + sum(moved), 2, 1)
    }
    assert moved[0] > 0 > moved[1]
    report = await store.read(lambda tx: audit(tx, MONDAY))
    assert not [found.name for found in report.violations if found.name.startswith(("finish", "season"))]


async def test_open_games_keep_their_rules_when_levels_are_renamed(old_database, empty_database_url):
    # One open game at each old level, all with six-symbol codes.
    store, run = old_database
    await run(ROWS_AT_0001[:1])
    old = {"easy": 8, "normal": 12, "hard": 18}
    fruit = "".join(symbol.char for symbol in THEMES["fruit"].symbols)
    private_rooms = [
        {"id": id, "kind": "private", "chat_id": id, "title": "", "created_at": MONDAY} for id in (1, 2, 3)
    ]
    secret_columns = {"secret": SECRET, "nonce": NONCE, "commitment": commitment(SECRET, NONCE)}
    common_columns = {"mode": "classic", "theme": "fruit", "guess_limit": 12, "state": "open", "opened_by": 1}
    open_ = [
        {
            "id": id,
            "room_id": id,
            "level": level,
            "keyboard": fruit[:size],
            "opened_at": MONDAY,
            **secret_columns,
            **common_columns,
        }
        for id, (level, size) in enumerate(old.items(), 1)
    ]
    await store.transact(lambda tx: tx.execute(schema.rooms.insert(), private_rooms))
    await store.transact(lambda tx: tx.execute(schema.games.insert(), open_))
    await store.aclose()

    await asyncio.to_thread(revision.upgrade, empty_database_url)

    # The same six symbols still crack each game.
    def crack(tx, id):
        view, player = games.game(tx, id), players.known_player(tx, 1)
        admission = Guesses(tx, MONDAY, mint, Limits(per_second=0))
        receipt = admission.submit(view, player, list(SECRET), Source(1, id, MONDAY))
        scores.score(tx, [receipt.id], MONDAY, mint, tz="UTC")
        settled = settlement.settle(tx, id, MONDAY, mint, tz="UTC")
        return view.level, view.places, len(view.keyboard.chars), settled.winner_id

    played = [await store.transact(lambda tx, id=id: crack(tx, id)) for id in (1, 2, 3)]
    assert played == [("normal", 6, 8, 1), ("hard", 6, 12, 1), ("expert", 6, 18, 1)]
    assert (await store.read(lambda tx: audit(tx, MONDAY))).holds


async def test_upgrade_marks_dropped_guesses_and_erases_sent_replies(old_database, empty_database_url):
    # A dropped result, a delivered reply and a pending reply.
    store, run = old_database
    await run(ROWS_AT_0001)
    await run(
        [
            "UPDATE guesses SET points = 0, exact = 0, misplaced = 0, scored_at = '{t}'",
            "UPDATE notices SET failure = 'blocked', failed_at = '{t}'",
            "INSERT INTO notices (id, chat_id, kind, data, created_at, sent_at) VALUES"
            " ('JOB00000000006', 1, 'text', '\"Ada\"', '{t}', '{t}'),"
            " ('JOB00000000007', 1, 'text', '\"Ada\"', '{t}', NULL)",
        ]
    )

    await asyncio.to_thread(revision.upgrade, empty_database_url)

    [guess] = await rows(store, schema.guesses)
    assert guess.dropped_at == MONDAY.replace(hour=0)
    assert not await store.read(sweep.any_missing_notice)
    assert [row.data for row in await rows(store, schema.notices)] == ["{}", "{}", '"Ada"']


async def test_migration_that_orphans_rows_is_rolled_back(tmp_path, monkeypatch):
    url = f"sqlite:///{tmp_path / 'game.sqlite3'}"
    await asyncio.to_thread(revision.upgrade, url)
    store = open_store(url)
    await store.transact(lambda tx: tx.execute(text("UPDATE alembic_version SET version_num = '0016'")))
    await store.aclose()

    def orphan(config, _):
        config.attributes["connection"].exec_driver_sql(
            "INSERT INTO votes (game_id, player_id, voted_at) VALUES (99, 99, '2026-11-30')"
        )

    monkeypatch.setattr(command, "upgrade", orphan)

    with pytest.raises(RuntimeError, match="dangling foreign key"):
        await asyncio.to_thread(revision.upgrade, url)

    store = open_store(url)
    assert (await store.read(lambda tx: tx.execute(text("SELECT count(*) FROM votes")))).scalar_one() == 0
    await store.aclose()


# Ada's daily on day DD of November, followed by either one correct guess or two wrong ones.
DAILY_GAME = (
    "INSERT INTO rooms (id, kind, title, day, created_at) VALUES (DD, 'daily', '', '2026-11-DD', '{t}')",
    "INSERT INTO games (id, room_id, mode, level, theme, keyboard, secret, nonce, commitment, guess_limit, state,"
    " opened_by, opened_at) VALUES"
    " (DD, DD, 'pegs', 'normal', 'fruit', 'k', 's', 'n', 'c', 2, 'open', 1, '{t}')",
)
CRACK, WRONG_GUESSES = (
    "INSERT INTO guesses (id, game_id, player_id, chat_id, message_id, ordinal, number, symbols, points, exact,"
    " misplaced, admitted_at, scored_at) VALUES"
    " ('JOB000000DD001', DD, 1, 1, DD1, 1, 1, 'abcdef', 600, 6, 0, '{t}', '{t}')",
    "INSERT INTO guesses (id, game_id, player_id, chat_id, message_id, ordinal, number, symbols, points, exact,"
    " misplaced, admitted_at, scored_at) VALUES"
    " ('JOB000000DD001', DD, 1, 1, DD1, 1, 1, 'abcdef', 400, 4, 0, '{t}', '{t}'),"
    " ('JOB000000DD002', DD, 1, 1, DD2, 2, 2, 'abcdfe', 0, 0, 0, '{t}', '{t}')",
)


@pytest.mark.parametrize("version", ["0014"])
async def test_upgrade_recounts_streaks_and_forgives_one_missed_day(old_database, empty_database_url):
    # Ada misses the 22nd.
    store, run = old_database
    await run(ROWS_AT_0001[:1])
    for day, guesses in (("20", CRACK), ("21", WRONG_GUESSES), ("23", CRACK)):
        await run([line.replace("DD", day) for line in (*DAILY_GAME, guesses)])

    await asyncio.to_thread(revision.upgrade, empty_database_url)

    found = [(row.day[-2:], row.guesses, row.streak, row.freeze) for row in await rows(store, schema.days)]
    assert found == [("20", 1, 1, None), ("21", 0, 2, None), ("23", 1, 3, "2026-11-22")]
    report = await store.read(lambda tx: audit(tx, MONDAY))
    wrong = {each.name for each in report.violations}
    assert not wrong & {"finished_day_missing", "day_not_finished", "tally_wrong", "streak_wrong"}


@pytest.mark.parametrize("version", ["0005"])
async def test_upgrade_keeps_points_and_the_blind_mode_preference(old_database, empty_database_url):
    # These rows have no games, so the migration cannot pass by rebuilding them.
    store, run = old_database
    boards = {
        (scope, period, 1, 1_160, 1, 2)
        for scope in (0, -7)
        for period in ("2026-11-30", "2026-W49", "2026-11", "all")
    }
    await run([ROWS_AT_0001[0], "UPDATE players SET mode = 'blind'"])
    await run(f"INSERT INTO seasons VALUES {row}" for row in boards)  # noqa: S608

    await asyncio.to_thread(revision.upgrade, empty_database_url)

    assert set(await rows(store, schema.points)) == {(*row, 0) for row in boards}
    assert [row.mode for row in await rows(store, schema.players)] == ["blind"]
    assert set(await store.read(lambda tx: inspect(tx).get_table_names())) == {
        *schema.metadata.tables,
        "alembic_version",
    }
