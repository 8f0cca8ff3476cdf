"""`TaskWorkload`: decodes each job's payload, and runs the task that the payload names."""

from __future__ import annotations

import logging
import time
from collections.abc import Iterable, Mapping, Sequence
from datetime import timedelta
from functools import partial
from itertools import repeat
from typing import TYPE_CHECKING

from ...app.arguments import parse_payload
from ...app.job import HeldJob
from ...app.lease import Retention
from ...app.returns import RefusedResult
from ...outbox.rows import KEPT_ID_MS
from ...queue.dead_letter_log import task_name
from ...queue.running_job import current_job
from ...queue.settling import MIN_KEPT_ID_MS
from ...results import WAIT_FOR_WORKER, Again, Claim, Dead, Unrunnable
from ...support.trace_context import TASK_PREFIX
from ..batching import Batching
from ..options import JobPolicy
from ..slots import current_claim
from ..workload import Workload
from .batch_runner import BatchRunner
from .runner import Runner

if TYPE_CHECKING:
    from ...outbox.relay import OutboxRelay
    from ...queue.connector import Connector

log: logging.Logger = logging.getLogger("emq.worker")

_MAX_LOGGED_PROBLEMS = 100  # the maximum number of distinct problems that one handler logs


def cannot_run(reason: str, wait_ms: int | timedelta = WAIT_FOR_WORKER) -> Again:
    """Return the outcome of a job that this worker cannot run: it waits for another worker, or fails its attempt."""
    return Unrunnable(reason, wait_ms) if wait_ms else Again(error=reason)


