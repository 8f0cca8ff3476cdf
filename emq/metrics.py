"""Metrics of queues and workers, for any monitoring system."""

from .monitoring.metrics import Metric, MetricKind, of_queue, of_worker

__all__ = ["Metric", "MetricKind", "of_queue", "of_worker"]
