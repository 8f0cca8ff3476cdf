"""Each entry point imports only the libraries that it needs, and nothing that exists only on Linux."""

from __future__ import annotations

import subprocess
import sys

import pytest

FORBIDDEN_IMPORTS = {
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


@pytest.mark.parametrize("module", FORBIDDEN_IMPORTS)
def test_entry_point_does_not_import_unneeded_libraries(module: str) -> None:
    code = f"import os, select, time; del {NOT_ON_MACOS}; import sys, {module}; print(*sys.modules)"
    run = subprocess.run(
        [sys.executable, "-c", code], capture_output=True, text=True, timeout=200, check=True
    )
    assert FORBIDDEN_IMPORTS[module] & set(run.stdout.split()) == set()
