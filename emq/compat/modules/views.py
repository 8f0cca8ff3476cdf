"""A backward-compatible alias that keeps imports from ``emq.views`` working."""

from emq.queue.views import Ages, DeadLetter, Failure, State, Throughput

__all__ = ["Ages", "DeadLetter", "Failure", "State", "Throughput"]
