"""Fuzzed updates never stop the intake or lose another player's guess.

FAULTS_UPDATES sets their number.
"""

from __future__ import annotations

import os
import random

import pytest

import emq
from codemojex.audit import audit
from codemojex.game.keyboards import Level
from codemojex.store import schema
from tests.faults.fuzzing import process_admitted, send_fuzzed
from tests.faults.lengths import SEED
from tests.support.intake import IntakeHarness
from tests.support.statements import rows

UPDATES = int(os.environ.get("FAULTS_UPDATES", "600"))
NEIGHBOUR = 5_000_000_777


@pytest.mark.timeout(180 + UPDATES // 10)
async def test_fuzzed_updates_never_stop_intake_or_lose_valid_guesses(store, valkey_url, queue):
    # This player sends only valid updates.
    print(f"FAULTS_SEED={SEED} FAULTS_UPDATES={UPDATES}")
    harness = IntakeHarness(store)
    await harness.private(NEIGHBOUR, "/new")

    guesses = await send_fuzzed(harness, NEIGHBOUR, UPDATES, random.Random(SEED))

    seen = {(row.chat_id, row.message_id): row.outcome for row in await rows(store, schema.updates)}
    admitted = [row for row in await rows(store, schema.guesses) if row.chat_id == NEIGHBOUR]
    outcomes = [seen[NEIGHBOUR, raw["message"]["message_id"]] for raw in guesses]
    assert outcomes.count("handled") == len(admitted) > 0
    assert set(outcomes) <= {"handled", "refused"}
    # A fuzzed update may announce a chat migration, which is trusted like any other. It must not affect this player.
    report = await store.read(lambda tx: audit(tx, harness.now))
    assert report.counts["poison"] > 0
    [player] = await rows(store, schema.players, id=NEIGHBOUR)
    assert all(row.chat_id == player.id and row.number <= Level.HARD.guesses for row in admitted)

    # Nothing that was admitted breaks a later stage.
    async with await emq.connect(valkey_url) as conn:
        await process_admitted(harness, conn, queue)
