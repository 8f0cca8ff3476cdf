"""Decides what a relay does with a row, from the row's state and from what has become of its job."""

from __future__ import annotations

import enum

from .receipts import Fate
from .rows import RESEND_UNTIL_MS, Row


class Action(enum.Enum):
    """What to do with a row that is due to be sent or checked."""

    SEND = enum.auto()
    KEEP = enum.auto()
    # The server has neither the job nor its receipt. Usually it has lost them, but another relay may have just seen the
    # job finish, and deleted the row and the receipt. So mark the row as unsent instead of sending it now: a later
    # batch sends it only if it still exists.
    RESTORE = enum.auto()
    DELETE = enum.auto()


def may_have_been_sent(row: Row, now_ms: int) -> bool:
    """Return whether a row's job may be on the server already, so that the relay must check before a send.

    The result is also true for an old row that is not recorded as sent, because a worker may have sent it and died
    before recording the send. The job may since have run, and the server may have forgotten its id. The server would
    then not recognize a new send as a duplicate, and the job would run twice.
    """
    return row.sent_ms is not None or row.created_ms < now_ms - RESEND_UNTIL_MS


def decide(row: Row, fate: Fate, now_ms: int) -> Action:
    """Return what to do with a due row."""
    match fate:
        case Fate.ENDED:
            return Action.DELETE
        case Fate.UNFINISHED:
            return Action.KEEP
        case Fate.AWAITS_CHILDREN:
            # The job is the parent of a flow. In a cluster, one of its children may be in another hash slot, which may
            # have lost its data. So send the flow again. That is safe at any stage, and adds only the missing jobs.
            return Action.SEND
    # A kept row was given a receipt. If both job and receipt are absent, the server has lost them. If this relay is not
    # allowed to read receipts, it cannot tell whether the job was lost, so it keeps the row.
    if row.is_kept:
        return Action.RESTORE if fate is Fate.ABSENT else Action.KEEP
    # This row has no receipt, so a lost job looks the same as a job that has ended and whose id the server has
    # forgotten. Soon after the first send, resending is safe, because the server would still recognize a completed job
    # as a duplicate. Later, resending could run the job twice, so the row is deleted instead.
    is_too_late = row.sent_ms is not None and row.sent_ms < now_ms - RESEND_UNTIL_MS
    return Action.DELETE if is_too_late else Action.SEND
