"""Hand a command over to the build that the bot's service runs.

`codemojex` is always the build that was installed last. After a rollback or a failed upgrade, that build may be broken
or need another schema.
"""

from __future__ import annotations

import contextlib
import os
import sys
from pathlib import Path

from codemojex.cli import echo
from codemojex.cli.common import command_line
from codemojex.cli.deploy import machine
from codemojex.cli.deploy.build import Build, pinned
from codemojex.cli.deploy.service import readable_units
from codemojex.cli.deploy.unit import read_builds, reads_settings_from, writes_to
from codemojex.concurrency import runtime
from codemojex.config.settings import BadSettings, read_settings
from codemojex.config.sources import settings_file


def hand_over_to_service_build() -> None:
    """Replace this process with the same command in the service's build, if the database has that build's schema."""
    python, previous, _ = read_builds(_find_unit())
    if python is None or pinned(python) == pinned(Path(sys.executable)) or not _is_trusted(python):
        return
    if (build := Build.at(python)) is None or build.revision != _database_revision():
        return
    # That build's own messages advise `codemojex deploy` after a change of settings.
    redeploy = (
        command_line("deploy", program=python.with_name("codemojex"))
        if previous
        else command_line("deploy", "--rollback")
    )
    echo(
        f"codemojex: Using the service's build, {build}.\n"
        f"codemojex: A plain `deploy` switches to {Build.current().label}. To only apply settings, run `{redeploy}`.",
        err=True,
    )
    arguments = [word.encode("utf-8", "surrogateescape") for word in sys.argv[1:]]
    os.execv(python, [bytes(python), b"-Pm", b"codemojex", *arguments])  # noqa: S606


def _find_unit() -> str:
    """Return the unit that `deploy` wrote for this settings file or, without one, for the data folder; else ""."""
    file = settings_file()
    with contextlib.suppress(BadSettings):
        for text in readable_units(machine.Machine(None)).values():
            if reads_settings_from(text, file) if file else writes_to(text, read_settings().home):
                return text
    return ""


def _is_trusted(python: Path) -> bool:
    """Return whether a build is this user's or root's. Root must not run a program that its owner can change."""
    with contextlib.suppress(OSError):
        return python.parent.stat().st_uid in (0, os.geteuid())
    return False


def _database_revision() -> str | None:
    """Return the database's revision, or None after an error, which the command itself will report."""
    from codemojex.process.connections import open_database_at
    from codemojex.store import revision
    from codemojex.store.errors import StoreError

    async def read() -> str | None:
        async with open_database_at(read_settings().store_url) as store:
            return None if revision.is_missing(store.url) else await revision.current(store)

    with contextlib.suppress(BadSettings, StoreError):
        return runtime.run(read)
    return None
