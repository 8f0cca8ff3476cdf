"""Test helpers: pytest fixtures for a queue server, a worker that stops when the queue is empty, and fake jobs.

Enable it with ``addopts = -p emq.testing``. From then on, no app reaches its real server. Async tests need
``pytest-asyncio``.

In a test with ``@pytest.mark.emq_real_server``, apps use their own URLs. The mark applies to a wider fixture only if
the fixture's whole class or module has it.

freezegun does not affect the server's clock. While it has frozen the time, the timeouts of tasks do not expire.
"""

from __future__ import annotations

import asyncio
import contextlib
import json
import sys
from collections.abc import AsyncIterator, Awaitable, Callable, Coroutine, Iterator, Mapping, Sequence
from dataclasses import astuple, replace
from functools import partial
from typing import Any, TypeVar

import pytest

try:
    from pytest_asyncio import fixture as _async_fixture
except ImportError:

    def _async_fixture(function: Any) -> Any:  # type: ignore[no-redef]
        """Replace an async fixture with one that fails with a message about the missing package."""
        message = f"The {function.__name__} fixture needs pytest-asyncio: pip install pytest-asyncio"
        return pytest.fixture(name=function.__name__)(lambda: pytest.fail(message, pytrace=False))


from .. import sync
from ..app.application import App
from ..app.job import HeldJob, JobRecords
from ..app.lease import Lease
from ..backoff import fixed
from ..client import connect
from ..connection.isolation import test_urls
from ..durations import Duration
from ..embedded.temporary import empty_process_server, temporary_server
from ..errors import Died, EmqError, LeaseLost, MalformedArgument
from ..ids import mint
from ..monitoring.stats import WorkerStats
from ..queue.connector import Connector
from ..queue.jobs import Queue
from ..queue.lane_names import Lane, resolve, with_name
from ..queue.validation import encode_payload
from ..results import Again, Children, Dead, Later, Result, described
from ..support.background import run_now
from ..support.clock import now, unfrozen
from ..worker.handlers import BatchHandler, EachHandler
from ..worker.options import MAX_ATTEMPTS, WorkerOptions
from ..worker.tasks.apps import tasks
from ..worker.worker import Worker
from ..worker.workload import Workload
from ._engines import shares_one_connection
from ._isolation import Isolator, private_server_url, redirecting_all_to
from ._parts import LoneWorker
from ._turns import Turn, take_turns

T = TypeVar("T")

LEASE_S = 3_600.0

MAX_IDLE_SKIPS = 200
"""With ``skip_delays=True``, how many delays in a row may be skipped without any job finishing or failing."""


def pytest_addoption(pluginmanager: pytest.PytestPluginManager) -> None:
    """Begin the isolation. pytest calls this hook as it loads the plugin, so before it imports any application."""
    pluginmanager.register(Isolator())


@contextlib.contextmanager
def queue_server() -> Iterator[str]:
    """Start a private queue server without persistence, yield its URL, and stop it afterwards."""
    with temporary_server() as url:
        test_urls.add(url)
        yield url


@pytest.fixture(scope="session")
def _emq_server() -> str:
    return private_server_url()


@pytest.fixture
def emq_server(_emq_server: str) -> str:
    """The URL of a private queue server, emptied before each test."""
    empty_process_server()
    return _emq_server


@_async_fixture
async def emq_conn(emq_server: str) -> AsyncIterator[Connector]:
    """A connector to ``emq_server``."""
    async with await connect(emq_server) as conn:
        yield conn


@pytest.fixture
def emq_worker(emq_server: str) -> Iterator[Callable[..., WorkerStats]]:
    """Point the application at ``emq_server``, and provide a blocking function that runs the queued jobs.

        def test_signup(client, emq_worker):
            client.post("/signup", {"email": "ada@example.org"})
            assert emq_worker(app).completed == 1

    During the test, every `emq.App`, `emq.sync.Producer` and new `emq.connect` uses the test server, whatever URL it
    was given. Async connectors that were already open, and processes that the test starts, are not redirected.

    The function takes an app, with ``options``, ``skip_delays`` or ``raise_errors``. It runs the app's queues in turn,
    including those that calls have chosen, and skips the same time in all of them. Or it takes a queue's name or an
    `emq.sync.Queue`, followed by the other arguments of `run_until_empty`. Each call enters the app's lifespan, and all
    the calls of one test use the same event loop.
    """

    def run(queue: App | str | sync.Queue, /, *args: Any, **kwargs: Any) -> WorkerStats:
        async def work(conn: Connector) -> WorkerStats:
            if isinstance(queue, App):
                if queue.outbox is not None:
                    queue.outbox._require_any_loop()
                return await _run_queues([*map(conn.queue, queue.queue_names)], tasks(queue), **kwargs)
            return await run_until_empty(
                conn.queue(queue if isinstance(queue, str) else queue.name), *args, **kwargs
            )

        return producer.queue("default").call(lambda any_queue: work(any_queue.conn))

    # The worker has its own producer, so that a task can make blocking calls to the application's.
    with redirecting_all_to(emq_server), sync.Producer(emq_server) as producer:
        yield run


