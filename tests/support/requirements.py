"""What happens to a test whose server, browser or other program is missing."""

from __future__ import annotations

import os
import shutil
import sys
from importlib.metadata import version
from typing import NoReturn

import pytest

needs_proc = pytest.mark.skipif(sys.platform != "linux", reason="reads Linux's /proc")


def missing(what: str) -> NoReturn:
    """Skip the test. In CI, fail it instead, so that a run cannot pass by leaving tests out."""
    __tracebackhide__ = True  # report the caller's line
    if os.environ.get("CI") == "true":
        pytest.fail(f"CI must run every test, but this machine lacks {what}", pytrace=False)
    pytest.skip(f"this machine lacks {what}")


def require_program(name: str) -> str:
    """Return the path of a program on PATH, or report it as `missing`."""
    __tracebackhide__ = True
    return shutil.which(name) or missing(name)


def require_cron_seconds() -> None:
    """Skip the test on a cronsim that has no field for seconds, which `make test-env KIND=lowest-emq` installs."""
    if tuple(map(int, version("cronsim").split(".")[:2])) < (2, 7):
        pytest.skip("a field for seconds needs cronsim 2.7")
