"""Decides what happens to each claimed job: it runs, is treated as a suspect, or is settled without running.

A suspect is a job that may be crashing its workers, because its lease has expired repeatedly; see `isolation`.
"""

from __future__ import annotations

from collections.abc import Sequence

from ...results import Claim, Dead, Suspect
from ..policy import Admitted, Policies
from ..settling.completer import Completer
from ..settling.endings import Ending

SUSPECT_AFTER_EXPIRIES = 2
"""A job is a suspect after this many expired leases. A single expiry usually means a killed worker, not a bad job.
The exception is a job with a single attempt that ``rerun_interrupted`` allows to run again: one expiry is enough to
make it a suspect.
"""

ALONE_AFTER_EXPIRIES = 5
"""A suspect runs with no other job in its process after this many expired leases. It runs alone sooner if one more
crash would bring the number of its expired leases up to its attempt limit.
"""

_EXPIRY_CAUSES = (
    "Its worker crashed or lost its connection, or a call into C held the interpreter lock (GIL) for longer than a "
    "lease. Run such calls in a task with process=True"
)

LEASE_EXPIRED_REASON = (
    "its lease expired, so its handler may have run; a job with a single attempt is not run again. "
    + _EXPIRY_CAUSES
)


def triage(
    claims: Sequence[Claim], policies: Policies, completer: Completer
) -> tuple[list[Admitted], list[Admitted]]:
    """Return the ordinary jobs and the suspects. Settle the jobs that must not run."""
    ordinary: list[Admitted] = []
    suspects: list[Admitted] = []
    for job in policies.admit(claims):
        claim, limit, _ = job
        if claim.token == 1:
            ordinary.append(job)
            continue
        is_at_most_once = policies.is_at_most_once(limit)
        reason = _dead_letter_reason(claim, limit, is_at_most_once)
        if reason is None and (is_at_most_once or _strikes(claim) < min(SUSPECT_AFTER_EXPIRIES, limit)):
            ordinary.append(job)
        # `refusal` returns an outcome if this worker cannot run the job, for example because it does not know the task.
        # Such a worker does not know the task's real attempt limit either, so it could wrongly conclude that the job
        # has no attempts left. The refusal therefore takes precedence over dead-lettering the job.
        elif outcome := policies.refusal(claim) or (reason and Dead(reason)):
            completer.settle([Ending.of(claim, outcome)])
        else:
            suspects.append(job)
    return ordinary, suspects


def must_run_alone(suspect: Claim, limit: int) -> bool:
    """Return whether a suspect must run alone. Every suspect first runs at least once beside other jobs."""
    earliest = min(SUSPECT_AFTER_EXPIRIES, limit) + 1
    return _strikes(suspect) >= min(max(earliest, limit - 1), ALONE_AFTER_EXPIRIES)


def _strikes(claim: Claim) -> int:
    return claim.strikes if isinstance(claim, Suspect) else 0


def _dead_letter_reason(claim: Claim, limit: int, is_at_most_once: bool) -> str | None:
    """Return why a job with this attempt limit must not run again, or ``None`` if it may."""
    if is_at_most_once and isinstance(claim, Suspect) and claim.may_have_run:
        return LEASE_EXPIRED_REASON
    if claim.attempt <= limit:
        return None
    reason = f"no attempts left ({min(claim.attempt - 1, limit)} of {limit} used)"
    return f"{reason}: its lease expired. {_EXPIRY_CAUSES}" if _strikes(claim) else reason
