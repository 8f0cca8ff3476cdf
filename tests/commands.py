"""Run the `codemojex` command in this process, because starting Python takes longer than most subcommands."""

from __future__ import annotations

import logging
import os
import subprocess
import sys
import traceback
from collections.abc import Iterator
from contextlib import ExitStack, chdir, contextmanager
from pathlib import Path
from tempfile import TemporaryFile
from typing import IO, Any
from unittest import mock

import structlog

from codemojex.cli.common import warn_once
from codemojex.cli.main import main


def codemojex_here(
    *words: str, home: Path, stdin: str | None = None, **settings: str
) -> subprocess.CompletedProcess[str]:
    """Run ``codemojex *words`` with only these settings. It cannot be called from an async test."""
    keep = {name: os.environ[name] for name in ("PATH", "HOME", "LANG") if name in os.environ}
    with ExitStack() as stack:
        given, said, wrong = (stack.enter_context(_file()) for _ in range(3))
        given.write(stdin or "")
        given.seek(0)
        stack.enter_context(_process_as_it_was())
        stack.enter_context(
            mock.patch.dict(os.environ, keep | {"CODEMOJEX_HOME": str(home)} | settings, clear=True)
        )
        stack.enter_context(mock.patch("tempfile.tempdir", None))  # tempfile caches TMPDIR
        stack.enter_context(chdir(home))
        streams = {"stdin": given, "stdout": said, "stderr": wrong}
        stack.enter_context(mock.patch.multiple(sys, argv=["codemojex", *words], **streams))
        code = _code(main)
        return subprocess.CompletedProcess(words, code, _text(said), _text(wrong))


def _code(program: Any) -> int:
    """Return a program's exit code. An unexpected exception is printed as the interpreter would."""
    try:
        program()
    except SystemExit as left:
        if isinstance(left.code, str):
            print(left.code, file=sys.stderr)
        return left.code if isinstance(left.code, int) else int(left.code is not None)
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
def _process_as_it_was() -> Iterator[None]:
    """Restore the process-wide state that a command changes."""
    root, mask, interval = logging.getLogger(), os.umask(0o022), sys.getswitchinterval()
    os.umask(mask)
    handlers, level = root.handlers, root.level
    yield
    os.umask(mask)
    sys.setswitchinterval(interval)
    root.handlers, root.level = handlers, level
    structlog.reset_defaults()
    warn_once.cache_clear()
