"""Runs the parts of a batch whose handler has raised an exception, so that only the jobs which cause it fail.

The exception does not tell one bad job from an outage, in which every call fails. Splitting a batch down to single jobs
would then only add load. So up to three jobs, called probes, first run alone, and splitting ends if all of them fail.
"""

from __future__ import annotations

import contextlib
import logging
from collections.abc import Callable, Sequence

from ...app.job import HeldJob
from ...errors import LeaseLost
from ...results import Again, Dead, error_text, shortened
from ..claiming.call import Call
from ..handlers import BatchFailed, Outcomes, Work, describe_jobs

PROBE_POSITIONS = (1.0, 0.5, 0.0)
"""The probes are the last, the middle and the first job. They are far apart, because bad jobs often come in a row."""

log: logging.Logger = logging.getLogger("emq.worker")


class _CallEnded(Exception):
    """The call was cancelled, as by its timeout, but its handler returned or raised another exception."""


class Split:
    """The rest of a call whose whole batch has failed.

    Args:
        run: calls the handler with a part. It returns the outcomes, or raises `BatchFailed`.
        settle: settles the jobs of a part, and takes them out of the call.
    """

    def __init__(
        self,
        call: Call,
        run: Work,
        settle: Callable[[Sequence[HeldJob], Outcomes], None],
    ) -> None:
        self._call = call
        self._run = run
        self._settle = settle
        self._parts = _halves(call.jobs)  # a stack, with the next part at its end
        self._probed_ids: set[str] = set()
        self._has_culprit = False

    async def finish(self, failure: BatchFailed) -> Outcomes:
        """Run and settle the parts. Return the outcomes of the jobs that an outage has left untried."""
        with contextlib.suppress(_CallEnded):
            if not await self._bisect():
                return self._outcomes_of_outage(failure)
            if not self._has_culprit and not isinstance(failure.error, LeaseLost):
                log.warning(
                    "the handler of %s failed, but succeeded when it was given those jobs in parts",
                    describe_jobs(failure.jobs),
                    exc_info=failure.error,
                    extra={"event_key": "emq.worker.batch_split"},
                )
        return {}

    async def _bisect(self) -> bool:
        """Halve each part that fails. Return false if that was given up, because every call seems to fail."""
        # Reaching one bad job takes a failure for each halving, so only a longer series suggests an outage.
        failures = max_failures = len(self._call.jobs).bit_length() + len(PROBE_POSITIONS)
        while self._parts:
            if failures == max_failures:
                if not await self._any_probe_succeeds():
                    return False
                failures = 0
            elif part := self._untried(self._parts.pop()):
                failures = 0 if await self._succeeds(part) else failures + 1
                if failures and len(part) > 1:
                    self._parts += _halves(part)
        return True

    async def _any_probe_succeeds(self) -> bool:
        for position in PROBE_POSITIONS:
            if not (jobs := self._untried(self._call.jobs)):
                break
            # A job that has failed before is likely to be bad, so its failure would say little about the others.
            fewest_attempts = min(job.attempt for job in jobs)
            candidates = [job for job in jobs if job.attempt == fewest_attempts]
            probe = candidates[round(position * (len(candidates) - 1))]
            self._probed_ids.add(probe.id)
            if await self._succeeds([probe]):
                return True
        return False

    def _untried(self, jobs: Sequence[HeldJob]) -> list[HeldJob]:
        return [job for job in jobs if job.lease.held and job.id not in self._probed_ids]

    async def _succeeds(self, part: Sequence[HeldJob]) -> bool:
        """Run a part, and return whether it raised nothing. Settle it, unless it must be split further."""
        self._call.begin_part(part)
        try:
            outcomes, has_failed = await self._run(part), False
        except BatchFailed as failure:
            outcomes, has_failed = failure.outcomes(part) if len(part) == 1 else {}, True
        if self._call.is_cancelled:
            raise _CallEnded
        if outcomes:
            self._has_culprit |= has_failed
            self._settle(part, outcomes)
        return not has_failed

    def _outcomes_of_outage(self, failure: BatchFailed) -> Outcomes:
        if not (jobs := self._untried(self._call.jobs)):
            return {}
        outcome = failure.outcomes(jobs)[jobs[0].id]
        if isinstance(outcome, Dead):  # it may have been meant for a single job
            log.warning(
                "retrying %s, because all %d jobs that ran alone failed too, as they would in an outage: %s",
                describe_jobs(jobs),
                len(PROBE_POSITIONS),
                shortened(error_text(outcome)),
                extra={"event_key": "emq.worker.batch_outage"},
            )
            outcome = Again(error=error_text(outcome), traceback=outcome.traceback)
        return dict.fromkeys([job.id for job in jobs], outcome)


def _halves(jobs: Sequence[HeldJob]) -> list[Sequence[HeldJob]]:
    """Return the second half and then the first, so that a stack yields them in order."""
    middle = len(jobs) // 2
    return [jobs[middle:], jobs[:middle]]
