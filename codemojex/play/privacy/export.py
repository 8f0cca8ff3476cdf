"""Export everything stored about a person, as plain values with times in UTC.

Data is read in bounded pages through indexes, so a long history takes many short queries. Large sections are exported
in the order of an index, because otherwise each page would sort all their rows. Finished games and their guesses are
therefore ordered by when the game ended.
"""

from __future__ import annotations

import json
from collections.abc import Callable, Sequence
from dataclasses import dataclass
from datetime import UTC, datetime
from typing import Any, NamedTuple

from sqlalchemy import (
    ColumnElement,
    Connection,
    TextClause,
    and_,
    case,
    exists,
    func,
    literal,
    select,
    tuple_,
)

from codemojex.play.friends.friendships import ARE_FRIENDS, VISIBLE_NAMES
from codemojex.store.postgres import plan_each_call
from codemojex.store.predicates import IS_CLOSED, IS_OPEN, any_row, is_not_about_a_guess
from codemojex.store.schema import (
    IS_ENDING,
    NOT_FOR_CHAT_OWNER,
    AnySelect,
    UtcDateTime,
    challenges,
    coachings,
    contest_wins,
    contestants,
    days,
    drafts,
    entrants,
    finishes,
    friend_links,
    friendships,
    games,
    guesses,
    hints,
    members,
    notes,
    notices,
    pins,
    players,
    points,
    poison,
    rating_changes,
    reminders,
    rooms,
    seasons,
    sightings,
    sums,
    told_once,
    totals,
    updates,
    votes,
)

EXPORT_PAGE_SIZE = 200


@dataclass(frozen=True, slots=True)
class ExportPart:
    """One page of an export.

    Attributes:
        rows: the rows as JSON, by subject, in an order that is stable across pages.
        after: the cursor of the next page; None on the last page.
    """

    rows: dict[str, list[str]]
    after: str | None


def export(
    tx: Connection, player_id: int, after: str | None = None, limit: int = EXPORT_PAGE_SIZE, id_hash: str = ""
) -> ExportPart:
    """Return the next ``limit`` rows stored about a person, starting at the cursor ``after``.

    Scores of open games are left out, because the game's mode may still hide them.

    Args:
        id_hash: their keyed hash; see `pseudonyms`. Without it, their sightings in groups cannot be found.
    """
    position, last_key = (0, None) if after is None else json.loads(after)
    plan_each_call(tx)
    rows_by_subject: dict[str, list[str]] = {}
    while limit > 0 and position < len(_SUBJECTS):
        subject = _SUBJECTS[position]
        result = tx.execute(_page_query(subject, id_hash if subject.by_hash else player_id, last_key, limit))
        names = [str(name) for name in result.keys()][: -len(subject.key)]  # noqa: SIM118
        rows = result.all()
        # The sort key's columns come last in each row. `names` omits them, so `zip` leaves them out of the export.
        rows_by_subject.setdefault(subject.name, []).extend(
            _to_json(dict(zip(names, row, strict=False))) for row in rows
        )
        if len(rows) < limit:
            position, last_key = position + 1, None
        else:
            last_key = list(rows[-1][len(names) :])
        limit -= len(rows)
    return ExportPart(rows_by_subject, None if position == len(_SUBJECTS) else _to_json([position, last_key]))


def _to_json(value: Any) -> str:
    return json.dumps(value, ensure_ascii=False, default=datetime.isoformat)


_KEY_PREFIX = "key_"


class _Subject(NamedTuple):
    """One kind of exported rows. ``key`` is their sort order, and ``build_query`` selects a player's rows.

    ``build_query`` takes the player's id, or their hash if ``by_hash`` is set.
    """

    name: str
    key: Sequence[ColumnElement[Any]]
    build_query: Callable[[Any], AnySelect]
    by_hash: bool = False


def _page_query(
    subject: _Subject, person: int | str, last_key: Sequence[Any] | None, limit: int
) -> AnySelect:
    query = subject.build_query(person)
    query = query.add_columns(*(column.label(f"{_KEY_PREFIX}{n}") for n, column in enumerate(subject.key)))
    # If an older version began this subject with a different sort key, restart the subject.
    if last_key is not None and len(last_key) == len(subject.key):
        query = query.where(tuple_(*subject.key) > tuple_(*map(_cursor_value, subject.key, last_key)))
    return query.order_by(*subject.key).limit(limit)


def _cursor_value(column: ColumnElement[Any], value: Any) -> ColumnElement[Any]:
    """Convert a cursor value from JSON to a SQL literal."""
    return literal(
        datetime.fromisoformat(value) if isinstance(column.type, UtcDateTime) else value, column.type
    )


def _for_player(
    query: AnySelect, player_column: ColumnElement[int], *conditions: ColumnElement[bool] | TextClause
) -> Any:
    """Return a function that restricts ``query`` to one player's rows."""
    return lambda player_id: query.where(player_column == player_id, *conditions)


