"""The promises that need the rules themselves: right scores, right commitments, guesses on their keyboard.

This reads secrets, open games' too. They stay in this file: only ids leave it.

Pins and hints: promises about what helps a player.

Whether a hint is right, the database compares by itself: no secret is read.

Admitted once: promises about updates and the guesses they bring.

Rooms and who is in them, days and streaks: promises about playing together.
"""

from __future__ import annotations

from collections.abc import Callable, Iterator, Mapping, Sequence
from datetime import timedelta
from functools import lru_cache
from typing import Any

from sqlalchemy import ColumnElement, Connection, bindparam, exists, func, or_, select, tuple_

from codemojex.game.keyboards import Level
from codemojex.game.rating import follow
from codemojex.game.scoring import score, verify
from codemojex.play.admission.hints import EACH
from codemojex.play.privacy.pseudonyms import LOWEST_CHAT
from codemojex.play.results.streaks import as_run
from codemojex.play.rooms.rooms import RoomKind
from codemojex.play.upkeep.audit.check import (
    Check,
    ago,
    another,
    games_where,
    guesses_of_games_where,
    guesses_where,
    of_a_day,
    old,
)
from codemojex.store.schema import (
    AnyRow,
    AnySelect,
    chats,
    days,
    games,
    guesses,
    hints,
    members,
    pins,
    poison,
    pseudonyms,
    rooms,
    updates,
)
from codemojex.store.statements import IS_OPEN, chunks, is_crack, is_waiting, listed

_BATCH = 2_000

RULES = {
    "secret_does_not_match": "A game's commitment is made of its secret and nonce.",
    "malformed_guess": "A guess is distinct symbols of its game's keyboard, as many as the level says.",
    "scored_wrongly": "Every score is what the rules say.",
    "streak_wrong": "A streak is what the days before it say.",
}

Finding = tuple[str, str, list[str]]


def by_the_rules(tx: Connection, since: Mapping[str, Any] | None = None) -> list[Finding]:
    """(name, promise, ids) of each of these promises that does not hold.

    Args:
        since: what can have changed, as `changed` has it; None: everything.
    """
    found = [_broken(tx, since), *_guesses(tx, since), _streaks(tx, since)]
    return [(name, promise, ids) for (name, promise), ids in zip(RULES.items(), found, strict=True) if ids]


def _broken(tx: Connection, since: Mapping[str, Any] | None) -> list[str]:
    query = select(
        games.c.id, games.c.secret, games.c.nonce, games.c.commitment, games.c.keyboard, games.c.level
    )
    if since is not None:
        query = query.where(listed(games.c.id, "games"))
    broken: list[str] = []
    page = query = query.order_by(games.c.id).limit(_BATCH)
    while True:
        rows = tx.execute(page, since).all()
        broken += [str(row.id) for row in rows if not _intact(row)]
        if len(rows) < _BATCH:
            return broken
        page = query.where(games.c.id > rows[-1].id)


def _intact(row: AnyRow) -> bool:
    return _fits(row.secret, row) and verify(row.secret, row.nonce, row.commitment)


def _guesses(tx: Connection, since: Mapping[str, Any] | None) -> tuple[list[str], list[str]]:
    """Ids of malformed guesses, and of well-formed ones with a wrong score, in order."""
    malformed: list[str] = []
    wrong: list[str] = []
    for row in _every_guess(tx) if since is None else _guesses_of(tx, since["games"]):
        if not _fits(row.symbols, row):
            malformed.append(row.id)
        elif row.points is not None and not _right(row):
            wrong.append(row.id)
    return sorted(malformed), sorted(wrong)


def _every_guess(tx: Connection) -> Iterator[AnyRow]:
    after = ""
    while rows := tx.execute(_GUESSES.where(guesses.c.id > after).order_by(guesses.c.id).limit(_BATCH)).all():
        yield from rows
        after = rows[-1].id


