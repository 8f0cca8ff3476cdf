"""Merge the decisions in the database with those in the file, and carry out the ones that the database lacks."""

from __future__ import annotations

import asyncio
import os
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
from codemojex.play.people.pseudonyms import hash_id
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
    in_file: set[Decision] = set()
    problem = None
    try:
        if path is not None:
            async with asyncio.timeout(file_timeout_s):
                in_file = await asyncio.to_thread(file.read, path)
    except OSError as error:
        problem = _describe(path, error)
    recorded, unrecorded = await store.read(_load, long=True)
    known = in_file.union(others, recorded, unrecorded)
    try:
        if path is not None and problem is None:
            async with asyncio.timeout(file_timeout_s):
                await asyncio.to_thread(_save, settings, path, known - in_file)
    except OSError as error:
        if known:  # a bot without a writable folder has nothing to lose until its first decision
            problem = _describe(path, error)
    # Without a token, a hash matches nobody, as after the token has changed. A ban is then enforced by its id.
    key = settings.token().encode() if settings.telegram_token else secrets.token_bytes()
    changes = await _carry_out(store, known - recorded, partial(hash_id, key=key), now, settings.daily_tz)
    return Merged(changes, problem)


async def add(store: Store, settings: Settings, bot_id: int, now: datetime, new: Set[Decision]) -> str | None:
    """Add decisions that the database has just recorded to the bot's file, and return the problem, if there is one.

    This reads no other decisions, unless the file is missing. A new file must hold them all, so it takes a `merge`.

    Raises:
        StoreDown: the database is unavailable.
    """
    path = file.own_file(settings, bot_id)
    try:
        if not await asyncio.to_thread(os.path.lexists, path):
            await asyncio.to_thread(_make_default_folder, settings, path)
            await asyncio.to_thread(path.parent.stat)  # `merge` would skip a missing folder in silence
            return (await merge(store, settings, bot_id, now)).problem
        await asyncio.to_thread(file.append, path, new)
    except OSError as error:
        return _describe(path, error)
    return None


def _describe(path: Path | None, error: OSError) -> str:
    return f"Cannot use {path}: {error.strerror or 'its disk does not respond'}."


def _load(tx: Connection) -> tuple[set[Decision], set[Decision]]:
    recorded = decisions.load(tx)
    return recorded, access.unrecorded_decisions(tx, recorded)


def _save(settings: Settings, path: Path, missing: set[Decision]) -> None:
    if _make_default_folder(settings, path) or path.parent.is_dir():
        file.append(path, missing)


def _make_default_folder(settings: Settings, path: Path) -> bool:
    """Create the file's folder if it is the default one, and return whether it is.

    The backup scheduler creates any other, or reports why it cannot. A command that is run as root would also create
    it where a disk is not mounted.
    """
    if path.parent != settings.default_backup_folder or settings.is_home_disk_missing:
        return False
    path.parent.parent.mkdir(mode=0o700, parents=True, exist_ok=True)
    file.make_folder(path)
    return True


async def _carry_out(
    store: Store, new: set[Decision], hash_of: Callable[[int], str], now: datetime, tz: str
) -> Counter[str]:
    """Apply and record decisions. Each is recorded only with its effect, so an interrupted merge can be repeated."""
    changes = Counter(deleted=0, banned=0, unbanned=0)
    if bans := {decision for decision in new if isinstance(decision, Ban)}:
        replay = partial(access.replay, new=bans, hash_id=hash_of)
        changes["banned"], changes["unbanned"] = await store.transact(replay, long=True)

    deletions = {decision for decision in new if isinstance(decision, Deletion)}
    if not deletions:
        return changes
    async for ids in ranges(store.read, schema.players.c.id, after=0):
        for id in await store.read(partial(_find_deleted, ids=ids, deletions=deletions), long=True):
            step = partial(
                _forget_some, player_id=id, id_hash=hash_of(id), deletions=deletions, now=now, tz=tz
            )
            while await store.transact(step):
                pass
            changes["deleted"] += 1
    await store.transact(partial(decisions.record, decisions=deletions), long=True)
    await store.erase_remnants(rebuild=True)
    return changes


def _find_deleted(tx: Connection, ids: Range, deletions: set[Deletion]) -> list[int]:
    accounts = select(*schema.players.c["id", "created_at"]).where(in_range(schema.players.c.id))
    return [id for id, created_at in tx.execute(accounts, ids) if Deletion.of(id, created_at) in deletions]


def _forget_some(
    tx: Connection, player_id: int, id_hash: str, deletions: set[Deletion], now: datetime, tz: str
) -> bool:
    """Delete the next part of an account, and return whether more remains. The player is not told a second time."""
    lock_player(tx, player_id)
    player = players.known_player(tx, player_id)
    if player is None or Deletion.of(player.id, player.created_at) not in deletions:
        return False  # another process was faster, and the player may even be back
    if forget_batch(tx, player, id_hash, now):
        return True
    forget(tx, player, id_hash, now, mint, tz)
    return False
