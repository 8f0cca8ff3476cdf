"""The metadata of the two distributions."""

from __future__ import annotations

import subprocess
import tomllib
from itertools import chain
from pathlib import Path
from typing import Any

from packaging.requirements import Requirement
from packaging.utils import canonicalize_name

from tests.install.machine import ROOT, Machine
from tests.support.requirements import missing

GAME = tomllib.loads((ROOT / "pyproject.toml").read_text("utf-8"))["project"]
EMQ = tomllib.loads((ROOT / "packaging/emq/pyproject.toml").read_text("utf-8"))["project"]
INSTALL_SOURCES = ("install", "--no-deps", "--no-build-isolation")


def requirements(project: dict[str, Any], *extras: str) -> set[Requirement]:
    """Return the requirements of a project with some of its extras."""
    optional = (project["optional-dependencies"][extra] for extra in extras)
    return set(map(Requirement, chain(project["dependencies"], *optional)))


def requirements_on_our_names() -> list[Requirement]:
    """Return the requirements that would make an installer look up one of our names on a registry."""
    declared = chain(*(requirements(project, *project["optional-dependencies"]) for project in (GAME, EMQ)))
    return [each for each in declared if canonicalize_name(each.name) in {GAME["name"], EMQ["name"]}]


def unpack(machine: Machine, release: str) -> Path:
    """Return a folder with the sources of a release."""
    if subprocess.run(["git", "-C", ROOT, "cat-file", "-e", release], capture_output=True).returncode:
        missing(f"the Git history of {release}")
    folder, archive = machine.folder / release, machine.folder / f"{release}.tar"
    machine.run("git", "-C", ROOT, "archive", f"--prefix={release}/", f"--output={archive}", release)
    machine.run("tar", "-xf", archive)
    return folder
