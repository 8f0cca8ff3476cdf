"""The import path ``emq.connector``."""

from emq.connection.connector import Connector, connect

__all__ = ["Connector", "connect"]
