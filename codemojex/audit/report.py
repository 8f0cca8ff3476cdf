"""The audit's report, and the findings from which it is built."""

from __future__ import annotations

from collections import Counter, defaultdict
from collections.abc import Callable, Mapping, Sequence
from dataclasses import asdict, dataclass
from datetime import datetime
from typing import Any

from codemojex.audit.counts import COUNT_NAMES
from codemojex.audit.rules import Verdicts
from codemojex.store.schema import AnyRow

MAX_SAMPLES = 5


@dataclass(frozen=True, slots=True)
class Violation:
    """An invariant that does not hold.

    Attributes:
        name: the stable name of the check, like ``won_by_a_later_crack``.
        promise: the invariant, as a sentence.
        count: the number of rows that violate it.
        samples: the ids of at most five of those rows. The check determines which table they belong to.
    """

    name: str
    promise: str
    count: int
    samples: list[str]


@dataclass(frozen=True, slots=True)
class AuditReport:
    """The result of an audit: row counts and violations.

    Attributes:
        since: only rows that may have changed since this time were checked and counted; None for a full audit.
        unasked: why the queue was not checked; None if it was.
        took_s: the duration of the audit in seconds; None if it was not measured.
    """

    at: datetime
    counts: dict[str, int]
    violations: list[Violation]
    since: datetime | None = None
    unasked: str | None = None
    took_s: float | None = None

    @property
    def holds(self) -> bool:
        """Whether there are no violations."""
        return not self.violations

    def as_dict(self) -> dict[str, Any]:
        """Return the report as JSON-serializable values."""
        times = {"at": self.at.isoformat(), "since": self.since and self.since.isoformat()}
        return {**asdict(self), **times, "holds": self.holds}


def violation(name: str, promise: str, ids: Sequence[str]) -> Violation:
    """Build a violation from the ids of all offending rows."""
    return Violation(name, promise, len(ids), list(ids[:MAX_SAMPLES]))


class Findings:
    """What the slices have shown so far. Its size does not depend on the number of violations."""

    def __init__(self) -> None:
        self.row_counts: Counter[str] = Counter(dict.fromkeys(COUNT_NAMES, 0))
        self._violation_counts: Counter[str] = Counter()
        self._samples: dict[str, list[Any]] = defaultdict(list)
        self._last_game_ids: dict[str, int] = {}

    def add_counts(self, rows: Sequence[AnyRow]) -> None:
        """Add the one row of a query in `COUNT_QUERIES`."""
        self.row_counts.update({str(name): int(count) for name, count in rows[0]._mapping.items()})

    def add_ids(self, rows: Sequence[AnyRow], name: str) -> None:
        """Add the rows that the query of the check ``name`` returned."""
        ids = [id for (id,) in rows]
        if rows and rows[0]._fields == ("game_id",):
            # A crowded game spans adjacent slices, but is one violation.
            last_game_id, self._last_game_ids[name] = self._last_game_ids.get(name), max(ids)
            ids = [id for id in ids if id != last_game_id]
        for id in ids:
            self._add(name, id)

    def add_verdicts(self, rows: Sequence[AnyRow], judge: Callable[[Sequence[AnyRow]], Verdicts]) -> None:
        """Add the rows that break a game rule, according to ``judge``."""
        for name, id in judge(rows):
            self._add(name, id)

    def violations(self, promises: Mapping[str, str]) -> list[Violation]:
        """Return the violations, in the order of ``promises``."""
        return [
            Violation(name, promise, self._violation_counts[name], [str(id) for id in self._samples[name]])
            for name, promise in promises.items()
            if self._violation_counts[name]
        ]

    def _add(self, name: str, id: Any) -> None:
        self._violation_counts[name] += 1
        self._samples[name] = sorted([*self._samples[name], id])[:MAX_SAMPLES]
