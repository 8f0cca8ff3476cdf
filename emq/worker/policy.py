"""Resolves the attempt limit, the timeout and the backoff of each job."""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from dataclasses import replace
from itertools import repeat
from typing import TypeAlias

from ..app.job import HeldJob
from ..backoff import check_backoff
from ..results import Claim, Unrunnable
from .options import JobPolicy, WorkerOptions
from .workload import Workload

Admitted: TypeAlias = tuple[Claim, int, float]
"""A claimed job, its attempt limit, and its timeout in seconds (``inf`` if it has none)."""

_DEFAULT_POLICY = JobPolicy()


class Policies:
    """Resolves the options of each job: its task's policy first, then the worker's options."""

    def __init__(self, options: WorkerOptions, workload: Workload) -> None:
        self._options = options
        self.workload: Workload = workload

    def is_at_most_once(self, limit: int) -> bool:
        """Return whether a job with this attempt limit must not run again after an interruption."""
        return limit == 1 and not self._options.rerun_interrupted

    def must_finish(self, job: HeldJob) -> bool:
        """Return whether a shutdown waits for a job, unless it was given a time limit."""
        return self.is_at_most_once(job.max_attempts) or job.task_name in self.workload.finishing

    def refusal(self, claim: Claim) -> Unrunnable | None:
        """Return why the handler cannot run a job, if it can tell in advance."""
        try:
            return self.workload.refusal_for(claim)
        except Exception:  # such as a payload that is not a task call; running the job reports the error
            return None

    def admit(self, claims: Sequence[Claim]) -> Iterable[Admitted]:
        """Return each job with its attempt limit and its timeout."""
        limit, timeout_ms = self._options.max_attempts, self._options.timeout_ms
        if self.workload.has_policies or callable(limit) or callable(timeout_ms):
            return map(self._admit, claims)
        return zip(claims, repeat(limit), repeat(self._options.timeout_of(claims[:1])))

    def delay_of(self, job: HeldJob) -> int:
        """Return the milliseconds until the next attempt of a job that failed."""
        backoff = self._policy_for(job.payload).backoff
        options = self._options if backoff is None else replace(self._options, backoff=check_backoff(backoff))
        return options.delay_of(job.attempt)

    def _admit(self, claim: Claim) -> Admitted:
        policy = self._policy_for(claim.payload)
        timeout_s = policy.timeout_ms / 1000 if policy.timeout_ms else self._options.timeout_of([claim])
        return claim, policy.max_attempts or self._options.attempts_of(claim), timeout_s

    def _policy_for(self, payload: bytes) -> JobPolicy:
        return self.workload.policy_for(payload) or _DEFAULT_POLICY
