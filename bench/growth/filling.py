"""Fill a database with players, finished games and scored guesses, generated in SQL.

Each player has ten private games of ten guesses. The rows match what the game itself writes, so they pass the audit.
"""

from __future__ import annotations

from datetime import UTC, datetime, timedelta
from typing import Any, TypeAlias

from sqlalchemy import (
    BigInteger,
    ColumnElement,
    Connection,
    String,
    case,
    cast,
    func,
    insert,
    literal,
    null,
    select,
    text,
    true,
)
from sqlalchemy import Table as SqlTable

from codemojex.game.calendar import local_day
from codemojex.game.keyboards import DEFAULT_THEME, Level, keyboard
from codemojex.game.modes import Mode
from codemojex.game.rating import INITIAL_RATING
from codemojex.game.scoring import score
from codemojex.game.secret import commitment
from codemojex.play.results.periods import ALL_TIME, GLOBAL_SCOPE, month_of, periods_of
from codemojex.play.rooms.games import EndReason, GameState
from codemojex.play.rooms.rooms import RoomKind
from codemojex.store import schema
from codemojex.store.engine import Store
from codemojex.store.schema import UtcDateTime

Sql: TypeAlias = ColumnElement[Any]

GUESSES_PER_GAME = 10
GAMES_PER_PLAYER = 10
FIRST_PLAYER_ID = 6_000_000_000

_SECRET, _NONCE = "🍎🍌🍇🍓🍒🍍", "00112233445566778899aabbccddeeff"
_GUESSES = ("🥝🍑🍋🍉🍈🍐", "🍍🍒🍓🍇🍌🍎", "🍌🍎🍇🍓🍒🍍")
_PLAYED_AT = datetime.now(UTC) - timedelta(hours=2)
# Generated ids count down from here. They cannot collide with the ids that the database assigns, which continue above
# the highest id (SQLite) or start far below it (PostgreSQL).
_MAX_GENERATED_ID = 1_000_000_000
MAX_MESSAGE_ID = 2 * _MAX_GENERATED_ID  # an upper bound on the generated message ids
# A typical result notice's data, so that rows have a realistic size.
_RESULT_DATA = (
    '{"name": "Player", "player_id": 6000000000, "symbols": ["🍍", "🍒", "🍓", "🍇", "🍌", "🍎"], "total": 240, '
    '"percent": 40, "exact": null, "misplaced": null, "best": 240, "rank": 1, "number": 1, "limit": 10, "hints": 0}'
)


