"""`AppWorkload`: the workload of an app's tasks, which `emq.tasks` returns."""

from __future__ import annotations

from collections.abc import Collection, Iterable, Iterator, Sequence
from types import ModuleType
from typing import Any, TypeVar

from ...app.app_task import AppTask
from ...app.application import App, check_app, context_of
from ...app.batch_task import BatchTask, require_own_queue
from ...app.carry import Carried
from ...durations import Duration, to_ms
from ...errors import MalformedArgument
from ...outbox.store import RunBlocking, Store, store_of
from ...queue.dead_letter_log import task_name
from ...queue.declarations import Declarations
from ...queue.priorities import APP_RANKS
from ...queue.projects import Project
from ...queue.queue import Queue
from ...results import WAIT_FOR_WORKER
from ...support.stamps import with_stamp
from ...support.wrappers import wrapper_above
from ..memory_limit import MemoryLimit
from ..workload import Workload
from .batch_runner import BatchRunner
from .processes import ProcessPool, ProcessRunner, system_refusal
from .runner import Runner
from .task_workload import TaskWorkload

T = TypeVar("T")


def tasks(
    *known: App | AppTask[..., ..., Any] | ModuleType, wait_for_worker: Duration = WAIT_FOR_WORKER
) -> Workload:
    """Return these tasks in the form that `emq.Worker` runs. Passing an app or a module includes all of its tasks.

    The tasks bring their schedules, limits and priorities, and their app's outbox, lifespan and middleware. The result
    is not a function; to run code around each job, use middleware.

    A job that names an unknown task, or whose arguments do not match, waits without using up an attempt, because
    another worker may be able to run it. The problem is logged once, and is recorded as the job's last error.

    To pass an option, write ``patient = emq.tasks(app, ...)`` in the app's module, and run ``emq work MODULE:patient``.
    In that case, ``--url`` and ``REDIS_URL`` both override the app's URL.

    Args:
        wait_for_worker: how long such a job waits before it is dead-lettered. With 0, it does not wait: each claim by
            this worker is a failed attempt. It never waits under the helpers of `emq.testing`.

    Raises:
        MalformedArgument: an item is not a task, two tasks have the same name, the type of an argument is not
            supported, a periodic task requires arguments or has a decorator above ``@app.task``, a child process
            could not import a task with ``process=True``, or a batch task would skip its app's middleware.
    """
    return AppWorkload(known, wait_for_worker)


class AppWorkload(TaskWorkload):
    """The tasks of one or more apps; see `tasks`, and `Runner` for ``in_test_thread``."""

    def __init__(
        self,
        known: Iterable[object],
        wait_for_worker: Duration = WAIT_FOR_WORKER,
        in_test_thread: RunBlocking | None = None,
    ) -> None:
        super().__init__(to_ms(wait_for_worker, "wait_for_worker"))
        self._tasks = tasks = _distinct(_iter_tasks(known))
        for task in tasks:
            if task.options.is_periodic:
                _check_periodic(task)
        self.apps = {task.app for task in tasks}
        self.outbox()  # report a mistake before the worker starts
        self.project = _project_of(tasks)
        self.queues = sorted({task.queue_name for task in tasks})
        self.task_lanes = {task.name: task.options.lane for task in tasks}
        self.zones = {task.name: task.options.tz for task in tasks if task.options.cron}
        self._carriers = {
            task.name: context_of(task.app).carrier
            for task in tasks
            if task.app.carry and not isinstance(task, BatchTask)
        }
        self.read_carried = self._read_carried if self._carriers else None
        self.ranks = APP_RANKS if tasks else ""
        self.lifespan = _shared("lifespan", {app.lifespan for app in self.apps})
        self.finishing = {task.name for task in tasks if task.must_finish}
        self.has_single_attempts = any(task.attempts == 1 for task in tasks)
        self._processes = ProcessPool()
        for task in tasks:
            if system_refusal(task):
                continue  # this is not an error yet, because the worker may serve only the app's other queues
            if isinstance(task, BatchTask):
                require_own_queue(task, tasks)  # the tasks may belong to several apps
                self.add(BatchRunner(task, self.refuse, in_test_thread))
            elif task.process:
                self.add(ProcessRunner(task, task.app.middleware, self._processes))
            else:
                self.add(Runner(task, task.app.middleware, in_test_thread))

    def other_queues(self) -> Collection[str]:
        return {name for app in self.apps for name in context_of(app).used_names()}

    def refusal_of_queue(self, queue: str) -> str | None:
        return _first_refusal(task for task in self._tasks if task.queue_name == queue)

    def limit_children(self, limit: MemoryLimit) -> None:
        self._processes.memory_limit = limit

    def why_unknown(self, name: str) -> str:
        return _first_refusal(task for task in self._tasks if task.name == name) or super().why_unknown(name)

    def declarations(self, queue: Queue) -> Declarations:
        own_tasks = [task for task in self._tasks if task.queue_name == queue.name]
        # A queue without tasks is being drained, and its jobs must keep their limits.
        declared = [limit for task in own_tasks or self._tasks for limit in task.options.limits()]
        declared += [
            task.options.schedule(with_stamp(task.payload(), context_of(task.app).stamp))
            for task in own_tasks
            if task.options.is_periodic
        ]
        return Declarations(queue, declared, self.project)

    def outbox(self) -> Store | None:
        for app in self.apps:
            check_app(app)
        return _shared("outbox", {None if app.outbox is None else store_of(app.outbox) for app in self.apps})

    async def close(self) -> None:
        await self._processes.close()

    def _read_carried(self, payload: bytes) -> Carried:
        carrier = self._carriers.get(task_name(payload) or "")
        return {} if carrier is None else carrier.read(payload)


