"""`Batcher` combines the calls that arrive while a batch is in flight."""

from __future__ import annotations

import asyncio
from collections.abc import Sequence

from codemojex.concurrency.batcher import Batcher


async def test_first_call_runs_at_once_and_calls_made_meanwhile_are_batched() -> None:
    batches: list[list[int]] = []
    release = asyncio.Event()

    async def serve(items: Sequence[int]) -> list[int]:
        batches.append(list(items))
        if len(batches) == 1:
            await release.wait()
        return [item * 10 for item in items]

    batcher = Batcher(serve, max_size=3)

    first = asyncio.create_task(batcher.submit(1))
    await asyncio.sleep(0)
    others = [asyncio.create_task(batcher.submit(n)) for n in range(2, 7)]
    await asyncio.sleep(0)
    release.set()

    assert await asyncio.gather(first, *others) == [10, 20, 30, 40, 50, 60]
    assert batches == [[1], [2, 3, 4], [5, 6]]


async def test_outage_fails_its_whole_batch_but_not_the_next() -> None:
    batch_sizes: list[int] = []

    async def serve(items: Sequence[int]) -> Sequence[int]:
        batch_sizes.append(len(items))
        if len(batch_sizes) == 1:
            raise ConnectionError("away")
        return items

    batcher = Batcher(serve, 10, lambda error: isinstance(error, ConnectionError))

    failed = await asyncio.gather(batcher.submit(1), batcher.submit(2), return_exceptions=True)

    assert [type(error) for error in failed] == [ConnectionError, ConnectionError]
    assert await batcher.submit(3) == 3
    assert batch_sizes == [2, 1]


async def test_faulty_call_fails_without_affecting_its_batch() -> None:
    async def serve(items: Sequence[int]) -> Sequence[int]:
        if 2 in items:
            raise ValueError("not 2")
        return items

    batcher = Batcher(serve, 10)

    results = await asyncio.gather(*(batcher.submit(n) for n in range(4)), return_exceptions=True)

    assert [type(result) if n == 2 else result for n, result in enumerate(results)] == [0, 1, ValueError, 3]


async def test_cancelled_batch_cancels_its_callers() -> None:
    async def serve(items: Sequence[int]) -> Sequence[int]:
        raise asyncio.CancelledError

    batcher = Batcher(serve, 10)

    results = await asyncio.wait_for(
        asyncio.gather(batcher.submit(1), batcher.submit(2), return_exceptions=True), 60
    )

    assert [type(result) for result in results] == [asyncio.CancelledError] * 2


async def test_cancelled_call_is_left_out_of_its_batch() -> None:
    served: list[int] = []

    async def serve(items: Sequence[int]) -> Sequence[int]:
        served.extend(items)
        await asyncio.sleep(0)
        return items

    batcher = Batcher(serve, max_size=1)
    calls = [asyncio.create_task(batcher.submit(n)) for n in range(3)]
    await asyncio.sleep(0)

    calls[1].cancel()

    await asyncio.gather(*calls, return_exceptions=True)
    assert served == [0, 2]


async def test_batch_interval_delays_neither_the_first_batch_nor_a_full_one(monkeypatch) -> None:
    batches: list[list[int]] = []

    async def serve(items: Sequence[int]) -> Sequence[int]:
        batches.append(list(items))
        return items

    batcher = Batcher(serve, max_size=2, interval_s=3_600)

    await batcher.submit(1)
    await asyncio.gather(batcher.submit(2), batcher.submit(3))
    early = asyncio.create_task(batcher.submit(4))
    await asyncio.wait([early], timeout=0.01)

    assert (batches, batcher.waiting) == ([[1], [2, 3]], 1)
    monkeypatch.setattr("codemojex.concurrency.batcher._CLOSE_TIMEOUT_S", 0)
    await batcher.close()
    await asyncio.wait([early])
    assert early.cancelled()
