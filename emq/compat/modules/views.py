"""The import path ``emq.views``."""

from emq.queue.views import Ages, DeadLetter, Failure, State, Throughput

__all__ = ["Ages", "DeadLetter", "Failure", "State", "Throughput"]
