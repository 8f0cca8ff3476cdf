"""The import path ``codemojex.testing.logs``."""

from codemojex.testing.leaks import Log, kept_log

__all__ = ["Log", "kept_log"]
