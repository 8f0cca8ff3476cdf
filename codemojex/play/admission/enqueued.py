"""Record that the queue has accepted guesses."""

from __future__ import annotations

from collections.abc import Sequence
from datetime import datetime

from sqlalchemy import (
    Connection,
    bindparam,
    select,
    update,
)

from codemojex.store.schema import (
    guesses,
)
from codemojex.store.statements import chunks, listed


def mark_enqueued(tx: Connection, ids: Sequence[str], now: datetime) -> None:
    """Note that the queue has those of these guesses that have no score, as of ``now``; an earlier note gives way."""
    for part in chunks(ids):
        waiting = tx.execute(_QUEUED, {"ids": part}).scalars().all()
        if waiting:
            tx.execute(_ENQUEUED, {"ids": waiting, "now": now})


_QUEUED = (
    select(guesses.c.id)
    .where(listed(guesses.c.id, "ids"), guesses.c.scored_at.is_(None))
    .order_by(guesses.c.id)
    .with_for_update(key_share=True)
)
_ENQUEUED = update(guesses).where(listed(guesses.c.id, "ids")).values(enqueued_at=bindparam("now"))
