"""The outbox keeps notices in order, gives each to one sender, records its outcome once and loses none."""

from __future__ import annotations

import asyncio
import json

import pytest

from codemojex.monitoring.queries import backlog
from codemojex.play.outbox import outbox
from codemojex.play.outbox.new_notice import NewNotice
from codemojex.store import schema
from tests.play.makers import ADA, BO, FAR, NEAR, T0, mint
from tests.support.statements import rows

ONE, TWO = 111, -222


async def _write(store, *chats):
    drafts = [NewNotice(chat_id, "text", {"text": f"n{n}"}) for n, chat_id in enumerate(chats)]
    return await store.transact(lambda tx: outbox.write_many(tx, mint, T0, drafts))


async def _pending(store, chat_id=ONE):
    return await store.read(lambda tx: outbox.pending_notices(tx, chat_id, 100))


async def _transact(store, fn, *args, **kwargs):
    return await store.transact(lambda tx: fn(tx, *args, **kwargs))


async def test_write_stores_a_pending_notice_with_all_its_fields(store):
    ref = await _transact(
        store,
        outbox.write,
        mint,
        T0,
        chat_id=TWO,
        kind="text",
        data={"text": "Zoë 🍎"},
        thread_id=7,
        reply_to=8,
    )

    [notice] = await _pending(store, TWO)
    assert (notice.id, notice.chat_id, notice.thread_id, notice.reply_to) == (ref.id, TWO, 7, 8)
    assert (notice.kind, notice.data, notice.created_at) == ("text", {"text": "Zoë 🍎"}, T0)
    assert (notice.sends, notice.sending_at, notice.sent_at, notice.failure) == (0, None, None, None)


async def test_pending_notices_are_listed_per_chat_in_the_order_written(store):
    refs = await _write(store, ONE, TWO, ONE, ONE)
    assert [notice.id for notice in await _pending(store)] == [refs[0].id, refs[2].id, refs[3].id]
    assert len(await store.read(lambda tx: outbox.pending_notices(tx, ONE, 2))) == 2
    assert list(await store.read(lambda tx: outbox.pending_chats(tx, 10))) == [TWO, ONE]
    assert list(await store.read(lambda tx: outbox.pending_chats(tx, 10, after=TWO))) == [ONE]
    assert (await store.read(backlog.backlog)).pending_notices == 4


async def test_write_many_accepts_an_empty_list(store):
    assert await _write(store) == []


async def test_a_guess_gets_one_notice_however_often_it_is_written(table):
    receipt = await table.guess(NEAR)
    draft = NewNotice(ADA.id, "result", {}, guess_id=receipt.id)

    first = await _transact(table.store, outbox.write_many, mint, T0, [draft, NewNotice(ADA.id, "text", {})])
    again = await _transact(table.store, outbox.write_many, mint, T0, [draft])

    assert (len(first), again) == (2, [])
    assert len(await rows(table.store, schema.notices, guess_id=receipt.id)) == 1


async def test_claim_counts_the_attempt_before_the_message_is_sent(store):
    await _write(store, ONE)
    seen = await _pending(store)

    [claimed] = await _transact(store, outbox.claim, seen, T0)

    assert (claimed.id, claimed.sends, claimed.sending_at) == (seen[0].id, 1, T0)
    assert await _pending(store) == [claimed]


async def test_only_one_concurrent_claim_gets_a_notice(store):
    await _write(store, ONE)
    seen = await _pending(store)
    claimed = await asyncio.gather(*(_transact(store, outbox.claim, seen, T0) for _ in range(5)))
    assert sorted(map(len, claimed)) == [0, 0, 0, 0, 1]


async def test_marking_a_notice_delivered_also_marks_its_guess(table):
    receipts = await table.admit((NEAR, ADA), (FAR, ADA))
    await table.score(*receipts)
    seen = await _pending(table.store, ADA.id)
    await _transact(table.store, outbox.claim, seen, table.at(6))

    await _transact(table.store, outbox.mark_delivered, [seen[0].id], 4711, table.at(7))

    first, second = await table.guesses()
    assert (first.told_at, second.told_at) == (table.at(7), None)
    row = (await rows(table.store, schema.notices, id=seen[0].id))[0]
    assert (row.sent_at, row.message_id, row.failure, row.sends) == (table.at(7), 4711, None, 1)
    assert [notice.id for notice in await _pending(table.store, ADA.id)] == [seen[1].id]


