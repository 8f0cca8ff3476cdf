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
    """

    target: Build
    fallback: Build | None = None
    previous: Path | None = None
    is_rollback: bool = False


def plan_switch(unit_text: str, state: UnitState) -> Switch:
    """Return the switch to the build that is running this command."""
    target, (working, previous) = Build.current(), _working_and_previous(unit_text, state)
    if working is None or pinned(working) == target.python:
        return Switch(target, previous=previous)
    fallback = Build.at(working)
    return Switch(target, fallback, fallback.python if fallback else None)


def plan_rollback(unit_text: str, state: UnitState, database_revision: str | None) -> Switch:
    """Return the switch to the previous build, or the rest of a switch back that was not completed.

    Raises:
        CommandError: there is no earlier build.
    """
    working_python, previous = _working_and_previous(unit_text, state)
    working = Build.at(working_python) if working_python else None
    is_another_build = working is not None and working.python != Build.current().python
    if working and is_another_build and (previous is None or working.revision < (database_revision or "")):
        return Switch(working, previous=previous, is_rollback=True)
    if previous is None or (target := Build.at(previous)) is None:
        cause = f"{previous} cannot run codemojex" if previous else "the service has no earlier build"
        raise CommandError(f"Cannot roll back: {cause}. See docs/operating/upgrade.md for other ways.")
    return Switch(target, working, is_rollback=True)


def _working_and_previous(unit_text: str, state: UnitState) -> tuple[Path | None, Path | None]:
    """Return the interpreters of the last build with which the service started, and of the one before it."""
    builds = read_builds(unit_text)
    if builds.is_on_trial and not (state.is_ready and state.program == builds.deployed):
        return builds.previous, None  # `deploy` was killed, and the build has not started
    return builds.deployed, builds.previous