def _guesses_of(tx: Connection, game_ids: Sequence[int]) -> Iterator[AnyRow]:
    for some in chunks(game_ids, _BATCH // 10):
        yield from tx.execute(_GUESSES.where(listed(guesses.c.game_id, "games")), {"games": some})


def _streaks(tx: Connection, since: Mapping[str, Any] | None) -> list[str]:
    """Players with a day whose streak does not follow from the one before."""
    wrong: dict[int, None] = {}
    before: AnyRow | None = None
    after = (0, "")
    query = select(days)
    if since is not None:
        theirs = days.alias("theirs")
        query = query.where(
            exists().where(theirs.c.player_id == days.c.player_id, theirs.c.day >= since["since_day"])
        )
    while True:
        page = query.where(tuple_(days.c.player_id, days.c.day) > tuple_(*after))
        rows = tx.execute(page.order_by(days.c.player_id, days.c.day).limit(_BATCH)).all()
        for row in rows:
            known = before is not None and before.player_id == row.player_id
            if as_run(row) != follow(
                as_run(before) if known and before is not None else None, as_run(row).day
            ):
                wrong[row.player_id] = None
            before = row
        if len(rows) < _BATCH:
            return [str(id) for id in wrong]
        after = rows[-1].player_id, rows[-1].day


_GUESSES = (
    select(guesses.c.id, guesses.c.symbols, guesses.c.points, guesses.c.exact, guesses.c.misplaced)
    .add_columns(games.c.secret, games.c.keyboard, games.c.level)
    .join(games, games.c.id == guesses.c.game_id)
)


def _fits(symbols: str, game: AnyRow) -> bool:
    distinct = frozenset(symbols)
    return len(symbols) == Level(game.level).places == len(distinct) and distinct <= _keys(game.keyboard)


# The games of a deployment share few keyboards.
_keys: Callable[[str], frozenset[str]] = lru_cache(maxsize=1_024)(frozenset)


def _right(row: AnyRow) -> bool:
    if len(row.secret) != len(row.symbols):
        return False
    real = score(row.secret, row.symbols)
    return (row.points, row.exact, row.misplaced) == (real.total, real.exact, real.misplaced)


_pin, _hint = pins.alias("pin"), hints.alias("hint")


def aids() -> Iterator[Check]:
    yield Check(
        "pin_impossible",
        "A pin is a symbol of its game's keyboard at a position of the code, and each is pinned once.",
        _games_of_pins(
            or_(
                ~games.c.keyboard.contains(pins.c.symbol),
                func.length(pins.c.symbol) != 1,
                ~pins.c.position.between(1, func.length(games.c.secret)),
                exists().where(
                    _pin.c.game_id == pins.c.game_id,
                    _pin.c.player_id == pins.c.player_id,
                    _pin.c.symbol == pins.c.symbol,
                    _pin.c.position != pins.c.position,
                ),
            )
        ),
    )
    yield Check(
        "too_many_hints",
        "A player has at most two hints in a game, numbered one and two.",
        _games_of_hints(~hints.c.number.between(1, EACH)),
    )
    yield Check(
        "hint_untrue",
        "A hint is a symbol of the secret that the player was not given before.",
        _games_of_hints(
            or_(
                ~games.c.secret.contains(hints.c.symbol),
                func.length(hints.c.symbol) != 1,
                exists().where(
                    _hint.c.game_id == hints.c.game_id,
                    _hint.c.player_id == hints.c.player_id,
                    _hint.c.symbol == hints.c.symbol,
                    _hint.c.number != hints.c.number,
                ),
            )
        ),
    )


def _games_of_pins(broken: ColumnElement[bool]) -> AnySelect:
    query = select(pins.c.game_id).join(games, games.c.id == pins.c.game_id).where(broken)
    return query.distinct()


def _games_of_hints(broken: ColumnElement[bool]) -> AnySelect:
    query = select(hints.c.game_id).join(games, games.c.id == hints.c.game_id).where(broken)
    return query.distinct()


NOT_QUEUED = "not_queued_in_time"

# Marks of updates are kept for longer than this, whatever the sweep forgets.
_MARKED = ago(timedelta(hours=24))


def admission() -> Iterator[Check]:
    yield Check(
        "message_admitted_twice",
        "One message is one guess.",
        guesses_where(another(guesses.c.chat_id, guesses.c.message_id)),
    )
    yield Check(
        "number_given_twice",
        "A player's guesses in a game are numbered, each number once.",
        guesses_where(another(guesses.c.game_id, guesses.c.player_id, guesses.c.number)),
    )
    yield Check(
        "order_unclear",
        "The guesses of a game are admitted one after another.",
        guesses_where(another(guesses.c.game_id, guesses.c.ordinal)),
    )
    yield Check(
        "over_the_limit",
        "Nobody has more guesses in a game than its limit.",
        guesses_of_games_where(guesses.c.number > games.c.guess_limit),
    )
    yield Check(
        "admitted_after_the_end",
        "A closed game takes no guesses.",
        guesses_of_games_where(guesses.c.admitted_at > games.c.closed_at),
    )
    yield Check(
        "guess_without_its_update",
        "A guess and the mark of the update that brought it are written together.",
        guesses_where(
            guesses.c.update_id.is_not(None),
            guesses.c.admitted_at > _MARKED,
            ~exists().where(updates.c.update_id == guesses.c.update_id),
        ),
    )
    yield Check(
        "poison_not_recorded",
        "An update that could not be handled is kept for somebody to look at.",
        select(updates.c.update_id).where(
            updates.c.outcome == "poison", ~exists().where(poison.c.update_id == updates.c.update_id)
        ),
    )
    yield Check(
        NOT_QUEUED,
        "An admitted guess reaches the queue.",
        guesses_where(
            is_waiting(),
            guesses.c.enqueued_at.is_(None),
            guesses.c.scored_at.is_(None),
            old(guesses.c.admitted_at),
        ),
    )


_other = members.alias("other")


def company() -> Iterator[Check]:
    yield Check(
        "room_misshapen",
        "A link room has a code, a daily its day, and every other room a chat; none has more than that.",
        select(rooms.c.id).where(~or_(*_shapes())),
    )
    yield Check(
        "in_two_rooms",
        "A person is in one link room at a time.",
        select(members.c.player_id)
        .where(members.c.left_at.is_(None))
        .where(
            exists().where(
                _other.c.player_id == members.c.player_id,
                _other.c.room_id != members.c.room_id,
                _other.c.left_at.is_(None),
            )
        )
        .distinct(),
    )
    yield Check(
        "member_of_no_link_room",
        "Only link rooms have members.",
        select(members.c.player_id)
        .join(rooms, rooms.c.id == members.c.room_id)
        .where(rooms.c.kind != RoomKind.LINK),
    )
    yield Check(
        "left_behind",
        "A group that has become a supergroup has no room under its old id.",
        select(rooms.c.id).join(chats, chats.c.id == rooms.c.chat_id).where(chats.c.moved_to.is_not(None)),
    )
    marked = exists().where(
        pseudonyms.c.game_id == guesses.c.game_id, pseudonyms.c.player_id == guesses.c.player_id
    )
    yield Check(
        "forgotten_anew",
        "Who is forgotten in the middle of a game of several has spent their guesses there all the same.",
        guesses_of_games_where(games.c.state == IS_OPEN, guesses.c.player_id < LOWEST_CHAT, ~marked),
    )
    yield Check(
        "marked_too_long",
        "What is known again of somebody who was forgotten goes with the end of the game.",
        select(pseudonyms.c.game_id)
        .join(games, games.c.id == pseudonyms.c.game_id)
        .where(games.c.state != IS_OPEN),
    )
    over = exists().where(rooms.c.id == games.c.room_id, rooms.c.day < bindparam("long_over"))
    yield Check(
        "day_not_closed_in_time",
        "The puzzle of a day is closed when the day is over.",
        games_where(games.c.state == IS_OPEN, over),
    )
    crack = guesses.alias("crack")
    solved = exists().where(
        crack.c.game_id == guesses.c.game_id,
        crack.c.player_id == guesses.c.player_id,
        is_crack(crack),
        crack.c.number < guesses.c.number,
    )
    yield Check(
        "guessed_on_after_solving",
        "Who has cracked the puzzle of a day guesses no more in it.",
        guesses_of_games_where(solved, of_a_day()),
    )


def _shapes() -> Iterator[ColumnElement[bool]]:
    chat, code, day = rooms.c.chat_id.is_not(None), rooms.c.code.is_not(None), rooms.c.day.is_not(None)
    yield rooms.c.kind.in_([RoomKind.PRIVATE, RoomKind.GROUP, RoomKind.TOPIC]) & chat & ~code & ~day
    yield (rooms.c.kind == RoomKind.LINK) & ~chat & code & ~day
    yield (rooms.c.kind == RoomKind.DAILY) & ~chat & ~code & day
