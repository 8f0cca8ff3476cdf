"""Delete a person's data. In games shared with others, their guesses remain under a pseudonym.

A long history is deleted in steps: `forget_batch` removes a few finished games at a time, and then `forget` deletes the
rest in one transaction.

Each statement uses an index on a person, chat or game, or reads only pending rows. Sent replies keep no text, so they
cannot contain the person's name.
"""

from __future__ import annotations

import html
import json
from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass, field
from datetime import datetime
from typing import Any

from sqlalchemy import (
    Column,
    ColumnElement,
    Connection,
    Table,
    TextClause,
    bindparam,
    case,
    delete,
    func,
    or_,
    select,
    update,
)

from codemojex.play.daily import contestants
from codemojex.play.lifecycle import scores, settlement
from codemojex.play.outbox import kinds, once, outbox
from codemojex.play.outbox.outbox import PENDING, Mint, NoticeRef, dump_data
from codemojex.play.people import access, decisions, pseudonyms, sightings
from codemojex.play.people.decisions import Deletion
from codemojex.play.people.players import Player
from codemojex.play.privacy import live_messages
from codemojex.play.rooms import known_secrets
from codemojex.play.rooms.games import EndReason
from codemojex.play.rooms.rooms import RoomKind
from codemojex.store import changes
from codemojex.store.locks import lock_games, lock_player
from codemojex.store.postgres import plan_each_call
from codemojex.store.predicates import IS_CLOSED, IS_OPEN, is_not_about_a_guess
from codemojex.store.schema import (
    NOT_FOR_CHAT_OWNER,
    AnySelect,
    broadcasts,
    cards,
    challenges,
    coachings,
    days,
    drafts,
    entrants,
    finishes,
    games,
    guesses,
    hints,
    members,
    notes,
    notices,
    pins,
    players,
    poison,
    reminders,
    requests,
    rooms,
    seasons,
    told_once,
    updates,
    votes,
)
from codemojex.store.statements import in_list, pair_in_list

ERASURE_REASON = "forgotten"


def erase_notices(tx: Connection, player: Player, pseudonym_id: int, now: datetime) -> None:
    """Erase a person from the outbox. In rows that must be kept, ``pseudonym_id`` replaces their id.

    Their pending notices are dropped, and those for other chats lose their name. Sent notices are never read again, so
    their data is cleared.
    """
    in_their_chat = notices.c.chat_id == player.id
    tx.execute(delete(notices).where(in_their_chat, PENDING, is_not_about_a_guess()))
    outbox.drop_chat(tx, player.id, ERASURE_REASON, now)
    has_player_id = notices.c.player_id == player.id
    _anonymize_pending(tx, player, pseudonym_id, has_player_id | _mentions(player, pseudonym_id))
    clear_sent = update(notices).where(~PENDING).values(data="{}")
    for condition in (has_player_id, in_their_chat & NOT_FOR_CHAT_OWNER):
        tx.execute(clear_sent.where(condition))
    # The games are read first. Given a subquery, PostgreSQL may start from all the notices instead.
    tx.execute(
        clear_sent.where(in_list(notices.c.game_id, "games"), _contains_id_or_name(player)),
        {"games": set(tx.scalars(_shared_games(pseudonym_id)))},
    )
    own_cards = select(cards.c.id).where(cards.c.player_id == player.id)
    tx.execute(update(notices).where(notices.c.card_id.in_(own_cards)).values(card_id=None))
    tx.execute(update(notices).where(has_player_id).values(player_id=pseudonym_id))
    # No notice belongs to the player any more, so a partial index covers all that remain in their chat.
    detached_values = {"chat_id": pseudonym_id, "reply_to": None, "message_id": None}
    tx.execute(update(notices).where(in_their_chat, NOT_FOR_CHAT_OWNER).values(**detached_values))


