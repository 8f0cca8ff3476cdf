"""The rule that decides whether people are being served, whatever they asked for."""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterable
from datetime import datetime, timedelta
from typing import NamedTuple

PEOPLE_JUDGED = 10
MAX_AGE = timedelta(hours=1)
"""An older outcome says nothing about the present."""

# One or two people can fail for reasons of their own, such as damaged data or a flood of messages.
_MIN_UNSERVED = 3


class Cause(NamedTuple):
    """Why a person was not served, and what the operator should do. Neither text may quote a player."""

    detail: str
    fix: str


class Outcome(NamedTuple):
    """What became of one person's request.

    Attributes:
        at: when the request was made.
        cause: None if the person was served.
    """

    person_id: int
    at: datetime
    cause: Cause | None = None


class Shortfall(NamedTuple):
    """How many of the people who were judged were not served, and the commonest cause."""

    unserved: int
    judged: int
    cause: Cause


def find_shortfall(outcomes: Iterable[Outcome], now: datetime) -> Shortfall | None:
    """Return the shortfall if at least three of the last ten people, and most of them, were not served.

    A person counts once, with their latest outcome. If two outcomes have the same time, the failure counts.
    """
    recent_outcomes = (outcome for outcome in outcomes if abs(now - outcome.at) < MAX_AGE)
    cause_by_person: dict[int, Cause | None] = {}
    for outcome in sorted(recent_outcomes, key=lambda each: (each.at, bool(each.cause)), reverse=True):
        cause_by_person.setdefault(outcome.person_id, outcome.cause)
        if len(cause_by_person) == PEOPLE_JUDGED:
            break
    causes = Counter(filter(None, cause_by_person.values()))
    unserved, judged = causes.total(), len(cause_by_person)
    if unserved < _MIN_UNSERVED or 2 * unserved <= judged:
        return None
    return Shortfall(unserved, judged, causes.most_common(1)[0][0])