def _table_subject(table: Any, *order: ColumnElement[Any]) -> _Subject:
    columns = [column for column in table.c if column.name not in ("player_id", "counted")]
    key = order or [column for column in table.primary_key.columns if column.name != "player_id"]
    return _Subject(table.name, key, _for_player(select(*columns), table.c.player_id))


def _contest_subject(table: Any) -> _Subject:
    """Like `_table_subject`, with each row's group and topic."""
    columns = [column for column in table.c if column.name != "player_id"]
    query = select(*columns, *rooms.c["chat_id", "thread_id", "title"]).join_from(table, rooms)
    key = [column for column in columns if column.primary_key]
    return _Subject(table.name, key, _for_player(query, table.c.player_id))


_IS_GAME_CLOSED = games.c.state == IS_CLOSED
_SCORE_COLUMNS = (
    case((_IS_GAME_CLOSED, guesses.c[name])).label(name) for name in ("points", "exact", "misplaced", "late")
)
_SELECT_GUESSES = (
    select(guesses.c.game_id, guesses.c.number, guesses.c.symbols, guesses.c.chat_id)
    .add_columns(
        guesses.c.message_id, guesses.c.in_app, guesses.c.admitted_at, guesses.c.told_at, *_SCORE_COLUMNS
    )
    .join(games, games.c.id == guesses.c.game_id)
)
_SELECT_GAMES = select(games.c.id, games.c.mode, games.c.level, games.c.theme, games.c.opened_at).add_columns(
    games.c.closed_at, games.c.closed_reason, games.c.challenge_id, games.c.rematch_of
)


def _games_query(player_id: int) -> AnySelect:
    is_opener, is_winner = games.c.opened_by == player_id, games.c.winner_id == player_id
    return _SELECT_GAMES.add_columns(is_opener.label("opened_by_you"), is_winner.label("won_by_you"))


def _select_unsettled_game_ids(player_id: int) -> AnySelect:
    """Select the games in which a player has guessed and awaits a result: open games, and dailies that are ending.

    The query starts from their guesses, not from the games.
    """
    guess, game = guesses.alias("own_guess"), games.alias("its_game")
    has_result = any_row(
        finishes.c.game_id, finishes.c.game_id == guess.c.game_id, finishes.c.player_id == player_id
    )
    is_ending = any_row(rooms.c.id, rooms.c.id == game.c.room_id, IS_ENDING)
    is_unsettled = any_row(game.c.id, game.c.id == guess.c.game_id, (game.c.state == IS_OPEN) | is_ending)
    return select(guess.c.game_id).where(guess.c.player_id == player_id, is_unsettled, ~has_result)


def _has_finished(player_id: int) -> ColumnElement[bool]:
    return exists().where(finishes.c.game_id == games.c.id, finishes.c.player_id == player_id)


_ORDER_BY_CLOSE_TIME = (finishes.c.closed_at, finishes.c.game_id)
_FINISH_MATCHES_GUESS = and_(
    finishes.c.game_id == guesses.c.game_id, finishes.c.player_id == guesses.c.player_id
)
# This condition is always true. It makes SQLite use an index range for the first page, which has no cursor, instead of
# reading and sorting all the player's guesses.
_CLOSED_AFTER_EPOCH = finishes.c.closed_at > datetime(1970, 1, 1, tzinfo=UTC)
_ORDER_BY_GAME = (guesses.c.game_id, guesses.c.number)
_SELECT_UPDATES = select(updates.c.update_id, updates.c.kind, updates.c.message_id, updates.c.seen_at)
_SELECT_MESSAGES = select(notices.c.kind, notices.c.created_at, notices.c.sent_at)
_NOT_ABOUT_A_GUESS = (notices.c.chat_id == notices.c.player_id, is_not_about_a_guess())
_IS_OWN_DAY = days.c.player_id == players.c.id
_SELECT_LAST_STREAK = select(days.c.streak).where(_IS_OWN_DAY).order_by(days.c.day.desc()).limit(1)
_SELECT_PLAYER = select(
    players,
    func.coalesce(_SELECT_LAST_STREAK.scalar_subquery(), 0).label("streak"),
    select(func.coalesce(func.max(days.c.streak), 0)).where(_IS_OWN_DAY).label("best_streak"),
    select(func.max(days.c.day)).where(_IS_OWN_DAY).label("streak_day"),
)
_SELECT_SEASONS = select(
    *(column for column in seasons.c if column.name != "player_id"),
    func.coalesce(points.c.points, 0).label("points"),
).outerjoin_from(seasons, points, and_(*(points.c[key.name] == key for key in seasons.primary_key)))
# A player whose guesses all arrived after the winning one has no row in `finishes`.
_HAS_ONLY_LATE_GUESSES = guesses.c.late, ~exists().where(_FINISH_MATCHES_GUESS)


