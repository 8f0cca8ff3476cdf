"""The tokens in the links that players share with their daily results.

Sharing a link is the sender's consent to compare with anyone who opens it. A token is random, so it does not reveal the
sender's id, and it expires, so a link in an old post does not stay open forever.
"""

from __future__ import annotations

import re
from datetime import datetime, timedelta
from typing import NamedTuple

from sqlalchemy import Connection, bindparam, delete, select, update

from codemojex.game.secret import RandomSource
from codemojex.play.friends.friendships import Contact, as_contact, undecided_among
from codemojex.play.rooms.members import CODE_ALPHABET
from codemojex.store.engine import TryAgain
from codemojex.store.schema import friend_links, players
from codemojex.store.statements import upsert

LINK_LIFETIME_DAYS = 28
LINK_LIFETIME = timedelta(days=LINK_LIFETIME_DAYS)
# A token is shared for this long before a new one is created, so a player has at most four.
_REUSE_PERIOD = timedelta(days=7)
_TOKEN_LENGTH = 12
_TOKEN_PATTERN = re.compile(f"[{CODE_ALPHABET}]{{{_TOKEN_LENGTH}}}")


class Invitation(NamedTuple):
    """A valid link, and the player who shared it."""

    sender: Contact
    token: str


def get_or_create_token(tx: Connection, player_id: int, now: datetime, rng: RandomSource) -> str:
    """Return a token that will remain valid for at least three weeks, unless the player revokes it."""
    if token := tx.scalar(_SELECT_RECENT_TOKEN, {"player": player_id, "since": now - _REUSE_PERIOD}):
        return str(token)
    tx.execute(_DELETE_TOKENS.where(friend_links.c.created_at <= now - LINK_LIFETIME), {"player": player_id})
    token = "".join(rng.sample(CODE_ALPHABET, _TOKEN_LENGTH))
    statement = upsert(tx.dialect.name, friend_links).on_conflict_do_nothing().returning(friend_links.c.token)
    if tx.scalar(statement, {"token": token, "player_id": player_id, "created_at": now}) is None:
        raise TryAgain("the new friend link is already in use")
    return token


def revoke_tokens(tx: Connection, player_id: int) -> None:
    """Invalidate every link that a player has shared."""
    tx.execute(_DELETE_TOKENS, {"player": player_id})


def find_sender(tx: Connection, token: str, now: datetime) -> Contact | None:
    """Return the player who shared a token; None if it is unknown, revoked or expired, or they are banned."""
    if not _TOKEN_PATTERN.fullmatch(token):
        return None
    row = tx.execute(_SELECT_SENDER, {"token": token, "since": now - LINK_LIFETIME}).one_or_none()
    return None if row is None else as_contact(row)


def remember_invitation(tx: Connection, player_id: int, token: str, day: str) -> None:
    """Record that a player has opened a link on ``day``, in place of any earlier one."""
    tx.execute(update(players).where(players.c.id == player_id).values(invitation=token, invitation_day=day))


def open_invitation(tx: Connection, player_id: int, day: str, now: datetime) -> Invitation | None:
    """Return the link that a player opened on ``day``, if it is still valid and they have not answered it."""
    token = tx.scalar(_SELECT_INVITATION, {"player": player_id, "day": day})
    sender = None if token is None else find_sender(tx, token, now)
    if token is None or sender is None or not undecided_among(tx, player_id, [sender.player_id]):
        return None
    return Invitation(sender, token)


_SELECT_INVITATION = select(players.c.invitation).where(
    players.c.id == bindparam("player"), players.c.invitation_day == bindparam("day")
)
_IS_OWN = friend_links.c.player_id == bindparam("player")
_IS_RECENT = friend_links.c.created_at > bindparam("since")
_SELECT_RECENT_TOKEN = select(friend_links.c.token).where(_IS_OWN, _IS_RECENT).limit(1)
_DELETE_TOKENS = delete(friend_links).where(_IS_OWN)
_SELECT_SENDER = (
    select(players.c.id, players.c.first_name, players.c.last_name)
    .join(friend_links, friend_links.c.player_id == players.c.id)
    .where(friend_links.c.token == bindparam("token"), _IS_RECENT, players.c.banned_at.is_(None))
)
