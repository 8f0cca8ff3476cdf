"""Delete a person's data. In games shared with others, their guesses remain under a pseudonym.

A long history is deleted in steps: `forget_some` removes a few finished games at a time, until `forget` can do the rest
at once.

Each statement uses an index on a person, chat or game, or reads only pending rows. Sent replies keep no text, so they
cannot contain the person's name.
"""

from __future__ import annotations

import html
import json
from collections.abc import Sequence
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

from codemojex.play.lifecycle import scores, settlement
from codemojex.play.outbox import once, outbox
from codemojex.play.outbox.outbox import WAITS, Mint, NoticeRef, dumped
from codemojex.play.people import pseudonyms
from codemojex.play.people.players import Player
from codemojex.play.rooms.games import EndReason
from codemojex.play.rooms.rooms import RoomKind
from codemojex.store import changes
from codemojex.store.locks import lock_player
from codemojex.store.postgres import plan_each_call
from codemojex.store.predicates import IS_CLOSED, IS_OPEN
from codemojex.store.schema import (
    OF_OTHERS,
    AnySelect,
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
    updates,
    votes,
)
from codemojex.store.schema import told_once as told
from codemojex.store.statements import listed, pair_listed

REASON = "forgotten"
_NAMES = ("name", "winner")  # the keys of notice data that hold a player's name


def erase_notices(tx: Connection, player: Player, nobody: int, now: datetime) -> None:
    """Erase a person from the outbox. The pseudonym ``nobody`` replaces them in rows that must stay.

    Their pending notices are dropped, and those for other chats lose their name. Sent notices are never read again, so
    their data is cleared.
    """
    theirs = notices.c.chat_id == player.id
    tx.execute(delete(notices).where(theirs, WAITS, notices.c.guess_id.is_(None)))
    outbox.drop_chat(tx, player.id, REASON, now)
    by_id = notices.c.player_id == player.id
    _rename(tx, player, nobody, by_id | _mentions(player, nobody))
    in_their_games = notices.c.game_id.in_(_played(nobody)) & _names(player)
    for told_of in (by_id, theirs & OF_OTHERS, in_their_games):
        tx.execute(update(notices).where(~WAITS, told_of).values(data="{}"))
    own_cards = select(cards.c.id).where(cards.c.player_id == player.id)
    tx.execute(update(notices).where(notices.c.card_id.in_(own_cards)).values(card_id=None))
    tx.execute(update(notices).where(by_id).values(player_id=nobody))
    # No notice belongs to the player any more, so the partial index `OF_OTHERS` covers all that remain in their chat.
    nowhere = {"chat_id": nobody, "reply_to": None, "message_id": None}
    tx.execute(update(notices).where(theirs, OF_OTHERS).values(**nowhere))


def erase_traces(tx: Connection, player_id: int) -> None:
    """Erase a person from the processed updates, the one-time warnings and the quarantined updates.

    A redelivered update is still recognized by its update id.
    """
    number = str(player_id)
    unmarked = {"chat_id": None, "message_id": None}
    tx.execute(update(updates).where(updates.c.chat_id == player_id).values(**unmarked))
    named = told.c.subject.in_([once.subject_for(subject, player_id) for subject in once.OF_EACH])
    for theirs in (told.c.chat_id == player_id, named):
        tx.execute(delete(told).where(theirs))
    poisonous = or_(
        poison.c.player_id == player_id, poison.c.raw.contains(number), poison.c.error.contains(number)
    )
    tx.execute(update(poison).where(poisonous).values(raw="", error=REASON, player_id=None))


def _mentions(player: Player, nobody: int) -> ColumnElement[bool]:
    """Match notices that contain a person's id, or that belong to one of their games and contain their name."""
    by_name = notices.c.game_id.in_(_played(nobody)) & _names(player)
    return or_(notices.c.data.contains(str(player.id)), by_name)


def _names(player: Player) -> ColumnElement[bool]:
    """Match notices that contain a person's id or name."""
    words = [str(player.id), *_spellings(player.name)]
    return or_(*(notices.c.data.contains(word, autoescape=True) for word in words))


