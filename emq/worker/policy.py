"""Per-job overrides of a worker's retry and timeout options."""

from __future__ import annotations

import asyncio
import logging
from collections.abc import Callable, Sequence
from dataclasses import dataclass, replace

from ..backoff import Backoff
from ..results import Claim, Unrunnable
from .job import HeldJob
from .lease import Lease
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


def _claim_of(job: HeldJob) -> Claim:
    return Claim(job.id, job.payload, job.token, job.group, job.token - job.attempt)


class Policies:
    """Resolves the options of each job: the handler's policy first, then the worker's options.

    Attributes:
        late: the policies that running handlers have supplied, by the job's lease.
        turn: the handler's ``turn`` attribute, if it has one: a lock that each call holds, so that the workers of
            several queues run one job at a time between them.
    """

    def __init__(self, options: WorkerOptions, handler: object) -> None:
        self._options = options
        # Look at the class and the instance dict, because hasattr() on a mock handler is always true.
        has_job_policy = hasattr(type(handler), "job_policy") or "job_policy" in getattr(
            handler, "__dict__", ()
        )
        self._job_policy: Callable[[Claim], object] | None = (
            getattr(handler, "job_policy", None) if has_job_policy else None
        )
        self._refusal_for: Callable[[Claim], Unrunnable | None] | None = getattr(handler, "__dict__", {}).get(
            "refusal_for"
        )
        self.turn: asyncio.Lock | None = getattr(handler, "__dict__", {}).get("turn")
        self.late: dict[Lease, JobPolicy] = {}

    def is_at_most_once(self, limit: int) -> bool:
        """Return whether a job with this attempt limit must not run again after an interruption."""
        return limit == 1 and not self._options.rerun_interrupted

    def refusal(self, claim: Claim) -> Unrunnable | None:
        """Return why the handler cannot run a job, if it can tell in advance."""
        try:
            return None if self._refusal_for is None else self._refusal_for(claim)
        except Exception:  # such as a payload that is not a task call; running the job reports the error
            return None

    def has_policy(self, job: HeldJob, payload: bytes) -> bool:
        """Return whether the handler's ``job_policy`` covers a job, which arrived at its task with ``payload``."""
        return self._job_policy is not None and (
            payload is job.payload or self._policy_for(_claim_of(job)) is not _DEFAULT_POLICY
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
        backoff = (self.late.get(job.lease) or self._policy_for(_claim_of(job))).backoff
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
