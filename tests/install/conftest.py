"""Distributions built from the working tree, and a machine to install them on."""

from __future__ import annotations

import subprocess
from collections.abc import Callable
from contextlib import chdir
from pathlib import Path

import pytest
from hatchling.build import build_sdist, build_wheel

from tests.install.machine import ROOT, UV, Machine
from tests.install.projects import requirements_on_our_names
from tests.support.requirements import missing


def _build(hook: Callable[[str], str], project: Path, folders: pytest.TempPathFactory) -> Path:
    folder = folders.mktemp("dist")
    with chdir(project):
        return folder / hook(str(folder))


@pytest.fixture(scope="session")
def game_wheel(tmp_path_factory: pytest.TempPathFactory) -> Path:
    return _build(build_wheel, ROOT, tmp_path_factory)


@pytest.fixture(scope="session")
def game_sdist(tmp_path_factory: pytest.TempPathFactory) -> Path:
    return _build(build_sdist, ROOT, tmp_path_factory)


@pytest.fixture(scope="session")
def emq_wheel(tmp_path_factory: pytest.TempPathFactory) -> Path:
    return _build(build_wheel, ROOT / "packaging/emq", tmp_path_factory)


@pytest.fixture(scope="session")
def emq_sdist(tmp_path_factory: pytest.TempPathFactory) -> Path:
    return _build(build_sdist, ROOT / "packaging/emq", tmp_path_factory)


@pytest.fixture(scope="session")
def registry() -> None:
    """Check that it is safe to run an installer, and skip the test when offline."""
    assert requirements_on_our_names() == []
    probe = subprocess.run(
        [UV, "pip", "compile", "--refresh", "-"], input="hiredis", capture_output=True, text=True, timeout=200
    )
    if probe.returncode:
        missing(f"a reachable package registry: {probe.stderr}")


@pytest.fixture
def machine(registry: None, short_folder: Path) -> Machine:
    return Machine(short_folder)


@pytest.fixture
def checkout(machine: Machine, game_sdist: Path) -> Path:
    """A copy of the working tree on the machine, without ignored files."""
    folder = machine.folder / "checkout"
    folder.mkdir()
    machine.run("tar", "-xmf", game_sdist, "--strip-components=1", "--exclude=PKG-INFO", "-C", folder)
    return folder
