"""Which Python the Makefile chooses, and when it rebuilds the environment."""

from __future__ import annotations

import shutil
import sys

import pytest

from tests.install.machine import ROOT, Machine

# This Python under another version number. Its environment consists of a link to it.
FAKE_PYTHON = """#!/bin/sh
case "$1 $2" in
"-m venv") test "$3" != --clear || rm -rf .venv; mkdir -p .venv/bin; ln -s "$0" .venv/bin/python ;;
-c*) code=$2; shift 2
  exec "{python}" -Sc "import ensurepip, sys, venv; sys.version = sys.version_info = (3, {minor}); $code" "$@" ;;
packaging/*) echo "3.{minor} $INSTALL_GOALS" >> installations ;;
esac
"""


@pytest.fixture
def machine(tmp_path) -> Machine:
    """A checkout, and a PATH without Python."""
    machine = Machine(tmp_path)
    machine.environ = {"PATH": str(tmp_path)}
    for name in ("Makefile", "pyproject.toml", "requirements.txt"):
        shutil.copy2(ROOT / name, tmp_path)
    for name in ("make", "sed", "getconf", "touch", "rm", "mkdir", "ln", "echo"):
        (tmp_path / name).symlink_to(shutil.which(name))
    return machine


def add_pythons(machine: Machine, minors: dict[str, int]) -> None:
    for name, minor in minors.items():
        (machine.folder / name).write_text(FAKE_PYTHON.format(python=sys.executable, minor=minor))
        (machine.folder / name).chmod(0o755)


def installations(machine: Machine) -> list[str]:
    return (machine.folder / "installations").read_text().splitlines()


@pytest.mark.parametrize(
    ("minors", "chosen"),
    [
        ({"python3": 99, "python3.15": 15}, "3.15"),
        ({"python3": 9, "python3.14": 14}, "3.14"),
        ({"python3": 14, "python3.12": 12}, "3.14"),
        ({"python3": 99}, "3.99"),
    ],
)
def test_make_prefers_a_supported_python(machine, minors, chosen):
    add_pythons(machine, minors)

    machine.run("make", "install", "PREFIX=here")

    assert installations(machine) == [f"{chosen} install PREFIX='here'"]


def test_the_environment_is_rebuilt_only_when_python_names_another_interpreter(machine):
    add_pythons(machine, {"python3": 15, "python3.14": 14})

    for arguments in ([], ["PYTHON=python3"], ["PYTHON=python3.14"], ["PYTHON=python3.14"], []):
        machine.run("make", "tour", *arguments)

    assert installations(machine) == ["3.15 tour", "3.14 tour"]


def test_an_empty_python_is_treated_as_unset(machine):
    add_pythons(machine, {"python3": 15, "python3.14": 14})

    for python in ("", "python3.14", ""):
        machine.run("make", "tour", f"PYTHON={python}")

    assert installations(machine) == ["3.15 tour", "3.14 tour"]


def test_the_environment_is_rebuilt_when_its_interpreter_is_gone(machine):
    add_pythons(machine, {"python3.14": 14, "python3.15": 15})
    machine.run("make", "tour")
    (machine.folder / "python3.14").unlink()

    machine.run("make", "tour")

    assert installations(machine) == ["3.14 tour", "3.15 tour"]


@pytest.mark.parametrize("python", ["python3.10", "misspelt"])
def test_an_unusable_python_is_refused_and_the_environment_is_kept(machine, python):
    add_pythons(machine, {"python3": 15, "python3.10": 10})
    machine.run("make", "tour")

    error = machine.run("make", "tour", f"PYTHON={python}", status=2)

    assert error.startswith(f"{python} must be Python 3.11 or later")
    machine.run("make", "tour")
    assert installations(machine) == ["3.15 tour"]
