"""`make install` adds a build, and changes nothing that a unit or a process uses."""

from __future__ import annotations

import subprocess
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

import pytest

import emq
from codemojex.cli.deploy.build import Build
from tests.install.machine import FIRST_BUILD, UV, Machine
from tests.install.projects import INSTALL_SOURCES, unpack
from tests.support.releases import PREVIOUS_COMMIT, PREVIOUS_VERSION


@pytest.fixture
def prefix(machine: Machine) -> Path:
    """A prefix whose only build has the dependencies, and a home folder for user units."""
    machine.preinstall_build()
    machine.environ["HOME"] = str(machine.folder)
    (machine.folder / ".config/systemd/user").mkdir(parents=True)
    return machine.folder


def install(machine: Machine, checkout: Path) -> Path:
    """Run `make install`, and return the new build."""
    machine.make(checkout, "install", f"PREFIX={machine.folder}")
    return (machine.folder / "bin/codemojex").resolve().parents[1]


def packages(environment: Path) -> dict[Path, bytes]:
    return {file: file.read_bytes() for file in environment.glob("lib/**/*.py")}


@contextmanager
def running(python: Path) -> Iterator[None]:
    with subprocess.Popen(
        [python, "-c", "print(flush=True); input()"], stdin=subprocess.PIPE, stdout=subprocess.PIPE
    ) as process:
        process.stdout.readline()
        yield
        process.communicate(b"\n")


def test_the_previous_release_is_untouched_while_the_commands_are_upgraded(machine, checkout, prefix):
    original = machine.venv = prefix / FIRST_BUILD
    machine.pip(*INSTALL_SOURCES, unpack(machine, PREVIOUS_COMMIT))
    before = packages(original)

    install(machine, checkout)

    assert packages(original) == before
    assert machine.run(original / "bin/codemojex", "--version") == f"{PREVIOUS_VERSION}\n"
    for command in (prefix / "bin/codemojex", prefix / "lib/codemojex/bin/codemojex"):
        assert machine.run(command, "--version") == f"{emq.__version__}\n"


def test_a_folder_in_the_place_of_the_link_is_refused_and_left_alone(machine, checkout):
    folder = machine.folder / "lib/codemojex"
    folder.mkdir(parents=True)

    output = machine.run("make", "-C", checkout, "install", f"PREFIX={machine.folder}", status=2)

    assert f"{folder} must be a link" in output
    assert list(folder.parent.iterdir()) == [folder]


def test_only_unused_builds_are_removed(machine, checkout, prefix):
    of_unit, of_process = install(machine, checkout), install(machine, checkout)
    (prefix / ".config/systemd/user/bot.service").write_text(
        f"ExecStart=%h/lib/{of_unit.name}/bin/codemojex up\n"
    )
    partial, foreign = prefix / "lib/codemojex-0.5.0-20260101T000000.000", prefix / "lib/codemojex-plugins"
    partial.mkdir()
    foreign.mkdir()

    with running(of_process / "bin/python"):
        unused, previous, newest = (install(machine, checkout) for _ in range(3))

    assert not unused.exists()
    assert set((prefix / "lib").iterdir()) == {machine.venv, of_unit, of_process, previous, newest, foreign}


def test_the_link_stays_while_a_process_imports_through_it(machine, checkout, prefix):
    first = install(machine, checkout)

    with running(machine.venv / "bin/python"):
        second = install(machine, checkout)

    assert machine.venv.resolve() == first != second


def test_each_build_knows_its_commit(machine, checkout, prefix):
    git = ("git", "-C", checkout, "-c", "user.name=Test", "-c", "user.email=test@example.org")
    for words in (("init",), ("add", "README.md"), ("commit", "-m", "First")):
        machine.run(*git, *words)
    commit = machine.run(*git, "rev-parse", "--short", "HEAD").strip()

    clean = install(machine, checkout)
    (checkout / "README.md").write_text("Changed")
    changed = Build.at(install(machine, checkout) / "bin/python")

    assert changed.commit == f"{commit}-dirty"
    assert [(each.folder, each.commit) for each in changed.earlier_builds()] == [(clean, commit)]


def test_a_build_that_fails_changes_nothing(machine, checkout, prefix):
    build = install(machine, checkout)
    before = packages(build)
    (checkout / "codemojex/__main__.py").write_text("raise RuntimeError")
    make = ("make", "-C", checkout, "install", f"PREFIX={prefix}")

    assert "Nothing was changed" in machine.run(*make, status=2)
    assert "not sentri" in machine.run(*make, "EXTRAS=cron,sentri", status=2)

    assert set((prefix / "lib").iterdir()) == {machine.venv, prefix / FIRST_BUILD, build}
    assert packages(build) == before
    assert machine.run(prefix / "bin/codemojex", "--version") == f"{emq.__version__}\n"


def test_extras_and_other_packages_are_carried_over(machine, checkout, prefix):
    machine.run(UV, "pip", "install", "--python", machine.venv, "--no-deps", "iniconfig")
    del machine.environ["PIP_NO_INDEX"]
    machine.make(checkout, "install", f"PREFIX={prefix}", "EXTRAS=sentry")

    build = install(machine, checkout)

    assert machine.distributions() >= {"sentry_sdk", "iniconfig"}
    assert str(build) in machine.run(machine.script("pip"), "--version")


def test_extras_are_installed_again_for_another_version_of_python(machine, checkout, prefix):
    machine.run(UV, "pip", "install", "--python", machine.venv, "cronsim")
    next(machine.venv.glob("lib/python3*")).rename(machine.venv / "lib/python3.0")
    del machine.environ["PIP_NO_INDEX"]

    install(machine, checkout)

    assert "cronsim" in machine.distributions()
    machine.play_to_a_win()