def erase_traces(tx: Connection, player_id: int) -> None:
    """Erase a person from the processed updates, the one-time warnings and the quarantined updates.

    A redelivered update is still recognized by its update id.
    """
    id_text = str(player_id)
    cleared_values = {"chat_id": None, "message_id": None}
    tx.execute(update(updates).where(updates.c.chat_id == player_id).values(**cleared_values))
    about_player = told_once.c.subject.in_(
        [once.subject_for(subject, player_id) for subject in once.PER_PLAYER_SUBJECTS]
    )
    for condition in (told_once.c.chat_id == player_id, about_player):
        tx.execute(delete(told_once).where(condition))
    mentions_player = or_(
        poison.c.player_id == player_id, poison.c.raw.contains(id_text), poison.c.error.contains(id_text)
    )
    tx.execute(update(poison).where(mentions_player).values(raw="", error=ERASURE_REASON, player_id=None))


def _mentions(player: Player, pseudonym_id: int) -> ColumnElement[bool]:
    """Match notices that contain a person's id, or that belong to one of their games and contain their name."""
    is_named_in_game = notices.c.game_id.in_(_shared_games(pseudonym_id)) & _contains_id_or_name(player)
    return or_(notices.c.data.contains(str(player.id)), is_named_in_game)


def _contains_id_or_name(player: Player) -> ColumnElement[bool]:
    """Match notices that contain a person's id or name."""
    words = [str(player.id), *_encoded_name_forms(player.name)]
    return or_(*(notices.c.data.contains(word, autoescape=True) for word in words))


def _shared_games(pseudonym_id: int) -> AnySelect:
    """Select the games in which the pseudonym guessed. Dailies are left out, because no other player is notified."""
    query = select(guesses.c.game_id).join(games, games.c.id == guesses.c.game_id)
    return query.join(rooms, rooms.c.id == games.c.room_id).where(
        guesses.c.player_id == pseudonym_id, rooms.c.kind != RoomKind.DAILY
    )


def _encoded_name_forms(name: str) -> list[str]:
    """Return the forms that a name can take in JSON data: plain and HTML-escaped."""
    forms = {name, html.escape(name), html.escape(name, quote=False)}
    return sorted(json.dumps(text, ensure_ascii=False)[1:-1] for text in forms)


def _anonymize_pending(
    tx: Connection, player: Player, pseudonym_id: int, condition: ColumnElement[bool]
) -> None:
    """Remove a person from the data of the pending notices that match ``condition``."""
    rows = tx.execute(select(notices.c.id, notices.c.data).where(PENDING, condition)).all()
    if rows:
        statement = (
            update(notices).where(notices.c.id == bindparam("notice")).values(data=bindparam("payload"))
        )
        anonymized_payloads = [
            dump_data(_anonymize(json.loads(row.data), player, pseudonym_id)) for row in rows
        ]
        tx.execute(
            statement,
            [
                {"notice": row.id, "payload": data}
                for row, data in zip(rows, anonymized_payloads, strict=True)
            ],
        )


def _anonymize(data: Any, player: Player, pseudonym_id: int) -> Any:
    """Return ``data`` with a person's id replaced by ``pseudonym_id``, and their name cleared.

    The name is cleared only in a dict or list that also contains the id.
    """
    if isinstance(data, dict):
        has_id = player.id in data.values()
        return {
            key: ""
            if has_id and key in kinds.all_name_fields() and value == player.name
            else _anonymize(value, player, pseudonym_id)
            for key, value in data.items()
        }
    if isinstance(data, list):
        has_id = player.id in data
        return [
            "" if has_id and value == player.name else _anonymize(value, player, pseudonym_id)
            for value in data
        ]
    if isinstance(data, str):
        return data.replace(str(player.id), str(pseudonym_id))
    return pseudonym_id if data == player.id else data


@dataclass(frozen=True, slots=True)
class ForgottenPlayer:
    """The result of forgetting a player.

    Attributes:
        notices: the resulting notices for other chats.
    """

    notices: list[NoticeRef] = field(default_factory=list)


def _with_pseudonym(column: Column[Any]) -> ColumnElement[Any]:
    """Return ``column`` with the player's id replaced by the pseudonym."""
    return case((column == bindparam("player"), bindparam("pseudonym")), else_=column)


