"""Create and accept challenges. A challenge lets a friend play with the same secret as a finished solo game.

A challenge reuses the original game's secret, nonce and commitment. No player gets a secret twice. Only solo
games can be shared, because everyone in a group or a room may know its secret.
"""

from __future__ import annotations

from dataclasses import dataclass
from datetime import datetime
from typing import Any

from sqlalchemy import Connection, bindparam, exists, or_, select, update

from codemojex.game.duels import DuelResult
from codemojex.game.keyboards import keyboard
from codemojex.game.refusals import CodeKnown, NoSuchChallenge
from codemojex.game.secret import RandomSource
from codemojex.play.people.players import Player, full_name
from codemojex.play.rooms import games as games_
from codemojex.play.rooms import known_secrets
from codemojex.play.rooms.games import GameOptions, GameView, Limits
from codemojex.play.rooms.members import CODE_ALPHABET, may_be_code
from codemojex.play.rooms.rooms import Room, RoomKind
from codemojex.store.engine import TryAgain
from codemojex.store.predicates import is_crack
from codemojex.store.schema import AnySelect, challenges, finishes, games, guesses, players, rooms
from codemojex.store.statements import upsert

CODE_LENGTH = 8
_MAX_CODE_ATTEMPTS = 5


@dataclass(frozen=True, slots=True)
class FinishedGame:
    """A player's result in a finished game.

    Attributes:
        alone: it was a solo game, so it can be shared as a challenge.
        guesses: the numbers of exact and misplaced symbols in each guess.
        cracked: the last guess was correct.
    """

    game: GameView
    alone: bool
    guesses: tuple[tuple[int, int], ...]
    cracked: bool
    hints: int


@dataclass(frozen=True, slots=True)
class Offer:
    """A challenge that a player may accept, with the challenger's game and result. The name is untrusted text."""

    id: int
    original_game: GameView
    nonce: str
    player_id: int
    name: str
    result: DuelResult


@dataclass(frozen=True, slots=True)
class Challenge:
    """An accepted challenge, with the challenger's result. The name is untrusted text and must be escaped."""

    game: GameView
    player_id: int
    name: str
    result: DuelResult


def find_finished(tx: Connection, player_id: int, game_id: int | None = None) -> FinishedGame | None:
    """Return a player's result in the given game, or by default in their last finished game. Dailies are excluded.

    Return None if there is no such result.
    """
    if game_id is not None and not games_.is_valid_id(game_id):
        return None
    query = (
        _SELECT_LAST_FINISHED_GAME
        if game_id is None
        else _SELECT_LAST_FINISHED_GAME.where(finishes.c.game_id == game_id)
    )
    row = tx.execute(query, {"player": player_id}).first()
    game = None if row is None else games_.game(tx, row.game_id)
    if row is None or game is None:
        return None
    marks = list(tx.execute(_SELECT_GUESS_FEEDBACK, {"game": game.id, "player": player_id}))
    cracked = any(guess.cracks for guess in marks)
    pegs = tuple((guess.exact or 0, guess.misplaced or 0) for guess in marks)
    return FinishedGame(game, row.kind == RoomKind.PRIVATE and _can_reopen(game), pegs, cracked, row.hints)


def _can_reopen(game: GameView) -> bool:
    """Return whether a new game with this theme and level would get the same symbols as ``game``.

    The symbols may differ if an earlier release created the game.
    """
    return keyboard(game.theme, game.level).chars == game.keyboard.chars


def get_or_create_code(
    tx: Connection, player: Player, game: GameView, now: datetime, rng: RandomSource
) -> str:
    """Return the challenge code for a solo game that ``player`` has finished. It is the same on every call."""
    existing_code = select(challenges.c.code).where(challenges.c.game_id == game.id)
    root_id = tx.execute(_SELECT_ROOT_GAME_ID, {"game": game.id}).scalar_one_or_none() or game.id
    for _ in range(_MAX_CODE_ATTEMPTS):
        code = tx.execute(existing_code).scalar_one_or_none()
        if code is not None:
            return str(code)
        values = {
            "code": "".join(rng.sample(CODE_ALPHABET, CODE_LENGTH)),
            "game_id": game.id,
            "root_id": root_id,
        }
        statement = upsert(tx.dialect.name, challenges).on_conflict_do_nothing()
        tx.execute(statement, {**values, "player_id": player.id, "created_at": now})
    raise TryAgain("cannot generate an unused challenge code")


