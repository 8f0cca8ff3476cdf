"""What a relay records in the table after it has asked the queue server about a batch of rows."""

from __future__ import annotations

from collections import defaultdict
from dataclasses import dataclass, field

from .receipts import by_queue
from .rows import RESEND_AFTER_MS, Row
from .store import Table


@dataclass(slots=True)
class Changes:
    """The changes to a batch of rows. A row that is in no list stays as it is.

    SQLite has no row locks, so another relay may have changed a row meanwhile. No change may delay or revive it.

    Attributes:
        started_ms: when the rows were read.
        sent: the ids of the rows that were sent, by their new ``error``, which says whether they have a receipt.
        rechecked: the ids of kept rows, by the time until their next check.
        postponed: the ids of other rows to retry, by their delay and their error.
    """

    started_ms: int = 0
    sent: dict[str | None, list[int]] = field(default_factory=lambda: defaultdict(list))
    rechecked: dict[int, list[int]] = field(default_factory=lambda: defaultdict(list))
    postponed: dict[tuple[int, str], list[int]] = field(default_factory=lambda: defaultdict(list))
    ended: list[Row] = field(default_factory=list)
    lost: list[Row] = field(default_factory=list)

    def record(self, table: Table, now_ms: int) -> dict[str, int]:
        """Commit the changes, and return the number of lost jobs in each queue.

        That leaves out a row whose receipt was missing only because another relay had just deleted both.
        """
        for mark, ids in self.sent.items():
            table.update(ids, sent_ms=self.started_ms, due_ms=now_ms + RESEND_AFTER_MS, error=mark)
        for delay_ms, ids in self.rechecked.items():
            table.update(ids, if_kept=True, due_ms=now_ms + delay_ms)
        for (delay_ms, error), ids in self.postponed.items():
            table.update(ids, due_ms=now_ms + delay_ms, error=error)
        if self.ended:
            table.delete([row.id for row in self.ended])
        losses = {
            queue: table.update([row.id for row in rows], if_kept=True, sent_ms=None, due_ms=0)
            for queue, rows in by_queue(self.lost).items()
        }
        table.commit()
        return {queue: count for queue, count in losses.items() if count}
