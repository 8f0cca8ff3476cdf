"""Decide which games an actor in the Mini App may use, and in which chat they act."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import replace

from codemojex.game.refusals import GameRefused, NotAPlayer
from codemojex.play.context import Actor, Context, Session
from codemojex.play.views.miniapp import games, seats
from codemojex.play.views.miniapp.seats import Claim, Seat
from codemojex.play.views.miniapp.snapshots import GameKind, GameSnapshot
from codemojex.store.pipelining import together


def access_refusal(session: Session, actor: Actor) -> GameRefused | None:
    """Return `UnderMaintenance` or `Banned` if the actor may not use the game now."""
    try:
        session.check_access(actor.id, private=actor.private, in_app=True)
    except GameRefused as refusal:
        return refusal
    return None


def require_seat(ctx: Context, game_id: int) -> Seat:
    """Return the actor's seat in a game.

    Raises:
        NoSuchGame, NotYourGame: see `seats.find`.
    """
    seat = together(seats.find, ctx.tx, Claim(ctx.actor.id, ctx.actor.chat.id, game_id))
    if isinstance(seat, GameRefused):
        raise seat
    return seat


def snapshot(ctx: Context, game_id: int) -> GameSnapshot:
    """Return a game as the actor sees it now. Raises the same errors as `require_seat`."""
    return together(_snapshots, ctx.session, require_seat(ctx, game_id))


def game_snapshots(
    session: Session, watchers: Sequence[tuple[Actor, int]]
) -> list[GameSnapshot | GameRefused]:
    """Return the snapshot or the refusal for each (actor, game id) pair, in a constant number of SQL statements."""
    claimed = seats.find(session.tx, [Claim(actor.id, actor.chat.id, game_id) for actor, game_id in watchers])
    found_seats = [
        access_refusal(session, actor) or seat for (actor, _), seat in zip(watchers, claimed, strict=True)
    ]
    allowed_seats = [seat for seat in found_seats if isinstance(seat, Seat)]
    snapshots = iter(_snapshots(session, allowed_seats))
    return [next(snapshots) if isinstance(seat, Seat) else seat for seat in found_seats]


def in_private(ctx: Context) -> Context:
    """Return a context for the same request in the actor's private chat. Use it in a ``with`` block."""
    if ctx.actor.person is None:
        raise NotAPlayer
    return _with_actor(ctx, Actor.for_app(ctx.actor.person, reachable=ctx.actor.reachable))


def context_for_seat(ctx: Context, seat: Seat) -> Context:
    """Return a context for the same request in the chat and topic where a game is played."""
    if seat.kind is not GameKind.GROUP or seat.chat_id is None:
        return in_private(ctx)
    chat = replace(ctx.actor.chat, thread_id=seat.thread_id)
    if chat.id != seat.chat_id:
        chat = replace(chat, id=seat.chat_id, type="supergroup")
    return _with_actor(ctx, replace(ctx.actor, chat=chat))


def _snapshots(session: Session, allowed_seats: Sequence[Seat]) -> list[GameSnapshot]:
    return games.snapshots(session.tx, allowed_seats, session.now, session.rules.tz)


def _with_actor(ctx: Context, actor: Actor) -> Context:
    return Context(ctx.session, actor, ctx.at, ctx.effects)
