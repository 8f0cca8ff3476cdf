"""The value object for a notice that is about to be written to the outbox."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass
from typing import Any

from codemojex.play.outbox.priority import Priority


@dataclass(frozen=True, slots=True)
class NewNotice:
    """A notice that has not been stored yet. Create it with `Kind.to`, because this constructor accepts any data.

    Attributes:
        kind: such as ``text``, ``result`` or ``ended``. It selects the wording and the fields of ``data``.
        thread_id: a forum topic; the negated id of a post, for its comment thread; or 0 for neither.
        guess_id: the guess whose result this is. A guess has at most one notice.
        reply_to: the id of the message to reply to, in the same chat.
        in_app: the Mini App displays this notice and no message is sent, so it is stored as already delivered.
    """

    chat_id: int
    kind: str
    data: Mapping[str, Any]
    thread_id: int = 0
    player_id: int | None = None
    game_id: int | None = None
    guess_id: str | None = None
    reply_to: int | None = None
    priority: Priority = Priority.REPLY
    broadcast_id: int | None = None
    in_app: bool = False
