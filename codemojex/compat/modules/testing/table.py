"""Backward-compatible alias that keeps ``codemojex.testing.table`` importable."""

from codemojex.compat.fields import with_keyword_only
from codemojex.testing import setup
from codemojex.testing.setup import SECRET, Servers
from codemojex.testing.setup import running_game as dealt

__all__ = ["SECRET", "Servers", "Setup", "dealt"]

Setup = with_keyword_only(setup.Setup, "usual")
