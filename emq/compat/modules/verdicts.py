"""The import path ``emq.verdicts``."""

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