def _played(nobody: int) -> AnySelect:
    """Select the games in which the pseudonym guessed. Dailies are left out, because no other player is notified."""
    query = select(guesses.c.game_id).join(games, games.c.id == guesses.c.game_id)
    return query.join(rooms, rooms.c.id == games.c.room_id).where(
        guesses.c.player_id == nobody, rooms.c.kind != RoomKind.DAILY
    )


def _spellings(name: str) -> list[str]:
    """Return the forms that a name can take in JSON data: plain and HTML-escaped."""
    spelled = {name, html.escape(name), html.escape(name, quote=False)}
    return sorted(json.dumps(text, ensure_ascii=False)[1:-1] for text in spelled)


def _rename(tx: Connection, player: Player, nobody: int, which: ColumnElement[bool]) -> None:
    """Remove a person from the data of the pending notices that match ``which``."""
    found = tx.execute(select(notices.c.id, notices.c.data).where(WAITS, which)).all()
    if found:
        named = update(notices).where(notices.c.id == bindparam("notice")).values(data=bindparam("said"))
        told = [dumped(_without(json.loads(row.data), player, nobody)) for row in found]
        tx.execute(named, [{"notice": row.id, "said": said} for row, said in zip(found, told, strict=True)])


def _without(told: Any, player: Player, nobody: int) -> Any:
    """Return ``told`` with a person's id replaced by ``nobody``, and their name cleared wherever it is next to it."""
    if isinstance(told, dict):
        here = player.id in told.values()
        return {
            key: "" if here and key in _NAMES and value == player.name else _without(value, player, nobody)
            for key, value in told.items()
        }
    if isinstance(told, list):
        here = player.id in told
        return ["" if here and value == player.name else _without(value, player, nobody) for value in told]
    if isinstance(told, str):
        return told.replace(str(player.id), str(nobody))
    return nobody if told == player.id else told


@dataclass(frozen=True, slots=True)
class ForgottenPlayer:
    """The result of forgetting a player.

    Attributes:
        notices: the resulting notices for other chats.
    """

    notices: list[NoticeRef] = field(default_factory=list)


# The columns in which a pseudonym replaces the player, because the history of a game also belongs to others.
_KEPT: tuple[Column[int | None] | Column[int], ...] = (
    guesses.c.player_id,
    games.c.opened_by,
    games.c.winner_id,
    hints.c.player_id,
    coachings.c.player_id,
    votes.c.player_id,
    finishes.c.player_id,
    challenges.c.player_id,  # a player who had this code must still be unable to play it
    drafts.c.player_id,  # emptied but kept: a draft's id identifies its guesses, and must never be reused
)
# Deleted explicitly. Rows of `sums`, `points`, `totals` and `rating_changes` cascade from `players`.
_GONE: tuple[Table, ...] = (pins, notes, members, entrants, seasons, requests, days, reminders)


def forget(
    tx: Connection, player: Player, mark: str, now: datetime, mint: Mint, tz: str = "UTC"
) -> ForgottenPlayer:
    """Forget a person, so that no row of any table holds their id, name or settings.

    Their solo game is given up. Shared games, open or finished, keep their guesses under a pseudonym. Rows that the
    caller writes afterwards, such as a confirmation, are erased by `sweep.forget_strangers` once they are sent.

    Args:
        mark: their keyed hash; see `pseudonyms`. If they return, their guesses and hints in open games still count.
        tz: DAILY_TZ, which determines the season of a game that ends here.
    """
    plan_each_call(tx)
    lock_player(tx, player.id)
    told = _finish(tx, player, now, mint, tz)
    _note_shown_name(tx, player.id)
    nobody = pseudonyms.pseudonym()
    tx.execute(players.insert().values(id=nobody, first_name="", created_at=now, seen_at=now))
    pseudonyms.keep(tx, player.id, nobody, mark)
    for column in _KEPT:
        tx.execute(update(column.table).where(column == player.id).values({column.name: nobody}))
    for column in (guesses.c.chat_id, rooms.c.chat_id):
        tx.execute(update(column.table).where(column == player.id).values(chat_id=nobody))
    tx.execute(update(rooms).where(rooms.c.chat_id == nobody).values(title=""))
    tx.execute(update(coachings).where(coachings.c.player_id == nobody).values(**_UNASKED))
    tx.execute(update(drafts).where(drafts.c.player_id == nobody).values(symbols=""))
    for table in _GONE:
        tx.execute(delete(table).where(table.c.player_id == player.id))
    erase_notices(tx, player, nobody, now)
    tx.execute(delete(cards).where(cards.c.player_id == player.id))
    erase_traces(tx, player.id)
    tx.execute(delete(players).where(players.c.id == player.id))
    changes.note(tx, changes.player(player.id))
    return ForgottenPlayer([ref for ref in told if ref.chat_id != player.id])


