"""Text at its size limit is handled or refused wherever it arrives. `bench.worst_text` measures its cost."""

from __future__ import annotations

import json
from functools import partial

import pytest

from bench.text_inputs import FILLERS, entries, filler_text, setup_updates
from codemojex.store import schema
from codemojex.texts import texts_in
from codemojex.texts.markup import fits_in_message
from tests.support.servers import in_matrix
from tests.support.statements import rows

pytestmark = pytest.mark.slow


@pytest.mark.sampled(4)
@pytest.mark.parametrize(
    ("database_url", "filler"),
    [
        *(("sqlite", each) for each in FILLERS),
        in_matrix("postgres", "a number"),
        in_matrix("postgres", "combining marks"),
    ],
    indirect=["database_url"],
)
async def test_worst_case_text_is_never_quarantined_and_every_reply_fits_in_a_message(harness, filler):
    await harness.take(*setup_updates(harness))
    sent = [(entry.name, entry.update(harness, partial(filler_text, filler))) for entry in entries()]

    await harness.take(*(update for _, update in sent))

    assert [row.error for row in await rows(harness.store, schema.poison)] == []
    outcomes = await harness.outcomes([update for _, update in sent])
    unhandled = {
        name
        for (name, _), outcome in zip(sent, outcomes, strict=True)
        if outcome not in ("handled", "refused")
    }
    assert unhandled == set()
    replies = [json.loads(row.data) for row in await harness.notices() if row.kind == "text"]
    assert len(replies) > len(sent) / 2
    assert [reply for reply in replies if not fits_in_message(texts_in("en").notice("text", reply))] == []
