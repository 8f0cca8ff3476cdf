"""Skip notices that a sender cannot render, usually because a newer release wrote them, and restore them later.

The sender records its release in ``unreadable_by`` and goes on with the chat's other notices. The notice stays pending,
but no sender reads it again until a newer release restores it.

A plain-text form is not stored in advance, because every notice would then be rendered twice for a rare case.
"""

from __future__ import annotations

from collections.abc import Sequence

from sqlalchemy import Connection, and_, bindparam, func, select, update

from codemojex.play.outbox import kinds, payloads
from codemojex.play.outbox.outbox import Notice, as_notice, dump_data
from codemojex.play.people.pseudonyms import MIN_CHAT_ID
from codemojex.store.schema import UNREADABLE_NOTICES, notices


def skip(tx: Connection, ids: Sequence[str], release: int) -> None:
    """Record that a release cannot render these notices. ``release`` comes from `heartbeats.release_number`."""
    if ids:
        tx.execute(update(notices).where(notices.c.id.in_(ids)).values(unreadable_by=release))


def any_skipped_before(tx: Connection, release: int) -> bool:
    """Return whether there is a notice that only releases older than ``release`` have failed to render."""
    return tx.execute(_ANY_SKIPPED, {"release": release}).first() is not None


def lock_skipped_before(tx: Connection, release: int, limit: int, *, with_text_form: bool) -> list[Notice]:
    """Lock and return up to ``limit`` notices that only older releases failed to render, skipping locked rows.

    Args:
        with_text_form: leave out cards and documents, which cannot be converted to a text message.
    """
    query = select(notices).where(_SKIPPED).params({"release": release})
    if with_text_form:
        query = query.where(notices.c.kind.not_in([kinds.CARD.name, kinds.DOCUMENT.name]))
    return [as_notice(row) for row in tx.execute(query.limit(limit).with_for_update(skip_locked=True))]


# The index also covers dropped notices, which must not be restored.
_UNREADABLE = UNREADABLE_NOTICES, notices.c.failure.is_(None)
_SKIPPED = and_(
    *_UNREADABLE, notices.c.unreadable_by < bindparam("release"), notices.c.chat_id >= MIN_CHAT_ID
)
_ANY_SKIPPED = select(notices.c.id).where(_SKIPPED).limit(1)


def restore(tx: Connection, notice: Notice, as_text: payloads.Text | None = None) -> None:
    """Make a locked notice available to the senders again.

    Args:
        as_text: if given, the notice is converted to a ``text`` notice with this data.
    """
    values = {} if as_text is None else {"kind": kinds.TEXT.name, "data": dump_data(as_text)}
    tx.execute(update(notices).where(notices.c.id == notice.id).values(unreadable_by=0, **values))


def count_pending(tx: Connection) -> int:
    """Return the number of pending notices that a sender has skipped."""
    query = select(func.count()).where(*_UNREADABLE)
    return tx.execute(query).scalar_one()
