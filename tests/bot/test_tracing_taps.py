"""An operator can find out why a tap got no answer."""

from __future__ import annotations

import logging
import re
from datetime import timedelta

import pytest
from structlog.testing import capture_logs

from codemojex.play.outbox.addressees import for_chats, mark_chat_unreachable
from codemojex.store import schema
from tests.docs.manual import ROOT
from tests.support.intake import ADA, FRUIT, IntakeHarness
from tests.support.log_events import events
from tests.support.statements import rows


async def flood(store, chat):
    """Have Ada tap a key until the rate limit refuses in silence, and return the harness."""
    harness = IntakeHarness(store, acts_per_second=1)
    await harness.take(harness.message(ADA, "/new", chat))
    key = f"g:{(await harness.game(chat)).id}:del:-"
    await harness.take(*(harness.callback(ADA, key, chat) for _ in range(33)))
    assert not harness.answers[-1].text
    return harness


async def test_troubleshooting_query_finds_a_private_chats_refused_taps(store):
    await flood(store, ADA)
    page = (ROOT / "docs/operating/troubleshoot.md").read_text("utf-8")
    query = re.search(r"```sql\n(SELECT .*? FROM updates.*?);", page, re.DOTALL)[1].replace(
        "123456789", str(ADA)
    )

    latest, *_ = await store.read(lambda tx: tx.exec_driver_sql(query).all())

    assert (latest.kind, latest.outcome) == ("callback_query", "refused")
    assert f"`{latest.reason}`" in page


@pytest.mark.parametrize("chat", [ADA, FRUIT])
async def test_debug_line_has_the_chat_and_the_reason(store, caplog, chat):
    caplog.set_level(logging.DEBUG)

    with capture_logs() as lines:
        await flood(store, chat)

    first, *_, last = events(lines, "update.committed")
    assert (first["chat"], first["outcome"], first["reason"]) == (chat, "handled", None)
    assert (last["chat"], last["outcome"], last["reason"]) == (chat, "refused", "too_much")


async def test_tap_in_a_group_does_not_prove_that_the_bot_is_still_a_member(harness):
    await harness.group(ADA, "/new")
    refused_at = harness.now = harness.now + timedelta(seconds=1)
    harness.now += timedelta(seconds=1)
    await harness.tap(ADA, f"g:{(await harness.game(FRUIT)).id}:0:-", FRUIT)

    await harness.store.transact(lambda tx: mark_chat_unreachable(tx, FRUIT, refused_at, harness.now))

    assert not (await harness.store.read(lambda tx: for_chats(tx, [FRUIT])))[FRUIT].reachable


async def test_forgetting_a_player_erases_their_taps(store):
    harness = await flood(store, ADA)

    await harness.private(ADA, "/privacy forget yes")
    await harness.privacy_worker.once()

    assert {row.chat_id for row in await rows(store, schema.updates)} == {None}
