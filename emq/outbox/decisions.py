"""Decides what a relay does with a row, from the row and the fate of its job."""

from __future__ import annotations

import enum

from .receipts import Fate
from .rows import RESEND_UNTIL_MS, Row


class Action(enum.Enum):
    """What to do with a due row."""

    SEND = enum.auto()
    KEEP = enum.auto()
    RESTORE = enum.auto()  # make it unsent; sending it at once would race with a relay that has deleted it
    DELETE = enum.auto()


def may_have_been_sent(row: Row, now_ms: int) -> bool:
    """Return whether to ask for the fate of a row's job before sending it.

    An old row may have been sent by a worker that died before recording it, and its id may have expired since.
    """
    return row.sent_ms is not None or row.created_ms < now_ms - RESEND_UNTIL_MS


def decide(row: Row, fate: Fate, now_ms: int) -> Action:
    """Return what to do with a due row."""
    match fate:
        case Fate.ENDED:
            return Action.DELETE
        case Fate.UNFINISHED:
            return Action.KEEP
        case (
            Fate.AWAITS_CHILDREN
        ):  # the slot of a child may have been lost, and a flow can be resent at any stage
            return Action.SEND
    if row.is_kept:  # it was given a receipt, which this relay may not be allowed to read
        return Action.RESTORE if fate is Fate.ABSENT else Action.KEEP
    # Without a receipt, a lost job looks like one that has ended and been forgotten.
    is_too_late = row.sent_ms is not None and row.sent_ms < now_ms - RESEND_UNTIL_MS
    return Action.DELETE if is_too_late else Action.SEND
