"""Merge the decisions in the database with those in the file, and carry out the ones that the database lacks."""

from __future__ import annotations

import asyncio
import secrets
from collections import Counter
from collections.abc import Callable, Set
from datetime import datetime
from functools import partial
from pathlib import Path
from typing import NamedTuple

from sqlalchemy import Connection, select

from codemojex.config.settings import Settings
from codemojex.play.people import access, decisions, players
from codemojex.play.people.decisions import Ban, Decision, Deletion
from codemojex.play.people.pseudonyms import mark_of
from codemojex.play.privacy.forget import forget, forget_batch
from codemojex.store import schema
from codemojex.store.engine import Store
from codemojex.store.locks import lock_player
from codemojex.store.ranges import Range, in_range, ranges
from codemojex.upkeep.decisions import file
from emq import mint


class Merged(NamedTuple):
    """The result of a merge.

    Attributes:
        changes: how many players it has "deleted", "banned" and "unbanned".
        problem: a sentence that says why the file could not be read or written; None if there was no such problem.
    """

    changes: Counter[str]
    problem: str | None = None


async def merge(
    store: Store,
    settings: Settings,
    bot_id: int | None,
    now: datetime,
    *,
    others: Set[Decision] = frozenset(),
    file_timeout_s: float | None = None,
) -> Merged:
    """Bring the database and the bot's file up to date with each other. It is safe to repeat, even concurrently.

    The database is updated even if the file cannot be used.

    Args:
        bot_id: the bot that owns the database. If that is unknown, there is no file.
        others: decisions from other sources, which are merged too.
        file_timeout_s: how long to wait for each access to the file, whose disk may hang.

    Raises:
        StoreDown: the database is unavailable.
    """
    path = None if bot_id is None else file.own_file(settings, bot_id)
    known, failure = set(others), None
    try:
        if path is not None:
            async with asyncio.timeout(file_timeout_s):
                known |= await asyncio.to_thread(file.read, path)
    except OSError as error:
        failure = error
    recorded, unrecorded = await store.read(_load, long=True)
    known |= recorded | unrecorded
    try:
        if path is not None and failure is None:
            async with asyncio.timeout(file_timeout_s):
                await asyncio.to_thread(_save, path, known)
    except OSError as error:
        failure = error
    # Without a token, a mark matches nobody, as after the token has changed. A ban is then enforced by its id.
    key = settings.token().encode() if settings.telegram_token else secrets.token_bytes()
    changes = await _carry_out(store, known - recorded, partial(mark_of, key=key), now, settings.daily_tz)
    if failure is None:
        return Merged(changes)
    return Merged(changes, f"Cannot use {path}: {failure.strerror or 'its disk does not respond'}.")


def _load(tx: Connection) -> tuple[set[Decision], set[Decision]]:
    recorded = decisions.load(tx)
    return recorded, access.unrecorded_decisions(tx, recorded)


def _save(path: Path, known: set[Decision]) -> None:
    # The backup scheduler creates the folder, or reports why it cannot. A command that is run as root would also
    # create it where a disk is not mounted.
    if path.parent.is_dir():
        file.append(path, known)


async def _carry_out(
    store: Store, new: set[Decision], mark: Callable[[int], str], now: datetime, tz: str
) -> Counter[str]:
    """Apply and record decisions. Each is recorded only with its effect, so an interrupted merge can be repeated."""
    changes = Counter(deleted=0, banned=0, unbanned=0)
    bans_by_player: dict[int, set[Decision]] = {}
    for decision in new:
        if isinstance(decision, Ban):
            bans_by_player.setdefault(decision.player_id, set()).add(decision)
    for player_id, bans in sorted(bans_by_player.items()):
        apply = partial(_apply_bans, player_id=player_id, mark=mark(player_id), new=bans)
        if change := await store.transact(apply):
            changes[change] += 1

    deletions = {decision for decision in new if isinstance(decision, Deletion)}
    if not deletions:
        return changes
    async for ids in ranges(store.read, schema.players.c.id, after=0):
        for id in await store.read(partial(_find_deleted, ids=ids, deletions=deletions), long=True):
            step = partial(_forget_some, player_id=id, mark=mark(id), deletions=deletions, now=now, tz=tz)
            while await store.transact(step):
                pass
            changes["deleted"] += 1
    await store.transact(partial(decisions.record, decisions=deletions), long=True)
    await store.erase_remnants(rebuild=True)
    return changes


def _apply_bans(tx: Connection, player_id: int, mark: str, new: set[Decision]) -> str | None:
    """Apply a player's new bans and unbans. Return "banned" or "unbanned", or None if nothing changes for them."""
    decisions.record(tx, new)
    if in_force := decisions.bans_in_force(decisions.load_bans(tx, player_id)):
        return "banned" if access.ban(tx, player_id, mark, max(ban.at for ban in in_force)) else None
    return "unbanned" if access.unban(tx, player_id, mark) else None


def _find_deleted(tx: Connection, ids: Range, deletions: set[Deletion]) -> list[int]:
    accounts = select(*schema.players.c["id", "created_at"]).where(in_range(schema.players.c.id))
    return [id for id, created_at in tx.execute(accounts, ids) if Deletion.of(id, created_at) in deletions]


def _forget_some(
    tx: Connection, player_id: int, mark: str, deletions: set[Deletion], now: datetime, tz: str
) -> bool:
    """Delete the next part of an account, and return whether more remains. The player is not told a second time."""
    lock_player(tx, player_id)
    player = players.known_player(tx, player_id)
    if player is None or Deletion.of(player.id, player.created_at) not in deletions:
        return False  # another process was faster, and the player may even be back
    if forget_batch(tx, player, mark, now):
        return True
    forget(tx, player, mark, now, mint, tz)
    return False
