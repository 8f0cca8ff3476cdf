"""The `browser` fixture. The tests of one process share a Chromium and a Playwright driver."""

from __future__ import annotations

import asyncio
import contextlib
import os
import signal
import subprocess
import time
from collections.abc import AsyncIterator, Iterator
from pathlib import Path
from typing import TYPE_CHECKING

import pytest
import pytest_asyncio

from tests.support.chromium import CHROMIUM_FLAGS, find_chromium
from tests.support.requirements import missing

if TYPE_CHECKING:
    from playwright.async_api import Browser, Playwright

_START_TIMEOUT_S = 90.0


@pytest.fixture
def _function_scoped_runner(request: pytest.FixtureRequest) -> Iterator[asyncio.Runner]:
    """Run browser tests and their fixtures on the session's event loop, to which the driver is bound.

    This overrides a fixture of pytest-asyncio, whose ``loop_scope`` cannot vary by test for a shared fixture.
    """
    if "playwright_driver" not in request.node.fixturenames:
        yield request.getfixturevalue("_function_scoped_runner")
        return
    runner = request.getfixturevalue("_session_scoped_runner")
    earlier_tasks = asyncio.all_tasks(runner.get_loop())
    yield runner
    runner.run(_cancel(asyncio.all_tasks(runner.get_loop()) - earlier_tasks))


async def _cancel(tasks: set[asyncio.Task[object]]) -> None:
    """Cancel the tasks that a test has left, as closing its own event loop would."""
    for task in tasks:
        task.cancel()
    await asyncio.gather(*tasks, return_exceptions=True)


@pytest.fixture(scope="session")
def chromium_address(tmp_path_factory: pytest.TempPathFactory) -> Iterator[str]:
    """Start a headless Chromium, and yield its DevTools address."""
    executable = find_chromium()
    if executable is None:
        missing("Chromium; set CHROMIUM, or put chromium or google-chrome on PATH")
    folder = tmp_path_factory.mktemp("chromium")
    command = [
        executable,
        "--headless",
        *CHROMIUM_FLAGS,
        "--remote-debugging-port=0",
        f"--user-data-dir={folder}",
        "about:blank",
    ]
    # The executable may be a script that starts the browser as its child, so the whole group is stopped.
    with subprocess.Popen(
        command, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL, process_group=0
    ) as process:
        try:
            yield _wait_for_devtools(folder / "DevToolsActivePort", process)
        finally:
            with contextlib.suppress(ProcessLookupError):
                os.killpg(process.pid, signal.SIGTERM)


def _wait_for_devtools(file: Path, process: subprocess.Popen[bytes]) -> str:
    """Wait for Chromium to write its DevTools port to ``file``, and return the address."""
    deadline = time.monotonic() + _START_TIMEOUT_S
    while not (file.exists() and file.read_text("utf-8").count("\n")):
        assert process.poll() is None, f"Chromium ended with {process.returncode}"
        assert time.monotonic() < deadline, f"Chromium did not start within {_START_TIMEOUT_S:g} s"
        time.sleep(0.02)
    return f"http://127.0.0.1:{file.read_text('utf-8').splitlines()[0]}"


@pytest_asyncio.fixture(scope="session", loop_scope="session")
async def playwright_driver() -> AsyncIterator[Playwright]:
    """Playwright's Node.js process, which takes about a second of CPU time to start and warm up."""
    from playwright.async_api import async_playwright

    async with async_playwright() as playwright:
        yield playwright


@pytest.fixture
async def browser(chromium_address: str, playwright_driver: Playwright) -> AsyncIterator[Browser]:
    """A connection to Chromium. Closing it closes the pages opened through it."""
    async with await playwright_driver.chromium.connect_over_cdp(chromium_address) as connection:
        yield connection
