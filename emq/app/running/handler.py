"""Builds the worker handler that decodes each job's payload and runs the task that the payload names."""

from __future__ import annotations

import logging
from collections.abc import Iterable, Iterator, Mapping
from contextvars import ContextVar
from datetime import timedelta
from types import ModuleType
from typing import Any

from ...durations import Duration, to_ms
from ...errors import MalformedArgument
from ...outbox.rows import KEPT_ID_MS
from ...queue.settling import MIN_KEPT_ID_MS
from ...results import WAIT_FOR_WORKER, Again, Claim, Dead, Unrunnable
from ...worker.handlers import EachHandler
from ...worker.hooks import Hooks
from ...worker.job import HeldJob
from ...worker.policy import JobPolicy
from ...worker.slots import apply_policy
from .. import App, AppTask
from ..arguments import PAYLOAD_PREFIX, parse_payload
from ..definition import BaseTask
from ..returns import RefusedResult
from .apps import with_apps
from .processes import START_TIMEOUT_S, ProcessPool
from .runner import Runner

log: logging.Logger = logging.getLogger("emq.worker")

_MAX_LOGGED_PROBLEMS = 100  # the maximum number of distinct problems that one handler logs

is_only_worker: ContextVar[bool] = ContextVar("emq_is_only_worker", default=False)
"""Set by the test helpers, whose jobs have no other worker to wait for."""


def cannot_run(reason: str, wait_ms: int | timedelta = WAIT_FOR_WORKER) -> Again:
    """Return the outcome of a job that this worker cannot run: it waits for another worker, or fails its attempt."""
    return Unrunnable(reason, wait_ms) if wait_ms and not is_only_worker.get() else Again(error=reason)


def tasks(
    *known: App | BaseTask[..., ..., Any] | ModuleType, wait_for_worker: Duration = WAIT_FOR_WORKER
) -> EachHandler:
    """Return a worker handler that runs these tasks. Passing an app or a module includes all of its tasks.

    An app's tasks bring their schedules, limits and priorities, and the app's lifespan and middleware.

    A job that names an unknown task, or whose arguments do not match, waits without using up an attempt, because
    another worker may be able to run it. The problem is logged once, and is recorded as the job's last error.

    Args:
        wait_for_worker: how long such a job waits before it is dead-lettered. With 0, it does not wait: each claim by
            this worker is a failed attempt. It never waits under the helpers of `emq.testing`.

    Raises:
        MalformedArgument: an item is not a task, two tasks have the same name, the type of an argument is not
            supported, a periodic task requires arguments, or a child process could not import a task with
            ``process=True``.
    """
    wait_ms = to_ms(wait_for_worker, "wait_for_worker")
    by_name: dict[str, BaseTask[..., ..., Any]] = {}
    for known_task in _iter_tasks(known):
        if by_name.setdefault(known_task.name, known_task) is not known_task:
            raise MalformedArgument(
                f"two tasks are named {known_task.name!r}; rename one with @emq.task(name=...)"
            )
    processes = ProcessPool()
    runners = {name: Runner(known_task, processes) for name, known_task in by_name.items()}
    policies = {
        name: policy for name, known_task in by_name.items() if (policy := _policy(known_task)) != JobPolicy()
    }
    app_tasks = [known_task for known_task in by_name.values() if isinstance(known_task, AppTask)]
    has_outbox = any(task.app.outbox for task in app_tasks)
    logged_problems: set[str] = set()

    def log_once(problem: str, consequence: str) -> None:
        if problem not in logged_problems and len(logged_problems) < _MAX_LOGGED_PROBLEMS:
            logged_problems.add(problem)
            log.error("task error: %s. %s", problem, consequence, extra={"event_key": "emq.tasks.error"})

    def refuse(reason: str) -> Again:
        outcome = cannot_run(reason, wait_ms)
        if isinstance(outcome, Unrunnable):
            log_once(reason, "Such jobs return to the queue, because another worker may be able to run them")
        else:
            log_once(reason, "Such jobs fail their attempts")
        return outcome

    def read_call(payload: bytes) -> tuple[str, Mapping[str, object]]:
        name, arguments = parse_payload(payload)
        if name not in runners:
            raise refuse(f"unknown task {name!r:.80}; this worker has {', '.join(sorted(runners))}")
        try:
            return name, runners[name].parameters.read(arguments)
        except ValueError as error:
            raise refuse(f"invalid arguments for task {name}: {error}") from error

    def refusal_for(claim: Claim) -> Unrunnable | None:
        try:
            read_call(claim.payload)
        except Unrunnable as refusal:
            return refusal
        return None

    async def handle(job: HeldJob) -> object:
        name, values = read_call(job.payload)
        if name in policies:
            job = await apply_policy(job, policies[name])
        if has_outbox or job.max_attempts == 1:
            job.lease.kept_id_ms = max(job.lease.kept_id_ms, KEPT_ID_MS if has_outbox else MIN_KEPT_ID_MS)
        outcome = await runners[name].run(job, values)
        if type(outcome) is RefusedResult:
            log_once(f"cannot store a result of task {name}", f"Its job still completes: {outcome.reason}")
        return outcome

    # The handler is a function with attributes, not an object, so that `functools.wraps` copies them to a wrapper.
    hooks = Hooks(on_stop=processes.close, refusal_for=refusal_for)
    with_apps(hooks, app_tasks, is_test=is_only_worker.get).attach(handle)
    vars(handle)["on_worker_stop"] = processes.close  # for a program that calls the handler without a worker
    if policies:
        vars(handle)["job_policy"] = _PolicyLookup(by_name, policies).policy_for
    return handle


def _iter_tasks(items: Iterable[object]) -> Iterator[BaseTask[..., ..., Any]]:
    for item in items:
        if isinstance(item, BaseTask):
            yield item
        elif isinstance(item, App):
            yield from item.tasks.values()
        elif not isinstance(item, ModuleType):
            raise MalformedArgument(f"{item!r:.80} is not a task; decorate it with @emq.task")
        # Check type(value), because isinstance() would evaluate lazy proxies, such as Django's settings.
        elif module_tasks := [value for value in vars(item).values() if issubclass(type(value), BaseTask)]:
            yield from module_tasks
        else:
            raise MalformedArgument(f"module {item.__name__} has no tasks")


def _policy(task: BaseTask[..., ..., Any]) -> JobPolicy:
    timeout_ms = task.timeout_ms
    if timeout_ms is not None and task.process:
        timeout_ms += START_TIMEOUT_S * 1_000  # allow for startup; the process pool enforces the exact limit
    return JobPolicy(task.attempts, timeout_ms, task.backoff)


class _PolicyLookup:
    """Finds the policy of a claimed job, usually without parsing its payload."""

    def __init__(self, names: Iterable[str], policies: dict[str, JobPolicy]) -> None:
        self._by_name = policies
        self._by_prefix = {
            PAYLOAD_PREFIX + name.encode(): policies.get(name) for name in names if "\\" not in name
        }

    def policy_for(self, claim: Claim) -> JobPolicy | None:
        prefix = claim.payload[: claim.payload.find(b'"', len(PAYLOAD_PREFIX))]
        if prefix in self._by_prefix:
            return self._by_prefix[prefix]
        try:
            return self._by_name.get(parse_payload(claim.payload)[0])
        except Dead:
            return None
