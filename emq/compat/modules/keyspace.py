"""The import path ``emq.keyspace``."""

from emq.keys import Keyspace, slot

__all__ = ["Keyspace", "slot"]
