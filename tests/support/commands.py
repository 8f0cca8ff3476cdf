"""Run the `codemojex` command in this process, because starting Python takes longer than most subcommands."""

from __future__ import annotations

import logging
import os
import subprocess
import sys
import traceback
from collections.abc import Iterator, Mapping, Sequence
from contextlib import ExitStack, chdir, contextmanager
from pathlib import Path
from tempfile import TemporaryFile
from typing import IO, Any
from unittest import mock

import structlog

from codemojex.cli.common import warn_once
from codemojex.cli.main import main


def run_codemojex(
    *words: str, home: Path, stdin: str | bytes | None = None, **settings: str
) -> subprocess.CompletedProcess[str]:
    """Run ``codemojex *words`` with only these settings. It cannot be called from an async test."""
    keep = {name: os.environ[name] for name in ("PATH", "HOME", "LANG") if name in os.environ}
    return run_in_folder(words, home, keep | {"CODEMOJEX_HOME": str(home)} | settings, stdin)


def run_in_folder(
    words: Sequence[str], folder: Path, environment: Mapping[str, str], stdin: str | bytes | None = None
) -> subprocess.CompletedProcess[str]:
    """Run ``codemojex *words`` in ``folder``, with exactly this environment."""
    with ExitStack() as stack:
        stdin_file, stdout, stderr = (stack.enter_context(_file()) for _ in range(3))
        stdin_file.buffer.write(stdin if isinstance(stdin, bytes) else (stdin or "").encode())
        stdin_file.seek(0)
        stack.enter_context(restoring_process_state())
        stack.enter_context(mock.patch.dict(os.environ, environment, clear=True))
        stack.enter_context(mock.patch("tempfile.tempdir", None))  # tempfile caches TMPDIR
        stack.enter_context(chdir(folder))
        streams = {"stdin": stdin_file, "stdout": stdout, "stderr": stderr}
        stack.enter_context(mock.patch.multiple(sys, argv=["codemojex", *words], **streams))
        code = _exit_code(main)
        return subprocess.CompletedProcess(words, code, _text(stdout), _text(stderr))


def _exit_code(program: Any) -> int:
    """Return a program's exit code. An unexpected exception is printed as the interpreter would."""
    try:
        program()
    except SystemExit as exit_request:
        if isinstance(exit_request.code, str):
            print(exit_request.code, file=sys.stderr)
        return exit_request.code if isinstance(exit_request.code, int) else int(exit_request.code is not None)
    except Exception:
        traceback.print_exc()
        return 1
    return 0


def _file() -> IO[str]:
    return TemporaryFile("w+", encoding="utf-8")


def _text(file: IO[str]) -> str:
    file.flush()
    file.seek(0)
    return file.read()


@contextmanager
def restoring_process_state() -> Iterator[None]:
    """Restore the process-wide state that a command changes, even after a simulated kill."""
    root, mask, interval = logging.getLogger(), os.umask(0o022), sys.getswitchinterval()
    os.umask(mask)
    handlers, level = root.handlers, root.level
    try:
        yield
    finally:
        os.umask(mask)
        sys.setswitchinterval(interval)
        root.handlers = handlers
        root.setLevel(level)
        structlog.reset_defaults()
        warn_once.cache_clear()