async def _run_queues(
    queues: Sequence[Queue],
    handler: EachHandler | Workload,
    options: WorkerOptions | None = None,
    skip_delays: bool | Duration = False,
    raise_errors: bool = False,
    workers_of: Callable[[Queue, WorkerOptions], Sequence[Callable[[], Worker]]] | None = None,
) -> WorkerStats:
    """Work on the queues, and on those that the apps' calls choose with ``using``, until none has a job.

    Args:
        workers_of: returns a factory for each worker of a queue. By default, a queue has one, which runs ``handler``.
    """
    names = {queue.name for queue in queues}

    def turns_of(queue: Queue) -> list[Turn]:
        if workers_of is None:
            return [(queue, partial(LoneWorker, queue, handler, options=run_options))]
        return [(queue, make_worker) for make_worker in workers_of(queue, run_options)]

    async def find_chosen_queues() -> list[Turn]:
        """Return the turns of newly chosen queues, except those that only earlier tests used."""
        chosen = {name for app in Workload.of(handler).apps for name in app._chosen_queues} - names
        found = [
            queue for queue in map(queues[0].conn.queue, sorted(chosen)) if any(astuple(await queue.counts()))
        ]
        names.update(queue.name for queue in found)
        return [turn for queue in found for turn in turns_of(queue)]

    async with _test_run(handler, options, raise_errors) as run_options:
        turns = [turn for queue in queues for turn in turns_of(queue)]
        return await take_turns(turns, skip_delays, raise_errors, MAX_IDLE_SKIPS, find_chosen_queues)


async def run_until_empty(
    queue: Queue,
    handler: EachHandler | Workload | None = None,
    *,
    batch: BatchHandler | None = None,
    options: WorkerOptions | None = None,
    skip_delays: bool | Duration = False,
    raise_errors: bool = False,
) -> WorkerStats:
    """Run a real worker until no job can be claimed, and return its totals, such as ``completed`` and ``dead``.

    A failed job is retried immediately, unless ``options`` or the job's task sets a backoff. A job with an
    unknown task or mismatched arguments fails too, because there is no other worker to wait for. The
    schedules that tasks declare are not registered. Unless ``options`` sets ``concurrency``, jobs run one at a time if
    the outbox or Flask-SQLAlchemy has an engine with a single shared connection (``StaticPool``).

    A job stays pending if a rate limit would delay it by more than about five seconds.

    Args:
        queue, handler, batch, options: as for `emq.Worker`.
        skip_delays: ``True`` also runs delayed jobs and retries, in the order in which they are due, without waiting.
            Pass a duration to skip only that much time. Repeats, rate limits and deduplication key lifetimes still
            follow the real clock.
        raise_errors: do not retry a job that raises an exception, and raise the first such exception here. If a job
            dies without one, as after its timeouts, raise `emq.Died`.

    Raises:
        EmqError: ``skip_delays`` is ``True`` and a job keeps postponing itself.
    """
    async with _test_run(handler, options, raise_errors) as options:
        return await _run_workers(queue, handler, batch, options, skip_delays, raise_errors, LoneWorker)


@contextlib.asynccontextmanager
async def _test_run(
    handler: object, options: WorkerOptions | None, raise_errors: bool
) -> AsyncIterator[WorkerOptions]:
    """Yield the options for a series of workers. A worker runs only once, so the lifespan is entered here for all."""
    options, errors = options or WorkerOptions(backoff=fixed(0)), list[Exception]()

    async def record_error(given: Any, call_next: Callable[[Any], Awaitable[object]]) -> object:
        try:
            return await call_next(given)
        except (Again, Later, LeaseLost):
            raise
        except Exception as error:
            errors.append(error)
            raise (error if isinstance(error, Dead) else Dead(described(error))) from error.__cause__

    lifespan = options.lifespan or Workload.of(handler).lifespan or contextlib.nullcontext
    middleware = [record_error, *options.middleware] if raise_errors else options.middleware
    with unfrozen(asyncio.get_running_loop()) if "freezegun" in sys.modules else contextlib.nullcontext():
        async with lifespan() as state:
            if options.concurrency is None and shares_one_connection(Workload.of(handler)):
                options = replace(options, concurrency=1)
            try:
                yield replace(options, middleware=middleware, lifespan=lambda: contextlib.nullcontext(state))
            except Died as death:
                errors.append(death)
    if errors:  # raised only now, so that the lifespan ends as it does in a worker
        raise errors[0]


