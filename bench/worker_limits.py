"""Measures two limits of a real emq worker: ``python -m bench.worker_limits isolation`` or ``memory``."""

from __future__ import annotations

import argparse
import asyncio
import contextlib
import resource
import sys
import time
from collections.abc import AsyncIterator

import emq
from emq.testing import queue_server

_SUSPECTS = 8
_SUSPECT_S = 6
_LEASE_MS = 2_000
_POLL_INTERVAL_S = 0.02
_TIMEOUT_S = 300


async def _handle(job: emq.HeldJob) -> emq.Result | None:
    if job.payload == b"probe":
        return emq.Result(str(time.time()))
    if job.payload == b"peak":
        peak = resource.getrusage(resource.RUSAGE_SELF).ru_maxrss
        return emq.Result(str(peak / (2**20 if sys.platform == "darwin" else 2**10)))
    if job.payload == b"slow":
        await asyncio.sleep(_SUSPECT_S)
    elif len(job.payload) > 100:
        await asyncio.sleep(0.05)
    return None


async def _work(url: str, concurrency: int) -> None:
    options = emq.WorkerOptions(concurrency=concurrency, lease_ms=_LEASE_MS, max_attempts=3)
    async with emq.connect(url) as conn:
        workers = [emq.Worker(conn.queue(name), _handle, options=options) for name in ("main", "other")]
        await asyncio.gather(*(worker.run() for worker in workers))


@contextlib.asynccontextmanager
async def _worker(url: str, concurrency: int) -> AsyncIterator[None]:
    """Run a worker process for both queues, and kill it afterwards."""
    arguments = ("-m", "bench.worker_limits", "work", "--url", url, "--concurrency", str(concurrency))
    process = await asyncio.create_subprocess_exec(sys.executable, *arguments)
    try:
        yield
    finally:
        process.kill()
        await process.wait()


async def _until(queue: emq.Queue, state: str, count: int) -> None:
    while getattr(await queue.counts(), state) != count:  # noqa: ASYNC110
        await asyncio.sleep(_POLL_INTERVAL_S)


async def _ask(queue: emq.Queue, question: str) -> float:
    id = emq.mint("JOB")
    await queue.enqueue(id, question)
    return float(await queue.result(id))


async def _isolation(conn: emq.Connector, concurrency: int) -> bool:
    """Kill the worker of eight slow jobs twice, then time how long new jobs wait while those eight run again."""
    main, other = conn.queue("main"), conn.queue("other")
    await main.enqueue_many([(id, "slow") for id in emq.mint_many("JOB", _SUSPECTS)])
    for _ in range(2):
        async with _worker(conn.url, max(concurrency, _SUSPECTS)):
            await _until(main, "active", _SUSPECTS)
        while (await main.counts()).active:
            await main.reap()
            await asyncio.sleep(_POLL_INTERVAL_S)
    waits_s: list[float] = []
    async with _worker(conn.url, concurrency):
        await _until(main, "active", 1)
        started_at = time.monotonic()
        while (counts := await main.counts()).completed + counts.dead < _SUSPECTS:
            enqueued_at = time.time()
            waits_s.append(await _ask(other, "probe") - enqueued_at)
            await asyncio.sleep(0.2)
    print(
        f"{counts.completed} suspects completed and {counts.dead} died in {time.monotonic() - started_at:.0f} s. "
        f"{len(waits_s)} jobs in another queue started within {max(waits_s):.3f} s (limit: 1 s)."
    )
    return max(waits_s) < 1 and not counts.dead


async def _memory(conn: emq.Connector, concurrency: int) -> bool:
    """Compare a worker's peak memory after small jobs with its peak after small jobs followed by large ones."""
    main, small, large = conn.queue("main"), [b"x" * 100] * 5_000, [b"x" * 1_000_000] * 150
    peaks_mib, sent_bytes, total = list[float](), list[int](), 0
    async with _worker(conn.url, concurrency):
        for payloads in (small, small + large):
            await main.admin.pause()
            await main.enqueue_many([(emq.mint("JOB"), payload) for payload in payloads])
            await main.admin.resume()
            total += len(payloads)
            await _until(main, "completed", total)
            peaks_mib.append(await _ask(conn.queue("other"), "peak"))
            stats = await conn.command("INFO", "stats")
            sent_bytes.append(int(stats.partition(b"total_net_output_bytes:")[2].split()[0]))
    growth_mib, bound_mib = peaks_mib[1] - peaks_mib[0], 10 + 3 * concurrency
    downloads = (sent_bytes[1] - sent_bytes[0]) / sum(map(len, small + large))
    print(
        f"With {concurrency} slots, the peak grew by {growth_mib:.1f} MiB (limit: {bound_mib} MiB). "
        f"The server sent {downloads:.2f} times the size of the payloads."
    )
    return growth_mib <= bound_mib and downloads < 1.05


async def _measure(url: str, name: str, concurrency: int | None) -> bool:
    async with asyncio.timeout(_TIMEOUT_S), emq.connect(url) as conn:
        return await (
            _isolation(conn, concurrency or 16) if name == "isolation" else _memory(conn, concurrency or 2)
        )


def main() -> int:
    """Print one measurement, and return 1 if it exceeds its limit."""
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument(
        "name", choices=["isolation", "memory", "work"], help="`work` is the measured process"
    )
    parser.add_argument(
        "--concurrency", type=int, help="the worker's slots; by default 16 for isolation, 2 for memory"
    )
    parser.add_argument("--url", help=argparse.SUPPRESS)
    options = parser.parse_args()
    if options.name == "work":
        asyncio.run(_work(options.url, options.concurrency))
        return 0
    with queue_server() as url:
        return 0 if asyncio.run(_measure(url, options.name, options.concurrency)) else 1


if __name__ == "__main__":
    sys.exit(main())
