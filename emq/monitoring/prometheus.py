"""A Prometheus exporter for emq's metrics. Needs ``prometheus-client``."""

from __future__ import annotations

import asyncio
import contextlib
import gzip
import logging
import re
from collections.abc import AsyncIterator, Callable, Coroutine, Iterable, Iterator
from http import HTTPStatus
from typing import Any

from prometheus_client import CollectorRegistry, ProcessCollector
from prometheus_client.core import CounterMetricFamily, GaugeMetricFamily
from prometheus_client.exposition import choose_encoder, gzip_accepted
from prometheus_client.registry import Collector

from ..http import server
from ..http.budget import Budget, Refusal
from .metrics import Metric

SCRAPE_TIMEOUT_S = 5.0
MAX_CONNECTIONS = 32

_MAX_ACCEPT_CHARS = 1_000
_INVALID_VERSION = re.compile(r"version=(?![0-9]+(\.[0-9]+)*\s*([;,]|$))")

log: logging.Logger = logging.getLogger("emq.prometheus")


@contextlib.asynccontextmanager
async def serving(
    port: int, figures: Callable[[], Coroutine[Any, Any, Iterable[Metric]]], *, host: str = "127.0.0.1"
) -> AsyncIterator[int]:
    """Serve Prometheus metrics on ``port`` for the duration of the ``async with`` block.

    Args:
        port: 0 picks a free port. The context manager yields the port in use.
        figures: returns the metrics. It runs on this event loop at each scrape, so a blocked loop fails the scrape.
        host: the address to listen on; ``0.0.0.0`` means all interfaces.

    Raises:
        MalformedArgument: the address is in use or unavailable.
    """

    async def handle(exchange: server.Exchange) -> None:
        try:
            async with asyncio.timeout(SCRAPE_TIMEOUT_S):
                metrics = list(await figures())
        except Exception as error:
            log.warning("cannot collect metrics: %r", error, extra={"event_key": "emq.metrics.scrape_failed"})
            raise Refusal(HTTPStatus.INTERNAL_SERVER_ERROR, "cannot collect metrics; see the log") from error
        await answer_scrape(exchange, metrics)

    async with server.serving(handle, host, port, Budget(MAX_CONNECTIONS), {}) as bound_port:
        yield bound_port


async def answer_scrape(exchange: server.Exchange, metrics: Iterable[Metric]) -> None:
    """Send these metrics and the process's own, in the format and with the compression that the request accepts."""
    if exchange.method != "GET":
        await exchange.send(HTTPStatus.METHOD_NOT_ALLOWED, b"", {"Allow": "GET"})
        return
    encode, content_type = choose_encoder(sanitize_accept_header(exchange.headers.get("accept", "")))
    body, headers = encode(registry(lambda: metrics)), {"Content-Type": content_type}
    if gzip_accepted(exchange.headers.get("accept-encoding", "")):
        body, headers["Content-Encoding"] = gzip.compress(body), "gzip"
    await exchange.send(HTTPStatus.OK, body, headers)


def sanitize_accept_header(header: str) -> str:
    """Return an ``Accept`` header if prometheus-client can choose a format from it; otherwise an empty one.

    The library raises an error for a version that is not a number, and copies the version into the response's headers.
    """
    is_usable = len(header) <= _MAX_ACCEPT_CHARS and not _INVALID_VERSION.search(header)
    return header if is_usable else ""


def registry(ask: Callable[[], Iterable[Metric]]) -> CollectorRegistry:
    """Return a registry with the metrics from ``ask`` and this process's memory and CPU time."""
    collector_registry = CollectorRegistry()
    ProcessCollector(registry=collector_registry)
    collector_registry.register(_CallbackCollector(ask))
    return collector_registry


class _CallbackCollector(Collector):
    """A collector that calls a function for the metrics at each scrape."""

    def __init__(self, collect: Callable[[], Iterable[Metric]]) -> None:
        self._collect = collect

    def collect(self) -> Iterator[CounterMetricFamily | GaugeMetricFamily]:
        """Yield one family per name, merging the samples of all queues and workers."""
        families: dict[str, CounterMetricFamily | GaugeMetricFamily] = {}
        for metric in self._collect():
            family = families.get(metric.name)
            if family is None:
                family_class = CounterMetricFamily if metric.kind == "counter" else GaugeMetricFamily
                family = families[metric.name] = family_class(metric.name, metric.help, labels=metric.labels)
            for labels, value in metric.samples.items():
                family.add_metric(labels, value)
        yield from families.values()
