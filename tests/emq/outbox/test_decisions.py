"""What a relay does with a due row, for each kind of row and each fate of its job."""

from __future__ import annotations

import pytest

from emq.outbox.decisions import Action, decide, may_have_been_sent
from emq.outbox.receipts import Fate
from emq.outbox.rows import KEPT, RESEND_UNTIL_MS, Row

SEND, KEEP, RESTORE, DELETE = Action
NOW_MS = 1_000_000
LAST_RESEND_MS = NOW_MS - RESEND_UNTIL_MS


def row(sent_ms: int | None, error: str | None, created_ms: int = 0) -> Row:
    return Row(1, "JOB0KHTOWnGLuA", "mail", created_ms, sent_ms, error)


@pytest.mark.parametrize(
    ("due", "if_absent", "if_unknown"),
    [
        pytest.param(row(None, None), SEND, SEND, id="unsent"),
        pytest.param(row(None, KEPT), SEND, SEND, id="restored"),
        pytest.param(row(0, KEPT), RESTORE, KEEP, id="kept"),
        pytest.param(row(LAST_RESEND_MS, None), SEND, SEND, id="sent recently without a receipt"),
        pytest.param(row(LAST_RESEND_MS - 1, None), DELETE, DELETE, id="sent long ago without a receipt"),
    ],
)
def test_decide_covers_every_fate(due, if_absent, if_unknown):
    assert {fate: decide(due, fate, NOW_MS) for fate in Fate} == {
        Fate.UNFINISHED: KEEP,
        Fate.AWAITS_CHILDREN: SEND,
        Fate.ENDED: DELETE,
        Fate.ABSENT: if_absent,
        Fate.UNKNOWN: if_unknown,
    }


def test_only_a_recent_unsent_row_is_sent_without_asking():
    rows = [row(None, None, LAST_RESEND_MS), row(None, None, LAST_RESEND_MS - 1), row(NOW_MS, None, NOW_MS)]

    assert [may_have_been_sent(each, NOW_MS) for each in rows] == [False, True, True]