# A player's rows in a game. These are kept under a pseudonym, with the given changes, because the history of a game
# also belongs to others.
_KEPT_GAME_TABLES: Mapping[Table, Mapping[str, Any]] = {
    guesses: {"chat_id": _with_pseudonym(guesses.c.chat_id)},
    hints: {},
    votes: {},
    finishes: {},
    # Pending questions to the coach are closed. The record that the player was helped remains.
    coachings: {
        "answered_at": func.coalesce(coachings.c.answered_at, coachings.c.asked_at),
        "edits": None,
        "review": None,
    },
    drafts: {"symbols": ""},  # a draft's id is part of its guesses' keys, so it must never be reused
}
_DELETED_GAME_TABLES = (pins, notes)
# The rows of `sums`, `points`, `totals`, `rating_changes`, `friend_links` and `friendships` (in both directions) are
# deleted by cascade with the `players` row.
_OTHER_DELETED_TABLES = (members, entrants, seasons, requests, days, reminders)

# A broadcast keeps the id of the last player that it has reached. The previous player marks the same position.
_PREVIOUS_PLAYER_ID = select(func.max(players.c.id)).where(
    players.c.id > 0, players.c.id < bindparam("player")
)
_MOVE_BROADCAST_CURSORS = (
    update(broadcasts)
    .where(broadcasts.c.after == bindparam("player"))
    .values(after=func.coalesce(_PREVIOUS_PLAYER_ID.scalar_subquery(), 0))
)


def _erase_game_rows(
    tx: Connection, is_erased: Callable[[Table], ColumnElement[bool]], params: Mapping[str, Any]
) -> None:
    """Erase the rows that ``is_erased`` matches in each game table. ``params`` has the player and the pseudonym."""
    for table, values in _KEPT_GAME_TABLES.items():
        statement = update(table).where(is_erased(table)).values(player_id=bindparam("pseudonym"), **values)
        tx.execute(statement, params)
    for table in _DELETED_GAME_TABLES:
        tx.execute(delete(table).where(is_erased(table)), params)


def _create_pseudonym(tx: Connection, now: datetime) -> int:
    pseudonym_id = pseudonyms.new_pseudonym()
    tx.execute(players.insert().values(id=pseudonym_id, first_name="", created_at=now, seen_at=now))
    return pseudonym_id


def forget(
    tx: Connection, player: Player, id_hash: str, now: datetime, mint: Mint, tz: str
) -> ForgottenPlayer:
    """Forget a person, so that no row of any table holds their name or settings, and only a ban holds their id.

    Their solo game is given up. Shared games, open or finished, keep their guesses under a pseudonym. Rows that the
    caller writes afterwards, such as a confirmation, are erased by `upkeep.unregistered` once they are sent.

    Args:
        id_hash: their keyed hash; see `pseudonyms`. If they return, their guesses and hints in open games still count.
        tz: DAILY_TZ, which determines the season of a game that ends here.
    """
    plan_each_call(tx)
    lock_player(tx, player.id)
    refs = _finish_games(tx, player, now, mint, tz)
    refs += contestants.leave(tx, mint, now, player.id, contestants.rooms_listing(tx, player.id))
    _refresh_live_views(tx, player.id)
    open_game_ids = live_messages.find_games(tx, player.id)
    lock_games(
        tx, open_game_ids
    )  # counting their votes needs these locks, which come before those of guesses
    known_secrets.remember(tx, id_hash, games.c.opened_by == player.id)
    pseudonym_id = _create_pseudonym(tx, now)
    pseudonyms.link_open_games(tx, player.id, pseudonym_id, id_hash)
    params = {"player": player.id, "pseudonym": pseudonym_id}
    _erase_game_rows(tx, lambda table: table.c.player_id == bindparam("player"), params)
    # A challenge is kept, because the players who already know its secret must still be refused it.
    for column in (games.c.opened_by, games.c.winner_id, challenges.c.player_id):
        tx.execute(update(column.table).where(column == player.id).values({column.name: pseudonym_id}))
    tx.execute(update(rooms).where(rooms.c.chat_id == player.id).values(chat_id=pseudonym_id, title=""))
    for table in _OTHER_DELETED_TABLES:
        tx.execute(delete(table).where(table.c.player_id == player.id))
    erase_notices(tx, player, pseudonym_id, now)
    tx.execute(delete(cards).where(cards.c.player_id == player.id))
    refs += live_messages.redraw(tx, open_game_ids, pseudonym_id, now, mint, tz)
    erase_traces(tx, player.id)
    sightings.forget(tx, id_hash)
    access.keep_ban(tx, player.id, id_hash)
    decisions.record(tx, [Deletion.of(player.id, player.created_at)])
    tx.execute(_MOVE_BROADCAST_CURSORS, {"player": player.id})
    tx.execute(delete(players).where(players.c.id == player.id))
    changes.note(tx, changes.player(player.id))
    return ForgottenPlayer([ref for ref in refs if ref.chat_id != player.id])


