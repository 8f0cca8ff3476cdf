"""Backward-compatible aliases for the modules of early 0.1.0.

This folder is on ``emq.__path__``, so its ``jobs.py``, for example, can be imported as ``emq.jobs``.
"""
