"""Write the result of each probe to the folder RECORD_TO. pytest runs this file, to provide the `game` fixture."""

import os
from pathlib import Path

from . import button_effects, buttons


def write(name, lines):
    lines = sorted(set(lines))
    assert lines
    Path(os.environ["RECORD_TO"], f"{name}.txt").write_text("".join(f"{line}\n" for line in lines), "utf-8")


async def test_record_buttons(game):
    write("buttons", await buttons.describe(game))


async def test_record_button_effects(game):
    write("button_effects", await button_effects.describe(game, await button_effects.discover(game)))
