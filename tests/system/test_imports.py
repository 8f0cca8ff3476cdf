"""Each entry point imports only the libraries that it needs, and nothing that exists only on Linux."""

from __future__ import annotations

import subprocess
import sys

import pytest

WITHOUT = {
    "codemojex.cli.main": {
        "telegram",
        "aiohttp",
        "sqlalchemy",
        "redis",
        "alembic",
        "prometheus_client",
        "babel",
    },
    "codemojex.process.run": {
        "telegram",
        "aiohttp",
        "httpx",
        "psycopg",
        "alembic",
        "prometheus_client",
        "babel",
    },
    "codemojex.upkeep.queue_audit": {
        "telegram",
        "aiohttp",
        "httpx",
        "psycopg",
        "alembic",
        "prometheus_client",
        "babel",
    },
    "codemojex.process.bot": {"psycopg", "alembic", "prometheus_client"},
    "codemojex.local.telegram": {"telegram", "sqlalchemy", "redis", "emq"},
}

NOT_ON_MACOS = "os.sched_getaffinity, select.epoll, select.POLLRDHUP, time.CLOCK_BOOTTIME"


@pytest.mark.usefixtures("starts_processes")
@pytest.mark.parametrize("module", WITHOUT)
def test_a_process_loads_no_library_that_only_others_need(module: str) -> None:
    code = f"import os, select, time; del {NOT_ON_MACOS}; import sys, {module}; print(*sys.modules)"
    run = subprocess.run(
        [sys.executable, "-c", code], capture_output=True, text=True, timeout=200, check=True
    )
    assert WITHOUT[module] & set(run.stdout.split()) == set()