def _note_shown_name(tx: Connection, player_id: int) -> None:
    """Refresh the live views that show a player's name: their room, their games and their challenges."""
    rooms_joined = select(members.c.room_id).where(
        members.c.player_id == player_id, members.c.left_at.is_(None)
    )
    played = select(guesses.c.game_id).where(guesses.c.player_id == player_id)
    accepted = select(games.c.id).join(challenges, challenges.c.id == games.c.challenge_id)
    accepted = accepted.where(challenges.c.player_id == player_id, games.c.challenge_id.is_not(None))
    changes.note(tx, *map(changes.room, tx.scalars(rooms_joined)))
    changes.note(tx, *map(changes.game, tx.scalars(played.union(accepted))))


SOME = 100  # small enough that other writers do not notice the wait


def forget_some(tx: Connection, player: Player, now: datetime) -> int:
    """Forget about `SOME` rows of a person's history and return that number, or 0 if `forget` can do the rest.

    Each step uses a new pseudonym, so that nothing links all those games to one person.
    """
    plan_each_call(tx)
    lock_player(tx, player.id)
    some = {"player": player.id, "some": SOME}
    for games_of in (_GUESSED, _OPENED):
        found = list(tx.execute(games_of, some).scalars())
        if len(found) == SOME:
            _forget_games(tx, player, sorted(set(found)), now)
            return SOME
    for rows_of, *statements in _BESIDE_GAMES:
        found = list(tx.execute(rows_of, some).scalars())
        if len(found) == SOME:
            for statement in statements:
                tx.execute(statement, {"ids": found})
            return SOME
    return 0


def _some(id: Column[Any], *conditions: ColumnElement[bool] | TextClause) -> AnySelect:
    return select(id).where(*conditions).limit(bindparam("some"))


_OVER = games.c.state == IS_CLOSED
_GUESSED = _some(guesses.c.game_id, guesses.c.player_id == bindparam("player"), _OVER).join(
    games, games.c.id == guesses.c.game_id
)
_OPENED = _some(games.c.id, games.c.opened_by == bindparam("player"), _OVER)

# Each step is a query for ids, followed by the statements to run on them. The steps cover cards of finished games, sent
# notices that report no guess (about the player to others, about them to them, about others to them), and processed
# updates.
_DONE = (notices.c.guess_id.is_(None), ~WAITS)
_OF_THEM = notices.c.player_id == bindparam("player")
_TO_THEM = notices.c.chat_id == bindparam("player")
_THESE = listed(notices.c.id, "ids")
_BESIDE_GAMES = (
    (
        _some(cards.c.id, cards.c.player_id == bindparam("player"), _OVER).join(
            games, games.c.id == cards.c.game_id
        ),
        update(notices).where(listed(notices.c.card_id, "ids")).values(card_id=None),
        delete(cards).where(listed(cards.c.id, "ids")),
    ),
    (
        _some(notices.c.id, _OF_THEM, ~_TO_THEM, *_DONE),
        update(notices).where(_THESE).values(player_id=None, data="{}"),
    ),
    (_some(notices.c.id, _OF_THEM, _TO_THEM, *_DONE), delete(notices).where(_THESE)),
    (_some(notices.c.id, _TO_THEM, OF_OTHERS, *_DONE), delete(notices).where(_THESE)),
    (
        _some(updates.c.update_id, updates.c.chat_id == bindparam("player")),
        update(updates).where(listed(updates.c.update_id, "ids")).values(chat_id=None, message_id=None),
    ),
)


