"""Write the result of each probe to the folder RECORD_TO. pytest runs this file, to provide the `game` fixture."""

import os
from pathlib import Path

import pytest

from . import button_effects, buttons, declared, defaults, django_backend, miniapp, operations, python_api


def write(name, lines):
    lines = sorted(set(lines))
    assert lines
    Path(os.environ["RECORD_TO"], f"{name}.txt").write_text("".join(f"{line}\n" for line in lines), "utf-8")


def test_record_static_interface():
    write("python", python_api.describe())
    write("python_defaults", defaults.describe_python())
    write("declared", declared.describe())
    write("flag_defaults", defaults.describe_flags())
    write("django", django_backend.describe())


async def test_record_operations(game):
    for name, lines in (await operations.describe(game)).items():
        write(name, lines)


@pytest.mark.game(**miniapp.SETUP)
async def test_record_miniapp(game):
    write("miniapp", await miniapp.describe(game))


async def test_record_buttons(game):
    write("buttons", await buttons.describe(game))


async def test_record_button_effects(game):
    write("button_effects", await button_effects.describe(game, await button_effects.discover(game)))
