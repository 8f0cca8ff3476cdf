"""The result of one check, as `doctor`, the console, the metrics and the alerts receive it."""

from __future__ import annotations

from dataclasses import dataclass
from enum import StrEnum

from codemojex.telemetry.outcomes import Shortfall

OFF = "off"
"""What a check reports when the feature that it tests is not configured."""

# The checks of outcomes, in the order in which a guess passes them.
DIVERTED_UPDATES = "diverted updates"
FAILED_UPDATES = "failed updates"
UNSCORED_GUESSES = "unscored guesses"
MISSING_REPLIES = "missing replies"
FAILED_APP_REQUESTS = "failed app requests"
OVERDUE_GAMES = "overdue games"


class Level(StrEnum):
    """The severity of a finding. `doctor` exits with 1 if any finding is FAILED."""

    OK = "ok"
    NOTE = "note"
    FAILED = "failed"


@dataclass(frozen=True, slots=True)
class Finding:
    """The result of one check: what was checked, what was found, and the fix if one is needed.

    A note neither starts an alert nor ends one, unless it is an `EarlyWarning`.
    The field names are also the keys in the output of `doctor --json`.
    """

    what: str
    level: Level
    seen: str
    cure: str = ""

    @property
    def is_problem(self) -> bool:
        """Whether the operator needs to act."""
        return self.level is Level.FAILED or isinstance(self, EarlyWarning)


class EarlyWarning(Finding):
    """A note about something that will fail unless the operator acts, such as a nearly full disk."""

    @classmethod
    def of(cls, what: str, seen: str, cure: str) -> EarlyWarning:
        """Return a warning from the check named ``what``."""
        return cls(what, Level.NOTE, seen, cure)


def shortfall_finding(what: str, shortfall: Shortfall | None) -> Finding:
    """Return the finding of the check named ``what``, which fails if people were not served."""
    if shortfall is None:
        return Finding(what, Level.OK, "none")
    unserved, judged, cause = shortfall
    seen = f"{unserved} of the last {judged} people were not served: {cause.detail}"
    return Finding(what, Level.FAILED, seen, cause.fix)