def _refresh_live_views(tx: Connection, player_id: int) -> None:
    """Refresh the live views that show a player's name: their room, their games and their challenges."""
    joined_room_ids = select(members.c.room_id).where(
        members.c.player_id == player_id, members.c.left_at.is_(None)
    )
    played_game_ids = select(guesses.c.game_id).where(guesses.c.player_id == player_id)
    challenge_game_ids = select(games.c.id).join(challenges, challenges.c.id == games.c.challenge_id)
    challenge_game_ids = challenge_game_ids.where(
        challenges.c.player_id == player_id, games.c.challenge_id.is_not(None)
    )
    changes.note(tx, *map(changes.room, tx.scalars(joined_room_ids)))
    changes.note(tx, *map(changes.game, tx.scalars(played_game_ids.union(challenge_game_ids))))


FORGET_BATCH_SIZE = 100  # small, so that other writers are blocked only briefly


def forget_batch(tx: Connection, player: Player, id_hash: str, now: datetime) -> int:
    """Erase one batch of a person's history. Return the row count, or 0 once `forget` can erase the rest.

    Each batch uses a new pseudonym, so that nothing links all those games to one person.
    """
    plan_each_call(tx)
    lock_player(tx, player.id)
    params = {"player": player.id, "limit": FORGET_BATCH_SIZE}
    for query in (_SELECT_GUESSED_GAMES, _SELECT_OPENED_GAMES):
        game_ids = list(tx.execute(query, params).scalars())
        if len(game_ids) == FORGET_BATCH_SIZE:
            known_secrets.remember(tx, id_hash, games.c.id.in_(game_ids) & (games.c.opened_by == player.id))
            _forget_games(tx, player, sorted(set(game_ids)), now)
            return FORGET_BATCH_SIZE
    for ids_query, *statements in _CLEANUP_STEPS:
        game_ids = list(tx.execute(ids_query, params).scalars())
        if len(game_ids) == FORGET_BATCH_SIZE:
            for statement in statements:
                tx.execute(statement, {"ids": game_ids})
            return FORGET_BATCH_SIZE
    return 0


def _select_batch(id: Column[Any], *conditions: ColumnElement[bool] | TextClause) -> AnySelect:
    return select(id).where(*conditions).limit(bindparam("limit"))


_IS_GAME_CLOSED = games.c.state == IS_CLOSED
_SELECT_GUESSED_GAMES = _select_batch(
    guesses.c.game_id, guesses.c.player_id == bindparam("player"), _IS_GAME_CLOSED
).join(games, games.c.id == guesses.c.game_id)
_SELECT_OPENED_GAMES = _select_batch(games.c.id, games.c.opened_by == bindparam("player"), _IS_GAME_CLOSED)

# Each step is a query for ids, followed by the statements to run on them. The steps cover cards of finished games, sent
# notices that report no guess (those about the player, and those sent to the player about others), and processed
# updates.
_SENT_WITHOUT_GUESS = (is_not_about_a_guess(), ~PENDING)
_ABOUT_PLAYER = notices.c.player_id == bindparam("player")
_TO_PLAYER = notices.c.chat_id == bindparam("player")
_LISTED_NOTICES = in_list(notices.c.id, "ids")
_CLEANUP_STEPS = (
    (
        _select_batch(cards.c.id, cards.c.player_id == bindparam("player"), _IS_GAME_CLOSED).join(
            games, games.c.id == cards.c.game_id
        ),
        update(notices).where(in_list(notices.c.card_id, "ids")).values(card_id=None),
        delete(cards).where(in_list(cards.c.id, "ids")),
    ),
    (
        _select_batch(notices.c.id, _ABOUT_PLAYER, ~_TO_PLAYER, *_SENT_WITHOUT_GUESS),
        update(notices).where(_LISTED_NOTICES).values(player_id=None, data="{}"),
    ),
    (
        _select_batch(notices.c.id, _ABOUT_PLAYER, _TO_PLAYER, *_SENT_WITHOUT_GUESS),
        delete(notices).where(_LISTED_NOTICES),
    ),
    (
        _select_batch(notices.c.id, _TO_PLAYER, NOT_FOR_CHAT_OWNER, *_SENT_WITHOUT_GUESS),
        delete(notices).where(_LISTED_NOTICES),
    ),
    (
        _select_batch(updates.c.update_id, updates.c.chat_id == bindparam("player")),
        update(updates).where(in_list(updates.c.update_id, "ids")).values(chat_id=None, message_id=None),
    ),
)


