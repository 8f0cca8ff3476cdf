"""Export and deletion requests, which are processed in the background a page at a time.

A row records the request and its progress, so processing resumes after any interruption. Each page is a short
transaction, so a long history delays only its own player.
"""

from __future__ import annotations

from dataclasses import dataclass
from datetime import datetime
from enum import StrEnum

from sqlalchemy import ColumnElement, Connection, delete, exists, select, update

from codemojex.play.outbox import kinds, outbox, payloads
from codemojex.play.outbox.outbox import PENDING, Mint, NoticeRef
from codemojex.play.people import decisions
from codemojex.play.people.decisions import Deletion
from codemojex.store.schema import AnyRow, notices, players, requests
from codemojex.store.statements import upsert


class RequestKind(StrEnum):
    """The kind of a privacy request."""

    EXPORT = "export"
    FORGET = "forget"


@dataclass(frozen=True, slots=True)
class PrivacyRequest:
    """A privacy request and its progress.

    Attributes:
        answer: the confirmation to send at the end, in the player's language; empty for an export.
        files: the number of files sent so far.
        rows: the number of rows processed so far.
        after: the cursor of the next page; None at the start.
    """

    player_id: int
    kind: RequestKind
    answer: str = ""
    files: int = 0
    rows: int = 0
    after: str | None = None


def ask(tx: Connection, request: PrivacyRequest, now: datetime) -> PrivacyRequest | None:
    """Store a request and return None. If one of the same kind is in progress, return that instead."""
    existing_request = _find(tx, request.player_id, request.kind)
    if existing_request is None:
        values = {
            "player_id": request.player_id,
            "kind": request.kind,
            "answer": request.answer,
            "asked_at": now,
        }
        tx.execute(upsert(tx.dialect.name, requests).on_conflict_do_nothing(), values)
    if request.kind is RequestKind.FORGET:  # a restore must not undo even a deletion that has not begun
        created_at = tx.execute(select(players.c.created_at).where(players.c.id == request.player_id))
        decisions.record(tx, [Deletion.of(request.player_id, created_at.scalar_one())])
    return existing_request


def is_pending(tx: Connection, player_id: int, kind: RequestKind) -> bool:
    """Return whether a player has an unfinished request of this kind."""
    return _find(tx, player_id, kind) is not None


def pending_requests(tx: Connection, limit: int) -> list[PrivacyRequest]:
    """Return the requests that can proceed, oldest first. Those with an unsent export file are skipped."""
    unsent_file = select(notices.c.id).where(
        notices.c.chat_id == requests.c.player_id, PENDING, notices.c.kind == kinds.DOCUMENT.name
    )
    query = select(*_COLUMNS).where(~unsent_file.exists()).order_by(requests.c.asked_at, requests.c.player_id)
    return [_as_request(row) for row in tx.execute(query.limit(limit))]


_ANY_REQUEST = select(exists(select(requests.c.player_id)))


def any_unfinished(tx: Connection) -> bool:
    """Return whether any request is unfinished."""
    return bool(tx.execute(_ANY_REQUEST).scalar_one())


def advance(
    tx: Connection, request: PrivacyRequest, rows: int, after: str | None = None, files: int = 0
) -> bool:
    """Save a request's progress. Return False, and save nothing, if another process has advanced it meanwhile."""
    values = {"rows": request.rows + rows, "after": after, "files": request.files + files}
    is_unchanged = requests.c.rows == request.rows, requests.c.files == request.files
    return (
        tx.execute(
            update(requests).where(*_request_conditions(request), *is_unchanged).values(values)
        ).rowcount
        > 0
    )


def send_export_file(
    tx: Connection,
    request: PrivacyRequest,
    packed: str,
    rows: int,
    after: str | None,
    now: datetime,
    mint: Mint,
) -> list[NoticeRef]:
    """Send the next file of an export. It is the last one if ``after`` is None.

    Args:
        packed: the file's content, gzipped and base64-encoded.
    """
    if not advance(tx, request, rows, after, files=1):
        return []
    if after is None:
        tx.execute(delete(requests).where(*_request_conditions(request)))
    is_single_file, part = after is None and not request.files, request.files + 1
    name = "codemojex.json" if is_single_file else f"codemojex-{part}.json"
    data: payloads.Document = {
        "name": name,
        "packed": packed,
        "part": None if is_single_file else part,
        "more": after is not None,
    }
    return outbox.write_many(tx, mint, now, [kinds.DOCUMENT.to(request.player_id, data)])


_COLUMNS = tuple(requests.c[name] for name in PrivacyRequest.__dataclass_fields__)


def _request_conditions(request: PrivacyRequest) -> tuple[ColumnElement[bool], ...]:
    return requests.c.player_id == request.player_id, requests.c.kind == request.kind


def _find(tx: Connection, player_id: int, kind: RequestKind) -> PrivacyRequest | None:
    query = select(*_COLUMNS).where(requests.c.player_id == player_id, requests.c.kind == kind)
    row = tx.execute(query).one_or_none()
    return None if row is None else _as_request(row)


def _as_request(row: AnyRow) -> PrivacyRequest:
    return PrivacyRequest(**{**row._mapping, "kind": RequestKind(row.kind)})
