"""Choose the build that the service will run, and the one that it returns to if that does not start."""

from __future__ import annotations

from dataclasses import dataclass
from pathlib import Path

from codemojex.cli.deploy.build import Build, pinned
from codemojex.cli.deploy.machine import UnitState
from codemojex.cli.deploy.unit import read_builds
from codemojex.config.errors import CommandError


@dataclass(frozen=True, slots=True)
class Switch:
    """The builds that a deployment involves.

    Attributes:
        fallback: the last build with which the service started, if that is not ``target`` and still exists.
        previous: the interpreter that a later rollback returns to.
        stays: this is a rollback to the build that the service runs already.
    """

    target: Build
    fallback: Build | None = None
    previous: Path | None = None
    is_rollback: bool = False
    stays: bool = False


def plan_switch(unit_text: str, state: UnitState) -> Switch:
    """Return the switch to the build that is running this command."""
    target, (working, previous) = Build.current(), _working_and_previous(unit_text, state)
    if working is None or pinned(working) == target.python:
        return Switch(target, previous=previous)
    fallback = Build.at(working)
    return Switch(target, fallback, fallback.python if fallback else None)


def plan_rollback(
    unit_text: str, state: UnitState, database_revision: str | None, folder: Path | None
) -> Switch:
    """Return the switch to the build in ``folder``, or else to the previous build.

    A repeated rollback goes no further back, because it also completes an interrupted one and applies settings.

    Raises:
        CommandError: there is no such build, or it needs a newer schema.
    """
    working_python, previous = _working_and_previous(unit_text, state)
    working = Build.at(working_python) if working_python else None
    is_another_build = working is not None and working.python != Build.current().python
    if folder:
        target = _require_build(folder / "bin/python")
    elif working and is_another_build and (previous is None or working.revision < (database_revision or "")):
        target = working
    else:
        target = _require_build(previous)
    if database_revision and database_revision < target.revision:
        raise CommandError(
            f"Cannot roll back to {target}: it needs revision {target.revision}, but the database is at "
            f"{database_revision}. To upgrade to it, run its own `deploy`."
        )
    running = state.program or read_builds(unit_text).deployed
    fallback = working if working and working.folder != target.folder else None
    stays = running is not None and pinned(running).parent == target.python.parent
    return Switch(target, fallback, is_rollback=True, stays=stays)


def _require_build(python: Path | None) -> Build:
    if python is None or (build := Build.at(python)) is None:
        cause = f"{python} cannot run codemojex" if python else "the service has no earlier build"
        raise CommandError(f"Cannot roll back: {cause}. See docs/reference/operations.md for other ways.")
    return build


def _working_and_previous(unit_text: str, state: UnitState) -> tuple[Path | None, Path | None]:
    """Return the interpreters of the last build with which the service started, and of the one before it."""
    builds = read_builds(unit_text)
    if builds.is_on_trial and not (state.is_ready and state.program == builds.deployed):
        return builds.previous, None  # `deploy` was killed, and the build has not started
    return builds.deployed, builds.previous
