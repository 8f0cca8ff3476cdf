"""Per-job overrides of a worker's retry and timeout options."""

from __future__ import annotations

import logging
from collections.abc import Callable, Sequence
from dataclasses import dataclass, replace

from ..backoff import Backoff
from ..results import Claim
from .job import HeldJob
from .options import WorkerOptions, require_backoff, require_count

log: logging.Logger = logging.getLogger("emq.worker")


@dataclass(frozen=True, slots=True)
class JobPolicy:
    """The options of one job. A field that is ``None`` keeps the value from :class:`emq.WorkerOptions`.

    A handler object supplies it from a method ``job_policy(claim) -> JobPolicy | None``. The worker calls that method
    on the event loop when it claims a job, and again if the job fails, so it must be fast.

    Raises:
        MalformedArgument: a number is not a positive integer, or ``backoff`` is not callable.
    """

    max_attempts: int | None = None
    timeout_ms: int | None = None
    backoff: Backoff | None = None

    def __post_init__(self) -> None:
        for name in ("max_attempts", "timeout_ms"):
            if (value := getattr(self, name)) is not None:
                require_count(name, value)
        if self.backoff is not None:
            require_backoff(self.backoff)


_DEFAULT_POLICY = JobPolicy()


class Policies:
    """Resolves the options of each job: the handler's policy first, then the worker's options."""

    def __init__(self, options: WorkerOptions, handler: object) -> None:
        self._options = options
        # Look at the class and the instance dict, because hasattr() on a mock handler is always true.
        has_job_policy = hasattr(type(handler), "job_policy") or "job_policy" in getattr(
            handler, "__dict__", ()
        )
        self._job_policy: Callable[[Claim], object] | None = (
            getattr(handler, "job_policy", None) if has_job_policy else None
        )

    def limits(self, claims: Sequence[Claim]) -> tuple[list[int], list[float]]:
        """Return the attempt limit of each job, and its timeout in seconds (``inf`` if it has none)."""
        options = self._options
        if not claims or callable(options.max_attempts) or callable(options.timeout_ms):
            attempts = list(map(options.attempts_of, claims))
            timeouts = [options.timeout_of([claim]) for claim in claims]
        else:
            attempts = [options.max_attempts] * len(claims)
            timeouts = [options.timeout_of(claims[:1])] * len(claims)
        if self._job_policy is not None:
            for index, policy in enumerate(map(self._policy_for, claims)):
                if policy.max_attempts is not None:
                    attempts[index] = policy.max_attempts
                if policy.timeout_ms is not None:
                    timeouts[index] = policy.timeout_ms / 1000
        return attempts, timeouts

    def delay_of(self, job: HeldJob) -> int:
        """Return the milliseconds until the next attempt of a job that failed."""
        claim = Claim(job.id, job.payload, job.token, job.group, job.token - job.attempt)
        backoff = self._policy_for(claim).backoff
        options = self._options if backoff is None else replace(self._options, backoff=backoff)
        return options.delay_of(job.attempt)

    def _policy_for(self, claim: Claim) -> JobPolicy:
        try:
            policy = None if self._job_policy is None else self._job_policy(claim)
            if policy is None or isinstance(policy, JobPolicy):
                return policy or _DEFAULT_POLICY
            raise TypeError(f"job_policy must return a JobPolicy or None, not {policy!r:.40}")
        except Exception:
            log.exception(
                "job_policy failed for %s; using the worker's options",
                claim.id,
                extra={"event_key": "emq.worker.policy_failed"},
            )
            return _DEFAULT_POLICY
