"""Calls a batch task's function with the items of many jobs, and turns its answers into their outcomes."""

from __future__ import annotations

import inspect
from collections.abc import Awaitable, Callable, Mapping, Sequence
from typing import Any, NamedTuple

from ...app.arguments import parse_payload
from ...app.batch_signature import ITEM
from ...app.batch_task import BatchTask
from ...app.job import HeldJob
from ...app.sync_job import SyncJob
from ...errors import MalformedArgument
from ...integration import integrations
from ...outbox.store import RunBlocking
from ...queue.dropped_calls import call_checked
from ...results import DONE, Again, Dead, Later, ungrouped
from ..batching import keeping_outcomes
from ..fates import ItemFailed
from ..handlers import is_builtin, outcome_for_error, with_middleware
from .runner import Runner, as_job


class Batch(NamedTuple):
    """The jobs of one call and their decoded items. It takes the place of a job's arguments in `Runner`'s methods."""

    jobs: list[HeldJob]
    items: list[Any]


class BatchRunner(Runner):
    """Runs the jobs of one batch task. Their items are decoded inside the async middleware, which may leave some out.

    Args:
        refuse: returns the outcome of a job that this worker cannot run, given the reason.

    Raises:
        MalformedArgument: the type of the items is not supported, or the task would skip its app's middleware.
    """

    task: BatchTask[Any, Any, Any]

    def __init__(
        self,
        task: BatchTask[Any, Any, Any],
        refuse: Callable[[str], Again],
        in_test_thread: RunBlocking | None,
    ) -> None:
        super().__init__(task, _middleware_of(task), in_test_thread)
        self._refuse = refuse
        self.is_blocking = False  # splitting needs the loop, and a whole batch shares one change of threads
        self._layers = [*map(keeping_outcomes, self._layers)]
        self._read_arguments, self.read = self.read, self._read_item

    async def run(self, job: HeldJob, values: Any) -> object:
        """Run a job that waits in another queue than the task's own, as a batch of one."""
        answer = await self.run_batch([job])
        return answer.get(job.id) if isinstance(answer, Mapping) else answer

    def run_batch(self, jobs: Sequence[HeldJob]) -> Awaitable[object]:
        """Return one outcome for all of these jobs, or the outcomes by id, as the async middleware leaves them."""
        if integrations() != self._integrations:
            self._wrap_functions()
        return as_job(with_middleware(self._outcomes, self._layers))(jobs)

    def invoke(self, job: HeldJob, values: Batch) -> Any:
        return self.task.call(*values) if self.task.is_async else call_checked(self.task.call, *values)

    def subject_of_contexts(self, job: HeldJob, values: Batch) -> object:
        return [*map(SyncJob._make, values.jobs)]

    async def _outcomes(self, jobs: Sequence[HeldJob]) -> object:
        batch, refusals = Batch([], []), dict[str, object]()
        for job in jobs:
            try:
                batch.items.append(self._item_of(job))
                batch.jobs.append(job)
            except (Again, Dead) as refusal:
                refusals[job.id] = refusal
        if not batch.jobs:
            return refusals
        answers = await self._call(batch.jobs[0], Batch(batch.jobs, given_items := [*batch.items]))
        if _depends_on_order(answers) and _is_reordered(given_items, batch.items):
            answers = Dead(
                f"batch task {self.task.name} changed the order of its list, so its values cannot be matched to its "
                "items; work on a copy, such as sorted(items), and return the values in the original order"
            )
        if answers is None and not (refusals or self._layers):
            return DONE  # the worker reads this faster than a mapping, which only a middleware relies on
        return self._outcomes_of(batch.jobs, answers) | refusals

    def _item_of(self, job: HeldJob) -> object:
        name, arguments, details = parse_payload(job.payload)
        if name != self.task.name:
            raise self._refuse(f"batch task {self.task.name} was given a call of task {name!r:.80}")
        try:
            return self._read_item(arguments, details)
        except ValueError as error:
            raise self._refuse(f"invalid arguments for task {name}: {error}") from error

    def _read_item(self, arguments: Mapping[str, object], details: Any) -> object:
        if ITEM not in arguments and len(arguments) == 1:  # the job was enqueued for an ordinary task
            ((name, value),) = arguments.items()
            arguments, details = {ITEM: value}, {ITEM: details.get(name)} if type(details) is dict else None
        return self._read_arguments(arguments, details)[ITEM]

    def _outcomes_of(self, jobs: Sequence[HeldJob], answers: object) -> dict[str, object]:
        if isinstance(answers, list | tuple) and len(answers) == len(jobs):
            return {job.id: self._outcome_of(job, answer) for job, answer in zip(jobs, answers, strict=True)}
        if inspect.iscoroutine(answers):
            answers = self.task.returns.outcome(answers)
        elif not (answers is None or answers is DONE or isinstance(answers, Again | Later | Dead)):
            given = (
                f"a list of {len(answers):,}" if isinstance(answers, list | tuple) else type(answers).__name__
            )
            answers = Dead(
                f"batch task {self.task.name} must return None, or a list with a value for each of its {len(jobs):,} "
                f"items, not {given}"
            )
        return dict.fromkeys([job.id for job in jobs], DONE if answers is None else answers)

    def _outcome_of(self, job: HeldJob, answer: object) -> object:
        if isinstance(answer, BaseException):
            outcome = outcome_for_error(error := ungrouped(answer), [job])
            return outcome if outcome is error else ItemFailed(error)
        if isinstance(answer, type) and issubclass(answer, BaseException):
            return Dead(
                f"batch task {self.task.name} returned the class {answer.__name__}, not an instance of it"
            )
        return self.task.returns.outcome(answer)


def _depends_on_order(answers: object) -> bool:
    return isinstance(answers, list | tuple) and len({*map(id, answers)}) > 1


def _is_reordered(items: list[object], original: list[object]) -> bool:
    """Return whether a list has the same objects as ``original`` in another order, as after ``items.sort()``."""
    ids, original_ids = [*map(id, items)], [*map(id, original)]
    return ids != original_ids and sorted(ids) == sorted(original_ids)


def _middleware_of(task: BatchTask[Any, Any, Any]) -> list[Any]:
    """Return the task's own middleware, inside those of its app's layers that can take a list of jobs."""
    inherited: list[Any] = [layer for layer in task.app.middleware if is_builtin(layer)]
    if task.middleware is None and len(inherited) < len(task.app.middleware):
        raise MalformedArgument(
            f"the app's middleware takes one job, so it cannot wrap batch task {task.name}; pass "
            "@app.batch(middleware=[...]) with functions that take a list of jobs, or middleware=[] if it needs none"
        )
    return [*inherited, *(layer for layer in task.middleware or () if layer not in inherited)]
