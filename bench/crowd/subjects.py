"""Start the system for one run: a version of the bot, on a new database."""

from __future__ import annotations

import contextlib
import dataclasses
import gc
import shlex
import sys
from collections.abc import AsyncIterator
from pathlib import Path

from sqlalchemy import make_url

from bench.databases import POSTGRES, SQLITE, empty_database
from bench.distant.measuring import ROUND_TRIP_MS
from bench.records import ROOT
from codemojex.swarm.options import SwarmOptions
from codemojex.swarm.system import System, start
from tests.support.relay import distant
from tests.support.releases import Release, prepare

CURRENT = "This version"
FAR = f"{POSTGRES} {ROUND_TRIP_MS} ms away"
DATABASES = {"sqlite": SQLITE, "far": FAR, "postgres": POSTGRES}
"""The name of each database, by its key on the command line."""

_UNPACKED = ROOT / "build/previous-release"


@dataclasses.dataclass(frozen=True, slots=True)
class Subject:
    """What one run measures.

    Attributes:
        version: `CURRENT` for the working tree, or else a commit.
    """

    version: str
    database: str

    @property
    def source(self) -> Path:
        """The folder with this version's code."""
        return ROOT if self.version == CURRENT else _UNPACKED / self.version

    @contextlib.asynccontextmanager
    async def running(self, options: SwarmOptions) -> AsyncIterator[tuple[SwarmOptions, System]]:
        """Start every role in one process, as `codemojex up` does. Yield the options used, and the system."""
        gc.collect()  # the last run's garbage would otherwise be frozen
        with contextlib.ExitStack() as stack:
            url = stack.enter_context(empty_database(SQLITE if self.database == SQLITE else POSTGRES))
            if self.database == FAR:
                relay = make_url(stack.enter_context(distant(url, ROUND_TRIP_MS)))
                url = make_url(url).set(host=relay.host, port=relay.port).render_as_string(False)
            python = None if self.version == CURRENT else interpreter(self.version)
            options = dataclasses.replace(options, database=url, python=python, workers=0)
            async with start(options) as system:
                await system.until(
                    lambda: all(member.runs() for member in system.members), "the bot did not start in time"
                )
                yield options, system


def interpreter(commit: str) -> str:
    """Unpack a commit under build/, and return a program that runs this Python with that commit's code."""
    prepare(release := Release(commit, "", _UNPACKED / commit))
    program = ROOT / "build" / f"python-{commit}"
    if not program.exists():
        source, python = shlex.quote(str(release.root)), shlex.quote(sys.executable)
        program.write_text(f'#!/bin/sh\nPYTHONPATH={source} exec {python} "$@"\n', "utf-8")
        program.chmod(0o755)
    return str(program)
