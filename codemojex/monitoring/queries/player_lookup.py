"""Find players and bans for an operator."""

from __future__ import annotations

import heapq
import re
import unicodedata
from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from datetime import datetime
from functools import partial

from sqlalchemy import Connection, select

from codemojex.play.people.access import stored_bans
from codemojex.play.people.pseudonyms import hash_id
from codemojex.store.ranges import Range, Read, in_range, ranges
from codemojex.store.schema import AnyRow, players

_PAGE_SIZE = 5_000
_SELECT_PLAYERS = select(*players.c["id", "first_name", "last_name", "username", "seen_at", "banned_at"])

_Match = tuple[bool, datetime, AnyRow]
"""Whether the match is exact, when the player was last seen, and their row. The best match is the greatest."""


@dataclass(frozen=True, slots=True)
class FoundPlayer:
    """A player who matches a search."""

    id: int
    name: str
    username: str | None
    seen_at: datetime
    banned_at: datetime | None

    def is_named(self, name: str) -> bool:
        """Return whether ``name`` is this player's whole name or username."""
        return _normalize(name) in (_normalize(self.name), _normalize(self.username or ""))

    def is_identified_by(self, name: str) -> bool:
        """Return whether ``name`` is this player's whole name or ``@username``.

        A username without its ``@`` does not count, because it may be meant as another player's first name.
        """
        username = self.username and f"@{_normalize(self.username)}"
        return _normalize(name) in (_normalize(self.name), username)


@dataclass(frozen=True, slots=True)
class Ban:
    """A ban. An unknown player has no ``name``, and no id either if an earlier release stored only a hash of it."""

    player: int | None
    name: str | None
    username: str | None
    banned_at: datetime


def parse_id(text: str) -> int | None:
    """Return the number in ``text`` if it has the form of a Telegram ID."""
    return int(text) if re.fullmatch(r"\s*[0-9]{1,18}\s*", text, re.ASCII) else None


def get_player(tx: Connection, id: int) -> FoundPlayer | None:
    """Return the player with this id, if there is one."""
    row = tx.execute(_SELECT_PLAYERS.where(players.c.id == id)).one_or_none()
    return None if row is None else _found(row)


async def find_players(read: Read, query: str, limit: int) -> list[FoundPlayer]:
    """Return the players whose name or username contains ``query``: exact matches first, then most recently seen.

    A player's id finds only that player, in one lookup. An ``@username`` must match exactly. A search for a name reads
    every player, in short transactions. Names are compared in Python, because SQLite folds only ASCII and PostgreSQL's
    folding depends on its locale.
    """
    if (id := parse_id(query)) and (player := await read(partial(get_player, id=id))):
        return [player]
    text = _normalize(query)
    best: list[_Match] = []
    async for ids in ranges(read, players.c.id, after=0):  # forgotten players have negative ids
        # Compare outside the transaction, because SQLite's checkpoint blocks writers while it waits for readers.
        rows = await read(partial(_players_in, ids=ids))
        best = heapq.nlargest(limit, [*best, *_matches(rows, text)])
    return [_found(row) for _, _, row in best]


def _players_in(tx: Connection, ids: Range) -> Sequence[AnyRow]:
    return tx.execute(_SELECT_PLAYERS.where(in_range(players.c.id)), ids).all()


def _matches(rows: Sequence[AnyRow], text: str) -> Iterator[_Match]:
    for row in rows:
        _, first_name, last_name, username, seen_at, _ = row  # several times as fast as reading attributes
        username = _normalize(username) if username else ""
        if text.startswith("@"):
            if username and text[1:] == username:
                yield True, seen_at, row
        elif text in (name := _normalize(f"{first_name} {last_name or ''}")) or text in username:
            yield text in (name, username), seen_at, row


def _found(row: AnyRow) -> FoundPlayer:
    return FoundPlayer(row.id, _full_name(row), row.username, row.seen_at, row.banned_at)


def list_bans(tx: Connection, key: bytes | None, limit: int) -> list[Ban]:
    """Return the bans, newest first. ``key`` is the bot token, with which an earlier release hashed the banned ids."""
    stored = stored_bans(tx)
    by_id = {id: Ban(id, None, None, at) for id, _, at in stored if id is not None}
    id_hashes = {id_hash: at for id, id_hash, at in stored if id is None}
    for row in _all_players(tx):
        hash_banned_at = id_hashes.pop(hash_id(row.id, key), None) if key and id_hashes else None
        if banned_at := by_id[row.id].banned_at if row.id in by_id else hash_banned_at or row.banned_at:
            by_id[row.id] = Ban(row.id, _full_name(row), row.username, banned_at)
    # List the remaining hashes without a player. A hash made with an earlier bot token matches no id, so its player may
    # already be listed above; skip the hash if a listed player has the same ban time.
    ban_times = {ban.banned_at for ban in by_id.values()}
    unknown = [Ban(None, None, None, at) for at in id_hashes.values() if at not in ban_times]
    return heapq.nlargest(limit, [*by_id.values(), *unknown], key=lambda ban: ban.banned_at)


def _all_players(tx: Connection) -> Iterator[AnyRow]:
    last_id = 0  # starting above 0 skips forgotten players, whose ids are negative
    while page := tx.execute(
        _SELECT_PLAYERS.where(players.c.id > last_id).order_by(players.c.id).limit(_PAGE_SIZE)
    ).all():
        yield from page
        last_id = page[-1].id


def _full_name(row: AnyRow) -> str:
    return " ".join(filter(None, (row.first_name, row.last_name)))


def _normalize(text: str) -> str:
    """Normalize case, accents and whitespace for comparison."""
    if not text.isascii():
        text = "".join(
            char for char in unicodedata.normalize("NFKD", text) if not unicodedata.combining(char)
        )
    return " ".join(text.upper().casefold().split())  # upper() also makes the Turkish dotless i match i