def _forget_games(tx: Connection, player: Player, game_ids: Sequence[int], now: datetime) -> None:
    """Replace a person with a new pseudonym in these finished games."""
    pseudonym_id = _create_pseudonym(tx, now)
    changes.note(tx, *map(changes.game, game_ids))
    pairs = [(game_id, player.id) for game_id in game_ids]
    params = {"games": game_ids, "pairs": pairs, "player": player.id, "pseudonym": pseudonym_id}
    moved_guess_ids = tx.scalars(_LOCK_GUESSES, params).all()
    _erase_game_rows(tx, _player_rows, params)
    tx.execute(_REPLACE_IN_GAMES, params)
    # Pending notices are left to `forget`, which drops them or removes the name.
    tx.execute(_CLEAR_SENT_RESULTS, {"guesses": moved_guess_ids, **params})
    tx.execute(
        update(notices).where(~PENDING, _NOTICES_OF_GAMES, _contains_id_or_name(player)).values(data="{}"),
        params,
    )


def _player_rows(table: Table) -> ColumnElement[bool]:
    """Match a player's rows in these games. Matching pairs keeps the planner from scanning all the player's rows."""
    return pair_in_list(table.c.game_id, table.c.player_id, "pairs")


# Look up by game and not by player, because PostgreSQL assumes that the player has many games.
_NOTICES_OF_GAMES = notices.c.game_id.in_(
    select(games.c.id)
    .join(rooms, rooms.c.id == games.c.room_id)
    .where(in_list(games.c.id, "games"), rooms.c.kind != RoomKind.DAILY)
)

_LOCK_GUESSES = (
    select(guesses.c.id).where(_player_rows(guesses)).order_by(guesses.c.id).with_for_update(key_share=True)
)
_REPLACE_IN_GAMES = (
    update(games)
    .where(in_list(games.c.id, "games"))
    .values(opened_by=_with_pseudonym(games.c.opened_by), winner_id=_with_pseudonym(games.c.winner_id))
)
_CLEAR_SENT_RESULTS = (
    update(notices)
    .where(in_list(notices.c.guess_id, "guesses"), ~PENDING)
    .values(player_id=bindparam("pseudonym"), chat_id=_with_pseudonym(notices.c.chat_id), data="{}")
)


def _finish_games(tx: Connection, player: Player, now: datetime, mint: Mint, tz: str) -> list[NoticeRef]:
    """Score a player's pending guesses, settle the games that end as a result, and give up their solo game."""
    unscored_ids = select(guesses.c.id).where(guesses.c.player_id == player.id, guesses.c.scored_at.is_(None))
    scoring_result = scores.score(tx, list(tx.execute(unscored_ids).scalars()), now, mint, tz)
    refs, causes = scoring_result.notices, dict.fromkeys(sorted(scoring_result.to_settle))
    solo_games = (
        select(games.c.id)
        .join(rooms, rooms.c.id == games.c.room_id)
        .where(rooms.c.chat_id == player.id, rooms.c.kind == RoomKind.PRIVATE, games.c.state == IS_OPEN)
    )
    causes |= dict.fromkeys(tx.execute(solo_games).scalars(), EndReason.GAVE_UP)
    for game_id, cause in causes.items():
        settlement_result = settlement.settle(tx, game_id, now, mint, cause, tz=tz)
        refs += [] if settlement_result is None else settlement_result.notices
    return refs
