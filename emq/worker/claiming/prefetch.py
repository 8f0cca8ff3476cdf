"""Decides how many jobs a worker claims ahead of its free slots, so that fast handlers do not wait for claims."""

from __future__ import annotations

import math
from collections.abc import Sequence

from ...limits import KIB, MIB
from ...queue.batches import CLAIM_SLICE
from ...results import Claim
from ..options import WorkerOptions

PREFETCH_WINDOW_S = 0.02
"""The prefetch window. The worker prefetches as many jobs as it expects to start within this time."""

ROUND_TRIPS_AHEAD = 5
MAX_WINDOW_S = 0.1
"""A claim takes longer with a distant server, so the prefetch window is extended by `ROUND_TRIPS_AHEAD` round trips.
The extended window is at most `MAX_WINDOW_S`.
"""

CLAIM_BATCH_SIZE = CLAIM_SLICE["lanes+pending"]
MAX_PREFETCHED = 2 * CLAIM_BATCH_SIZE
"""The default limit on the number of prefetched jobs. It is twice the size of a full claim, so that the worker can run
the jobs of one claim while it makes the next.
"""

CLAIM_BYTES = 512 * KIB
BATCH_CLAIM_BYTES = 8 * MIB
"""`CLAIM_BYTES` is the most payload bytes that one claim may return. It also limits the total size of the prefetched
jobs. A worker with a batch handler uses `BATCH_CLAIM_BYTES` instead, so that it can fill its batches. A job that
exceeds the limit is claimed on its own.
"""


class Prefetch:
    """Decides for how many handler calls to prefetch jobs, based on recent call durations and payload sizes.

    Attributes:
        claim_bytes: the payload limit for a claim.
    """

    def __init__(self, options: WorkerOptions, jobs_per_call: int) -> None:
        self._jobs_per_call = jobs_per_call
        max_jobs = max(MAX_PREFETCHED, jobs_per_call) if options.prefetch is None else options.prefetch
        self._max_calls = max_jobs // jobs_per_call
        self._limit = self._max_calls
        self._call_duration_s = self._round_trip_s = math.inf
        self._window_s = PREFETCH_WINDOW_S
        self.claim_bytes: int = CLAIM_BYTES if jobs_per_call == 1 else BATCH_CLAIM_BYTES

    def calls(self, slots: int) -> int:
        """Return for how many handler calls the worker should prefetch jobs.

        That is the number of calls that ``slots`` slots can finish within the prefetch window. It is capped by the
        limits on the number of prefetched jobs and on their total size.
        """
        if self._call_duration_s > self._window_s:
            return 0
        return min(int(slots * self._window_s / max(self._call_duration_s, 1e-6)), self._limit)

    def record_call(self, duration_s: float) -> None:
        """Update the estimated duration of a handler call. One slow call raises it at once, but it falls gradually."""
        estimate_s = self._call_duration_s
        self._call_duration_s = (
            0.8 * estimate_s + 0.2 * duration_s if duration_s < estimate_s < math.inf else duration_s
        )

    def record_wait(self, waited_s: float) -> None:
        """Record that prefetched jobs waited too long for a slot.

        This raises the estimated duration of a call, which stops prefetching until fast calls have lowered it again.
        """
        self._call_duration_s = max(self._call_duration_s, waited_s)

    def record_round_trip(self, claim_s: float) -> None:
        """Estimate the round-trip time to the server, and size the prefetch window from it.

        The estimate is the fastest claim so far, because slower ones may have been delayed by a busy event loop or
        server.
        """
        self._round_trip_s = min(self._round_trip_s, claim_s)
        self._window_s = min(PREFETCH_WINDOW_S + ROUND_TRIPS_AHEAD * self._round_trip_s, MAX_WINDOW_S)

    def record_claim(self, claims: Sequence[Claim]) -> None:
        """Limit prefetching to the calls that fit in ``claim_bytes``, judging by the mean size of these payloads."""
        job_bytes = sum([len(claim.payload) for claim in claims]) // len(claims)
        self._limit = min(self._max_calls, self.claim_bytes // max(job_bytes * self._jobs_per_call, 1))