async def _run_workers(
    queue: Queue,
    handler: EachHandler | Workload | None,
    batch: BatchHandler | None = None,
    options: WorkerOptions | None = None,
    skip_delays: bool | Duration = False,
    raise_errors: bool = False,
    make_worker: Callable[..., Any] = Worker,
) -> WorkerStats:
    """Run a worker until the queue is empty, and another after each skipped delay."""
    turn = queue, partial(make_worker, queue, handler, batch=batch, options=options)
    return await take_turns([turn], skip_delays, raise_errors, MAX_IDLE_SKIPS)


class LocalRecords(JobRecords):
    """Records what a handler stores for its job, so that a test can inspect it.

    Attributes:
        progressed: the values passed to ``job.progress``.
        lines: the lines passed to ``job.log``.
        kept: the latest checkpoint.
    """

    def __init__(
        self,
        kept: bytes | None,
        children: Children,
        state: object = None,
        source: Queue | sync.Queue | None = None,
    ) -> None:
        self.progressed: list[str] = []
        self.lines: list[str] = []
        self.kept = kept
        self.state = state
        self._children = children
        self._source = source

    @property
    def queue(self) -> str:
        return "test" if self._source is None else self._source.name

    @property
    def source(self) -> Queue:
        if not isinstance(self._source, Queue):
            raise EmqError("an async task needs an async queue; pass held_job(source=emq_conn.queue(name))")
        return self._source

    @property
    def blocking_source(self) -> sync.Queue:
        if not isinstance(self._source, sync.Queue):
            raise EmqError("a def task needs a blocking queue; pass held_job(source=app.queue(name))")
        return self._source

    def run_blocking(self, coroutine: Coroutine[Any, Any, T]) -> T:
        return run_now(coroutine)

    async def progress(self, lease: Lease, value: str) -> None:
        lease.check()
        self.progressed.append(value)

    async def log(self, lease: Lease, line: str) -> None:
        lease.check()
        self.lines.append(line)

    async def checkpoint(self, lease: Lease, data: str | bytes) -> None:
        lease.check()
        self.kept = encode_payload(data)

    async def restore(self, lease: Lease) -> bytes | None:
        return self.kept

    async def children(self, lease: Lease) -> Children:
        return self._children


def held_job(
    payload: str | bytes = b"",
    *,
    id: str = "",
    attempt: int = 1,
    max_attempts: int = MAX_ATTEMPTS,
    group: Lane | None = None,
    checkpoint: bytes | None = None,
    children: Children | None = None,
    state: object = None,
    source: Queue | sync.Queue | None = None,
    results: Mapping[Any, Sequence[object]] | None = None,
) -> HeldJob:
    """Return a job for calling a handler directly, without a server.

    ``job.records`` is a `LocalRecords`, and ``job.lease.lose()`` simulates a lost lease.

    Args:
        group: the job's lane, by its name or its group id.
        checkpoint: what ``job.restore()`` returns.
        children: what ``job.children()`` returns.
        state: the value of ``job.state``.
        source: the value of ``job.source``, for a handler that enqueues follow-up jobs. A ``def`` task needs a
            blocking queue, such as ``app.queue(name)``.
        results: what ``job.results(task)`` returns for each task. This replaces ``payload`` and ``children``.
    """
    if results is not None:
        payload, children = _children_with(results)
    if not isinstance(children, Children | None):
        raise MalformedArgument(
            "children must be an emq.results.Children; pass values as results={task: [...]}"
        )
    id = id or mint("JOB")
    lease = Lease(id, attempt, until=now() + LEASE_S, renew_at=now() + LEASE_S, on_lost=None)
    records = LocalRecords(checkpoint, children or Children({}, {}), state, source)
    group_id, name = (None, "") if group is None else resolve(group)
    # Only a task's payload can carry a lane's name, so an omitted payload becomes a call without arguments.
    body = with_name(encode_payload(payload or (name and '{"task":"","arguments":{}}')), name)
    return HeldJob(id, body, attempt, attempt, group_id, lease, max_attempts, records)


def _children_with(results: Mapping[Any, Sequence[object]]) -> tuple[str, Children]:
    """Return the payload and the children of a parent whose children have returned these values."""
    ids = {task.name: [mint("JOB") for _ in values] for task, values in results.items()}
    stored = {
        id: outcome.value if isinstance(outcome := task.returns.outcome(value), Result) else b""
        for task, values in results.items()
        for id, value in zip(ids[task.name], values, strict=True)
    }
    return json.dumps({"task": "", "arguments": {}, "children": ids}, separators=(",", ":")), Children(
        stored, {}
    )
