"""The Mini App's counters, which `monitoring` exports as metrics."""

from __future__ import annotations

from collections import Counter, defaultdict
from dataclasses import dataclass, field

from codemojex.telemetry.histogram import Histogram
from codemojex.telemetry.outcomes import PEOPLE_JUDGED, Outcome

STATIC_ROUTE = "static"
NO_ROUTE = "none"
"""The route label for an unknown path, and for a request that is rejected before routing."""


@dataclass(slots=True)
class MiniAppStats:
    """The server's counters and latency histograms since startup.

    Attributes:
        responses: response counts by route and HTTP status. The route is a `Route.name`, `STATIC_ROUTE` or `NO_ROUTE`.
        errors: error responses, by reason.
        latency: the time taken to answer an API request. Event streams are not included.
        admitted: the number of guesses admitted. A retry of an admitted guess is not counted.
        admission: seconds from the arrival of a guess to its commit.
        streams: the event streams that are open now.
        events: the number of snapshots sent on event streams.
        outcomes: for each route, the latest outcome of each of the last few people, by their id.
    """

    responses: Counter[tuple[str, int]] = field(default_factory=Counter)
    errors: Counter[str] = field(default_factory=Counter)
    latency: Histogram = field(default_factory=Histogram)
    admitted: int = 0
    admission: Histogram = field(default_factory=Histogram)
    streams: int = 0
    events: int = 0
    outcomes: defaultdict[str, dict[int, Outcome]] = field(default_factory=lambda: defaultdict(dict))

    def record_outcome(self, route: str, outcome: Outcome) -> None:
        """Keep a person's latest outcome on a route, and forget the person whose outcome is the oldest."""
        sample = self.outcomes[route]
        sample.pop(outcome.person_id, None)
        sample[outcome.person_id] = outcome
        if len(sample) > PEOPLE_JUDGED:
            del sample[next(iter(sample))]
