"""Runs real workers until their queues are empty."""

from __future__ import annotations

import asyncio
import contextlib
import sys
from collections.abc import AsyncIterator, Awaitable, Callable, Sequence
from dataclasses import astuple, replace
from functools import partial
from typing import Any

from ..app.application import context_of
from ..backoff import fixed
from ..durations import Duration
from ..errors import Died, LeaseLost
from ..integration import integrations
from ..monitoring.stats import WorkerStats
from ..queue.queue import Queue
from ..results import Again, Dead, Later, described
from ..support.clock import unfrozen
from ..worker.fates import ItemFailed
from ..worker.handlers import BatchHandler, EachHandler
from ..worker.options import WorkerOptions
from ..worker.worker import GroupedWorker
from ..worker.workload import Workload
from ._parts import LoneWorker
from ._turns import Turn, take_turns

MAX_IDLE_SKIPS = 200
"""With ``skip_delays=True``, how many delays in a row may be skipped without any job finishing or failing."""


async def run_queues(
    queues: Sequence[Queue],
    handler: EachHandler | Workload,
    options: WorkerOptions | None = None,
    skip_delays: bool | Duration = False,
    raise_errors: bool = False,
    workers_of: Callable[[Queue, WorkerOptions], Sequence[Callable[[], GroupedWorker]]] | None = None,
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
        chosen = {name for app in Workload.of(handler).apps for name in context_of(app).chosen_names} - names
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
        return await run_workers(queue, handler, batch, options, skip_delays, raise_errors, LoneWorker)


@contextlib.asynccontextmanager
async def _test_run(
    handler: object, options: WorkerOptions | None, raise_errors: bool
) -> AsyncIterator[WorkerOptions]:
    """Yield the options for a series of workers. A worker runs only once, so the lifespan is entered here for all."""
    options, errors = options or WorkerOptions(backoff=fixed(0)), list[BaseException]()

    async def record_error(given: Any, call_next: Callable[[Any], Awaitable[object]]) -> object:
        try:
            answer = await call_next(given)
        except (Again, Later, LeaseLost):
            raise
        except Exception as error:
            raise as_death(error) from error.__cause__
        if isinstance(answer, dict):
            return {id: record_item(outcome) for id, outcome in answer.items()}
        return record_item(answer)

    def record_item(outcome: object) -> object:
        return as_death(outcome.cause) if isinstance(outcome, ItemFailed) else outcome

    def as_death(error: BaseException) -> Dead:
        errors.append(error)
        return error if isinstance(error, Dead) else Dead(described(error))

    lifespan = options.lifespan or Workload.of(handler).lifespan or contextlib.nullcontext
    middleware = [record_error, *options.middleware] if raise_errors else options.middleware
    with unfrozen(asyncio.get_running_loop()) if "freezegun" in sys.modules else contextlib.nullcontext():
        async with lifespan() as state:
            outbox = Workload.of(handler).outbox()
            if options.concurrency is None and any(
                each.shares_one_connection(outbox) for each in integrations()
            ):
                options = replace(options, concurrency=1)
            try:
                yield replace(options, middleware=middleware, lifespan=lambda: contextlib.nullcontext(state))
            except Died as death:
                errors.append(death)
    if errors:  # raised only now, so that the lifespan ends as it does in a worker
        raise errors[0]


async def run_workers(
    queue: Queue,
    handler: EachHandler | Workload | None,
    batch: BatchHandler | None = None,
    options: WorkerOptions | None = None,
    skip_delays: bool | Duration = False,
    raise_errors: bool = False,
    make_worker: Callable[..., Any] = GroupedWorker,
) -> WorkerStats:
    """Run a worker until the queue is empty, and another after each skipped delay."""
    turn = queue, partial(make_worker, queue, handler, batch=batch, options=options)
    return await take_turns([turn], skip_delays, raise_errors, MAX_IDLE_SKIPS)
