"""Priorities. A job with a priority other than 0 waits in that priority's lane; see lua/shared/claim_ranked.lua.

A priority cannot be a score in the sorted set of waiting jobs, because EchoMQ relies on that set's order by id. Nor
can it be a lane's weight: jobs of priority 0 have no lane, and no weight makes a lane wait until those are done.
"""

from __future__ import annotations

from ..errors import MalformedArgument
from ..ids import group
from ..support.digits import short_repr

MAX_PRIORITY = 100

DJANGO_RANKS = "PRI"
APP_RANKS = "PRY"
"""The namespaces (id prefixes) of the priority lanes, for Django's tasks and for the tasks of an `emq.App`. An app
cannot use PRI too, because one that was written for emq 0.4.0 may already use that prefix for ordinary lanes. Those
lanes must still be served round-robin, and not by priority.
"""


def priority_lane(ranks: str, priority: int) -> str | None:
    """Return the lane of a priority in the namespace ``ranks``, or ``None`` for priority 0.

    Raises:
        MalformedArgument: the priority is out of range.
    """
    if isinstance(priority, bool) or not isinstance(priority, int) or abs(priority) > MAX_PRIORITY:
        raise MalformedArgument(
            f"priority must be a whole number from -{MAX_PRIORITY} to {MAX_PRIORITY}, not {short_repr(priority)}"
        )
    return group(ranks, int(priority)) if priority else None
