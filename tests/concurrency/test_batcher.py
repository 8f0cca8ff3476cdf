"""`Batcher` combines the calls that arrive while a batch is in flight."""

from __future__ import annotations

import asyncio
from collections.abc import Sequence

from codemojex.concurrency.batcher import Batcher


async def test_a_lone_call_is_served_at_once_and_those_during_it_together() -> None:
    batches: list[list[int]] = []
    free = asyncio.Event()

    async def serve(items: Sequence[int]) -> list[int]:
        batches.append(list(items))
        if len(batches) == 1:
            await free.wait()
        return [item * 10 for item in items]

    gathering = Batcher(serve, most=3)

    first = asyncio.create_task(gathering.ask(1))
    await asyncio.sleep(0)
    others = [asyncio.create_task(gathering.ask(n)) for n in range(2, 7)]
    await asyncio.sleep(0)
    free.set()

    assert await asyncio.gather(first, *others) == [10, 20, 30, 40, 50, 60]
    assert batches == [[1], [2, 3, 4], [5, 6]]


async def test_an_outage_fails_each_call_of_its_batch_at_once_and_not_the_next() -> None:
    tried: list[int] = []

    async def serve(items: Sequence[int]) -> Sequence[int]:
        tried.append(len(items))
        if len(tried) == 1:
            raise ConnectionError("away")
        return items

    gathering = Batcher(serve, 10, lambda error: isinstance(error, ConnectionError))

    failed = await asyncio.gather(gathering.ask(1), gathering.ask(2), return_exceptions=True)

    assert [type(error) for error in failed] == [ConnectionError, ConnectionError]
    assert await gathering.ask(3) == 3
    assert tried == [2, 1]


async def test_a_call_that_cannot_be_served_fails_by_itself() -> None:
    async def serve(items: Sequence[int]) -> Sequence[int]:
        if 2 in items:
            raise ValueError("not 2")
        return items

    gathering = Batcher(serve, 10)

    ends = await asyncio.gather(*(gathering.ask(n) for n in range(4)), return_exceptions=True)

    assert [type(end) if n == 2 else end for n, end in enumerate(ends)] == [0, 1, ValueError, 3]


async def test_nobody_waits_for_a_batch_that_was_cancelled() -> None:
    async def serve(items: Sequence[int]) -> Sequence[int]:
        raise asyncio.CancelledError

    gathering = Batcher(serve, 10)

    ends = await asyncio.wait_for(
        asyncio.gather(gathering.ask(1), gathering.ask(2), return_exceptions=True), 60
    )

    assert [type(end) for end in ends] == [asyncio.CancelledError] * 2


async def test_a_call_that_is_given_up_is_not_served() -> None:
    served: list[int] = []

    async def serve(items: Sequence[int]) -> Sequence[int]:
        served.extend(items)
        await asyncio.sleep(0)
        return items

    gathering = Batcher(serve, most=1)
    asks = [asyncio.create_task(gathering.ask(n)) for n in range(3)]
    await asyncio.sleep(0)

    asks[1].cancel()

    await asyncio.gather(*asks, return_exceptions=True)
    assert served == [0, 2]


async def test_an_interval_delays_neither_the_first_batch_nor_a_full_one(monkeypatch) -> None:
    batches: list[list[int]] = []

    async def serve(items: Sequence[int]) -> Sequence[int]:
        batches.append(list(items))
        return items

    batcher = Batcher(serve, most=2, interval_s=3_600)

    await batcher.ask(1)
    await asyncio.gather(batcher.ask(2), batcher.ask(3))
    early = asyncio.create_task(batcher.ask(4))
    await asyncio.wait([early], timeout=0.01)

    assert (batches, batcher.waiting) == ([[1], [2, 3]], 1)
    monkeypatch.setattr("codemojex.concurrency.batcher._LAST_BATCH_S", 0)
    await batcher.close()
    await asyncio.wait([early])
    assert early.cancelled()
