"""`check_integrity` distinguishes a damaged SQLite file from one that it cannot reach."""

from __future__ import annotations

import pytest

from codemojex.store.driver_errors import RESTORE_ADVICE
from codemojex.store.engine import StoreDown, open_store
from codemojex.store.integrity import check_integrity, known_damage


async def test_a_database_that_is_briefly_unavailable_is_not_reported_as_damaged(sqlite_url):
    store = open_store(sqlite_url)
    read = store.read

    async def fail_once(fn, **options):
        store.read = read
        raise StoreDown("The database is locked by another program.")

    store.read = fail_once
    try:
        with pytest.raises(StoreDown) as caught:
            await check_integrity(store)

        assert await store.read(known_damage) == ""
        assert RESTORE_ADVICE not in str(caught.value)
    finally:
        await store.aclose()
