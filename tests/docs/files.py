"""The pages and deployment files that the tests of the manual read."""

from __future__ import annotations

import re
from pathlib import Path

import pytest

yaml = pytest.importorskip("yaml")
DEPLOY = Path(__file__).parents[2] / "deploy"
IMAGE = (DEPLOY / "Dockerfile").read_text("utf-8")
SETTINGS = dict(re.findall(r"\b([A-Z_]+)=(\S+)", re.findall(r"^ENV .+", IMAGE, re.MULTILINE)[0]))
ROOT = Path(__file__).parents[2]
PAGES = sorted([*ROOT.glob("*.md"), *(ROOT / "docs").rglob("*.md"), *(ROOT / "packaging").rglob("*.md")])
