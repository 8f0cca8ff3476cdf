"""A bad argument to the `emq` command produces one line and no traceback."""

from __future__ import annotations

import asyncio
import sys
from pathlib import Path

import pytest

from tests.emq.control.command import run_here


@pytest.mark.parametrize(
    ("command", "cause"),
    [
        ("server --dir ~no-such-user/jobs", "home directory"),
        ("work asyncio:sleep mail --lease inf", "--lease"),
        ("work asyncio:sleep mail --timeout 1e308", "--timeout"),
        ("work asyncio:sleep mail --batch 99999999999999999999", "--batch"),
        ("work asyncio:sleep mail --metrics a..b:0", "host name"),
        ("console --listen a..b:0", "host name"),
        ("work ./app/letters.py:send mail", "not a file path"),
        pytest.param(f"console --listen {'9' * 5_000}", "must include a port", id="5,000 digits"),
        ("work sys:send mail", "sys does not define send"),
    ],
)
async def test_bad_argument_gives_a_one_line_error(
    command: str, cause: str, valkey_url: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setenv("REDIS_URL", valkey_url)
    monkeypatch.setattr(sys, "path", [*sys.path])

    done = await asyncio.to_thread(run_here, tuple(command.split()), "", 2)

    (line,) = done.stderr.splitlines()
    assert cause in line


def test_purge_accepts_an_age_beyond_the_datetime_range(valkey_url: str, queue: str) -> None:
    done = run_here(("purge", queue, "--older", "999999999d", "--json", "--url", valkey_url), "", 0)

    assert '"jobs": 0' in done.stdout


def test_malformed_compiler_setting_gives_a_one_line_error(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setenv("CC", '"cc')
    monkeypatch.setenv("XDG_CACHE_HOME", str(tmp_path))

    (line,) = run_here(("native", "build"), "", 1).stderr.splitlines()

    assert "CC must be" in line
