"""Fixtures for the tests of tasks."""

from __future__ import annotations

import pytest

import emq


@pytest.fixture
def default_queue(emq_worker: object, emq_conn: emq.Connector) -> emq.Queue:
    """The queue of every task that names none. `emq_worker` redirects all apps to its server."""
    return emq_conn.queue("default")
