"""A backward-compatible alias that keeps imports from ``emq.queue.metrics`` working."""

from ..monitoring.metrics import Metric, MetricKind, fleet_metrics, of_queue, of_worker

__all__ = ["Metric", "MetricKind", "fleet_metrics", "of_queue", "of_worker"]
