"""The relay sends each committed row until the queue has it."""

from __future__ import annotations

import asyncio
from unittest.mock import Mock

import pytest

import emq
from emq.errors import OutboxError
from emq.ids import unix_ms
from emq.outbox import relay as outbox_relay
from emq.outbox import sender
from emq.outbox.rows import KEPT
from tests.support.log_events import records
from tests.support.servers import in_matrix
from tests.support.waiting import eventually, running, until

app_only = pytest.mark.parametrize("store", ["sqlalchemy"])
"""Django's tasks have no keys, and their results can be neither awaited nor cancelled."""


@pytest.fixture(params=["sqlalchemy", pytest.param("django", marks=pytest.mark.slow)])
def store(request) -> str:
    return request.param


async def test_only_committed_rows_are_sent(shop, conn):
    shop.write(["rolled back"], roll_back=True)
    shop.write(["committed"])

    await shop.work(conn)

    assert shop.ran == ["committed"]


@pytest.mark.parametrize("is_forgotten", [False, True], ids=["waiting", "finished long ago"])
async def test_a_send_that_was_not_recorded_converges(shop, jobs, keys, monkeypatch, is_forgotten):
    shop.commit("order")
    with monkeypatch.context() as patch:
        patch.setattr(sender.Changes, "record", lambda *_: 1 / 0)
        with pytest.raises(OutboxError):
            await shop.relay_once(jobs.conn)
    assert (shop.rows()[0].sent_ms, (await jobs.counts()).pending) == (None, 1)
    if is_forgotten:
        await jobs.conn.command("DEL", keys.pending, keys.job(shop.rows()[0].job_id))
        shop.pass_time(301)

    await shop.work(jobs.conn)

    assert (shop.ran, shop.rows()) == ([] if is_forgotten else ["order"], [])


@app_only
@pytest.mark.parametrize(("late_ms", "is_sent"), [(sender.STALE_MS - 1, True), (sender.STALE_MS, False)])
async def test_rows_that_were_read_long_ago_are_read_again_before_they_are_sent(
    shop, jobs, monkeypatch, late_ms, is_sent
):
    """Meanwhile another worker may have sent and run the job, and its id may have expired."""
    shop.commit("order")
    now_ms, take = [unix_ms()], sender.Sender._take

    def take_and_stall(self, table):
        rows = take(self, table)
        now_ms[0] += late_ms
        return rows

    monkeypatch.setattr(sender, "unix_ms", lambda: now_ms[0])
    async with shop.relay(jobs.conn) as relay:
        with monkeypatch.context() as patch:
            patch.setattr(sender.Sender, "_take", take_and_stall)
            await relay._send()
        assert (await jobs.counts()).pending == is_sent

        await relay._send()

    assert (await jobs.counts()).pending == 1


async def test_a_stopping_worker_records_the_batch_that_it_is_sending(shop, jobs, monkeypatch):
    send_batch, worker = sender.send_batch, shop.worker(jobs.conn)

    async def stop_and_send(*args):
        worker.stop()
        await asyncio.sleep(0.05)
        return await send_batch(*args)

    monkeypatch.setattr(sender, "send_batch", stop_and_send)
    shop.commit("order")

    await worker.run()

    assert shop.rows()[0].sent_ms is not None


@pytest.mark.sampled(2)
@pytest.mark.slow
@pytest.mark.parametrize(
    "damage",
    [{"job_id": "nonsense"}, {"queue": "a b"}, {"options": '{"later":1}'}, {"options": '{"key":""}'}],
    ids=str,
)
async def test_a_refused_row_is_kept_and_blocks_no_other(shop, store, conn, caplog, monkeypatch, damage):
    monkeypatch.setattr(sender, "BATCH_ROWS", 2)
    for label in ("broken", "second", "third"):
        shop.commit(label, **({"key": label} if store == "sqlalchemy" else {}))
    original = shop.rows()[0]
    shop.edit(original, **damage)

    await shop.work(conn)

    shop.pass_time(61)
    async with shop.relay(conn) as relay:
        metrics = {
            metric.name: round(metric.samples[()] / 61 if "seconds" in metric.name else metric.samples[()])
            for metric in await relay.metrics()
        }
    assert metrics == {
        "emq_outbox_unsent": 1,
        "emq_outbox_oldest_seconds": 1,
        "emq_outbox_refused": 1,
        "emq_outbox_lost": 0,
    }
    assert (shop.ran, len(records(caplog, "emq.outbox.refused"))) == (["second", "third"], 1)
    shop.edit(original, **{name: getattr(original, name) for name in damage})
    await shop.work(conn)
    assert shop.ran == ["second", "third", "broken"]


@pytest.mark.slow
async def test_an_unsent_row_outlasts_the_rows_on_both_sides_of_it(shop, conn):
    shop.write(["first", "postponed", "third"])
    row = shop.rows()[1]
    shop.edit(row, due_ms=row.created_ms + 3_600_000)

    await shop.work(conn)
    shop.pass_time(31)
    await shop.work(conn)

    assert [(left.id, left.sent_ms) for left in shop.rows()] == [(row.id, None)]
    shop.pass_time(3_600)
    await shop.work(conn)
    assert shop.ran == ["first", "third", "postponed"]


