"""Third-party scripts that the tests load into the page. `.ci/js` pins them, and `make test-all` installs them."""

from __future__ import annotations

from functools import cache
from pathlib import Path

from tests.support.requirements import missing

_MODULES = Path(__file__).parents[3] / ".ci/js/node_modules"
AXE = "axe-core/axe.min.js"
TELEGRAM = "@twa-dev/sdk/dist/telegram-web-apps.js"


@cache
def source(script: str) -> str:
    """Return the text of a script."""
    if not (_MODULES / script).exists():
        missing(f"{script}; install Node.js, then run `make lint-js`")
    return (_MODULES / script).read_text("utf-8")
