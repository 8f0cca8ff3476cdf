"""The tokens in the links that players share with their daily results.

Sharing a link is the sender's consent to compare with anyone who opens it. A token is random, so it does not reveal the
sender's id, and it expires, so a link in an old post does not stay open forever.
"""

from __future__ import annotations

import re
from collections.abc import Collection
from datetime import datetime, timedelta
from functools import cache
from typing import Any, NamedTuple

from sqlalchemy import BigInteger, Connection, Text, bindparam, delete, select, update

from codemojex.game.secret import RandomSource
from codemojex.play.friends.friendships import Contact, as_contact, undecided_among
from codemojex.play.rooms.members import CODE_ALPHABET
from codemojex.store.engine import TryAgain
from codemojex.store.merging import merged
from codemojex.store.schema import friend_links, players
from codemojex.store.statements import in_list, rows_from_json, upsert_rows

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
    return get_or_create_tokens(tx, [player_id], now, rng)[player_id]


@merged
def get_or_create_tokens(
    tx: Connection, player_ids: Collection[int], now: datetime, rng: RandomSource
) -> dict[int, str]:
    """Return `get_or_create_token` by player id, in at most three statements."""
    rows = tx.execute(_SELECT_RECENT_TOKENS, {"players": player_ids, "since": now - _REUSE_PERIOD})
    tokens = {row.player_id: row.token for row in rows}
    new_tokens = {
        id: "".join(rng.sample(CODE_ALPHABET, _TOKEN_LENGTH)) for id in player_ids if id not in tokens
    }
    if new_tokens:
        tx.execute(_DELETE_EXPIRED_TOKENS, {"players": new_tokens.keys(), "until": now - LINK_LIFETIME})
        links = [{"token": token, "player_id": id} for id, token in new_tokens.items()]
        if len(tx.execute(_insert_links(tx.dialect.name), {"links": links, "now": now}).all()) < len(links):
            raise TryAgain("a new friend link is already in use")
    return tokens | new_tokens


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
_IS_LISTED = in_list(friend_links.c.player_id, "players")
_IS_RECENT = friend_links.c.created_at > bindparam("since")
_SELECT_RECENT_TOKENS = select(friend_links.c.player_id, friend_links.c.token).where(_IS_LISTED, _IS_RECENT)
_DELETE_EXPIRED_TOKENS = delete(friend_links).where(
    _IS_LISTED, friend_links.c.created_at <= bindparam("until")
)
_DELETE_TOKENS = delete(friend_links).where(friend_links.c.player_id == bindparam("player"))
_SELECT_SENDER = (
    select(players.c.id, players.c.first_name, players.c.last_name)
    .join(friend_links, friend_links.c.player_id == players.c.id)
    .where(friend_links.c.token == bindparam("token"), _IS_RECENT, players.c.banned_at.is_(None))
)


@cache
def _insert_links(dialect: str) -> Any:
    row = rows_from_json(dialect, "links", token=Text(), player_id=BigInteger())
    row["created_at"] = bindparam("now", type_=friend_links.c.created_at.type)
    statement = upsert_rows(dialect, friend_links, row)
    return statement.on_conflict_do_nothing().returning(friend_links.c.token)
