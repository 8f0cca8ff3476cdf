"""Write the result of each probe to the folder RECORD_TO. pytest runs this file, to provide the `game` fixture."""

import os
from pathlib import Path

from . import buttons, declared, python_api, running


def write(name, lines):
    assert lines
    Path(os.environ["RECORD_TO"], name).write_text(
        "".join(f"{line}\n" for line in sorted(set(lines))), "utf-8"
    )


def test_record_static_interface():
    write("python.txt", list(python_api.describe()))
    write("declared.txt", list(declared.describe()))


async def test_record_running_interface(game):
    write("running.txt", await running.describe(game))


async def test_record_buttons(game):
    write("buttons.txt", await buttons.describe(game))
