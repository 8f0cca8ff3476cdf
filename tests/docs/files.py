"""The pages and deployment files that the tests of the manual read."""

from __future__ import annotations

import re
from pathlib import Path

ROOT = Path(__file__).parents[2]
DEPLOY = ROOT / "deploy"
IMAGE = (DEPLOY / "Dockerfile").read_text("utf-8")
SETTINGS = dict(re.findall(r"\b([A-Z_]+)=(\S+)", re.findall(r"^ENV .+", IMAGE, re.MULTILINE)[0]))
PAGES = sorted([*ROOT.glob("*.md"), *(ROOT / "docs").rglob("*.md"), *(ROOT / "packaging").rglob("*.md")])
