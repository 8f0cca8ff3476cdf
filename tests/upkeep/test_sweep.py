"""The sweep's queries find the work that a crash left behind, and nothing else."""

from __future__ import annotations

import json
from datetime import timedelta

from sqlalchemy import delete, update

from codemojex.play.admission import enqueued, updates
from codemojex.play.admission.guesses import Limits
from codemojex.play.admission.updates import UpdateKey
from codemojex.play.outbox import cards, once, outbox
from codemojex.play.outbox.new_notice import NewNotice
from codemojex.play.people import players
from codemojex.store import schema
from codemojex.upkeep import unregistered
from codemojex.upkeep.queries import retention, sweep
from tests.play.makers import (
    ADA,
    BO,
    CY,
    FAR,
    GROUP,
    NEAR,
    SECRET,
    T0,
    WRONG,
    composer,
    group,
    mint,
    open_table,
)
from tests.support.statements import rows

STRANGER = 5_000_000_999


async def _read(table, fn, *args):
    return await table.store.read(lambda tx: fn(tx, *args))


async def _mark(table, receipts, seconds):
    ids = [receipt.id for receipt in receipts]
    await table.store.transact(lambda tx: enqueued.mark_enqueued(tx, ids, table.at(seconds)))


async def test_unmarked_guesses_are_listed_in_order_with_their_payloads(table):
    receipts = await table.admit(*((wrong, ADA) for wrong in WRONG[:4]))
    await _mark(table, receipts[1:2], 2)

    found = await _read(table, enqueued.find_unqueued, 2)
    rest = await _read(table, enqueued.find_unqueued, 10, found[-1].id)

    assert found == [receipts[0].item, receipts[2].item]
    assert [job.id for job in rest] == [receipts[3].id]


async def test_mark_enqueued_accepts_thousands_of_ids(table):
    [receipt] = await table.admit((NEAR, ADA))
    ids = [mint("JOB") for _ in range(2_500)] + [receipt.id]
    await table.store.transact(lambda tx: enqueued.mark_enqueued(tx, ids, table.at(2)))
    assert (await table.guesses())[0].enqueued_at == table.at(2)


async def test_queued_guess_without_a_score_is_reported_as_stuck_after_a_timeout(table):
    receipts = await table.admit((NEAR, ADA), (FAR, ADA), (WRONG[0], ADA))
    await _mark(table, receipts[:2], 10)
    await table.score(receipts[0])

    assert await _read(table, sweep.stuck_guesses, table.at(1), 10) == []
    assert [job.id for job in await _read(table, sweep.stuck_guesses, table.at(5), 10)] == [receipts[2].id]
    assert [job.id for job in await _read(table, sweep.stuck_guesses, table.at(11), 10)] == [
        receipts[1].id, receipts[2].id,
    ]  # fmt: skip


async def test_enqueued_guesses_of_a_paused_player_are_not_stuck(store):
    # Each player has two guesses, of which only the first is enqueued.
    table = await group(store)
    queued = await table.admit((NEAR, ADA), (NEAR, BO))
    await _mark(table, queued, 2)
    fresh = await table.admit((FAR, ADA), (FAR, BO))

    found = await _read(table, sweep.stuck_guesses, table.at(60), 10, [ADA.id])

    assert [job.id for job in found] == [queued[1].id, fresh[0].id, fresh[1].id]
    assert [job.player_id for job in found] == [BO.id, ADA.id, BO.id]


async def test_enqueueing_a_guess_again_restarts_its_stuck_timeout(table):
    receipts = await table.admit((NEAR, ADA))
    await _mark(table, receipts, 10)
    await _mark(table, receipts, 100)
    assert await _read(table, sweep.stuck_guesses, table.at(50), 10) == []


async def test_stuck_guesses_can_be_read_in_pages(table):
    # There is more than one page of guesses, and none is ever marked as enqueued.
    receipts = await table.admit(*((wrong, ADA) for wrong in WRONG[:5]))
    ids = [receipt.id for receipt in receipts]

    found, after = [], ""
    while lost := await _read(table, sweep.stuck_guesses, table.at(60), 2, (), after):
        after = lost[-1].id
        found += [job.id for job in lost]

    assert found == ids


async def test_timed_out_cracked_and_exhausted_games_are_due_for_settlement(store):
    timed = await open_table(store, [ADA], minutes=1)
    cracked = await open_table(store, [BO])
    exhausted = await open_table(store, [CY], limits=Limits(alone=1, per_second=0))
    crowd = await group(store, limits=Limits(group=1, per_second=0))
    await cracked.score(*await cracked.admit((SECRET, BO)))
    await exhausted.score(*await exhausted.admit((NEAR, CY)))
    await crowd.score(*await crowd.admit((NEAR, ADA)))

    due_now = [cracked.game.id, exhausted.game.id]
    assert await _read(timed, sweep.games_to_settle, T0 + timedelta(seconds=59), "UTC") == sorted(due_now)
    assert await _read(timed, sweep.games_to_settle, T0 + timedelta(seconds=60), "UTC") == sorted(
        [timed.game.id, *due_now]
    )

    for table in (timed, cracked, exhausted):
        assert await table.settle(seconds=60) is not None

    assert await _read(timed, sweep.games_to_settle, T0 + timedelta(seconds=60), "UTC") == []


