"""The pytest plugin: the ``game`` fixture, its marker, and transcripts for failed tests.

pytest loads it in every project that has codemojex installed, so importing it must be cheap and need only pytest.
"""

from __future__ import annotations

import sys
import uuid
from collections.abc import AsyncIterator, Generator, Iterator
from pathlib import Path
from typing import TYPE_CHECKING, Any

import pytest

try:
    from pytest_asyncio import fixture as _async_fixture
except ImportError:

    def _async_fixture(function: Any) -> Any:  # type: ignore[no-redef]
        """Replace an async fixture with one that fails with a message about the missing package."""
        message = f"The {function.__name__} fixture needs pytest-asyncio: pip install pytest-asyncio"
        return pytest.fixture(name=function.__name__)(lambda: pytest.fail(message, pytrace=False))


# The bot and its libraries are imported by the fixtures, so that test runs that do not use them start quickly.
if TYPE_CHECKING:
    from codemojex.testing.game import Game
    from codemojex.testing.servers import Databases
    from codemojex.testing.setup import Setup

_GAME_KEY: pytest.StashKey[Game | None] = pytest.StashKey()
_HAS_FAILED_KEY: pytest.StashKey[bool] = pytest.StashKey()
_LOG_TAIL_LINES = 30
_UNFIRED_TITLE = "faults that never fired"


def pytest_addoption(parser: pytest.Parser) -> None:
    """Add the ``--codemojex-database`` option."""
    group = parser.getgroup("codemojex")
    group.addoption(
        "--codemojex-database",
        default="sqlite",
        metavar="SERVER",
        help="database for game tests: sqlite (default), or the URL of a PostgreSQL server whose user "
        "may create databases, like postgresql://postgres@127.0.0.1:5432/postgres",
    )


def pytest_load_initial_conftests(parser: pytest.Parser) -> None:
    """Give pytest-asyncio's loop scope a default, so that a flow needs no configuration file.

    pytest-asyncio warns if the option is unset. "fixture-scope" names what it does in that case, so no project's tests
    change, and a project's own setting takes precedence over a default. This hook runs after pytest-asyncio has
    declared the option, whichever plugin was loaded first.
    """
    version: str = getattr(sys.modules.get("pytest_asyncio"), "__version__", "")
    parts = version.split(".")
    # An earlier version may refuse this value, and a later major version may have another default.
    if parts[0] == "1" and int(parts[1]) >= 5:
        parser.addini(
            "asyncio_default_fixture_loop_scope",
            "default scope of the asyncio event loop used to execute async fixtures",
            default="fixture-scope",
        )


def pytest_configure(config: pytest.Config) -> None:
    """Register the ``game`` marker."""
    config.addinivalue_line(
        "markers",
        "game(secret, usual, dice, at, privacy, strict, miniapp, **settings): configure the game fixture; "
        "see codemojex.testing.setup.Setup",
    )


@pytest.fixture(scope="session")
def codemojex_queue() -> Iterator[str]:
    """The URL of this process's queue server."""
    from codemojex.testing.servers import queue_server

    with queue_server() as url:
        yield url


@pytest.fixture(scope="session")
def codemojex_databases(
    request: pytest.FixtureRequest, tmp_path_factory: pytest.TempPathFactory
) -> Iterator[Databases]:
    """A factory that provides an empty database for each test."""
    from codemojex.testing.servers import Databases

    server = str(request.config.getoption("--codemojex-database"))
    databases = Databases(server, tmp_path_factory.mktemp("databases"))
    yield databases
    databases.close()


@pytest.fixture
def game_setup(request: pytest.FixtureRequest) -> Setup:
    """The options from ``@pytest.mark.game``. A mark on the test overrides the same keyword on its class or module."""
    from codemojex.testing.setup import Setup

    options: dict[str, Any] = {}
    for mark in reversed(list(request.node.iter_markers("game"))):
        options |= mark.kwargs
    return Setup.of(options)


@_async_fixture
async def game(
    request: pytest.FixtureRequest,
    game_setup: Setup,
    codemojex_queue: str,
    codemojex_databases: Databases,
    tmp_path: Path,
) -> AsyncIterator[Game]:
    """A running system with no players. After the test, it must be idle and pass the audit."""
    from codemojex.testing.setup import Servers, running_game

    with codemojex_databases.fresh() as database_url:
        queue = f"flow.{uuid.uuid4().hex[:16]}"
        async with running_game(
            game_setup, Servers(codemojex_queue, queue, database_url, tmp_path)
        ) as started_game:
            request.node.stash[_GAME_KEY] = started_game
            yield started_game
            if not request.node.stash.get(_HAS_FAILED_KEY, False):
                await started_game.ends_well()


@pytest.hookimpl(tryfirst=True)
def pytest_runtest_setup(item: pytest.Item) -> None:
    """Forget the test's previous attempt, because a plugin that reruns tests uses the same item again."""
    item.stash[_HAS_FAILED_KEY], item.stash[_GAME_KEY] = False, None


@pytest.hookimpl(wrapper=True)
def pytest_runtest_makereport(
    item: pytest.Item, call: pytest.CallInfo[None]
) -> Generator[None, pytest.TestReport, pytest.TestReport]:
    """Note a test's faults that never fired. End the report of a failure with the log and then the transcript."""
    report = yield
    if report.failed:
        item.stash[_HAS_FAILED_KEY] = True
    game = item.stash.get(_GAME_KEY, None)
    if game is None:
        return report
    wants_full_log = item.config.getoption("log_level", None) is not None
    if item.stash.get(_HAS_FAILED_KEY, False):
        # pytest would print the teardown's log after the transcript.
        hidden = "Captured log teardown" if wants_full_log else "Captured log"
        report.sections = [section for section in report.sections if not section[0].startswith(hidden)]
    if report.when == "call" and (unfired := game.telegram.faults.unfired()):
        report.sections.append((_UNFIRED_TITLE, "\n".join(unfired)))
    if report.failed:
        debug_lines = set(game.log.at_least("debug"))
        lines = [line for line in game.log.lines if line not in debug_lines]
        if lines and not wants_full_log:
            report.sections.append(("the end of the log", "\n".join(lines[-_LOG_TAIL_LINES:])))
        report.sections.append(("what was said", str(game.transcript)))
    return report


def pytest_terminal_summary(terminalreporter: pytest.TerminalReporter) -> None:
    """List the passed tests' faults that never fired. A warning would fail those tests under ``-W error``."""
    lines = [
        f"{report.nodeid}: {line}"
        for report in terminalreporter.stats.get("passed", ())
        for _, text in report.get_sections(_UNFIRED_TITLE)
        for line in text.splitlines()
    ]
    if lines:
        terminalreporter.section(_UNFIRED_TITLE, yellow=True)
        terminalreporter.line("\n".join(lines))
