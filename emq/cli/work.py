"""`emq work`: run a handler on a queue."""

from __future__ import annotations

import asyncio
import contextlib
import importlib
import logging
import os
import signal
import sys
import threading
import traceback
from collections.abc import AsyncIterator, Callable
from operator import attrgetter
from types import FrameType
from typing import Annotated, Any

import typer

from ..backoff import Backoff, exponential, fixed
from ..connection.connector import Connector, connect
from ..connection.urls import parse_url
from ..errors import EmqError, MalformedArgument
from ..keys import Keyspace
from ..queue.metrics import Metric, of_queue, of_worker
from ..results import described
from ..worker.handlers import require_async
from ..worker.options import LONGEST_MS, MAX_ATTEMPTS, WorkerOptions
from ..worker.worker import Worker
from .shell import HERE, Json, Queue, Url, echo, host_and_port, say_json, start_logging

GRACE_MS = 7_000
LEAVE_WITHIN_S = 9.0
"""From a signal on, whatever a handler or the server does meanwhile; Python takes a moment of its own to end."""

log: logging.Logger = logging.getLogger("emq.worker")


def _in_range(value: float | None) -> float | None:
    """Refuse a number that would overflow. Typer's ``max`` would clutter the help with the bound."""
    largest = LONGEST_MS // 1_000
    if value is not None and value > largest:
        raise typer.BadParameter(f"must be at most {largest:,}, not {value}")
    return value


def work(
    handler: Annotated[
        str,
        typer.Argument(
            metavar="MODULE:HANDLER", help="An async function, or an emq.task.", show_default=False
        ),
    ],
    queue: Queue,
    url: Url = HERE,
    until_empty: Annotated[
        bool,
        typer.Option(
            "--until-empty",
            help="End once nothing can be claimed: what is due later, or held by another worker, stays.",
        ),
    ] = False,
    concurrency: Annotated[
        int | None, typer.Option(min=1, help="Calls at once; 16, with --batch 1.", show_default=False)
    ] = None,
    batch: Annotated[
        int | None,
        typer.Option(
            min=1, callback=_in_range, help="Call it with a list of at most so many jobs.", show_default=False
        ),
    ] = None,
    lease: Annotated[
        float, typer.Option(min=0.1, callback=_in_range, help="Seconds until a lost worker's jobs come back.")
    ] = 30,
    timeout: Annotated[
        float | None,
        typer.Option(
            min=0.001,
            callback=_in_range,
            help="Seconds after which a call has failed; none if not said.",
            show_default=False,
        ),
    ] = None,
    attempts: Annotated[int, typer.Option(min=1, help="A job that failed so often is dead.")] = MAX_ATTEMPTS,
    backoff: Annotated[
        str,
        typer.Option(
            metavar="FIRST[:MOST]", help="Seconds until the second attempt, doubled each time up to MOST."
        ),
    ] = "1:60",
    metrics: Annotated[
        str, typer.Option(metavar="[HOST:]PORT", help="Answer Prometheus there.", show_default=False)
    ] = "",
    as_json: Json = False,
) -> None:
    """Have a function of yours work on a queue. SIGTERM or Ctrl-C ends it within ten seconds, a second one at once."""
    Keyspace(queue)  # a name that cannot be is said before any server is waited for
    metrics_address = host_and_port(metrics, "--metrics") if metrics else None
    with contextlib.suppress(ValueError):  # another thread than the main one has no signals
        signal.signal(signal.SIGINT, signal.SIG_DFL)  # until there is something in hand
    function = _load(handler)
    start_logging(logging.INFO, "%(asctime)s %(levelname)s %(name)s: %(message)s")
    options = WorkerOptions(
        lease_ms=round(lease * 1_000),
        batch=batch or WorkerOptions().batch,
        concurrency=concurrency,
        max_attempts=attempts,
        backoff=_backoff(backoff),
        timeout_ms=None if timeout is None else round(timeout * 1_000),
        grace_ms=GRACE_MS,
    )

    async def run() -> None:
        _stop_on_signals(lambda: sys.exit(0))  # nothing is in hand yet
        async with connect(url, within_s=None) as conn:
            worker = Worker(conn.queue(queue), **{"batch" if batch else "handler": function}, options=options)
            _stop_on_signals(worker.stop)
            async with _watched(metrics_address, conn, queue, worker):
                log.info("working on %s at %s", queue, parse_url(url).shown)
                await worker.run(until_empty=until_empty)
            did = worker.stats
            log.info("jobs done: %d, tried again: %d, dead: %d", did.completed, did.retried, did.dead)
            if as_json:
                figures = {name: getattr(did, name) for name in ("completed", "retried", "dead")}
                say_json({"queue": queue, "lane": None, "outcome": "ended", **figures})

    asyncio.run(run())


