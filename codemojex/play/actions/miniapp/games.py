"""The Mini App's actions on games: start, take hints, save notes, give up and share.

An action that takes a game id raises `NoSuchGame` or `NotYourGame` unless the actor may use that game.
"""

from __future__ import annotations

from collections.abc import Collection
from contextlib import nullcontext, suppress
from dataclasses import dataclass
from enum import StrEnum

from codemojex.game.notes import Notes, check_notes, merge_notes
from codemojex.game.refusals import (
    CannotGiveUpDaily,
    HintOutOfOrder,
    NoHintsLeft,
    NothingToGiveUp,
    NothingToShare,
    NotYourGame,
    VoteCounted,
)
from codemojex.play.actions import challenges, endings, games, hints, sharing
from codemojex.play.actions.action import action
from codemojex.play.actions.challenges import (
    AlreadyPlaying,
    ChallengeAccepted,
    Entry,
    Postponed,
    RematchPending,
    RematchStarted,
)
from codemojex.play.actions.daily import DailyAlreadyFinished
from codemojex.play.actions.daily import start as start_daily
from codemojex.play.actions.games import IfRunning, Queued
from codemojex.play.actions.miniapp.access import (
    context_for_seat,
    in_private,
    require_seat,
    snapshot,
)
from codemojex.play.actions.sharing import SharedResult
from codemojex.play.actions.touches import Touches
from codemojex.play.aids import hints as given_hints
from codemojex.play.aids import notes as stored_notes
from codemojex.play.context import Context
from codemojex.play.context.rate_limits import RateLimitKind
from codemojex.play.friends import rivalries
from codemojex.play.rooms.game_options import RequestedOptions
from codemojex.play.views.miniapp.snapshots import GameKind, GameSnapshot


class EntryStatus(StrEnum):
    """The result of following a challenge link or asking for a rematch."""

    ACCEPTED = "accepted"
    """The player has started a game with the rival's secret code."""
    STARTED = "started"
    """The player has started a game with a new secret code, which is sent to the rival afterwards."""
    RESUMED = "resumed"
    """The player was already playing this challenge, or against this rival."""
    STILL_PLAYING = "still_playing"
    """The player must finish another game first."""
    PENDING = "pending"
    """The rival has not opened the player's last rematch yet."""


@dataclass(frozen=True, slots=True)
class Entered:
    """The player's open solo game, if any, and the outcome of their challenge or rematch request."""

    game: GameSnapshot | None
    status: EntryStatus


@action(touches=Touches.CHAT)
def start(
    ctx: Context, requested_options: RequestedOptions, in_group: bool = False, solo: bool = False
) -> GameSnapshot:
    """Start a game where `games.start` would, or resume the open one.

    A solo game without guesses is replaced if its options differ from those requested.

    Raises:
        NotYourGame: ``in_group`` is set, but the actor is not in a group.
        OnlyAdminsStartGames, BadOption, BadMinutes: see `games.start`.
    """
    if in_group and ctx.actor.private:
        raise NotYourGame
    if in_group and (running_game := ctx.running(ctx.room())) is not None:
        ctx.register()
        return snapshot(ctx, running_game.id)  # any member may join it, even where only admins start games
    with nullcontext(ctx) if in_group else in_private(ctx) as chat_ctx:
        result = games.start(
            chat_ctx, requested_options, IfRunning.RESUME | IfRunning.DISCARD_MISMATCHED, solo=solo
        )
    if isinstance(result, Queued):
        raise TypeError("a game was queued without IfRunning.QUEUE")
    return snapshot(ctx, result.game.id)


@action(touches=Touches.PLAYER)
def daily(ctx: Context) -> GameSnapshot:
    """Start or resume today's daily. If the player has finished it, the snapshot includes their result."""
    with in_private(ctx) as chat_ctx:
        result = start_daily(chat_ctx)
    return snapshot(ctx, (result.game if isinstance(result, DailyAlreadyFinished) else result).id)


@action(cost=challenges.accept.cost, touches=Touches.CHAT)
def accept(ctx: Context, code: str, confirmed_race: int | None = None) -> Entered:
    """Accept a friend's challenge. See `challenges.accept` for refusals."""
    with in_private(ctx) as chat_ctx:
        return _entered(chat_ctx, challenges.accept(chat_ctx, code, confirmed_race))


@action()
def rematch(ctx: Context, game_id: int, confirmed_race: int | None = None) -> Entered:
    """Start or accept a rematch against the opponent in ``game_id``, which either of the two may have played.

    See `challenges.rematch` for refusals.
    """
    if rivalries.find_opponent_id(ctx.tx, game_id, ctx.actor.id) is None:
        require_seat(ctx, game_id)
    with in_private(ctx) as chat_ctx:
        return _entered(chat_ctx, challenges.rematch(chat_ctx, game_id, confirmed_race))