async def fill(store: Store, before: int, after: int, owner: int | None = None) -> None:
    """Grow a database from ``before`` generated guesses to ``after``. Both must be multiples of 100.

    Args:
        owner: the index of a single new player to whom all the games belong. No update records are generated, as
            if the games were played over years and the records had expired. With None, each player has 100 guesses.
    """
    player_range = (before // 100, after // 100) if owner is None else (owner, owner + 1)

    def insert_all(tx: Connection) -> None:
        _insert_players(tx, *player_range)
        _insert_games(tx, before // GUESSES_PER_GAME, after // GUESSES_PER_GAME, owner)
        _insert_guesses(tx, before, after, owner)
        _insert_seasons(tx, *player_range)
        _insert_points(tx, *player_range)
        if store.kind == "PostgreSQL":
            tx.execute(text("ANALYZE"))  # autovacuum would do this within minutes

    await store.transact(insert_all, long=True)


def player_id_at(index: int) -> int:
    """Return the id of the generated player with this zero-based index."""
    return FIRST_PLAYER_ID + index


def _insert_players(tx: Connection, first: int, end: int) -> None:
    n = _numbers(first, end)
    name = "Player " + cast(n, String)
    player_row = {"id": n + FIRST_PLAYER_ID, "first_name": name, "language": literal("en")}
    _insert(
        tx, schema.players, **player_row, created_at=_timestamp(_PLAYED_AT), seen_at=_timestamp(_PLAYED_AT)
    )
    room = {
        "id": _MAX_GENERATED_ID - n,
        "kind": literal(RoomKind.PRIVATE.value),
        "chat_id": n + FIRST_PLAYER_ID,
        "title": name,
    }
    _insert(tx, schema.rooms, **room, created_at=_timestamp(_PLAYED_AT))


def _insert_games(tx: Connection, first: int, end: int, owner: int | None) -> None:
    n = _numbers(first, end)
    index = _player_index(n, owner)
    game, player, closed_at = _MAX_GENERATED_ID - n, index + FIRST_PLAYER_ID, _closed_at(tx, n)
    constants = {
        "mode": Mode.CLASSIC.value,
        "level": Level.HARD.value,
        "theme": DEFAULT_THEME,
        "keyboard": "".join(keyboard(level=Level.HARD).chars),
        "secret": _SECRET,
        "nonce": _NONCE,
        "commitment": commitment(_SECRET, _NONCE),
        "state": GameState.CLOSED.value,
        "closed_reason": EndReason.OUT_OF_GUESSES.value,
    }
    _insert(
        tx,
        schema.games,
        **{name: literal(value) for name, value in constants.items()},
        id=game,
        room_id=_MAX_GENERATED_ID - index,
        guess_limit=literal(GUESSES_PER_GAME),
        opened_by=player,
        opened_at=_timestamp(_PLAYED_AT),
        closed_at=closed_at,
    )
    points = _score_field(n, "total")
    _insert(
        tx,
        schema.finishes,
        game_id=game,
        player_id=player,
        points=points,
        rank=case((points > 0, 1), else_=null()),
        guesses=literal(GUESSES_PER_GAME),
        hints=literal(0),
        won=literal(False),
        cracked=literal(False),
        moved=n // GAMES_PER_PLAYER % 41 - 20,
        counted=true(),
        closed_at=closed_at,
    )
    card = {"id": game, "kind": literal("composer"), "chat_id": player, "game_id": game, "player_id": player}
    _insert(tx, schema.cards, **card, message_id=game, shown_at=closed_at)


def _insert_guesses(tx: Connection, first: int, end: int, owner: int | None) -> None:
    n = _numbers(first, end)
    game_index = n // GUESSES_PER_GAME
    index = _player_index(game_index, owner)
    game, player, number = _MAX_GENERATED_ID - game_index, index + FIRST_PLAYER_ID, n % GUESSES_PER_GAME + 1
    is_blocked = index % 10 == 9  # one player in ten has blocked the bot
    played_at, scored_at = _timestamp(_PLAYED_AT), _timestamp(_PLAYED_AT + timedelta(seconds=1))
    if owner is None:
        update_row = {
            "update_id": n + _MAX_GENERATED_ID,
            "kind": literal("message"),
            "chat_id": player,
            "message_id": n + 1,
        }
        _insert(tx, schema.updates, **update_row, outcome=literal("handled"), seen_at=played_at)
    _insert(
        tx,
        schema.guesses,
        id=_job_id(n),
        game_id=game,
        player_id=player,
        chat_id=player,
        message_id=n + 1,
        update_id=n + _MAX_GENERATED_ID if owner is None else null(),
        ordinal=number,
        number=number,
        symbols=case(*((game_index % 3 == kind, code) for kind, code in enumerate(_GUESSES))),
        points=_score_field(game_index, "total"),
        exact=_score_field(game_index, "exact"),
        misplaced=_score_field(game_index, "misplaced"),
        admitted_at=played_at,
        enqueued_at=played_at,
        scored_at=scored_at,
        told_at=case((~is_blocked, scored_at), else_=null()),
        dropped_at=case((is_blocked, scored_at), else_=null()),
    )
    _insert(
        tx,
        schema.notices,
        id=_job_id(n + _MAX_GENERATED_ID),
        chat_id=player,
        kind=literal("result"),
        player_id=player,
        game_id=game,
        guess_id=_job_id(n),
        reply_to=n + 1,
        data=literal(_RESULT_DATA),
        created_at=scored_at,
        sends=literal(1),
        sent_at=case((~is_blocked, scored_at), else_=null()),
        message_id=case((~is_blocked, n + _MAX_GENERATED_ID), else_=null()),
        failure=case((is_blocked, "blocked"), else_=null()),
        failed_at=case((is_blocked, scored_at), else_=null()),
    )


def _insert_seasons(tx: Connection, first: int, end: int) -> None:
    finishes = schema.finishes
    in_player_range = finishes.c.player_id.between(first + FIRST_PLAYER_ID, end - 1 + FIRST_PLAYER_ID)
    for key in (month_of(local_day(_PLAYED_AT, "UTC")), ALL_TIME):
        row = (
            literal(GLOBAL_SCOPE, BigInteger),
            literal(key),
            finishes.c.player_id,
            INITIAL_RATING + func.sum(finishes.c.moved),
        )
        query = (
            select(*row, true(), func.count(), literal(0))
            .where(in_player_range)
            .group_by(finishes.c.player_id)
        )
        names = ["scope", "period", "player_id", "rating", "ranked", "games", "wins"]
        tx.execute(insert(schema.seasons).from_select(names, query))


def _insert_points(tx: Connection, first: int, end: int) -> None:
    result, total = schema.finishes.c, schema.totals.c
    ids = first + FIRST_PLAYER_ID, end - 1 + FIRST_PLAYER_ID
    earned_points = case((schema.games.c.closed_reason == "gave_up", 0), else_=result.points)
    totals_query = (
        select(result.player_id, func.count(), literal(0), literal(0))
        .add_columns(func.sum(result.guesses), func.sum(earned_points), func.max(earned_points))
        .join_from(schema.finishes, schema.games)
        .where(result.player_id.between(*ids))
        .group_by(result.player_id)
    )
    tx.execute(insert(schema.totals).from_select(list(total), totals_query))
    for period in periods_of(local_day(_PLAYED_AT, "UTC")):
        rows = select(
            literal(GLOBAL_SCOPE), literal(period), total.player_id, total.points, total.wins, total.games
        )
        tx.execute(
            insert(schema.points).from_select(
                ["scope", "period", "player_id", "points", "wins", "games"],
                rows.where(total.player_id.between(*ids)),
            )
        )


def _insert(tx: Connection, table: SqlTable, **columns: Sql) -> None:
    tx.execute(insert(table).from_select(list(columns), select(*columns.values())))


def _numbers(first: int, end: int) -> Sql:
    """Return a column of the integers from ``first`` up to, but excluding, ``end``."""
    series = select(literal(first, BigInteger).label("n")).cte("series", recursive=True)
    return series.union_all(select(series.c.n + 1).where(series.c.n < end - 1)).c.n


def _player_index(game: Sql, owner: int | None) -> Sql:
    """Return an SQL expression for the zero-based index of the player who owns this game."""
    return game // GAMES_PER_PLAYER if owner is None else literal(owner, BigInteger)


def _job_id(number: Sql) -> Sql:
    """Return a JOB id that ends in this number."""
    digits = cast(number, String)
    return "JOB" + func.substr("00000000000" + digits, func.length(digits) + 1)


def _score_field(game: Sql, part: str) -> Sql:
    """Return an SQL expression for one field of a guess's score. All guesses of a generated game score the same."""
    parts = [getattr(score(_SECRET, code), part) for code in _GUESSES]
    return case(*((game % 3 == kind, value) for kind, value in enumerate(parts)))


def _closed_at(tx: Connection, game: Sql) -> Sql:
    """Return a game's closing time. Games close one millisecond apart."""
    first_closed_at = _PLAYED_AT + timedelta(minutes=10)
    if tx.dialect.name == "postgresql":
        return _timestamp(first_closed_at) + game * literal(timedelta(milliseconds=1))
    time_offset = func.printf("+%d.%03d seconds", game // 1_000, game % 1_000)
    # Match the text format in which `UtcDateTime` stores timestamps, which includes microseconds.
    return func.strftime("%Y-%m-%d %H:%M:%f000", first_closed_at.strftime("%Y-%m-%d %H:%M:%S"), time_offset)


def _timestamp(time: datetime) -> Sql:
    return literal(time, UtcDateTime)
