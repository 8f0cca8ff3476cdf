"""A value that JSON parsers disagree about affects only its own update, however the update arrives."""

from __future__ import annotations

import json

import pytest

from codemojex.bot.polling import UpdateSource
from codemojex.bot.raw_updates import read_update
from codemojex.local.telegram import LocalTelegram
from tests.support.intake import ADA, BO, CY, MISS, NEAR


@pytest.mark.parametrize(
    ("field", "value", "outcome"),
    [
        ("text", "/help \ud83c", "handled"),
        ("added_later", float("nan"), "handled"),
        ("added_later", 2**70, "handled"),
        ("message_id", 2**70, "poison"),
    ],
    ids=ascii,
)
async def test_polled_update_is_read_as_a_webhook_reads_it_and_spares_its_batch(
    harness, field, value, outcome
):
    await harness.private(ADA, "/new")
    await harness.private(CY, "/new")
    updates = [harness.message(ADA, NEAR), harness.message(BO, "/help"), harness.message(CY, MISS)]
    updates[1]["message"][field] = value

    async with LocalTelegram() as telegram:
        telegram.intercept(json.dumps({"ok": True, "result": updates}), "getUpdates")
        source = UpdateSource(telegram.url, telegram.token)
        await source.open()
        try:
            polled_updates = await source.fetch(None)
        finally:
            await source.close()
    await harness.take(*polled_updates)

    assert repr(polled_updates) == repr([read_update(json.dumps(each).encode()) for each in updates])
    assert await harness.outcomes(updates) == ["handled", outcome, "handled"]
    assert sorted(await harness.guesses()) == sorted([NEAR, MISS])
