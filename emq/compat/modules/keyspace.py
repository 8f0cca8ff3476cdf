"""A backward-compatible alias that keeps imports from ``emq.keyspace`` working."""

from emq.keys import Keyspace, slot

__all__ = ["Keyspace", "slot"]