def _backoff(typed: str) -> Backoff:
    """``1:60`` waits a second, then two, up to a minute; ``5`` waits as long each time."""
    first, colon, most = typed.partition(":")
    try:
        first_ms = round(float(first) * 1_000)
        return exponential(first_ms, round(float(most) * 1_000)) if colon else fixed(first_ms)
    except (ValueError, OverflowError) as error:
        raise typer.BadParameter(f"{typed!r} is no backoff in seconds, as 5 or 1:60") from error


def _load(path: str) -> Any:
    """The handler at ``path``; what is in the current folder can be imported.

    Raises:
        BadParameter: there is none.
    """
    module, _, name = path.partition(":")
    if not module or not name:
        raise typer.BadParameter(f"{path!r} is no MODULE:HANDLER; app.letters:send would be one")
    if module.startswith(".") or "/" in module:
        raise typer.BadParameter(f"{module!r} must be a module name such as app.letters, not a file path")
    sys.path.insert(0, os.getcwd())
    try:
        found = importlib.import_module(module)
    except Exception as error:
        if isinstance(error, ModuleNotFoundError) and f"{module}.".startswith(f"{error.name}."):
            raise typer.BadParameter(f"no module {error.name} is installed or in {os.getcwd()}") from error
        echo(_of_the_module(error), err=True)
        raise typer.BadParameter(f"{module} cannot be imported: {described(error)}") from error
    try:
        handler = attrgetter(name)(found)
    except AttributeError as error:
        raise typer.BadParameter(f"{getattr(found, '__file__', None) or module} has no {name}") from error
    from ..worker.tasks import Task, tasks  # no other verb needs them

    try:
        handler = tasks(handler) if isinstance(handler, Task) else handler
        require_async(handler, name)
    except MalformedArgument as error:
        raise typer.BadParameter(str(error)) from error
    return handler


def _of_the_module(error: Exception) -> str:
    """The traceback of an import from the module's own first line on."""
    trace = error.__traceback__
    while trace is not None and trace.tb_frame.f_code.co_name != "<module>":
        trace = trace.tb_next
    return "".join(traceback.format_exception(type(error), error, trace)).rstrip()


def _stop_on_signals(end: Callable[[], object]) -> None:
    loop, worker = asyncio.get_running_loop(), os.getpid()

    def stop(number: int, frame: FrameType | None) -> None:
        for name in (signal.SIGINT, signal.SIGTERM):
            signal.signal(name, signal.SIG_DFL)  # so the second one ends the process
        if (
            os.getpid() != worker
        ):  # one that a handler forked: it has nothing in hand, and ends with the first
            os.kill(os.getpid(), number)
            return
        timer = threading.Timer(LEAVE_WITHIN_S, _leave)
        timer.daemon = True
        timer.start()
        loop.call_soon_threadsafe(end)

    # Not those of the loop: a handler that blocks it would keep them waiting.
    with contextlib.suppress(ValueError):
        for name in (signal.SIGINT, signal.SIGTERM):
            signal.signal(name, stop)


def _leave() -> None:
    log.warning("a handler does not end; leaving without it: its jobs come back when their leases lapse")
    os._exit(0)


@contextlib.asynccontextmanager
async def _watched(
    address: tuple[str, int] | None, conn: Connector, queue: str, worker: Worker
) -> AsyncIterator[None]:
    """Answer Prometheus on ``address``, if there is one."""
    if not address:
        yield
        return
    host, port = address
    try:
        from ..prometheus import serving
    except ModuleNotFoundError as error:
        raise EmqError("--metrics needs prometheus-client: pip install prometheus-client") from error

    async def figures() -> list[Metric]:
        found = of_worker(queue, worker.stats)
        with contextlib.suppress(EmqError):  # without its server, the worker still has something to tell
            found += await of_queue(conn.queue(queue))
        return found

    async with serving(port, figures, host=host) as at:
        log.info("answering Prometheus on port %d", at)
        yield
