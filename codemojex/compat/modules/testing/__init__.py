"""Backward-compatible aliases for modules of early 0.1.0. This folder is on ``codemojex.testing.__path__``."""