@action(cost=(RateLimitKind.TAP,), read_only=True)
def hint_search(ctx: Context, game_id: int, number: int) -> given_hints.Search | None:
    """Return the search for the hint with this 1-based number, or None if that is not the player's next hint."""
    game = require_seat(ctx, game_id).game
    notes = stored_notes.load(ctx.tx, game_id, ctx.actor.id, game.places)
    search = given_hints.prepare_search(ctx.tx, game, ctx.actor.id, notes.locked)
    return search if number == len(search.earlier_hints) + 1 <= given_hints.MAX_HINTS else None


@action(touches=Touches.PLAYER)
def hint(ctx: Context, game_id: int, number: int, position: int | None = None) -> GameSnapshot:
    """Take the hint with this 1-based number, unless the player already has it.

    Args:
        position: the result of its `hint_search`; see `hints.ask`.

    Raises:
        HintOutOfOrder: it is not their next hint.
        NoHintsLeft, GameOver, DayOver, OutOfGuesses, AlreadySolved: see `hints.ask`.
    """
    seat = require_seat(ctx, game_id)
    if number > given_hints.MAX_HINTS:
        raise NoHintsLeft(given_hints.MAX_HINTS)
    with context_for_seat(ctx, seat) as chat_ctx:
        # Storing the player locks their row, so a repeated request sees the hint that the first request took.
        hint_count = len(given_hints.revealed_symbols(ctx.tx, game_id, chat_ctx.resume(seat.game).id))
        if not 1 <= number <= hint_count + 1:
            raise HintOutOfOrder
        if number > hint_count:
            hints.ask(chat_ctx, game_id, position)
    return snapshot(ctx, game_id)


@action(cost=(RateLimitKind.TAP,), touches=Touches.PLAYER)
def save_notes(ctx: Context, game_id: int, notes: Notes, symbols: Collection[str] | None = None) -> None:
    """Replace the player's notes on an open game: those about ``symbols``, or by default all of them.

    Notes on a closed game, or from a person who is not registered, are ignored. See `check_notes` for refusals.
    """
    game = require_seat(ctx, game_id).game
    valid_notes = check_notes(notes, game.keyboard)
    if game.open and (player := ctx.find_player()) is not None:
        if symbols is not None:
            # Finding the player has locked their row, so the edits of two open apps are merged one after the other.
            stored = stored_notes.load(ctx.tx, game_id, player.id, game.places)
            valid_notes = merge_notes(stored, valid_notes, symbols)
        stored_notes.save(ctx.tx, game_id, player.id, valid_notes)


@action()
def give_up(ctx: Context, game_id: int) -> GameSnapshot:
    """End a solo game, or vote to end a shared one. Does nothing if it is over or the player has voted.

    Raises:
        CannotGiveUpDaily, NotYoursToGiveUp: see `votes.give_up`.
    """
    seat = require_seat(ctx, game_id)
    if seat.kind is GameKind.DAILY:
        raise CannotGiveUpDaily
    if seat.game.open:
        with context_for_seat(ctx, seat) as chat_ctx, suppress(VoteCounted, NothingToGiveUp):
            endings.give_up(chat_ctx, confirmed=True, game_id=game_id)
    return snapshot(ctx, game_id)


@action(touches=Touches.PLAYER)
def share(ctx: Context, game_id: int) -> SharedResult:
    """Return the player's result in a game.

    Raises:
        NothingToShare: they have not finished it.
    """
    seat = require_seat(ctx, game_id)
    with context_for_seat(ctx, seat) as chat_ctx:
        chat_ctx.find_player()  # this locks their row, so that two requests do not both create a link
        shared_result = sharing.share(chat_ctx, seat.day or game_id)
    if shared_result is None:
        raise NothingToShare
    return shared_result


_STATUS_BY_RESULT_TYPE = {
    ChallengeAccepted: EntryStatus.ACCEPTED,
    RematchStarted: EntryStatus.STARTED,
    RematchPending: EntryStatus.PENDING,
    AlreadyPlaying: EntryStatus.RESUMED,
    Postponed: EntryStatus.STILL_PLAYING,
}


def _entered(ctx: Context, entry: Entry) -> Entered:
    game = ctx.running(ctx.room())
    return Entered(None if game is None else snapshot(ctx, game.id), _STATUS_BY_RESULT_TYPE[type(entry)])
