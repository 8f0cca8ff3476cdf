"""The generated pages and the functions that render them."""

from __future__ import annotations

from tests.reference import alerts, audit, commands, log_events, metrics, settings
from tests.reference.markdown import ROOT

FOLDER = ROOT / "docs/reference"

PAGES = {
    "alerts.md": alerts.render,
    "audit.md": audit.render,
    "commands.md": commands.render,
    "log-events.md": log_events.render,
    "metrics.md": metrics.render,
    "settings.md": settings.render,
}
