"""Per-job overrides of a worker's retry and timeout options."""

from __future__ import annotations

import logging
from collections.abc import Callable, Iterable, Sequence
from dataclasses import dataclass, replace
from itertools import repeat
from typing import Any, TypeAlias, cast

from ..backoff import Backoff
from ..results import Claim, Unrunnable
from .job import HeldJob
from .leasing.lease import Lease
from .options import WorkerOptions, require_backoff, require_count
from .workload import Workload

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


Admitted: TypeAlias = tuple[Claim, int, float]
"""A claimed job, its attempt limit, and its timeout in seconds (``inf`` if it has none)."""

_DEFAULT_POLICY = JobPolicy()


def _nothing(claim: Claim) -> None:
    """Stands in for a method that the handler does not have."""


def _claim_of(job: HeldJob) -> Claim:
    return Claim(job.id, job.payload, job.token, job.group, job.token - job.attempt)


class Policies:
    """Resolves the options of each job: the handler's policy first, then the worker's options.

    Attributes:
        late: the policies that running handlers have supplied, by the job's lease.
        workload: what the handler says about its tasks.
    """

    def __init__(self, options: WorkerOptions, handler: object, workload: Workload) -> None:
        self._options = options
        # Look at the class and the instance dict, because hasattr() on a mock handler is always true.
        attributes = getattr(handler, "__dict__", {})
        has_job_policy = callable(attributes.get("job_policy", getattr(type(handler), "job_policy", None)))
        self._job_policy: Callable[[Claim], object] = (
            cast(Any, handler).job_policy if has_job_policy else _nothing
        )
        self.workload: Workload = workload
        self.late: dict[Lease, JobPolicy] = {}

    def is_at_most_once(self, limit: int) -> bool:
        """Return whether a job with this attempt limit must not run again after an interruption."""
        return limit == 1 and not self._options.rerun_interrupted

    def refusal(self, claim: Claim) -> Unrunnable | None:
        """Return why the handler cannot run a job, if it can tell in advance."""
        try:
            return self.workload.refusal_for(claim)
        except Exception:  # such as a payload that is not a task call; running the job reports the error
            return None

    def has_policy(self, claim: Claim, payload: bytes) -> bool:
        """Return whether the handler's ``job_policy`` covers a job, which arrived at its task with ``payload``."""
        return self._job_policy is not _nothing and (
            payload is claim.payload or self._policy_for(claim) is not _DEFAULT_POLICY
        )

    def admit(self, claims: Sequence[Claim]) -> Iterable[Admitted]:
        """Return each job with its attempt limit and its timeout."""
        limit, timeout_ms = self._options.max_attempts, self._options.timeout_ms
        if self._job_policy is not _nothing or callable(limit) or callable(timeout_ms):
            return map(self._admit, claims)
        return zip(claims, repeat(limit), repeat(self._options.timeout_of(claims[:1])))

    def delay_of(self, job: HeldJob) -> int:
        """Return the milliseconds until the next attempt of a job that failed."""
        backoff = (self.late.get(job.lease) or self._policy_for(_claim_of(job))).backoff
        options = self._options if backoff is None else replace(self._options, backoff=backoff)
        return options.delay_of(job.attempt)

    def _admit(self, claim: Claim) -> Admitted:
        policy = self._policy_for(claim)
        timeout_s = policy.timeout_ms / 1000 if policy.timeout_ms else self._options.timeout_of([claim])
        return claim, policy.max_attempts or self._options.attempts_of(claim), timeout_s

    def _policy_for(self, claim: Claim) -> JobPolicy:
        try:
            policy = self._job_policy(claim)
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
