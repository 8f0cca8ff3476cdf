"""The worker handler that decodes each job's payload and runs the task that the payload names."""

from __future__ import annotations

import logging
from collections.abc import Iterable
from datetime import timedelta

from ...outbox.rows import KEPT_ID_MS
from ...queue.settling import MIN_KEPT_ID_MS
from ...results import WAIT_FOR_WORKER, Again, Claim, Dead, Unrunnable
from ...worker.handlers import EachHandler
from ...worker.job import HeldJob
from ...worker.policy import JobPolicy
from ...worker.running.slots import apply_policy, current_queue
from ...worker.workload import ATTRIBUTE, Workload, warn_of_hidden
from ..arguments import PAYLOAD_PREFIX, parse_payload
from ..returns import RefusedResult
from .runner import Runner

log: logging.Logger = logging.getLogger("emq.worker")

_MAX_LOGGED_PROBLEMS = 100  # the maximum number of distinct problems that one handler logs


def cannot_run(reason: str, wait_ms: int | timedelta = WAIT_FOR_WORKER) -> Again:
    """Return the outcome of a job that this worker cannot run: it waits for another worker, or fails its attempt."""
    return Unrunnable(reason, wait_ms) if wait_ms else Again(error=reason)


class TaskHandler:
    """Passes each job to the runner of its task.

    Args:
        wait_ms: how long a job that this worker cannot run waits for another.
    """

    def __init__(
        self, runners: Iterable[Runner], workload: Workload, wait_ms: int | timedelta = WAIT_FOR_WORKER
    ) -> None:
        self.runners: dict[str, Runner] = {runner.task.name: runner for runner in runners}
        self._by_prefix = {
            PAYLOAD_PREFIX + name.encode(): runner
            for name, runner in self.runners.items()
            if "\\" not in name
        }
        self._workload = workload
        self._wait_ms = wait_ms
        self._logged_problems: set[str] = set()
        workload.refusal_for = self._refusal_for

    def find(self, name: str) -> Runner | None:
        """Return the runner of a task, when its job is claimed."""
        return self.runners.get(name)

    def has_policies(self) -> bool:
        """Return whether the worker must look up each job's options when it claims the job."""
        return any(runner.policy for runner in self.runners.values())

    def as_function(self) -> EachHandler:
        """Return the handler as a function with attributes, so that `functools.wraps` copies them to a wrapper."""
        has_outbox, is_first = self._workload.outbox() is not None, True

        async def handle(job: HeldJob) -> object:
            nonlocal has_outbox, is_first
            if is_first and (queue := current_queue()) is not None:
                has_outbox, is_first = self._workload.outbox() is not None, False
                warn_of_hidden(self._workload.apps, queue)
            runner, values = self._read_call(job.payload)
            if runner.policy is not None:
                job = await apply_policy(job, runner.policy)
            if has_outbox or job.max_attempts == 1:
                job.lease.kept_id_ms = max(job.lease.kept_id_ms, KEPT_ID_MS if has_outbox else MIN_KEPT_ID_MS)
            if (remember_ms := runner.task.options.remember_ms) is not None:
                job.lease._remember_ms = remember_ms
            outcome = await runner.run(job, values)
            if type(outcome) is RefusedResult:
                problem = f"cannot store a result of task {runner.task.name}"
                self._log_once(problem, f"Its job still completes: {outcome.reason}")
            return outcome

        # `on_worker_stop` is for a program that calls the handler without a worker.
        vars(handle).update({ATTRIBUTE: self._workload, "on_worker_stop": self._workload.on_stop})
        if self.has_policies():
            vars(handle)["job_policy"] = self._policy_for
        return handle

    def _policy_for(self, claim: Claim) -> JobPolicy | None:
        """Find the policy of a claimed job, usually without parsing its payload."""
        prefix = claim.payload[: claim.payload.find(b'"', len(PAYLOAD_PREFIX))]
        try:
            runner = self._by_prefix.get(prefix) or self.find(parse_payload(claim.payload)[0])
        except Dead:
            return None
        return runner.policy if runner else None

    def _read_call(self, payload: bytes) -> tuple[Runner, object]:
        name, arguments = parse_payload(payload)
        if (runner := self.runners.get(name)) is None:
            if name in self._workload.unsupported:
                raise self._refuse(self._workload.unsupported[name][1])
            raise self._refuse(
                f"unknown task {name!r:.80}; this worker has {', '.join(sorted(self.runners))}"
            )
        try:
            return runner, runner.read(arguments)
        except ValueError as error:
            raise self._refuse(f"invalid arguments for task {name}: {error}") from error

    def _refusal_for(self, claim: Claim) -> Unrunnable | None:
        try:
            self._read_call(claim.payload)
        except Unrunnable as refusal:
            return refusal
        return None

    def _refuse(self, reason: str) -> Again:
        outcome = cannot_run(reason, self._wait_ms)
        if isinstance(outcome, Unrunnable):
            self._log_once(reason, "Such jobs are kept, because another worker may be able to run them")
        else:
            self._log_once(reason, "Such jobs fail their attempts")
        return outcome

    def _log_once(self, problem: str, consequence: str) -> None:
        if problem not in self._logged_problems and len(self._logged_problems) < _MAX_LOGGED_PROBLEMS:
            self._logged_problems.add(problem)
            log.error("task error: %s. %s", problem, consequence, extra={"event_key": "emq.tasks.error"})
