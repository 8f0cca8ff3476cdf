"""Backward-compatible aliases for modules of 0.2.0 to 0.5.0. This folder is on ``emq.worker.__path__``."""
