"""The Prometheus metrics endpoint."""

from __future__ import annotations

import asyncio
from collections.abc import Iterable
from urllib.request import urlopen

import aiohttp
import pytest
from prometheus_client.parser import text_string_to_metric_families

import emq
from emq import metrics
from emq.errors import MalformedArgument
from emq.monitoring import prometheus
from emq.monitoring.metrics import Metric
from emq.monitoring.stats import WorkerStats
from tests.support.requirements import needs_proc


def scrape(port: int) -> dict[str, dict[frozenset[str], float]]:
    """Scrape the endpoint and return its samples by metric name and label values."""
    with urlopen(f"http://127.0.0.1:{port}/metrics") as answer:
        families = text_string_to_metric_families(answer.read().decode())
        return {
            family.name: {frozenset(sample.labels.values()): sample.value for sample in family.samples}
            for family in families
        }


async def test_endpoint_serves_current_queue_and_worker_metrics(
    conn: emq.Connector, jobs: emq.Queue, queue: str
) -> None:
    other = f"{queue}.other"

    async def collect() -> Iterable[Metric]:
        queue_metrics = [
            *await metrics.of_queue(conn.queue(queue)),
            *await metrics.of_queue(conn.queue(other)),
        ]
        return [*queue_metrics, *metrics.of_worker(queue, WorkerStats(completed=3))]

    async with prometheus.serving(0, collect) as port:
        before = await asyncio.to_thread(scrape, port)
        await jobs.enqueue(emq.mint("JOB"), "")
        after = await asyncio.to_thread(scrape, port)

    assert before["emq_jobs"][frozenset([queue, "pending"])] == 0
    assert after["emq_jobs"][frozenset([queue, "pending"])] == 1
    assert after["emq_jobs"][frozenset([other, "pending"])] == 0
    assert after["emq_worker_jobs"][frozenset([queue, "completed"])] == 3


@needs_proc
async def test_endpoint_serves_the_process_metrics() -> None:
    async def collect() -> Iterable[Metric]:
        return []

    async with prometheus.serving(0, collect) as port:
        samples = await asyncio.to_thread(scrape, port)

    assert samples["process_resident_memory_bytes"][frozenset()] > 0


async def test_port_in_use_raises_a_clear_error() -> None:
    async def collect() -> Iterable[Metric]:
        return []

    async with prometheus.serving(0, collect) as port:
        with pytest.raises(MalformedArgument, match=f"cannot listen on 127.0.0.1:{port}"):
            async with prometheus.serving(port, collect):
                pass


async def test_scrape_chooses_the_format_and_the_compression() -> None:
    async def collect() -> Iterable[Metric]:
        return metrics.of_worker("mail", WorkerStats(completed=3))

    headers = {"Accept": "application/openmetrics-text", "Accept-Encoding": "gzip"}
    async with (
        prometheus.serving(0, collect) as port,
        aiohttp.ClientSession(f"http://127.0.0.1:{port}") as http,
    ):
        async with http.get("/metrics", headers=headers) as response:
            lines = (await response.text()).splitlines()
        async with http.post("/metrics") as refusal:
            assert refusal.status == 405

    assert (response.content_type, response.headers["Content-Encoding"]) == tuple(headers.values())
    assert "# TYPE emq_worker_jobs counter" in lines
    assert lines[-1] == "# EOF"