async def test_a_game_that_is_due_for_two_reasons_is_listed_once(store):
    table = await open_table(store, [ADA], minutes=1)
    await table.score(*await table.admit((SECRET, ADA)))

    assert await _read(table, sweep.games_to_settle, T0 + timedelta(seconds=60), "UTC") == [table.game.id]


async def test_a_scored_guess_without_a_notice_gets_one(table):
    await table.score(*await table.admit((NEAR, ADA), (FAR, ADA)))
    await table.store.transact(lambda tx: tx.execute(delete(schema.notices)))

    assert await table.store.read(sweep.any_missing_notice)
    refs = await table.store.transact(lambda tx: sweep.write_missing_notices(tx, 10, table.at(60), mint))
    again = await table.store.transact(lambda tx: sweep.write_missing_notices(tx, 10, table.at(61), mint))
    left = await table.store.read(sweep.any_missing_notice)

    notices = await rows(table.store, schema.notices)
    assert [json.loads(row.data)["total"] for row in notices] == [560, 240]
    assert [(ref.id, ref.chat_id) for ref in refs] == [(row.id, ADA.id) for row in notices]
    assert (again, left) == ([], False)


async def test_dropped_results_get_no_new_notice(table):
    # The results were dropped, and retention later deleted their notices.
    await table.score(*await table.admit((NEAR, ADA), (FAR, ADA)))
    await table.store.transact(lambda tx: outbox.drop_chat(tx, ADA.id, "blocked", T0))
    await table.store.transact(lambda tx: tx.execute(delete(schema.notices)))

    assert not await table.store.read(sweep.any_missing_notice)
    assert (
        await table.store.transact(lambda tx: sweep.write_missing_notices(tx, 10, table.at(60), mint)) == []
    )


async def test_retry_restores_dropped_notices_but_not_delivered_or_exhausted_ones(store):
    # Five results, of which one is delivered and one has no attempts left, plus a card, a reminder and a reply whose
    # text is erased when it is dropped.
    table = await open_table(store)
    await table.score(*await table.admit(*((wrong, ADA) for wrong in WRONG[:5])))
    delivered, exhausted, *others = [notice.id for notice in await rows(store, schema.notices)]
    card = await composer(store, table.game.id, ADA.id)

    def drop(tx):
        outbox.mark_delivered(tx, [delivered], None, T0, outbox.ANSWER_LOST)
        tx.execute(update(schema.notices).where(schema.notices.c.id == exhausted).values(sends=2))
        drafts = [
            NewNotice(ADA.id, "reminder", {"day": 1}, player_id=ADA.id),
            NewNotice(ADA.id, "text", {"text": "Hi"}),
        ]
        outbox.write_many(tx, mint, T0, drafts)
        cards.refresh(tx, mint, T0, card)
        outbox.drop_chat(tx, ADA.id, "chat not found", T0)
        return cards.refresh(tx, mint, T0, card)

    newer = await store.transact(drop)

    one = await store.transact(lambda tx: sweep.retry(tx, [], [others[0], delivered]))
    rest = await store.transact(lambda tx: sweep.retry(tx, [ADA.id], []))

    # The card's dropped refresh is merged into its newer one.
    assert (one, rest) == (sweep.RetryResult(1, 0, 0), sweep.RetryResult(3, 0, 3))
    waiting = await store.read(lambda tx: outbox.pending_notices(tx, ADA.id, 10))
    assert [notice.id for notice in waiting] == [*others, newer.id]
    assert [bool(guess.dropped_at) for guess in await table.guesses()] == [False, True, False, False, False]

    # Nothing is retried while the player is blocking the bot.
    await store.transact(lambda tx: outbox.drop_chat(tx, ADA.id, "blocked", T0))
    await store.transact(lambda tx: players.mark_unreachable(tx, ADA.id, T0))
    assert await store.transact(lambda tx: sweep.retry(tx, [ADA.id], [])) == sweep.RetryResult(0, 4, 3)


async def test_a_crack_that_is_not_settled_yet_gets_no_notice_from_the_sweep(store):
    table = await group(store)
    await table.score(*await table.admit((SECRET, ADA), (NEAR, BO)))
    assert await store.transact(lambda tx: sweep.write_missing_notices(tx, 10, table.at(60), mint)) == []
    await table.settle()
    assert [row.kind for row in await rows(store, schema.notices)] == ["result", "late", "ended"]


