"""Installing over an earlier release, or beside standalone emq, whose files overlap with the game's."""

from __future__ import annotations

import pytest

import emq
from tests.install.bytecode import copy_bytecode
from tests.install.machine import Machine
from tests.install.projects import INSTALL_SOURCES, unpack

ONE_PACKAGE, TWO_PACKAGES = "80f80da", "2272a5b"
PROJECTS = {ONE_PACKAGE: ["."], TWO_PACKAGES: ["packaging/emq", "."]}


def assert_current(machine: Machine) -> None:
    copy_bytecode(machine.venv)
    assert machine.run(machine.script("codemojex"), "--version") == f"{emq.__version__}\n"
    assert machine.run(machine.script("emq"), "--version").startswith(f"emq {emq.__version__},")


def test_the_game_and_standalone_emq_install_in_either_order(machine, game_wheel, emq_wheel):
    machine.preinstall()
    for wheels in ((game_wheel, emq_wheel), (emq_wheel, game_wheel)):
        for wheel in wheels:
            machine.pip("install", wheel)

        assert_current(machine)
        machine.pip("uninstall", "--yes", "codemojex", "emq")


@pytest.mark.parametrize("release", PROJECTS)
def test_pip_upgrades_a_release(machine, game_wheel, release):
    old = unpack(machine, release)
    machine.preinstall()
    machine.pip(*INSTALL_SOURCES, *(old / project for project in PROJECTS[release]))

    machine.pip("install", game_wheel)

    assert_current(machine)
    machine.play_to_a_win()


@pytest.mark.parametrize("release", PROJECTS)
def test_make_play_upgrades_the_environment_of_a_checkout(machine, checkout, release):
    old = unpack(machine, release)
    machine.venv = checkout / ".venv"
    machine.preinstall()
    machine.pip(*INSTALL_SOURCES, *(f"--editable={old / each}" for each in PROJECTS[release]))
    machine.run("touch", "-t", "202001010000", machine.venv / "made", machine.venv / "runs")

    machine.make(checkout, "play", "ARGS=--help")

    assert "emq" not in machine.distributions()
    assert_current(machine)


def test_the_game_explains_how_to_repair_an_overwritten_or_deleted_emq(machine, game_wheel):
    repair = "install --force-reinstall --no-deps"
    old = unpack(machine, TWO_PACKAGES) / "packaging/emq"
    machine.preinstall()
    machine.pip("install", game_wheel)

    for damage, cause in (
        ((*INSTALL_SOURCES, old), "emq 0.1.0 has overwritten"),
        (("uninstall", "--yes", "emq"), "emq package is missing"),
    ):
        machine.pip(*damage)

        (error,) = machine.run(machine.script("codemojex"), "--version", status=1).splitlines()
        assert cause in error
        assert repair in error
        machine.pip(*repair.split(), game_wheel)
        assert_current(machine)
