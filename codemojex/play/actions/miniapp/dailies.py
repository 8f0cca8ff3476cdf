"""Open the daily for many actors in the Mini App, in a constant number of statements.

This leaves the same rows as `actions.daily.start` does for each of them.
"""

from __future__ import annotations

import secrets
from collections.abc import Sequence

from codemojex.game.refusals import DayOver
from codemojex.play.actions.miniapp.access import game_snapshots, in_private
from codemojex.play.admission.senders import senders
from codemojex.play.context import Actor, Context, Session
from codemojex.play.context.rate_limits import Refusal
from codemojex.play.daily import daily
from codemojex.play.outbox import cards
from codemojex.play.people import players
from codemojex.play.rooms import games, rooms
from codemojex.play.views.miniapp import profiles
from codemojex.play.views.miniapp.snapshots import GameSnapshot


def open_many(session: Session, contexts: Sequence[Context]) -> list[GameSnapshot | Refusal]:
    """Start or resume each actor's daily, and return its snapshot or `DayOver`. The caller checks their access.

    A person who has sent the request twice gets the same answer to both.
    """
    tx, tz = session.tx, session.rules.tz
    context_by_id = {ctx.actor.id: in_private(ctx) for ctx in contexts}
    senders(tx, context_by_id.keys(), lock=True)  # locks the players in id order, which prevents deadlocks
    _register(session, [ctx.actor for ctx in context_by_id.values()])
    attempts = profiles.daily_attempts(
        tx,
        {(id, day) for id, ctx in context_by_id.items() for day in (ctx.today, daily.oldest_day(ctx.at, tz))},
    )
    ids_by_day: dict[str, list[int]] = {}
    for id, ctx in context_by_id.items():
        ids_by_day.setdefault(profiles.day_to_open(id, attempts, ctx.at, tz), []).append(id)

    outcomes: dict[int, GameSnapshot | Refusal] = {}
    for day, ids in sorted(ids_by_day.items()):  # there are two days only around midnight
        try:
            game_id = _get_or_open(context_by_id[ids[0]], day)
        except DayOver as refusal:
            outcomes.update((id, refusal) for id in ids)
            continue
        if playing_ids := [id for id in ids if not attempts[id, day].has_finished]:
            daily.route_all(tx, playing_ids, day)
            cards.get_or_create_composers(tx, [(game_id, id) for id in playing_ids])
        snapshots = game_snapshots(session, [(context_by_id[id].actor, game_id) for id in ids])
        outcomes.update(zip(ids, snapshots, strict=True))
    return [outcomes[ctx.actor.id] for ctx in contexts]


def _register(session: Session, actors: Sequence[Actor]) -> None:
    """Store the players and their private rooms, as `Context.register` and `Context.room` do."""
    tx, now = session.tx, session.now
    people = [actor.person for actor in actors if actor.person is not None]
    session.register(people, [actor.id for actor in actors if actor.reachable])
    # Without this mark, the private room that is created next would suggest that the bot can message them.
    unproven_ids = {actor.id for actor in actors if not actor.reachable}
    players.mark_all_unreachable(tx, unproven_ids - rooms.with_private_chat(tx, unproven_ids), now)
    rooms.enter_private(tx, [actor.chat for actor in actors], now)


def _get_or_open(ctx: Context, day: str) -> int:
    """Return the id of a day's daily, which the actor opens if they are the first to ask for it."""
    if (game := games.find_open_daily(ctx.tx, day)) is None:
        at, rules = ctx.at if day == ctx.today else ctx.at - daily.GRACE_PERIOD, ctx.rules
        game = daily.get_or_open(
            ctx.tx, at, rules.tz, ctx.now, rules.rng, secrets.token_hex(16), ctx.player()
        )
    return game.id
