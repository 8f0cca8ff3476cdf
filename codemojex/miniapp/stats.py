"""The Mini App's counters, which `ops` exports as metrics."""

from __future__ import annotations

from collections import Counter
from dataclasses import dataclass, field

from codemojex.metrics import Histogram


@dataclass(slots=True)
class MiniAppStats:
    """What the server has done since it started.

    Attributes:
        responses: by HTTP status, including those for static files.
        errors: error responses, by reason.
        latency: the time taken to answer an API request. Event streams are not included.
        streams: the event streams that are open now.
    """

    responses: Counter[int] = field(default_factory=Counter)
    errors: Counter[str] = field(default_factory=Counter)
    latency: Histogram = field(default_factory=Histogram)
    streams: int = 0
