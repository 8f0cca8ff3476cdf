"""Broadcast an operator's message, in batches, to every reachable player who has not opted out.

A batch of notices and the broadcast's progress are written in one transaction, so no player receives it twice.
"""

from __future__ import annotations

import json
from collections.abc import Mapping
from dataclasses import dataclass
from datetime import datetime

from sqlalchemy import Connection, bindparam, func, select, update

from codemojex.play.daily.reminders import is_busy
from codemojex.play.outbox import outbox
from codemojex.play.outbox.outbox import Draft, Mint, NoticeRef
from codemojex.play.people.languages import language_for
from codemojex.store.schema import AnyRow, broadcasts, players

SETTING = "news"
"""With which somebody wants no more of them."""
_EVERYBODY = 1 << 40


@dataclass(frozen=True, slots=True)
class Broadcast:
    """How far a broadcast is.

    Attributes:
        told: people whose message is written; the notifier sends it.
        left: people who are still to be looked at.
        ended_at: None while it goes on.
    """

    id: int
    asked_at: datetime
    told: int
    left: int
    ended_at: datetime | None


def begin(tx: Connection, words: Mapping[str, str], now: datetime) -> bool:
    """Have everybody told, from the next beat on; False while another broadcast goes on.

    Args:
        words: as Telegram's HTML, in each language that is spoken here.
    """
    if is_going_on(tx):
        return False
    tx.execute(broadcasts.insert().values(words=json.dumps(words, ensure_ascii=False), asked_at=now))
    return True


def stop(tx: Connection, now: datetime) -> bool:
    """Tell nobody else; False when nothing went on. What is written already still goes out."""
    return bool(tx.execute(update(broadcasts).where(_GOES_ON).values(ended_at=now)).rowcount)


def is_going_on(tx: Connection) -> bool:
    """Whether somebody is still to be told."""
    return tx.execute(select(broadcasts.c.id).where(_GOES_ON).limit(1)).first() is not None


def is_due(tx: Connection) -> bool:
    """Whether somebody is to be told now: nothing more urgent is."""
    return is_going_on(tx) and not is_busy(tx)


def latest(tx: Connection) -> Broadcast | None:
    """How far the last broadcast is; None where there never was one."""
    row = tx.execute(select(broadcasts).order_by(broadcasts.c.id.desc()).limit(1)).one_or_none()
    if row is None:
        return None
    behind = select(func.count()).where(players.c.id > row.after)
    left = tx.execute(behind).scalar_one() if row.ended_at is None else 0
    return Broadcast(row.id, row.asked_at, row.told, left, row.ended_at)


def reach(tx: Connection) -> dict[str, int]:
    """How many people would be told now, by language."""
    found: dict[str, int] = {}
    for row in tx.execute(_PEOPLE, {"after": 0, "limit": _EVERYBODY}):
        if _wants(row):
            language = row.locale or language_for(row.language)
            found[language] = found.get(language, 0) + 1
    return found


def tell_some(tx: Connection, mint: Mint, now: datetime, limit: int) -> list[NoticeRef]:
    """Write the message for some more people, ``limit`` at most."""
    row = tx.execute(_NEXT).one_or_none()
    if row is None:
        return []
    words: dict[str, str] = json.loads(row.words)
    people = tx.execute(_PEOPLE, {"after": row.after, "limit": limit}).all()
    drafts = [
        Draft(who.id, "text", {"text": words[who.locale or language_for(who.language)]})
        for who in people
        if _wants(who)
    ]
    moved = {"after": people[-1].id if people else row.after, "told": row.told + len(drafts)}
    ended = {} if len(people) == limit else {"ended_at": now}
    tx.execute(update(broadcasts).where(broadcasts.c.id == row.id).values(**moved, **ended))
    return outbox.write_many(tx, mint, now, drafts)


def _wants(who: AnyRow) -> bool:
    """Whether the bot can reach somebody, and they have not said that they want no news."""
    if who.unreachable_at is not None or who.banned_at is not None:
        return False
    return who.settings is None or json.loads(who.settings).get(SETTING) != "off"


_GOES_ON = broadcasts.c.ended_at.is_(None)
_NEXT = (
    select(broadcasts).where(_GOES_ON).order_by(broadcasts.c.id).limit(1).with_for_update(skip_locked=True)
)
_PEOPLE = (
    select(players.c.id, players.c.locale, players.c.language, players.c.settings)
    .add_columns(players.c.unreachable_at, players.c.banned_at)
    .where(players.c.id > bindparam("after"))
    .order_by(players.c.id)
    .limit(bindparam("limit"))
)
