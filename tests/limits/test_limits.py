"""docs/reference/limits.md matches the code, and each limit holds under a memory cap."""

from __future__ import annotations

import re
import subprocess
import sys
from pathlib import Path
from pkgutil import resolve_name

import pytest

from codemojex.net.open_files import FileShares
from emq import prometheus
from emq.console import server as console
from tests.limits.constants import ROWS
from tests.support.servers import Kind, ServerProcess

ROOT = Path(__file__).parents[2]
SIZES, LISTENERS, *_ = (ROOT / "docs/reference/limits.md").read_text("utf-8").split("\n## ")
UNITS = {"": 1, "bytes": 1, "characters": 1, "days": 1, "KiB": 2**10, "MiB": 2**20}
DOCUMENTED = {
    subject: int(number.replace(",", "")) * UNITS[unit]
    for subject, number, unit in re.findall(r"^\| ([^|]+) \| ([\d,]+) ?(\w*) \|", SIZES, re.MULTILINE)
}


def test_table_matches_the_constants() -> None:
    rows = re.findall(r"^\| (?!\*\*|Input \|)", SIZES, re.MULTILINE)

    assert len(DOCUMENTED) == len(rows)
    assert {subject: resolve_name(constant) for constant, subject in ROWS.items()} == DOCUMENTED


def test_connection_table_matches_the_code() -> None:
    rows = re.findall(r"^\|[^|]+\| ([\d,]+) \| (\d+) \| (\d+) \|", LISTENERS, re.MULTILINE)

    for column, files in zip(zip(*rows, strict=True), (2**20, 1_024, 256), strict=True):
        shares = FileShares.of(files)
        limits = (
            shares.miniapp,
            shares.webhook,
            shares.ops,
            console.MAX_CONNECTIONS,
            prometheus.MAX_CONNECTIONS,
        )
        assert column == tuple(f"{limit:,}" for limit in limits)


@pytest.mark.skipif(sys.platform != "linux", reason="only Linux applies RLIMIT_DATA to all allocations")
def test_every_limit_holds_under_a_memory_cap(short_folder: Path) -> None:
    server = ServerProcess(Kind.VALKEY, short_folder).start()
    try:
        command = [sys.executable, "-m", "tests.limits", server.url]
        run = subprocess.run(command, cwd=ROOT, capture_output=True, text=True, timeout=300, check=False)
    finally:
        server.stop()

    print(run.stdout)  # `pytest -s` shows how long each probe took
    assert run.returncode == 0, run.stderr[-5_000:]
    assert {line.split()[0] for line in run.stdout.splitlines()} == set(ROWS)
