"""The README's picture of the Mini App: screens from the tests, side by side."""

from __future__ import annotations

import os
import subprocess
import sys
import tempfile
from pathlib import Path

from PIL import Image, ImageDraw

from tests.miniapp.page.devices import LARGE_DARK, LARGE_LIGHT

# Part of a test's name, its device, and one of the screens that it checks.
_SCREENS = (
    ("follows_the_marks", LARGE_LIGHT, "marks-1-contradicted"),
    ("follows_the_marks", LARGE_DARK, "marks-2-fits"),
    ("follows_the_marks", LARGE_LIGHT, "marks-3-won"),
    ("three_friends", LARGE_DARK, "room-3-race"),
)
_WIDTH, _HEIGHT, _GAP, _RADIUS = 468, 876, 28, 30


def take(path: Path) -> None:
    """Run the tests that show the screens, and save the picture."""
    picture = Image.new("RGBA", (len(_SCREENS) * (_WIDTH + _GAP) - _GAP, _HEIGHT))
    tests = " or ".join(f"({test} and {device})" for test, device, _ in _SCREENS)
    with tempfile.TemporaryDirectory() as folder:
        command = [sys.executable, "-m", "pytest", "-q", Path(__file__).parent, "-k", tests]
        subprocess.run(command, env=os.environ | {"SCREENSHOTS": folder}, check=True)
        for index, (_, device, screen) in enumerate(_SCREENS):
            with Image.open(Path(folder, str(device), f"{screen}.png")) as shot:
                picture.paste(_framed(shot), (index * (_WIDTH + _GAP), 0))
    picture.save(path, quality=85)


def _framed(shot: Image.Image) -> Image.Image:
    """Scale a screenshot down, with round corners and an outline that shows on any background."""
    box = (0, 0, shot.width - 1, shot.height - 1)
    framed, mask = shot.convert("RGBA"), Image.new("L", shot.size)
    ImageDraw.Draw(framed).rounded_rectangle(box, _RADIUS, outline="#8a949e", width=3)
    ImageDraw.Draw(mask).rounded_rectangle(box, _RADIUS, fill=255)
    framed.putalpha(mask)
    return framed.resize((_WIDTH, _HEIGHT), Image.Resampling.LANCZOS)