class TaskWorkload(Workload):
    """Passes each job to the runner of its task.

    Args:
        wait_ms: how long a job that this worker cannot run waits for another.
    """

    def __init__(self, wait_ms: int | timedelta = WAIT_FOR_WORKER) -> None:
        self.runners: dict[str, Runner] = {}
        self._by_prefix: dict[bytes, Runner] = {}
        self._blocking: set[Runner | None] = set()
        self._wait_ms = wait_ms
        self._logged_problems: set[str] = set()
        self._has_outbox: bool | None = None
        self._relay: OutboxRelay | None = None

    if not TYPE_CHECKING:

        def __call__(self, *args: object, **kwargs: object) -> None:
            raise self.refuse(
                "emq.tasks(...) cannot be called or wrapped, because the worker must read its outbox, schedules and "
                "limits: pass it to the worker itself, and turn the wrapper into emq.App(middleware=[...])"
            )

    def add(self, runner: Runner) -> None:
        """Run one more task."""
        self.runners[name := runner.task.name] = runner
        self.has_policies |= runner.policy is not None
        # A shutdown counts the running jobs that it must wait for, so those start only on the event loop.
        if runner.is_blocking and name not in self.finishing:
            self._blocking.add(runner)
        if "\\" not in name:
            self._by_prefix[TASK_PREFIX + name.encode()] = runner

    def find(self, name: str) -> Runner | None:
        """Return the runner of a task, when its job is claimed."""
        return self.runners.get(name)

    def why_unknown(self, name: str) -> str:
        """Return why there is no runner for a task."""
        return f"unknown task {name!r:.80}; this worker has {', '.join(sorted(self.runners))}"

    def refuse(self, reason: str) -> Again:
        """Log why a job cannot run here, and return the outcome that keeps it for another worker."""
        outcome = cannot_run(reason, self._wait_ms)
        if isinstance(outcome, Unrunnable):
            self._log_once(reason, "Such jobs are kept, because another worker may be able to run them")
        else:
            self._log_once(reason, "Such jobs fail their attempts")
        return outcome

    def batching(self, queue: str) -> Batching | None:
        for runner in self.runners.values():
            if isinstance(runner, BatchRunner) and (task := runner.task).queue_name == queue:
                fits, run = partial(self._fits, runner), partial(self._run_batch, runner)
                return Batching(task.size, task.wait_ms, task.concurrency, fits, run)
        return None

    def relay(self, conn: Connector) -> OutboxRelay | None:
        if (outbox := self.outbox()) is None:
            return None
        if self._relay is None or (self._relay.conn, self._relay.store) != (conn, outbox):
            from ...outbox import database, relay  # deferred: most workers do not need them

            self._relay = relay.OutboxRelay(outbox, conn, self.queues, database.Database(outbox, self.turn))
        return self._relay

    def policy_for(self, payload: bytes) -> JobPolicy | None:
        runner = self._runner_for(payload)
        return runner.policy if runner else None

    def are_blocking(self, claims: Sequence[Claim]) -> Iterable[bool]:
        if len(self._blocking) in (0, len(self.runners)):
            return repeat(bool(self._blocking))
        return [self._runner_for(claim.payload) in self._blocking for claim in claims]

    def refusal_for(self, claim: Claim) -> Unrunnable | None:
        try:
            self._read_call(claim.payload)
        except Unrunnable as refusal:
            return refusal
        return None

    async def run(self, job: HeldJob) -> object:
        runner, values = self._read_call(payload := job.payload)
        retention = runner.retention
        if (claim := current_claim()) is not None and claim.payload is not payload:
            self._require_same_options(runner, claim.payload)
            if name := task_name(claim.payload):  # the job's handle belongs to the task that was enqueued
                retention = retention._replace(task=name.encode())
        self._prepare_lease(job, retention)
        running = [] if claim is None else [job]  # a job that a test has made has no claim
        token = current_job.set(running)
        try:
            outcome = await runner.run(job, values)
        finally:
            running.clear()
            # The slot can reuse its asyncio task only if a job leaves no context variable behind. The variable has
            # another value if the garbage collector is closing this coroutine, outside the job's context.
            if current_job.get(None) is running:
                current_job.reset(token)
        if type(outcome) is RefusedResult:
            self._log_refused_result(runner, outcome)
        return outcome

    async def _run_batch(self, runner: BatchRunner, jobs: Sequence[HeldJob]) -> object:
        for job in jobs:
            self._prepare_lease(job, runner.retention)
        token = current_job.set(running := [*jobs])
        try:
            answer = await runner.run_batch(jobs)
        finally:
            running.clear()
            if current_job.get(None) is running:
                current_job.reset(token)
        for outcome in answer.values() if isinstance(answer, Mapping) else ():
            if type(outcome) is RefusedResult:
                self._log_refused_result(runner, outcome)
        return answer

    def _fits(self, runner: Runner, payload: bytes) -> bool:
        return self._runner_for(payload) is runner

    def _prepare_lease(self, job: HeldJob, retention: Retention) -> None:
        """Record what the server must keep once a job has completed."""
        if self._has_outbox is None:  # decided only now, because an app may get its outbox in its lifespan
            self._has_outbox = self.outbox() is not None
        lease = job.lease
        lease.retention = retention if retention.history is None else retention.started(time.monotonic())
        if self._has_outbox or job.max_attempts == 1:
            lease.kept_id_ms = max(lease.kept_id_ms, KEPT_ID_MS if self._has_outbox else MIN_KEPT_ID_MS)

    def _log_refused_result(self, runner: Runner, result: RefusedResult) -> None:
        problem = f"cannot store a result of task {runner.task.name}"
        self._log_once(problem, f"Its job still completes: {result.reason}")

    def _require_same_options(self, runner: Runner, claimed_payload: bytes) -> None:
        """Refuse a job whose payload a middleware has replaced, if the worker has admitted it with other options."""
        if self._options_of(self._runner_for(claimed_payload)) != self._options_of(runner):
            raise self.refuse(
                f"a middleware replaced a payload with a call of task {runner.task.name}, so the worker could not "
                "apply that task's attempts, timeout, backoff or finish; keep the task's name readable, and change "
                "only the arguments"
            )

    def _options_of(self, runner: Runner | None) -> tuple[object, ...]:
        if runner is None:
            return None, None, None, False
        task = runner.task
        return task.attempts, task.timeout_ms, task.backoff, task.name in self.finishing

    def _runner_for(self, payload: bytes) -> Runner | None:
        """Find the runner of a job, usually without parsing its payload."""
        prefix = payload[: payload.find(b'"', len(TASK_PREFIX))]
        try:
            return self._by_prefix.get(prefix) or self.find(parse_payload(payload)[0])
        except Dead:
            return None

    def _read_call(self, payload: bytes) -> tuple[Runner, object]:
        name, arguments, details = parse_payload(payload)
        if (runner := self.runners.get(name)) is None:
            raise self.refuse(self.why_unknown(name))
        try:
            return runner, runner.read(arguments, details)
        except ValueError as error:
            raise self.refuse(f"invalid arguments for task {name}: {error}") from error

    def _log_once(self, problem: str, consequence: str) -> None:
        if problem not in self._logged_problems and len(self._logged_problems) < _MAX_LOGGED_PROBLEMS:
            self._logged_problems.add(problem)
            log.error("task error: %s. %s", problem, consequence, extra={"event_key": "emq.tasks.error"})