async def test_large_rows_are_sent_in_order_a_few_at_a_time(shop, conn, monkeypatch):
    monkeypatch.setattr(sender, "BATCH_LARGE_CHARS", 15_000)
    labels = [*(letter * 10_000 for letter in "abc"), "small \x00 ü"]
    for label in labels:
        shop.commit(label)
    send_batch = Mock(wraps=sender.send_batch)
    monkeypatch.setattr(sender, "send_batch", send_batch)

    await shop.worker(conn, concurrency=1).run(until_empty=True)  # concurrent jobs may start in any order

    assert [len(call.args[1].ids) for call in send_batch.call_args_list] == [2, 2]
    assert shop.ran == labels


@app_only
async def test_an_unsent_job_can_be_cancelled_even_while_a_worker_sends_it(shop, jobs):
    handle = shop.commit("order")
    (row,) = shop.rows()
    with pytest.raises(TimeoutError):
        handle.result(0.02)

    handle.cancel()

    assert (await jobs.enqueue(row.job_id, row.payload), shop.rows()) == (emq.DUPLICATE, [])
    with pytest.raises(emq.Cancelled):
        handle.result()


@pytest.mark.slow
async def test_commits_need_no_queue_server_and_the_log_shows_the_backlog(
    make_shop, store, own_real_server, caplog
):
    shop = make_shop(own_real_server.url)
    async with emq.connect(own_real_server.url) as conn:
        worker = shop.worker(conn)
        own_real_server.stop()
        kept = shop.commit("kept")
        if store == "sqlalchemy":
            shop.commit("cancelled").cancel()
        assert shop.is_pending(kept)

        async with running(worker):
            await until(lambda: records(caplog, "emq.outbox.failed"))
            own_real_server.start()
            await until(lambda: shop.ran)

    assert shop.ran == ["kept"]
    assert "unsent rows: 1" in records(caplog, "emq.outbox.failed")[0].getMessage()


async def test_a_relay_that_waits_for_the_queue_blocks_neither_commits_nor_other_relays(
    shop, conn, monkeypatch
):
    send_batch, is_sending, may_go_on = sender.send_batch, asyncio.Event(), asyncio.Event()

    async def hang_once(*args):
        if not is_sending.is_set():
            is_sending.set()
            await may_go_on.wait()
        return await send_batch(*args)

    if shop.engine.name == "sqlite":
        shop.lock_sqlite_at_begin()  # so that a read holds a lock too
    monkeypatch.setattr(sender, "send_batch", hang_once)
    shop.commit("first")
    hanging = asyncio.create_task(shop.relay_once(conn))
    await is_sending.wait()

    shop.commit("second")
    await shop.work(conn)
    assert "second" in shop.ran

    may_go_on.set()
    await hanging
    await shop.work(conn)
    assert sorted(shop.ran) == ["first", "second"]


async def test_an_idle_poll_is_one_read(shop, conn):
    statements = shop.record_statements()

    async with shop.relay(conn) as relay:
        await relay._send()

    assert [statement.split()[0] for statement in statements if "emq_outbox" in statement] == ["SELECT"]


@pytest.mark.thorough
@pytest.mark.parametrize("empty_database_url", [in_matrix("postgres")], indirect=True)
async def test_a_backlog_without_statistics_is_not_scanned_for_each_batch(shop, conn, monkeypatch):
    monkeypatch.setattr(outbox_relay, "LATE_MS", 3_600_000)  # a report of the backlog would count its rows

    def rows_scanned() -> int:
        shop.engine.dispose()  # a connection reports its counts when it closes
        with shop.engine.connect().execution_options(isolation_level="AUTOCOMMIT") as connection:
            others = "SELECT 1 FROM pg_stat_activity WHERE datname = current_database() OFFSET 1"
            eventually(lambda: not connection.exec_driver_sql(others).all())
            return connection.exec_driver_sql(
                "SELECT seq_tup_read + idx_tup_fetch FROM pg_stat_user_tables WHERE relname = 'emq_outbox'"
            ).scalar_one()

    with shop.engine.begin() as connection:
        connection.exec_driver_sql("ALTER TABLE emq_outbox SET (autovacuum_enabled = false)")
    shop.write(["order"] * 8_000)

    await shop.relay_once(conn)

    assert (await conn.queue(shop.queue).counts()).pending == 8_000
    # The first batch may scan the table. After that, each row is read once to take it and once to update it.
    assert rows_scanned() < 4 * 8_000


async def test_a_handler_relays_on_a_new_connector_after_its_first_has_closed(shop, valkey_url):
    handler = shop.handler()
    for label in ("first", "second"):
        shop.commit(label)
        async with emq.connect(valkey_url) as conn, asyncio.timeout(30):
            await emq.Worker(conn.queue(shop.queue), handler).run(until_empty=True)

    assert shop.ran == ["first", "second"]


@pytest.mark.parametrize(
    ("store", "rows", "has_head_start"), [("async", 1, True), ("async", 2, False), ("sqlalchemy", 1, False)]
)
async def test_an_async_driver_lets_jobs_start_before_it_records_a_partial_batch(
    shop, jobs, monkeypatch, rows, has_head_start
):
    seen = []

    async def look(_seconds):
        seen.append(((await jobs.counts()).pending, shop.rows()[0].sent_ms))

    monkeypatch.setattr(sender, "asyncio", Mock(sleep=look))
    monkeypatch.setattr(sender, "BATCH_ROWS", 2)
    shop.write(["order"] * rows)

    await shop.relay_once(jobs.conn)

    assert seen == ([(1, None)] if has_head_start else [])
    assert [row.error for row in shop.rows()] == [KEPT] * rows
