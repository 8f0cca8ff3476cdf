"""A Prometheus exporter for emq's metrics. Needs ``prometheus-client``."""

from .monitoring.prometheus import (
    MAX_CONNECTIONS,
    SCRAPE_TIMEOUT_S,
    registry,
    sanitize_accept_header,
    serving,
)

__all__ = ["MAX_CONNECTIONS", "SCRAPE_TIMEOUT_S", "registry", "sanitize_accept_header", "serving"]