# The other player is named as the game names them. Their id is not exported.
_SELECT_FRIENDSHIPS = (
    select(*VISIBLE_NAMES, friendships.c.agreed, friendships.c.decided_at, friendships.c.joined_day)
    .add_columns(ARE_FRIENDS.label("is_friend"))
    .join_from(friendships, players, players.c.id == friendships.c.friend_id)
)


def _late_games_query(player_id: int) -> AnySelect:
    late_game_ids = select(guesses.c.game_id).where(guesses.c.player_id == player_id, *_HAS_ONLY_LATE_GUESSES)
    return _games_query(player_id).where(games.c.id.in_(late_game_ids), games.c.opened_by != player_id)


# Add new subjects only at the end, because an export in progress stores its position in this tuple.
_SUBJECTS = (
    _Subject("player", [players.c.id], _for_player(_SELECT_PLAYER, players.c.id)),
    _Subject(
        "rooms",
        [members.c.room_id],
        _for_player(
            select(rooms.c.code, members.c.joined_at, members.c.left_at, members.c.active_at).join(
                rooms, rooms.c.id == members.c.room_id
            ),
            members.c.player_id,
        ),
    ),
    # Finished games, then unsettled ones, then those that the player opened but did not play.
    _Subject(
        "games",
        _ORDER_BY_CLOSE_TIME,
        lambda player_id: (
            _games_query(player_id)
            .join(finishes, finishes.c.game_id == games.c.id)
            .where(finishes.c.player_id == player_id)
        ),
    ),
    _Subject(
        "games",
        [games.c.id],
        lambda player_id: _games_query(player_id).where(
            games.c.id.in_(_select_unsettled_game_ids(player_id))
        ),
    ),
    _Subject(
        "games",
        [games.c.id],
        lambda player_id: _games_query(player_id).where(
            games.c.opened_by == player_id,
            ~_has_finished(player_id),
            games.c.id.not_in(_select_unsettled_game_ids(player_id)),
        ),
    ),
    _Subject(
        "guesses",
        (*_ORDER_BY_CLOSE_TIME, guesses.c.number),
        _for_player(
            _SELECT_GUESSES.join(finishes, _FINISH_MATCHES_GUESS), finishes.c.player_id, _CLOSED_AFTER_EPOCH
        ),
    ),
    _Subject(
        "guesses",
        _ORDER_BY_GAME,
        lambda player_id: _SELECT_GUESSES.where(
            guesses.c.player_id == player_id, guesses.c.game_id.in_(_select_unsettled_game_ids(player_id))
        ),
    ),
    *map(_table_subject, (challenges, pins, hints, coachings, votes, drafts)),
    _table_subject(finishes, *_ORDER_BY_CLOSE_TIME),
    _table_subject(entrants),
    _Subject(
        "seasons", [seasons.c.scope, seasons.c.period], _for_player(_SELECT_SEASONS, seasons.c.player_id)
    ),
    *map(_table_subject, (sums, days)),
    _Subject("reminders", [reminders.c.player_id], _for_player(select(reminders), reminders.c.player_id)),
    # Notices that report a guess are skipped here, because they are exported with that guess.
    _Subject(
        "messages",
        [notices.c.id],
        _for_player(_SELECT_MESSAGES, notices.c.player_id, *_NOT_ABOUT_A_GUESS),
    ),
    _Subject(
        "messages", [notices.c.id], _for_player(_SELECT_MESSAGES, notices.c.chat_id, NOT_FOR_CHAT_OWNER)
    ),
    _Subject(
        "set_aside",
        [poison.c.id],
        _for_player(
            select(poison.c.update_id, poison.c.raw, poison.c.error, poison.c.at), poison.c.player_id
        ),
    ),
    _Subject("told_once", [told_once.c.subject], _for_player(select(told_once), told_once.c.chat_id)),
    _Subject(
        "updates",
        [updates.c.message_id, updates.c.update_id],
        _for_player(_SELECT_UPDATES, updates.c.chat_id, updates.c.message_id.is_not(None)),
    ),
    _Subject(
        "updates",
        [updates.c.update_id],
        _for_player(_SELECT_UPDATES, updates.c.chat_id, updates.c.message_id.is_(None)),
    ),
    *map(_table_subject, (points, rating_changes)),
    _table_subject(totals, totals.c.player_id),
    _Subject("games", [games.c.id], _late_games_query),
    _Subject(
        "guesses", _ORDER_BY_GAME, _for_player(_SELECT_GUESSES, guesses.c.player_id, *_HAS_ONLY_LATE_GUESSES)
    ),
    _table_subject(notes),
    _Subject(
        "friendships", [friendships.c.friend_id], _for_player(_SELECT_FRIENDSHIPS, friendships.c.player_id)
    ),
    _table_subject(friend_links),
    _Subject(
        "sightings",
        [sightings.c.chat_id],
        lambda id_hash: select(sightings.c.chat_id, sightings.c.presence, sightings.c.seen_at).where(
            sightings.c.mark == id_hash
        ),
        by_hash=True,
    ),
    *map(_contest_subject, (contestants, contest_wins)),
)
