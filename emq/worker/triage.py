"""Decides what happens to each claimed job: it runs, is treated as a suspect, or is settled without running."""

from __future__ import annotations

import operator
from collections.abc import Sequence
from typing import NamedTuple

from ..results import Claim, Dead, Suspect
from .completer import Completer, Ending
from .policy import Policies

SUSPECT_AFTER_EXPIRIES = 2
"""A job is a suspect after this many expired leases. A single expiry usually means a killed worker, not a bad job."""

ALONE_AFTER_EXPIRIES = 5
"""A suspect runs alone after this many expired leases, or sooner if another crash would use up its attempts."""

_EXPIRY_CAUSES = (
    "Its worker crashed or lost its connection, or a call into C held the interpreter lock (GIL) for longer than a "
    "lease. Run such calls with @emq.task(process=True)"
)

LEASE_EXPIRED_REASON = (
    "its lease expired, so its handler may have run; a job with a single attempt is not run again. "
    + _EXPIRY_CAUSES
)


class Admitted(NamedTuple):
    """Claimed jobs that may run, each with its attempt limit and its timeout in seconds."""

    claims: Sequence[Claim]
    limits: Sequence[int]
    timeouts: Sequence[float]


def triage(claims: Sequence[Claim], policies: Policies, completer: Completer) -> tuple[Admitted, Admitted]:
    """Return the ordinary jobs and the suspects. Settle the jobs that must not run."""
    everything = Admitted(claims, *policies.limits(claims))
    attempts = [claim.token - claim.uncounted for claim in claims]
    if Suspect not in map(type, claims) and all(map(operator.le, attempts, everything.limits)):
        return everything, Admitted((), (), ())
    ordinary, suspects = list[int](), list[int]()
    for index, (claim, limit) in enumerate(zip(claims, everything.limits, strict=True)):
        is_at_most_once = policies.is_at_most_once(limit)
        reason = _dead_letter_reason(claim, limit, is_at_most_once)
        if reason is None and (is_at_most_once or _strikes(claim) < min(SUSPECT_AFTER_EXPIRIES, limit)):
            ordinary.append(index)
        elif refusal := policies.refusal(claim):  # only a worker that can run the job knows its limit
            completer.settle([Ending.of(claim, refusal)])
        elif reason is not None:
            completer.settle([Ending.of(claim, Dead(reason))])
        else:
            suspects.append(index)
    return _select(everything, ordinary), _select(everything, suspects)


def must_run_alone(suspect: Claim, limit: int) -> bool:
    """Return whether a suspect must run alone. Every suspect first runs at least once beside other jobs."""
    earliest = min(SUSPECT_AFTER_EXPIRIES, limit) + 1
    return _strikes(suspect) >= min(max(earliest, limit - 1), ALONE_AFTER_EXPIRIES)


def _strikes(claim: Claim) -> int:
    return claim.strikes if isinstance(claim, Suspect) else 0


def _dead_letter_reason(claim: Claim, limit: int, is_at_most_once: bool) -> str | None:
    if is_at_most_once and isinstance(claim, Suspect) and claim.may_have_run:
        return LEASE_EXPIRED_REASON
    if claim.attempt <= limit:
        return None
    reason = f"no attempts left ({min(claim.attempt - 1, limit)} of {limit} used)"
    return f"{reason}: its lease expired. {_EXPIRY_CAUSES}" if _strikes(claim) else reason


def _select(jobs: Admitted, indexes: Sequence[int]) -> Admitted:
    return Admitted(
        [jobs.claims[index] for index in indexes],
        [jobs.limits[index] for index in indexes],
        [jobs.timeouts[index] for index in indexes],
    )