def _first_refusal(tasks: Iterable[AppTask[..., ..., Any]]) -> str | None:
    return next(filter(None, map(system_refusal, tasks)), None)


def _distinct(tasks: Iterable[AppTask[..., ..., Any]]) -> list[AppTask[..., ..., Any]]:
    by_name: dict[str, AppTask[..., ..., Any]] = {}
    for task in tasks:
        if by_name.setdefault(task.name, task) is not task:
            raise MalformedArgument(f"two tasks are named {task.name!r}; rename one with @app.task(name=...)")
    return [*by_name.values()]


def _iter_tasks(items: Iterable[object]) -> Iterator[AppTask[..., ..., Any]]:
    for item in items:
        if isinstance(item, AppTask):
            yield item
        elif isinstance(item, App):
            yield from item.tasks.values()
        elif not isinstance(item, ModuleType):
            raise MalformedArgument(f"{item!r:.80} is not a task; decorate it with @app.task")
        # Check type(value), because isinstance() would evaluate lazy proxies, such as Django's settings.
        elif module_tasks := [value for value in vars(item).values() if issubclass(type(value), AppTask)]:
            yield from module_tasks
        else:
            raise MalformedArgument(f"module {item.__name__} has no tasks")


def _project_of(tasks: Sequence[AppTask[..., ..., Any]]) -> Project | None:
    """Return the project of the tasks' apps, or ``None`` if an app was created outside any module."""
    names: dict[str, list[str]] = {}
    for task in tasks:
        names.setdefault(context_of(task.app).stamp, []).append(task.name)
    return Project(lambda: [*names], names) if names and all(names) else None


def _check_periodic(task: AppTask[..., ..., Any]) -> None:
    """Raise ``MalformedArgument`` unless a scheduled run does what a direct call without arguments does."""
    if required := task.arguments.parameters.required:
        raise MalformedArgument(
            f"task {task.name} has a schedule, so its parameter {min(required)} needs a default"
        )
    # Stacked tasks share one function, so a wrapper around any of them is above this one too.
    function = task.function
    wrapper = wrapper_above(
        function, lambda each: issubclass(type(each), AppTask) and each.function is function
    )
    if wrapper is not None:
        raise MalformedArgument(
            f"task {task.name} has a decorator above @app.task, which its scheduled runs would skip; "
            "swap the two, so that @app.task comes first"
        )


def _shared(setting: str, values: set[T | None]) -> T | None:
    if len(given := values - {None}) > 1:
        raise MalformedArgument(f"the apps of one worker must have the same {setting}; run a worker for each")
    return next(iter(given), None)