async def test_late_guess_that_lost_its_notice_gets_a_late_notice(store):
    table = await group(store)
    await table.score(*await table.admit((SECRET, ADA), (NEAR, BO)))
    await table.settle()
    await store.transact(lambda tx: tx.execute(delete(schema.notices)))
    await store.transact(lambda tx: sweep.write_missing_notices(tx, 10, table.at(60), mint))
    assert [row.kind for row in await rows(store, schema.notices)] == ["result", "late"]


async def test_delivered_guess_gets_no_new_notice(table):
    await table.score(*await table.admit((NEAR, ADA)))
    await table.store.transact(lambda tx: tx.execute(delete(schema.notices)))
    await table.store.transact(lambda tx: tx.execute(update(schema.guesses).values(told_at=T0)))
    assert (
        await table.store.transact(lambda tx: sweep.write_missing_notices(tx, 10, table.at(60), mint)) == []
    )


async def test_chats_with_pending_notices_are_listed(table):
    await table.score(*await table.admit((NEAR, ADA)))
    assert list(await _read(table, outbox.pending_chats, 10)) == [ADA.id]


async def test_old_update_records_are_deleted(store):
    def record(tx):
        for n in range(3):
            updates.record(tx, UpdateKey(n, "message", ADA.id, n), "handled", T0 + timedelta(days=n))

    await store.transact(record)
    dropped = await store.transact(lambda tx: retention.delete_old_updates(tx, T0 + timedelta(days=1), 10))
    assert dropped == 1
    assert [row.update_id for row in await rows(store, schema.updates)] == [1, 2]


async def test_data_of_an_unregistered_person_is_erased_once_nothing_is_pending(store):
    # Only the stranger is affected: Ada is a registered player, and a group is not a person.
    drafts = [NewNotice(chat_id, "text", {"text": "Help!"}) for chat_id in (STRANGER, ADA.id, GROUP)]

    def answer(tx):
        players.upsert_player(tx, ADA, T0)
        for n, chat_id in enumerate((STRANGER, ADA.id, GROUP)):
            updates.record(tx, UpdateKey(n, "message", chat_id, 1), "handled", T0)
        once.record_if_new(tx, STRANGER, "edited", T0)
        return outbox.write_many(tx, mint, T0, drafts)

    refs = await store.transact(answer)

    # Nothing is erased while the reply is pending, however long that takes.
    people = unregistered.UnregisteredPeople(store)
    for minutes in (0, 15, 30):
        await people.forget_some(T0 + timedelta(minutes=minutes))
    assert len(await rows(store, schema.told_once)) == 1
    await store.transact(lambda tx: outbox.mark_delivered(tx, [ref.id for ref in refs], 1, T0))
    await people.forget_some(T0 + timedelta(minutes=45))

    # The update's id is kept, so a redelivery is still recognized.
    assert [row.chat_id for row in await rows(store, schema.notices)] == [ADA.id, GROUP]
    marks = [(row.update_id, row.chat_id) for row in await rows(store, schema.updates)]
    assert marks == [(0, None), (1, ADA.id), (2, GROUP)]
    assert await rows(store, schema.told_once) == []


async def test_search_for_unregistered_people_is_spread_over_sweeps(store, monkeypatch):
    monkeypatch.setattr(unregistered, "_UPDATES_PER_RANGE", 2)
    monkeypatch.setattr(unregistered, "_RANGES_PER_SWEEP", 3)

    # Ada has many updates, and three strangers have one or two each.
    def record(tx):
        players.upsert_player(tx, ADA, T0)
        for n, chat_id in enumerate(
            [ADA.id] * 5 + [STRANGER, STRANGER + 1, STRANGER + 1, STRANGER + 2, GROUP]
        ):
            updates.record(tx, UpdateKey(n, "message", chat_id, n), "handled", T0 + timedelta(seconds=n))

    await store.transact(record)
    people, erased_counts = unregistered.UnregisteredPeople(store), []

    for _ in range(2):
        await people.forget_some(T0 + timedelta(minutes=1))
        erased_counts.append(sum(row.chat_id is None for row in await rows(store, schema.updates)))

    assert erased_counts == [1, 4]
    assert [row.chat_id for row in await rows(store, schema.updates)] == [ADA.id] * 5 + [None] * 4 + [GROUP]


async def test_old_failed_updates_are_deleted(store):
    for days in (0, 2):
        at = T0 + timedelta(days=days)
        await store.transact(
            lambda tx, at=at: updates.quarantine_update(tx, 1, "ValueError", "{}", at, ADA.id)
        )

    dropped = await store.transact(lambda tx: retention.delete_old_poison(tx, T0 + timedelta(days=1)))

    assert dropped == 1
    assert len(await rows(store, schema.poison)) == 1
