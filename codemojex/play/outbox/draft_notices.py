"""Request the card edits that show drafts, for any number of players in two statements."""

from __future__ import annotations

from collections.abc import Mapping
from datetime import datetime
from functools import cache
from operator import itemgetter
from typing import Any, NamedTuple

from sqlalchemy import Connection, bindparam, case, literal, literal_column

from codemojex.play.outbox import cards, kinds
from codemojex.play.outbox.outbox import Mint, NoticeRef, dump_data
from codemojex.play.outbox.priority import Priority
from codemojex.store.schema import UtcDateTime, notices
from codemojex.store.statements import rows_from_json, upsert_rows


class DraftEdit(NamedTuple):
    """A request to show a player's draft on their composer.

    Attributes:
        topic: where to send the card if its message is gone.
        gap_s: the time since the player's previous tap, if that shows their pace; see `outbound.pacing`.
    """

    topic: int = 0
    gap_s: float | None = None


def request(
    tx: Connection, mint: Mint, now: datetime, edits: Mapping[tuple[int, int], DraftEdit]
) -> dict[tuple[int, int], NoticeRef]:
    """Request an edit for each (game id, player id), and return the notices whose sender must be woken.

    A draft edit is timed from its creation, so a tap postpones one that is pending. Any other pending notice of the
    card will show the draft anyway, and is only locked, so that its sender sees this transaction's changes.
    """
    if not edits:
        return {}
    card_ids = cards.get_or_create_composers(tx, edits.keys())
    rows = [
        {
            "id": mint("JOB"),
            "chat_id": player_id,
            "thread_id": edit.topic,
            "game_id": game_id,
            "card_id": card_ids[game_id, player_id],
            "data": dump_data({} if edit.gap_s is None else {"gap_s": edit.gap_s}),
        }
        for (game_id, player_id), edit in edits.items()
    ]
    # Notifiers lock notices in this order too, so writing them in the same order avoids deadlocks.
    rows.sort(key=itemgetter("chat_id", "card_id"))
    pending = tx.execute(_upsert_edits(tx.dialect.name), {"edits": rows, "now": now})
    return {
        (game_id, chat_id): NoticeRef(id, chat_id, Priority.DRAFT)
        for id, chat_id, game_id, priority in pending
        if priority == Priority.DRAFT
    }


@cache
def _upsert_edits(dialect: str) -> Any:
    names = ("id", "chat_id", "thread_id", "game_id", "card_id", "data")
    row = rows_from_json(dialect, "edits", **{name: notices.c[name].type for name in names})
    row |= {
        "player_id": row["chat_id"],  # a private chat has the id of its player
        "kind": literal(kinds.CARD.name),
        "priority": literal(Priority.DRAFT.value),
        "created_at": bindparam("now", type_=UtcDateTime),
    }
    insert = upsert_rows(dialect, notices, row)
    is_draft_edit = notices.c.priority == Priority.DRAFT.value
    changes = {
        name: case((is_draft_edit, insert.excluded[name]), else_=notices.c[name])
        for name in ("created_at", "data")
    }
    return insert.on_conflict_do_update(
        index_elements=["card_id"],
        index_where=cards.IS_NEVER_SENT,
        # The card's content has changed, so a sender may try to render it again.
        set_=changes | {"unreadable_by": literal_column("0")},
    ).returning(notices.c.id, notices.c.chat_id, notices.c.game_id, notices.c.priority)
