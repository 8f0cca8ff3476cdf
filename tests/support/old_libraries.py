"""A pytest plugin for `make test-env KIND=lowest-emq`, whose libraries are too old for the game."""

import asyncio
import contextlib
import sys
import warnings
from importlib.util import find_spec
from types import SimpleNamespace

import pytest
from sqlalchemy.util import concurrency

# The shared fixtures import the game, and the game imports these names. emq does not.
vars(concurrency).setdefault("await_", concurrency.await_only)
vars(concurrency).setdefault("in_greenlet", lambda: False)
if find_spec("typer.exceptions") is None:
    sys.modules["typer.exceptions"] = SimpleNamespace(TyperException=Exception)


def pytest_runtest_setup(item: pytest.Item) -> None:
    """Skip the tests that need the SIGINT handler of ``asyncio.run``, without which they interrupt pytest."""
    if item.name in (
        "test_a_task_that_raises_keyboard_interrupt_fails_alone",
        "test_any_exception_fails_only_its_own_job[KeyboardInterrupt]",
    ):
        pytest.skip("an old pytest-asyncio keeps Python's default SIGINT handler")


def pytest_runtest_logfinish() -> None:
    """Close the spare event loop that pytest-asyncio leaves open before 1.4. A later test would report its sockets.

    A loop with tasks is not that one. It is the session's, on which the browser's driver runs.
    """
    with contextlib.suppress(RuntimeError), warnings.catch_warnings(action="ignore"):
        loop = asyncio.get_event_loop()
        if not asyncio.all_tasks(loop):
            loop.close()
    asyncio.set_event_loop(None)
