"""`emq.tasks`: builds the workload of an app's tasks."""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Sequence
from types import ModuleType
from typing import Any, TypeVar

from ...app.app_task import AppTask
from ...app.application import App, check_app
from ...app.batch_task import BatchTask, require_own_queue
from ...durations import Duration, to_ms
from ...errors import MalformedArgument
from ...outbox.store import Store
from ...queue.declarations import Declarations
from ...queue.priorities import APP_RANKS
from ...queue.projects import Project
from ...queue.queue import Queue
from ...results import WAIT_FOR_WORKER
from ...support.wrappers import wrapper_above
from ..workload import Workload
from .batch_runner import BatchRunner
from .processes import ProcessPool, ProcessRunner, system_refusal
from .runner import Runner
from .task_workload import TaskHandler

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
    wait_ms = to_ms(wait_for_worker, "wait_for_worker")
    by_name: dict[str, AppTask[..., ..., Any]] = {}
    for known_task in _iter_tasks(known):
        if by_name.setdefault(known_task.name, known_task) is not known_task:
            raise MalformedArgument(
                f"two tasks are named {known_task.name!r}; rename one with @app.task(name=...)"
            )
    workload = _describe([*by_name.values()])
    pool, runners = ProcessPool(), list[Runner]()
    for task in by_name.values():
        if refusal := system_refusal(task):
            # This is not an error yet, because the worker may serve only the app's other queues.
            workload.unsupported[task.name] = (task.queue_name, refusal)
            continue
        if isinstance(task, BatchTask):
            require_own_queue(task, by_name.values())  # the tasks may belong to several apps
            runners.append(BatchRunner(task, workload))
        elif task.process:
            runners.append(ProcessRunner(task, task.app.middleware, pool))
        else:
            runners.append(Runner(task, task.app.middleware, workload))
    workload.on_stop = pool.close
    return TaskHandler(runners, workload, wait_ms).attach()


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


def _describe(tasks: Sequence[AppTask[..., ..., Any]]) -> Workload:
    apps, queues = {task.app for task in tasks}, sorted({task.queue_name for task in tasks})
    for task in tasks:
        if task.options.is_periodic:
            _check_periodic(task)
    project = _project_of(tasks)

    def outbox() -> Store | None:
        for app in apps:
            check_app(app)
        return _shared("outbox", {app.outbox for app in apps})

    def declarations(queue: Queue) -> Declarations:
        own_tasks = [task for task in tasks if task.queue_name == queue.name]
        # A queue without tasks is being drained, and its jobs must keep their limits.
        declared = [limit for task in own_tasks or tasks for limit in task.options.limits()]
        declared += [
            task.options.schedule(task._encode((), {})) for task in own_tasks if task.options.is_periodic
        ]
        return Declarations(queue, declared, project)

    finishing = {task.name for task in tasks if task.must_finish}
    outbox()  # report a mistake before the worker starts
    lifespan = _shared("lifespan", {app.lifespan for app in apps})
    return Workload(
        apps=apps,
        project=project,
        queues=queues,
        outbox=outbox,
        declarations=declarations,
        task_lanes={task.name: task.options.lane for task in tasks},
        ranks=APP_RANKS if tasks else "",
        lifespan=lifespan,
        finishing=finishing,
        has_single_attempts=any(task.attempts == 1 for task in tasks),
        other_queues=lambda: {name for app in apps for name in (*app._queues, *app._chosen_queues)},
    )


def _project_of(tasks: Sequence[AppTask[..., ..., Any]]) -> Project | None:
    """Return the project of the tasks' apps, or ``None`` if an app was created outside any module."""
    names: dict[str, list[str]] = {}
    for task in tasks:
        names.setdefault(task._stamp, []).append(task.name)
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
