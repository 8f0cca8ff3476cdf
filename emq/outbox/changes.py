"""What a relay records in the table after it has asked the queue server about a batch of rows."""

from __future__ import annotations

from collections import defaultdict
from dataclasses import dataclass, field

from .receipts import by_queue
from .rows import RESEND_AFTER_MS, Row
from .store import Table


@dataclass(slots=True)
class Changes:
    """The changes to a batch of rows. A row that is in none of the lists stays as it is.

    SQLite has no row locks, so another relay may have changed a row since it was read. The changes are written so that
    they do not undo that relay's work. If it has marked a row as unsent, they must not delay the row's next send. If it
    has deleted a row, they must not bring the row back.

    Attributes:
        started_ms: when the rows were read.
        sent: the ids of the rows that were sent, grouped by the new value of their ``error`` column. That value is
            `KEPT` if the row has a receipt, and ``None`` if it has none.
        rechecked: the ids of kept rows, grouped by the time until their next check.
        postponed: the ids of the rows that are not kept and whose send must be retried, grouped by the delay until the
            retry and by the new value of their ``error`` column.
    """

    started_ms: int = 0
    sent: dict[str | None, list[int]] = field(default_factory=lambda: defaultdict(list))
    rechecked: dict[int, list[int]] = field(default_factory=lambda: defaultdict(list))
    postponed: dict[tuple[int, str], list[int]] = field(default_factory=lambda: defaultdict(list))
    ended: list[Row] = field(default_factory=list)
    lost: list[Row] = field(default_factory=list)

    def record(self, table: Table, now_ms: int) -> dict[str, int]:
        """Commit the changes, and return the number of lost jobs in each queue.

        A job also appears to be lost if it has ended, and another relay has just deleted its row and its receipt. The
        count leaves out such jobs, because it counts only the rows that could still be updated.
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