async def test_settling_a_notice_again_changes_nothing(table):
    await table.score(await table.guess(NEAR))
    [notice] = await _pending(table.store, ADA.id)
    await _transact(table.store, outbox.mark_delivered, [notice.id], 4711, table.at(7))
    await _transact(table.store, outbox.mark_delivered, [notice.id], 9, table.at(8))
    await _transact(table.store, outbox.drop, [notice.id], "blocked", table.at(9))
    row = (await rows(table.store, schema.notices))[0]
    assert (row.sent_at, row.message_id, row.failure) == (table.at(7), 4711, None)
    assert (await table.guesses())[0].told_at == table.at(7)


async def test_lost_response_counts_as_delivered_and_is_recorded_as_the_failure(table):
    await table.score(await table.guess(NEAR))
    [notice] = await _pending(table.store, ADA.id)
    await _transact(table.store, outbox.mark_delivered, [notice.id], None, table.at(7), "answer lost")
    row = (await rows(table.store, schema.notices))[0]
    assert (row.sent_at, row.message_id, row.failure) == (table.at(7), None, "answer lost")
    assert await _pending(table.store, ADA.id) == []


async def test_release_makes_a_claimed_notice_pending_again(store):
    await _write(store, ONE)
    seen = await _pending(store)
    await _transact(store, outbox.claim, seen, T0)

    await _transact(store, outbox.release, [seen[0].id], 1, T0, 0)

    assert await _pending(store) == seen


async def test_dropping_a_notice_marks_its_guess_as_dropped(table):
    await table.score(await table.guess(NEAR))
    [notice] = await _pending(table.store, ADA.id)
    await _transact(table.store, outbox.drop, [notice.id], "chat not found", table.at(7))
    row = (await rows(table.store, schema.notices))[0]
    assert (row.sent_at, row.failure, row.failed_at) == (None, "chat not found", table.at(7))
    [guess] = await table.guesses()
    assert (guess.told_at, guess.dropped_at) == (None, table.at(7))
    assert await _pending(table.store, ADA.id) == []


async def test_drop_chat_marks_only_undelivered_guesses_as_dropped(table):
    await table.score(*await table.admit((NEAR, ADA), (FAR, ADA)))
    delivered, _ = await _pending(table.store, ADA.id)
    await _transact(table.store, outbox.mark_delivered, [delivered.id], 5, table.at(7))

    await _transact(table.store, outbox.drop_chat, ADA.id, "blocked", table.at(8))

    assert [guess.dropped_at for guess in await table.guesses()] == [None, table.at(8)]


ENDINGS = {
    "delivered": lambda store, id: _transact(store, outbox.mark_delivered, [id], 5, T0),
    "delivered in a batch": lambda store, id: _transact(store, outbox.mark_all_delivered, {id: 5}, T0),
    "failed": lambda store, id: _transact(store, outbox.drop, [id], "no rights", T0),
    "dropped": lambda store, id: _transact(store, outbox.drop_chat, ONE, "blocked", T0),
}


@pytest.mark.parametrize("end", ENDINGS)
async def test_data_of_a_notice_without_a_player_is_erased_once_delivered_or_dropped(store, end):
    """A privacy deletion could not find the names in a notice that has no player or game."""
    await _write(store, ONE)
    [notice] = await _pending(store)
    assert notice.data
    await ENDINGS[end](store, notice.id)
    assert [row.data for row in await rows(store, schema.notices)] == ["{}"]


async def test_data_of_a_players_notice_is_kept_after_delivery(table):
    await table.score(await table.guess(NEAR))
    [notice] = await _pending(table.store, ADA.id)
    await _transact(table.store, outbox.mark_all_delivered, {notice.id: 5}, T0)
    assert json.loads((await rows(table.store, schema.notices))[0].data)["total"] == 560


async def test_drop_chat_leaves_other_chats_unchanged(store):
    await _write(store, ONE, TWO, ONE)
    assert await _transact(store, outbox.drop_chat, ONE, "blocked", T0) == 2
    assert await _pending(store) == []
    assert len(await _pending(store, TWO)) == 1


async def test_write_stores_the_player_id(table):
    await _transact(
        table.store, outbox.write, mint, T0, chat_id=ADA.id, kind="text", data={}, player_id=ADA.id
    )
    assert [notice.player_id for notice in await _pending(table.store, ADA.id)] == [ADA.id]
    assert await _pending(table.store, BO.id) == []