def challenge_code_of(tx: Connection, game_id: int) -> str | None:
    """Return the code of the challenge that a game was opened from, if any."""
    return tx.execute(
        _SELECT_ROOT_GAME_ID.with_only_columns(challenges.c.code), {"game": game_id}
    ).scalar_one_or_none()


def require_offer(tx: Connection, player_id: int, id_hash: str, code: str) -> Offer:
    """Return the challenge with this code, if the player may accept it. This writes nothing.

    Args:
        id_hash: the player's keyed hash; see `known_secrets`.

    Raises:
        NoSuchChallenge: there is no challenge with this code.
        CodeKnown: the player has already played this secret.
    """
    row = tx.execute(_SELECT_CHALLENGE, {"code": code.upper()}).one_or_none() if may_be_code(code) else None
    original_game = None if row is None else games_.game(tx, row.game_id)
    if (
        row is None
        or original_game is None
        or original_game.secret is None
        or original_game.nonce is None
        or not _can_reopen(original_game)
    ):
        raise NoSuchChallenge(code)
    has_played = tx.execute(_SELECT_ALREADY_PLAYED, {"root": row.root_id, "player": player_id}).scalar_one()
    if has_played or known_secrets.is_known(tx, id_hash, row.root_id):
        raise CodeKnown
    name, result = full_name(row.first_name, row.last_name), DuelResult(row.won, row.guesses, row.hints)
    return Offer(row.id, original_game, original_game.nonce, row.player_id, name, result)


def accept(
    tx: Connection, player: Player, room: Room, offer: Offer, now: datetime, rng: RandomSource
) -> Challenge:
    """Open a solo game without a time limit, with the secret of a challenge.

    Args:
        room: the player's private room.

    Raises:
        GameRunning: they must finish their open game first.
    """
    original = offer.original_game
    options = GameOptions(original.level, original.mode, original.theme, fixed_secret=original.secret)
    game = games_.open_game(
        tx, room, player, options, now, rng, offer.nonce, Limits(alone=original.guess_limit)
    )
    tx.execute(_LINK_TO_CHALLENGE, {"opened": game.id, "challenge": offer.id})
    return Challenge(game, offer.player_id, offer.name, offer.result)


_SELECT_LAST_FINISHED_GAME: AnySelect = (
    select(finishes.c.game_id, finishes.c.hints, rooms.c.kind)
    .join(games, games.c.id == finishes.c.game_id)
    .join(rooms, rooms.c.id == games.c.room_id)
    .where(finishes.c.player_id == bindparam("player"), rooms.c.kind != RoomKind.DAILY)
    .order_by(finishes.c.closed_at.desc(), finishes.c.game_id.desc())
    .limit(1)
)
_SELECT_GUESS_FEEDBACK = (
    select(guesses.c.exact, guesses.c.misplaced, is_crack().label("cracks"))
    .where(guesses.c.game_id == bindparam("game"), guesses.c.player_id == bindparam("player"))
    .where(guesses.c.late.is_(False))
    .order_by(guesses.c.number)
)
_SELECT_ROOT_GAME_ID = (
    select(challenges.c.root_id)
    .join(games, games.c.challenge_id == challenges.c.id)
    .where(games.c.id == bindparam("game"))
)
_SELECT_CHALLENGE = (
    select(challenges.c.id, challenges.c.game_id, challenges.c.root_id, challenges.c.player_id)
    .add_columns(
        players.c.first_name, players.c.last_name, finishes.c.won, finishes.c.guesses, finishes.c.hints
    )
    .join(players, players.c.id == challenges.c.player_id)
    .join(
        finishes,
        (finishes.c.game_id == challenges.c.game_id) & (finishes.c.player_id == challenges.c.player_id),
    )
    # Forgotten players have negative ids.
    .where(challenges.c.code == bindparam("code"), challenges.c.player_id > 0)
)


def _already_played_query() -> AnySelect:
    """Build the query for whether a player opened the original game, or any challenge derived from it."""
    derived_challenge_ids = select(challenges.c.id).where(challenges.c.root_id == bindparam("root"))
    has_same_secret = or_(games.c.id == bindparam("root"), games.c.challenge_id.in_(derived_challenge_ids))
    return select(exists().where(has_same_secret, games.c.opened_by == bindparam("player")))


_SELECT_ALREADY_PLAYED = _already_played_query()
_LINK_TO_CHALLENGE: Any = (
    update(games).where(games.c.id == bindparam("opened")).values(challenge_id=bindparam("challenge"))
)
