"""The part of the plugin that needs no fixture: it keeps applications off their real server for the whole session."""

from __future__ import annotations

import contextlib
import itertools
import secrets
from collections.abc import Iterator
from dataclasses import replace
from functools import partial

import pytest

from .. import redirection
from ..errors import OutboxError
from ..outbox import private_rows
from ..outbox.database import Database
from ..outbox.store import Store
from ..support.own_loop import run_on_own_loop
from ._redirection import Redirection, install

MARKER = "emq_real_server"

_FIRST_DUE_MS, _SESSION_BITS, _TEST_BITS = 2**62, 36, 24


class Isolator:
    """A pytest plugin that isolates its session from the moment it is created."""

    def __init__(self) -> None:
        first_ms = _FIRST_DUE_MS + (secrets.randbits(_SESSION_BITS) << _TEST_BITS)
        self._due_times = itertools.count(first_ms + 2, 2)  # the odd times are for postponed rows
        self._redirection = Redirection(session_due_ms=first_ms, test_due_ms=next(self._due_times))
        self._outer = install(self._redirection)

    def pytest_configure(self, config: pytest.Config) -> None:
        config.addinivalue_line(
            "markers",
            f"{MARKER}: let apps use their own URLs and the real outbox rows",
        )

    @pytest.hookimpl(tryfirst=True)
    def pytest_runtest_setup(self, item: pytest.Item) -> None:
        self._redirection = replace(self._redirection, test_due_ms=next(self._due_times))
        redirection.wants_real_server = bool(item.get_closest_marker(MARKER))
        install(None if redirection.wants_real_server else self._redirection)

    @pytest.hookimpl(hookwrapper=True)
    def pytest_fixture_setup(self, request: pytest.FixtureRequest) -> Iterator[None]:
        """Isolate a wider fixture, even if a marked test happens to set it up or tear it down."""
        if request.scope == "function" or request.node.get_closest_marker(MARKER):
            yield
            return
        # Finalizers run in reverse order, so these two enclose the fixture's own teardown.
        teardown = contextlib.ExitStack()
        request.addfinalizer(teardown.close)
        with self._isolated():
            yield
        request.addfinalizer(lambda: teardown.enter_context(self._isolated()))

    @contextlib.contextmanager
    def _isolated(self) -> Iterator[None]:
        before = install(redirection.installed or self._redirection)
        try:
            yield
        finally:
            install(before)

    def pytest_unconfigure(self) -> None:
        redirection.wants_real_server = False
        install(None)
        while private_rows.used_stores:
            _, reopen = private_rows.used_stores.popitem()
            if (store := reopen()) is not None:
                run_on_own_loop(self._delete_rows(store))
        install(self._outer)

    async def _delete_rows(self, store: Store) -> None:
        """Delete the rows that the tests have left. Their database or table may be gone by now."""
        first_ms = self._redirection.session_due_ms
        delete = partial(
            private_rows.delete_rows, first_due_ms=first_ms, last_due_ms=first_ms + 2**_TEST_BITS - 1
        )
        database = Database(store)
        with contextlib.suppress(OutboxError):
            async with database.session() as connection:
                await connection.run(delete)
        await database.disconnect()


@contextlib.contextmanager
def redirecting_all_to(url: str) -> Iterator[None]:
    """Send every new connection to ``url`` during the block, and make every producer open a new one."""
    before = install(
        replace(redirection.installed or Redirection(), start_server=lambda: url, covers_every_url=True)
    )
    try:
        yield
    finally:
        install(before)
