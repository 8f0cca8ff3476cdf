"""The Mini App's actions on the group whose link opened it."""

from __future__ import annotations

from functools import partial

from codemojex.play.actions import contests
from codemojex.play.actions.action import action
from codemojex.play.actions.touches import Touches
from codemojex.play.context import Context
from codemojex.play.context.rate_limits import RateLimitKind
from codemojex.play.daily import contestants
from codemojex.play.people import sightings
from codemojex.play.people.sightings import Evidence, Presence, Sighting
from codemojex.play.rooms import group_links
from codemojex.play.rooms.rooms import ChatRef
from codemojex.store.pipelining import run_pipelined


@action(cost=(RateLimitKind.TAP,), read_only=True)
def find(ctx: Context, token: str) -> tuple[ChatRef, Evidence] | None:
    """Return the group that a link's token names, and what is known about the actor there; None if there is none.

    The front end must still decide whether the actor is a member.
    """
    link = group_links.parse(ctx.rules.key, token)
    group = None if link is None else group_links.find_group(ctx.tx, *link)
    if link is None or group is None:
        return None
    return group, sightings.find_evidence(ctx.tx, ctx.rules.hash_id(ctx.actor.id), group.id, link[0], ctx.now)


@action(cost=(), touches=Touches.PLAYER)
def record_presence(ctx: Context, group_id: int, presence: Presence) -> None:
    """Store Telegram's answer about the actor's membership of a group."""
    sightings.record(ctx.tx, [Sighting(ctx.rules.hash_id(ctx.actor.id), group_id, presence)], {}, ctx.now)
    ctx.announce(*contestants.observe(ctx.tx, ctx.rules.mint, ctx.now, {(ctx.actor.id, group_id): presence}))


@action(cost=(), touches=Touches.PLAYER)
def play(ctx: Context, launch_digest: str) -> bool:
    """Treat a launch from a daily post as one tap on its Play button. The actor must be a member of the group.

    The page repeats its request after a reload, when the player may have left the contest, so a launch counts once.

    Returns:
        Whether this made the player a member of the contest.
    """
    if not sightings.record_launch(ctx.tx, launch_digest, ctx.actor.chat.id, ctx.now):
        return False
    has_joined, _ = run_pipelined(ctx.tx, partial(contests.play, ctx), partial(_renew_membership, ctx))
    return has_joined


@action(cost=(), touches=Touches.PLAYER)
def play_once(ctx: Context) -> None:
    """Like `play`, but list the actor for one day, as the link on an earlier release's post promised."""
    contests.play_once(ctx)
    _renew_membership(ctx)


def _renew_membership(ctx: Context) -> None:
    presences = {(ctx.actor.id, ctx.actor.chat.id): Presence.PRESENT}
    ctx.announce(*contestants.observe(ctx.tx, ctx.rules.mint, ctx.now, presences))
