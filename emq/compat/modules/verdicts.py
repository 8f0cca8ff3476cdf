"""A backward-compatible alias that keeps imports from ``emq.verdicts`` working."""

from emq.results import DUPLICATE, ENQUEUED, Admission, Claim, Counts, Refused, Requeued, Settlement, Verdict

__all__ = [
    "DUPLICATE",
    "ENQUEUED",
    "Admission",
    "Claim",
    "Counts",
    "Refused",
    "Requeued",
    "Settlement",
    "Verdict",
]
