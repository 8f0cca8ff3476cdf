"""Backward-compatible aliases for the modules of early 0.1.0. This folder is on ``codemojex.__path__``."""
