"""The generated pages and the functions that render them."""

from __future__ import annotations

from tests.reference import alerts, audit, commands, metrics, settings
from tests.reference.markdown import ROOT

FOLDER = ROOT / "docs/reference"

PAGES = {
    "alerts.md": alerts.render,
    "audit.md": audit.render,
    "commands.md": commands.render,
    "metrics.md": metrics.render,
    "settings.md": settings.render,
}
