"""Export or delete a player's data. Both run in the background, and banned players may still request them."""

from __future__ import annotations

from datetime import datetime

from codemojex.play.actions.action import action
from codemojex.play.context import Context
from codemojex.play.context.rate_limits import RateLimitKind
from codemojex.play.people import players
from codemojex.play.privacy import requests
from codemojex.play.privacy.requests import PrivacyRequest, RequestKind


@action(cost=(RateLimitKind.COMMAND, RateLimitKind.EXPORT), private_only=True, open_to_banned=True)
def request(ctx: Context, kind: RequestKind, confirmation: str = "") -> PrivacyRequest | None:
    """Store a privacy request. If the same one is already in progress, return that instead.

    Args:
        confirmation: the message to send after the deletion. It is translated in advance, because the player's language
            is deleted too.

    Raises:
        NotRegistered: there is nothing to export.
    """
    # A person who is not registered may still appear in stored updates or messages. Register them, because a deletion
    # request needs a player row.
    player = ctx.register() if kind is RequestKind.FORGET else ctx.player()
    pending_request = requests.ask(ctx.tx, PrivacyRequest(player.id, kind, confirmation), ctx.now)
    ctx.effects.requests = True
    return pending_request


@action(private_only=True, open_to_banned=True)
def registered_at(ctx: Context) -> datetime | None:
    """Return when the actor's account was created; None if they have none."""
    player = players.known_player(ctx.tx, ctx.actor.id)
    return None if player is None else player.created_at


@action(private_only=True, open_to_banned=True)
def is_being_deleted(ctx: Context) -> bool:
    """Return whether the actor has confirmed a deletion that is not finished yet."""
    return requests.is_pending(ctx.tx, ctx.actor.id, RequestKind.FORGET)
