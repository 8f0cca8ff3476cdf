"""Broadcast an operator's message, in batches, to every reachable player who has not opted out.

A batch of notices and the broadcast's progress are written in one transaction, so no player receives it twice.
"""

from __future__ import annotations

import json
from collections import Counter
from collections.abc import Mapping
from dataclasses import dataclass
from datetime import datetime

from sqlalchemy import Connection, bindparam, exists, func, select, update

from codemojex.play.outbox import kinds, outbox
from codemojex.play.outbox.outbox import PENDING, Mint, NoticeRef
from codemojex.play.outbox.priority import Priority
from codemojex.play.people.languages import DEFAULT, language_for
from codemojex.play.rooms.rooms import RoomKind
from codemojex.store.schema import AnyRow, broadcasts, notices, players, rooms, updates

OPT_OUT_SETTING = "news"
"""The setting with which a player opts out."""
_NO_LIMIT = 1 << 40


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
    return tx.execute(select(broadcasts.c.id).where(_IS_RUNNING).limit(1)).first() is not None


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
    recipients = tx.execute(_SELECT_REACHABLE_PLAYERS, {"after": after, "limit": _NO_LIMIT})
    return dict(Counter(_language(player) for player in recipients if _wants_news(player)))


def queue_batch(tx: Connection, mint: Mint, now: datetime) -> list[NoticeRef]:
    """Queue the running broadcast for as many more players as the outbox has room for."""
    row = tx.execute(_LOCK_RUNNING_BROADCAST).one_or_none()
    if row is None or not (limit := outbox.bulk_capacity(tx)):
        return []
    texts: dict[str, str] = json.loads(row.words)
    recipients = tx.execute(_SELECT_REACHABLE_PLAYERS, {"after": row.after, "limit": limit}).all()
    # A release that lacks some of our languages may have started the broadcast.
    texts = dict.fromkeys(map(_language, recipients), texts[DEFAULT]) | texts
    drafts = [
        kinds.TEXT.to(
            player.id, {"text": texts[_language(player)]}, priority=Priority.BULK, broadcast_id=row.id
        )
        for player in recipients
        if _wants_news(player)
    ]
    progress = {"after": recipients[-1].id if recipients else row.after, "told": row.told + len(drafts)}
    end_values = {} if len(recipients) == limit else {"ended_at": now}
    tx.execute(update(broadcasts).where(broadcasts.c.id == row.id).values(**progress, **end_values))
    return outbox.write_many(tx, mint, now, drafts)


def _language(player: AnyRow) -> str:
    return str(player.locale or language_for(player.language))


def _wants_news(player: AnyRow) -> bool:
    return player.settings is None or json.loads(player.settings).get(OPT_OUT_SETTING) != "off"


_IS_RUNNING = broadcasts.c.ended_at.is_(None)
_LOCK_RUNNING_BROADCAST = (
    select(broadcasts).where(_IS_RUNNING).order_by(broadcasts.c.id).limit(1).with_for_update(skip_locked=True)
)
# A bot can message only users who have sent it a private message. The private chat's id is the user's id. The chat has
# a room once the user has started or played there; until then, only their recent updates show that it exists.
_HAS_PRIVATE_CHAT = exists().where(
    rooms.c.chat_id == players.c.id, rooms.c.kind == RoomKind.PRIVATE
) | exists().where(updates.c.chat_id == players.c.id)
_SELECT_REACHABLE_PLAYERS = (
    select(players.c.id, players.c.locale, players.c.language, players.c.settings)
    .where(players.c.id > bindparam("after"), _HAS_PRIVATE_CHAT)
    .where(players.c.unreachable_at.is_(None), players.c.banned_at.is_(None))
    .order_by(players.c.id)
    .limit(bindparam("limit"))
)
