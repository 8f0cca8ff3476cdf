"""The hook and the fixtures of the pytest plugin."""

from __future__ import annotations

from collections.abc import AsyncIterator, Callable, Iterator
from typing import Any

import pytest

from .. import sync
from ..app.application import App
from ..client import connect
from ..embedded.temporary import empty_process_server
from ..monitoring.stats import WorkerStats
from ..outbox.store import store_of
from ..queue.connector import Connector
from ..worker.tasks.app_workload import tasks
from ._isolator import Isolator, redirecting_all_to
from ._redirection import private_server_url
from ._runs import run_queues, run_until_empty

try:
    from pytest_asyncio import fixture as _async_fixture
except ImportError:

    def _async_fixture(function: Any) -> Any:  # type: ignore[no-redef]
        """Replace an async fixture with one that fails with a message about the missing package."""
        message = f"The {function.__name__} fixture needs pytest-asyncio: pip install pytest-asyncio"
        return pytest.fixture(name=function.__name__)(lambda: pytest.fail(message, pytrace=False))


def pytest_addoption(pluginmanager: pytest.PytestPluginManager) -> None:
    """Begin the isolation. pytest calls this hook as it loads the plugin, so before it imports any application."""
    pluginmanager.register(Isolator())


@pytest.fixture
def emq_server() -> str:
    """The URL of a private queue server, emptied before each test."""
    empty_process_server()
    return private_server_url()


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
                    store_of(queue.outbox).require_any_loop()
                return await run_queues([*map(conn.queue, queue.queue_names)], tasks(queue), **kwargs)
            return await run_until_empty(
                conn.queue(queue if isinstance(queue, str) else queue.name), *args, **kwargs
            )

        return producer.queue("default").call(lambda any_queue: work(any_queue.conn))

    # The worker has its own producer, so that a task can make blocking calls to the application's.
    with redirecting_all_to(emq_server), sync.Producer(emq_server) as producer:
        yield run
