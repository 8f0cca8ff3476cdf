"""Calls that run together share a decorated query, and each receives only what it asked for."""

from __future__ import annotations

from functools import partial

from codemojex.store.merging import merged
from codemojex.store.pipelining import run_together


async def _together(store, query, *calls):
    return list(await store.read(lambda tx: run_together(tx, [partial(query, tx, *args) for args in calls])))


async def test_merged_combines_the_keys_of_calls_with_equal_arguments(store):
    queries = []

    @merged
    def multiply_positive(_, keys, factor):
        queries.append((keys, factor))
        return {key: key * factor for key in keys if key > 0}

    results = await _together(store, multiply_positive, ([1, 2], 10), ([2, -3], 10), ([1], 7), ([], 10))

    assert results == [{1: 10, 2: 20}, {2: 20}, {1: 7}, {}]
    assert queries == [([1, 2, -3], 10), ([1], 7)]
