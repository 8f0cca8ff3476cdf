"""An operator can find out why a tap or a message got no answer."""

from __future__ import annotations

import logging
import re
from datetime import timedelta

import pytest
from structlog.testing import capture_logs

from codemojex.bot.router import UpdateOutcome
from codemojex.play.outbox.addressees import for_chats, mark_chat_unreachable
from codemojex.store import schema
from tests.docs.manual import ROOT
from tests.support.intake import ADA, FRUIT, IntakeHarness
from tests.support.log_events import events
from tests.support.statements import rows

PAGE = (ROOT / "docs/operating/troubleshoot.md").read_text("utf-8")


async def flood(store, chat):
    """Have Ada tap a key until the rate limit refuses in silence, and return the harness."""
    harness = IntakeHarness(store, acts_per_second=1)
    await harness.take(harness.message(ADA, "/new", chat))
    key = f"g:{(await harness.game(chat)).id}:del:-"
    await harness.take(*(harness.callback(ADA, key, chat) for _ in range(33)))
    assert not harness.answers[-1].text
    return harness


async def run_the_pages_query(store):
    query = re.search(r"```sql\n(SELECT .*? FROM updates.*?);", PAGE, re.DOTALL)[1]
    return await store.read(lambda tx: tx.exec_driver_sql(query.replace("123456789", str(ADA))).all())


async def test_troubleshooting_query_finds_a_private_chats_refused_taps(store):
    await flood(store, ADA)

    latest, *_ = await run_the_pages_query(store)

    assert (latest.kind, latest.outcome) == ("callback_query", "refused")
    assert f"`{latest.reason}`" in PAGE


def test_troubleshooting_page_explains_every_outcome():
    table = PAGE.partition("| Outcome | Meaning |")[2].partition("\n\n")[0]

    assert set(re.findall(r"^\| `(\w+)` \|", table, re.MULTILINE)) == set(UpdateOutcome)


async def test_troubleshooting_page_accounts_for_a_die_an_edit_and_a_duplicate(harness, caplog):
    caplog.set_level(logging.DEBUG)
    die, guess = harness.message(ADA, "", dice={"emoji": "🎲", "value": 3}), harness.message(ADA, "🍎🍌🍇🍓")
    del die["message"]["text"]
    edit = {"update_id": guess["update_id"], "edited_message": guess["message"] | {"edit_date": 1}}

    with capture_logs() as lines:
        for raw in (die, die, edit):
            await harness.take(raw)

    assert [row.outcome for row in await run_the_pages_query(harness.store)] == ["ignored"]
    logged = [(line["chat"], line["outcome"]) for line in events(lines, "update.committed")]
    assert logged == [(ADA, "ignored"), (ADA, "duplicate"), (ADA, "handled")]
    [kind] = [row.kind for row in await rows(harness.store, schema.updates) if row.chat_id is None]
    assert f"`{kind}`" in PAGE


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