def _forget_games(tx: Connection, player: Player, these: Sequence[int], now: datetime) -> None:
    """Replace a person by a new pseudonym in these finished games."""
    nobody = pseudonyms.pseudonym()
    tx.execute(players.insert().values(id=nobody, first_name="", created_at=now, seen_at=now))
    changes.note(tx, *map(changes.game, these))
    places = [(game_id, player.id) for game_id in these]
    about = {"games": these, "places": places, "player": player.id, "nobody": nobody}
    if tx.dialect.name == "postgresql":
        tx.execute(_LOCK, about)
    moved = list(tx.execute(_MOVE, about).scalars())
    for change in _IN_GAMES:
        tx.execute(change, about)
    # Pending notices are left to `forget`, which drops them or removes the name.
    tx.execute(_SILENCE, {"guesses": moved, **about})
    tx.execute(update(notices).where(~WAITS, _TOLD_OF_GAMES, _names(player)).values(data="{}"), about)


def _nobody_for(column: Column[Any]) -> ColumnElement[Any]:
    """Return ``column`` with the player's id replaced by the pseudonym."""
    return case((column == bindparam("player"), bindparam("nobody")), else_=column)


def _theirs(table: Table) -> ColumnElement[bool]:
    """Match a player's rows in these games. Matching pairs keeps the planner from scanning all the player's rows."""
    return pair_listed(table.c.game_id, table.c.player_id, "places")


# Look up by game and not by player, because PostgreSQL assumes that the player has many games.
_TOLD_OF_GAMES = notices.c.game_id.in_(
    select(games.c.id)
    .join(rooms, rooms.c.id == games.c.room_id)
    .where(listed(games.c.id, "games"), rooms.c.kind != RoomKind.DAILY)
)

# Pending questions to the coach are closed. The record that the player was helped remains.
_UNASKED = {
    "answered_at": func.coalesce(coachings.c.answered_at, coachings.c.asked_at),
    "edits": None,
    "review": None,
}
_LOCK = select(guesses.c.id).where(_theirs(guesses)).order_by(guesses.c.id).with_for_update(key_share=True)
_MOVE = (
    update(guesses)
    .where(_theirs(guesses))
    .values(player_id=bindparam("nobody"), chat_id=_nobody_for(guesses.c.chat_id))
    .returning(guesses.c.id)
)
_IN_GAMES = (
    update(games)
    .where(listed(games.c.id, "games"))
    .values(opened_by=_nobody_for(games.c.opened_by), winner_id=_nobody_for(games.c.winner_id)),
    *(
        update(table).where(_theirs(table)).values(player_id=bindparam("nobody"))
        for table in (hints, votes, finishes)
    ),
    update(coachings).where(_theirs(coachings)).values(player_id=bindparam("nobody"), **_UNASKED),
    update(drafts).where(_theirs(drafts)).values(player_id=bindparam("nobody"), symbols=""),
    *(delete(table).where(_theirs(table)) for table in (pins, notes)),
)
_SILENCE = (
    update(notices)
    .where(listed(notices.c.guess_id, "guesses"), ~WAITS)
    .values(player_id=bindparam("nobody"), chat_id=_nobody_for(notices.c.chat_id), data="{}")
)


def _finish(tx: Connection, player: Player, now: datetime, mint: Mint, tz: str) -> list[NoticeRef]:
    """Score a player's pending guesses, settle the games that end as a result, and give up their solo game."""
    waiting = select(guesses.c.id).where(guesses.c.player_id == player.id, guesses.c.scored_at.is_(None))
    scored = scores.score(tx, list(tx.execute(waiting).scalars()), now, mint, tz)
    told, ends = scored.notices, dict.fromkeys(sorted(scored.to_settle))
    own = (
        select(games.c.id)
        .join(rooms, rooms.c.id == games.c.room_id)
        .where(rooms.c.chat_id == player.id, rooms.c.kind == RoomKind.PRIVATE, games.c.state == IS_OPEN)
    )
    ends |= dict.fromkeys(tx.execute(own).scalars(), EndReason.GAVE_UP)
    for game_id, cause in ends.items():
        settled = settlement.settle(tx, game_id, now, mint, cause, tz)
        told += [] if settled is None else settled.notices
    return told
