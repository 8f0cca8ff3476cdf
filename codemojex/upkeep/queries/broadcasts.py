"""Broadcast an operator's message, in batches, to every reachable player who has not opted out.

A batch of notices and the broadcast's progress are written in one transaction, so no player receives it twice.
"""

from __future__ import annotations

import json
from collections import Counter
from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from datetime import datetime
from itertools import islice

from sqlalchemy import Connection, bindparam, func, or_, select, update

from codemojex.play.outbox import kinds, outbox
from codemojex.play.outbox.outbox import PENDING, Mint, NoticeRef
from codemojex.play.outbox.priority import Priority
from codemojex.play.people.languages import DEFAULT, language_for
from codemojex.play.rooms.rooms import RoomKind
from codemojex.store.predicates import any_row
from codemojex.store.schema import AnyRow, broadcasts, notices, players, rooms, updates

OPT_OUT_SETTING = "news"
"""The setting with which a player opts out."""
_PLAYERS_PER_BATCH = 1_000


@dataclass(frozen=True, slots=True)
class Broadcast:
    """The progress of a broadcast.

    Attributes:
        queued: messages written to the outbox so far. Each is sent, failed or pending.
        failed: messages that were dropped, mostly because the player has blocked the bot.
        pending: messages that are still in the outbox.
        left: recipients whose message is not queued yet.
        ended_at: when the last message was queued or the broadcast was cancelled.
    """

    id: int
    asked_at: datetime
    queued: int
    failed: int
    pending: int
    left: int
    ended_at: datetime | None

    @property
    def sent(self) -> int:
        """Messages that Telegram has accepted."""
        return self.queued - self.failed - self.pending


def begin(tx: Connection, texts: Mapping[str, str], now: datetime) -> bool:
    """Record a broadcast, which the next sweep starts sending. Return False if another one is running.

    Args:
        texts: the message in each supported language, as Telegram HTML.
    """
    if is_running(tx):
        return False
    tx.execute(
        broadcasts.insert().values(words=json.dumps(texts, ensure_ascii=False), asked_at=now, failed=0)
    )
    return True


def stop(tx: Connection, now: datetime) -> bool:
    """Cancel the running broadcast, or return False if there is none. Queued messages are still sent."""
    return bool(tx.execute(update(broadcasts).where(_IS_RUNNING).values(ended_at=now)).rowcount)


def is_running(tx: Connection) -> bool:
    """Return whether a broadcast has messages left to queue."""
    return tx.execute(_ANY_RUNNING).first() is not None


def is_due(tx: Connection) -> bool:
    """Return whether a broadcast is running and the outbox has room for more of its messages."""
    return is_running(tx) and outbox.bulk_capacity(tx) > 0


def latest(tx: Connection) -> Broadcast | None:
    """Return the progress of the last broadcast, if there has been one."""
    pending = select(func.count()).where(PENDING, notices.c.broadcast_id == broadcasts.c.id).scalar_subquery()
    query = select(broadcasts, pending.label("pending")).order_by(broadcasts.c.id.desc()).limit(1)
    row = tx.execute(query).one_or_none()
    if row is None:
        return None
    unqueued_count = sum(count_recipients(tx, row.after).values()) if row.ended_at is None else 0
    return Broadcast(
        row.id, row.asked_at, row.told, row.failed or 0, row.pending, unqueued_count, row.ended_at
    )


def count_unqueued(tx: Connection) -> int:
    """Count the recipients for whom the last broadcast has queued no message."""
    after = tx.scalar(select(broadcasts.c.after).order_by(broadcasts.c.id.desc()).limit(1))
    return 0 if after is None else sum(count_recipients(tx, after).values())


def count_recipients(tx: Connection, after: int = 0) -> dict[str, int]:
    """Count the recipients with ids above ``after``, by language."""
    counts: Counter[str] = Counter()
    while page := _read_players(tx, after):
        counts.update(_language(player) for player in page if _is_recipient(player))
        after = page[-1].id
    return dict(counts)


def queue_batch(tx: Connection, mint: Mint, now: datetime) -> list[NoticeRef]:
    """Queue the running broadcast for the recipients among the next players, as far as the outbox has room."""
    row = tx.execute(_LOCK_RUNNING_BROADCAST).one_or_none()
    if row is None or not (capacity := outbox.bulk_capacity(tx)):
        return []
    texts: dict[str, str] = json.loads(row.words)
    page = _read_players(tx, row.after)
    recipients = list(islice(filter(_is_recipient, page), capacity))
    # A release that lacks some of our languages may have started the broadcast.
    texts = dict.fromkeys(map(_language, recipients), texts[DEFAULT]) | texts
    drafts = [
        kinds.TEXT.to(
            player.id, {"text": texts[_language(player)]}, priority=Priority.BULK, broadcast_id=row.id
        )
        for player in recipients
    ]
    is_full = len(recipients) == capacity
    handled = recipients if is_full else page
    progress = {"after": handled[-1].id if handled else row.after, "told": row.told + len(drafts)}
    end_values = {} if is_full or len(page) == _PLAYERS_PER_BATCH else {"ended_at": now}
    tx.execute(update(broadcasts).where(broadcasts.c.id == row.id).values(**progress, **end_values))
    return outbox.write_many(tx, mint, now, drafts)


def _read_players(tx: Connection, after: int) -> Sequence[AnyRow]:
    return tx.execute(_SELECT_PLAYERS, {"after": after, "limit": _PLAYERS_PER_BATCH}).all()


def _language(player: AnyRow) -> str:
    return str(player.locale or language_for(player.language))


def _is_recipient(player: AnyRow) -> bool:
    has_opted_out = player.settings is not None and json.loads(player.settings).get(OPT_OUT_SETTING) == "off"
    return bool(player.is_reachable) and not has_opted_out


_IS_RUNNING = broadcasts.c.ended_at.is_(None)
_ANY_RUNNING = select(broadcasts.c.id).where(_IS_RUNNING).limit(1)
_LOCK_RUNNING_BROADCAST = (
    select(broadcasts).where(_IS_RUNNING).order_by(broadcasts.c.id).limit(1).with_for_update(skip_locked=True)
)
# A bot can message only users who have sent it a private message. The private chat's id is the user's id. The chat has
# a room once the user has started or played there; until then, only their recent updates show that it exists.
_HAS_PRIVATE_CHAT = or_(
    any_row(rooms.c.id, rooms.c.chat_id == players.c.id, rooms.c.kind == RoomKind.PRIVATE),
    any_row(updates.c.chat_id, updates.c.chat_id == players.c.id),
)
_IS_REACHABLE = players.c.unreachable_at.is_(None) & players.c.banned_at.is_(None) & _HAS_PRIVATE_CHAT
# Unreachable players are selected too. Filtering them out could read any number of rows before reaching the limit.
_SELECT_PLAYERS = (
    select(*players.c["id", "locale", "language", "settings"], _IS_REACHABLE.label("is_reachable"))
    .where(players.c.id > bindparam("after"))
    .order_by(players.c.id)
    .limit(bindparam("limit"))
)
