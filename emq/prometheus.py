"""A Prometheus exporter for emq's metrics. Needs ``prometheus-client``."""

from __future__ import annotations

import asyncio
import contextlib
from collections.abc import AsyncIterator, Callable, Coroutine, Iterable, Iterator
from typing import Any

from prometheus_client import CollectorRegistry, ProcessCollector, start_http_server
from prometheus_client.core import CounterMetricFamily, GaugeMetricFamily
from prometheus_client.registry import Collector

from .errors import MalformedArgument
from .queue.metrics import Metric

ANSWER_WITHIN_S = 5.0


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
    loop = asyncio.get_running_loop()

    def ask() -> Iterable[Metric]:
        return asyncio.run_coroutine_threadsafe(figures(), loop).result(ANSWER_WITHIN_S)

    try:
        server, _ = start_http_server(port, host, registry(ask))
    except OSError as error:
        raise MalformedArgument(
            f"cannot listen on {host}:{port} ({error.strerror}): choose a free port"
        ) from error
    try:
        yield server.server_port
    finally:
        await asyncio.to_thread(server.shutdown)
        server.server_close()


def registry(ask: Callable[[], Iterable[Metric]]) -> CollectorRegistry:
    """Return a registry with the metrics from ``ask`` and this process's memory and CPU time."""
    made = CollectorRegistry()
    ProcessCollector(registry=made)
    made.register(_Asking(ask))
    return made


class _Asking(Collector):
    """Calls a function for the metrics at each scrape."""

    def __init__(self, ask: Callable[[], Iterable[Metric]]) -> None:
        self._ask = ask

    def collect(self) -> Iterator[CounterMetricFamily | GaugeMetricFamily]:
        """Yield one family per name, merging the samples of all queues and workers."""
        found: dict[str, CounterMetricFamily | GaugeMetricFamily] = {}
        for figure in self._ask():
            family = found.get(figure.name)
            if family is None:
                made = CounterMetricFamily if figure.kind == "counter" else GaugeMetricFamily
                family = found[figure.name] = made(figure.name, figure.help, labels=figure.labels)
            for labels, value in figure.samples.items():
                family.add_metric(labels, value)
        yield from found.values()
