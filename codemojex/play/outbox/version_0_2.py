"""Check whether a version 0.2.0 sender is running, and which notices it can render.

Later senders skip a notice that they cannot render. A 0.2.0 sender drops the notice or stops sending to its chat, so
the outbox hides such notices from it; see `unreadable`. The lists below describe a published release and must not
change.
"""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

from sqlalchemy import Connection

from codemojex.store import heartbeats
from codemojex.store.heartbeats import Role

KINDS = frozenset({
    "card", "coach_fails", "coach_helps", "coach_reviews", "coach_waits", "daily_done", "document", "duel", "ended",
    "hint", "in_daily", "joined", "late", "left", "picture", "put_out", "ranked", "rematch", "rematch_sent",
    "remind_ask", "reminder", "result", "safe", "text", "vote",
})  # fmt: skip
_PICTURE_FIELDS = frozenset({"rows", "places", "limit", "cracked", "note", "skipped", "hints", "streak"})


def can_read(kind: str, data: Mapping[str, Any]) -> bool:
    """Return whether a 0.2.0 sender can render a notice. It ignores unknown fields, except in a picture notice."""
    return kind in KINDS and (kind != "picture" or _PICTURE_FIELDS.issuperset(data.get("card", ())))


def is_sending(tx: Connection) -> bool:
    """Return whether a 0.2.0 sender is running."""
    return any(
        heartbeat.role == Role.NOTIFIER and heartbeat.version == "0.2.0"
        for heartbeat in heartbeats.read_live(tx)
    )
