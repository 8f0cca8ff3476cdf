"""Runs the `emq` command in the test's process."""

from __future__ import annotations

import contextlib
import io
import json
import sys
from collections.abc import Awaitable, Callable
from dataclasses import dataclass
from typing import Any

from emq.cli.main import main

Run = Callable[..., Awaitable["CliResult"]]


@dataclass
class CliResult:
    """What a run of the command printed."""

    stdout: str
    stderr: str


class CapturedStderr(io.StringIO):
    """A stderr buffer with its own class, so that a test can patch ``isatty``."""


def run_here(arguments: tuple[str, ...], input: str | io.StringIO, code: int) -> CliResult:
    """Run the command's entry point in this process, check its exit code and return its output."""
    out, err, ended = io.StringIO(), CapturedStderr(), 0
    before = sys.argv, sys.stdin
    sys.argv, sys.stdin = ["emq", *arguments], io.StringIO(input) if isinstance(input, str) else input
    try:
        with contextlib.redirect_stdout(out), contextlib.redirect_stderr(err):
            main()
    except SystemExit as exit:
        ended = int(exit.code or 0)
    finally:
        sys.argv, sys.stdin = before
    assert ended == code, err.getvalue()
    return CliResult(out.getvalue(), err.getvalue())


def lines(done: CliResult) -> list[dict[str, Any]]:
    """Parse stdout as one JSON object per line."""
    return [json.loads(line) for line in done.stdout.splitlines()]
