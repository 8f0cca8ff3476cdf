"""A backward-compatible alias that keeps imports from ``emq.connector`` working."""

from emq.connection.connector import Connector, connect

__all__ = ["Connector", "connect"]
