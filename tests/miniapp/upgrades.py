"""Another version of the page, for tests of upgrades."""

from __future__ import annotations

import shutil
from pathlib import Path

from codemojex.miniapp.site import STATIC_DIR


def upgraded_page(folder: Path) -> Path:
    """Copy the page into ``folder``, and return the copy. It differs in one module, which sets ``window.upgraded``."""
    copy = shutil.copytree(STATIC_DIR, folder / "static")
    with (copy / "main.js").open("a", encoding="utf-8") as main:
        main.write("window.upgraded = true;\n")
    return copy
