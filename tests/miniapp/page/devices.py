"""The phones that the page is tested on.

Each test names one. `make screenshots` sets SCREENSHOTS to a folder: a test then runs on all that suit it, and saves
each screen that it checks.
"""

from __future__ import annotations

import os
from dataclasses import dataclass
from pathlib import Path

import pytest

from tests.local.web.tab import Scheme

SCREENSHOTS = Path(folder) if (folder := os.environ.get("SCREENSHOTS")) else None


@dataclass(frozen=True)
class Device:
    width: int
    height: int
    scheme: Scheme

    def __str__(self) -> str:
        return f"{self.width}x{self.height}-{self.scheme}"


# Most phones leave the page 650 to 750 px below Telegram's header.
LARGE_LIGHT, LARGE_DARK, SMALL_LIGHT, SMALL_DARK = DEVICES = (
    Device(390, 730, "light"),
    Device(390, 730, "dark"),
    Device(320, 568, "light"),
    Device(320, 568, "dark"),
)


def on(device: Device, *, any_size: bool = True) -> pytest.MarkDecorator:
    """Run a test on this device. When taking screenshots, run it on all of them, or on all of this size."""
    suitable = [each for each in DEVICES if any_size or each.height == device.height]
    return pytest.mark.parametrize("device", suitable if SCREENSHOTS else [device], ids=str)
