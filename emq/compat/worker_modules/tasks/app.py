"""A backward-compatible alias that keeps imports from ``emq.worker.tasks.app`` working."""

from emq.app import App, AppTask

__all__ = ["App", "AppTask"]
