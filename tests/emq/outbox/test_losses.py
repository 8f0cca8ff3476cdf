"""A row stays until its job has ended. A job that the server loses comes back, and no other does."""

from __future__ import annotations

import asyncio

import pytest

import emq
from emq.ids import unix_ms
from emq.outbox.receipts import Receipts, receipts_key
from emq.outbox.rows import RESEND_UNTIL_MS
from emq.outbox.sender import send_batch
from tests.support.log_events import records
from tests.support.waiting import running, until

app_only = pytest.mark.parametrize("store", ["sqlalchemy"])
every_driver = pytest.mark.parametrize("store", ["sqlalchemy", "async", "django"])

NIGHT_S = 8 * 3_600


@pytest.fixture(params=["sqlalchemy", pytest.param("django", marks=pytest.mark.slow)])
def store(request) -> str:
    return request.param


@pytest.fixture
def small_pages(monkeypatch) -> None:
    """Make a few rows behave as a long backlog does."""
    monkeypatch.setattr("emq.outbox.watcher.PATROL_ROWS", 2)
    monkeypatch.setattr("emq.outbox.watcher.BATCH_ROWS", 3)


def labels(count: int, prefix: str = "order") -> list[str]:
    return [f"{prefix} {number:02}" for number in range(count)]


async def wait_overnight(shop, conn) -> None:
    """Send the rows, and let their checks back off to an hour."""
    await shop.relay_once(conn)
    shop.pass_time(NIGHT_S)
    await shop.relay_once(conn)


@pytest.mark.sampled(3)
@pytest.mark.core
@every_driver
async def test_an_empty_restart_loses_no_waiting_job_and_reruns_no_finished_one(
    make_shop, own_real_server, short_intervals, caplog
):
    shop = make_shop(own_real_server.url)
    async with emq.connect(own_real_server.url) as conn:
        shop.write(labels(20, "finished"))
        await shop.work(conn)
        await conn.queue(shop.queue).admin.pause()
        shop.write(labels(50))
        await wait_overnight(shop, conn)
        assert len(shop.rows()) == 50

        async with running(shop.worker(conn, beat_ms=20)):
            await asyncio.to_thread(own_real_server.restart, forget=True)
            await until(lambda: not shop.rows())

        assert await shop.receipt_keys(conn) == []
    assert sorted(shop.ran) == labels(20, "finished") + labels(50)
    assert records(caplog, "emq.outbox.lost")


@pytest.mark.slow
async def test_after_a_night_without_workers_only_the_unsent_job_runs(make_shop, own_real_server):
    shop = make_shop(own_real_server.url)
    async with emq.connect(own_real_server.url) as conn:
        shop.commit("yesterday")
        await shop.work(conn)
        shop.commit("overnight")
        await conn.command("FLUSHALL")
        shop.pass_time(NIGHT_S)

        await shop.work(conn)

    assert (shop.ran, shop.rows()) == (["yesterday", "overnight"], [])


async def test_a_worker_deletes_the_row_of_a_job_that_it_ran_without_waiting_for_a_poll(
    shop, conn, monkeypatch
):
    monkeypatch.setattr("emq.outbox.relay.SETTLED_DELAY_S", 0.01)
    async with running(shop.worker(conn, beat_ms=600_000)):
        for label in labels(2):
            shop.commit(label)
            await until(lambda: not shop.rows())

    assert shop.ran == labels(2)


async def test_a_stopping_worker_deletes_the_rows_of_its_last_jobs(shop, conn, monkeypatch):
    monkeypatch.setattr("emq.outbox.relay.SETTLED_DELAY_S", 600)
    shop.commit("order")

    async with running(shop.worker(conn, beat_ms=600_000)):
        await until(lambda: shop.ran)

    assert (shop.rows(), await shop.receipt_keys(conn)) == ([], [])


@pytest.mark.sampled(3)
@pytest.mark.parametrize("ending", ["forgotten", "dead", "cancelled", "removed", "obliterated"])
async def test_a_job_that_ended_in_any_way_does_not_come_back(shop, jobs, keys, ending):
    handle = shop.commit("order")
    await shop.relay_once(jobs.conn)
    id = shop.rows()[0].job_id
    match ending:
        case "forgotten":
            await jobs.complete(id, (await jobs.claim()).token)
            await jobs.conn.command("DEL", keys.job(id))
        case "dead":
            await jobs.retry(id, (await jobs.claim()).token, max_attempts=1)
        case "cancelled":
            await jobs.cancel(id)
        case "removed":
            await jobs.admin.remove(id)
        case "obliterated":
            await jobs.admin.pause()
            await jobs.admin.obliterate()
    assert not shop.is_pending(handle)
    shop.pass_time(31)

    await shop.work(jobs.conn)

    assert (shop.ran, shop.rows(), await shop.receipt_keys(jobs.conn)) == ([], [], [])


async def test_a_lost_job_is_pending_however_long_the_outage_lasts(shop, conn):
    handle = shop.commit("order")
    await shop.relay_once(conn)

    await shop.lose_everything(conn)
    shop.pass_time(NIGHT_S)

    assert shop.is_pending(handle)
    await shop.work(conn)
    assert (shop.ran, shop.rows()) == (["order"], [])


@app_only
async def test_a_caller_keeps_waiting_if_the_server_loses_the_job_meanwhile(shop, jobs, monkeypatch):
    monkeypatch.setattr("emq.queue.result_waiter.POLL_INTERVAL_S", 0.01)
    handle = shop.note.async_handle(shop.commit("order").id)
    await shop.relay_once(jobs.conn)
    with pytest.raises(TimeoutError, match=r" 0\.05 s"):
        await handle.result(0.05)
    waiting = asyncio.create_task(handle.result())
    await until(jobs.events.heard)

    await shop.lose_everything(jobs.conn)
    await asyncio.wait([waiting], timeout=0.1)
    await shop.work(jobs.conn)

    assert await waiting == "order"


@app_only
@pytest.mark.parametrize("is_lost", [False, True])
async def test_a_job_that_its_handle_cancelled_does_not_come_back(shop, conn, is_lost):
    handle = shop.commit("order")
    await shop.relay_once(conn)
    if is_lost:
        await shop.lose_everything(conn)

    handle.cancel()

    assert (handle.status(), shop.rows(), await shop.receipt_keys(conn)) == ("cancelled", [], [])


async def test_a_job_that_is_lost_before_its_receipt_is_sent_again(shop, conn, monkeypatch):
    async def send_and_lose(*args):
        monkeypatch.setattr("emq.outbox.sender.send_batch", send_batch)
        answers = await send_batch(*args)
        await shop.lose_everything(conn)
        return answers

    monkeypatch.setattr("emq.outbox.sender.send_batch", send_and_lose)
    shop.commit("order")

    await shop.relay_once(conn)

    assert ((await conn.queue(shop.queue).counts()).pending, len(shop.rows())) == (1, 1)


@app_only
async def test_a_job_that_waits_for_its_retry_or_its_time_is_restored(shop, jobs, keys):
    @shop.app.task(queue=shop.queue, backoff=600)
    def flaky() -> None:
        raise KeyError

    with shop.engine.begin() as connection:
        retried = flaky.using(transaction=connection).enqueue()
    delayed = shop.commit("tomorrow", delay=3 * NIGHT_S)
    await shop.work(jobs.conn)
    await wait_overnight(shop, jobs.conn)

    await shop.lose_everything(jobs.conn)
    await shop.relay_once(jobs.conn)

    wait_ms = float(await jobs.conn.command("ZSCORE", keys.schedule, delayed.id)) - unix_ms()
    assert (await jobs.admin.state(retried.id), round(wait_ms / 3_600_000)) == ("pending", 16)


async def test_the_checks_of_a_waiting_job_back_off_to_an_hour(shop, conn, monkeypatch):
    now_ms = unix_ms()
    monkeypatch.setattr("emq.outbox.sender.unix_ms", lambda: now_ms)
    shop.commit("order")
    waits_s = []
    async with shop.relay(conn) as relay:
        for _ in range(10):
            await relay.drain()
            (row,) = shop.rows()
            waits_s.append((row.due_ms - row.sent_ms) // 1_000 - sum(waits_s))
            shop.pass_time(waits_s[-1])
        metrics = await relay.metrics()

    assert waits_s == [30, 30, 60, 120, 240, 480, 960, 1_920, 3_600, 3_600]
    assert [metric.samples[()] for metric in metrics] == [0] * 4


@pytest.mark.parametrize("lost", [slice(0, 12), slice(7, 12)], ids=["everything", "the latest writes"])
async def test_one_patrol_restores_a_backlog_and_rewrites_no_other_row(shop, jobs, keys, small_pages, lost):
    shop.write(labels(12))
    await wait_overnight(shop, jobs.conn)
    before = shop.rows()
    for row in before[lost]:
        await jobs.admin.remove(row.job_id)
        await jobs.conn.command("HDEL", receipts_key(shop.queue), f"{row.job_id}:{row.id}")

    async with shop.relay(jobs.conn) as relay:
        await relay.drain()
        metrics = {metric.name: metric.samples[()] for metric in await relay.metrics()}

    assert ((await jobs.counts()).pending, metrics["emq_outbox_lost"]) == (12, len(before[lost]))
    assert shop.rows()[: lost.start] == before[: lost.start]


async def test_one_patrol_finds_a_small_lost_queue_inside_a_backlog(shop, conn, small_pages):
    shop.write(labels(12))
    other = conn.queue(f"{shop.queue}.other")
    for row in shop.rows()[4:9]:
        shop.edit(row, queue=other.name)
    await wait_overnight(shop, conn)

    await shop.lose_everything(conn, other.name)
    await shop.relay_once(conn)

    assert (await other.counts()).pending == 5


async def test_patrols_reach_every_row_in_turn(shop, jobs, small_pages):
    shop.write(labels(7))
    async with shop.relay(jobs.conn) as relay:
        await relay.drain()
        for index in (4, 1):
            await jobs.cancel(shop.rows()[index].job_id)
            for _ in range(4):
                await relay.drain()

    assert [row.id for row in shop.rows()] == [1, 3, 4, 6, 7]


@app_only
async def test_a_debounced_call_is_kept_until_the_job_that_took_it_has_ended(shop, conn, keys):
    *_, last = [shop.commit(label, key="draft", debounce=0) for label in labels(3)]
    await shop.relay_once(conn)
    await conn.command("DEL", keys.job(last.id))  # its marker expires
    await wait_overnight(shop, conn)

    await shop.lose_everything(conn)
    await shop.relay_once(conn)
    await shop.work(conn)

    assert (shop.ran, shop.rows(), await shop.receipt_keys(conn)) == (["order 02"], [], [])


@app_only
async def test_the_rows_of_debounced_calls_are_deleted_with_that_of_their_job(shop, jobs):
    for label in labels(3):
        shop.commit(label, key="draft", debounce=0)
    async with shop.relay(jobs.conn) as relay:
        await relay.drain()
        claim = await jobs.claim()
        await jobs.complete(claim.id, claim.token)

        relay.note_settled([claim.id])
        while await relay._watcher.check_settled():
            pass

    assert (shop.rows(), await shop.receipt_keys(jobs.conn)) == ([], [])


@app_only
async def test_a_call_that_was_dropped_for_its_key_is_not_restored(shop, conn):
    for label in ("holds the key", "dropped"):
        shop.commit(label, key="unique")
    await shop.relay_once(conn)
    assert len(shop.rows()) == 1

    await shop.lose_everything(conn)
    await shop.work(conn)

    assert (shop.ran, shop.rows()) == (["holds the key"], [])


@pytest.mark.slow
@app_only
@pytest.mark.parametrize("lost", [["children"], ["root"], ["root", "children"]], ids=" and ".join)
async def test_a_flow_finishes_whichever_of_its_queues_is_lost(shop, conn, lost):
    queues = {"root": shop.queue, "children": f"{shop.queue}.other"}
    child = shop.app.task(queue=queues["children"], name="child")(lambda: shop.ran.append("child"))
    with shop.engine.begin() as connection:
        shop.note.using(transaction=connection).prepare("root").after(child.prepare()).enqueue()
    await wait_overnight(shop, conn)

    for name in lost:
        await shop.lose_everything(conn, queues[name])
    shop.pass_time(3_601)
    await emq.Worker(conn.queue(queues["children"]), shop.handler()).run(until_empty=True)
    await shop.work(conn)

    assert (shop.ran, shop.rows()) == (["child", "root"], [])


@pytest.mark.slow
async def test_two_queue_servers_on_one_table_lose_nothing_and_are_named(shop, conn, own_real_server, caplog):
    shop.write(labels(5))
    async with emq.connect(own_real_server.url) as other:
        await wait_overnight(shop, other)

    await shop.work(conn)

    assert (sorted(shop.ran), shop.rows()) == (labels(5), [])
    assert "two queue servers" in records(caplog, "emq.outbox.lost")[0].getMessage()


async def test_the_sweep_drops_only_old_receipts_without_a_row(shop, conn, keys, monkeypatch):
    shop.write(labels(2))
    async with shop.relay(conn) as relay:
        await relay.drain()
        with shop.engine.begin() as connection:
            connection.execute(shop.table.delete().where(shop.table.c.id == 1))
        await relay._watcher.sweep()
        assert await conn.command("HLEN", receipts_key(shop.queue)) == 2  # it may be another table's

        monkeypatch.setattr("emq.outbox.receipts.unix_ms", lambda: unix_ms() + 25 * 3_600_000)
        await relay._watcher.sweep()

    assert await conn.command("HKEYS", receipts_key(shop.queue)) == [f"{shop.rows()[0].job_id}:2".encode()]


@pytest.mark.slow
@pytest.mark.parametrize(("age_s", "runs"), [(31, ["lost", "waiting"]), (NIGHT_S, ["waiting"])])
async def test_rows_without_a_receipt_are_resent_only_while_their_ids_are_kept(shop, jobs, keys, age_s, runs):
    shop.write(["lost", "waiting"])
    await shop.relay_once(jobs.conn)
    for row in shop.rows():
        shop.edit(row, error=None)  # as emq 0.5.0 leaves them
    await jobs.admin.remove(shop.rows()[0].job_id)
    await jobs.conn.command("DEL", receipts_key(shop.queue))
    shop.pass_time(age_s)

    await shop.relay_once(jobs.conn)
    await shop.lose_everything(jobs.conn)
    await shop.work(jobs.conn)

    assert (sorted(shop.ran), shop.rows()) == (runs, [])


async def test_completed_ids_outlast_any_repeated_send(shop, valkey_url, keys):
    shop.commit("order")
    (row,) = shop.rows()
    async with emq.connect(valkey_url, remember_ms=0) as conn:  # Django's RESULT_TTL
        await shop.work(conn)

        assert await conn.command("PTTL", keys.job(row.job_id)) > RESEND_UNTIL_MS


@pytest.mark.slow
async def test_an_acl_that_refuses_receipts_gets_a_warning_and_a_second_send(
    make_shop, own_real_server, queue, caplog
):
    own_real_server.command("ACL", "SETUSER", "default", "resetkeys", f"~emq:{{{queue}}}:*", "~{emq}:*")
    shop = make_shop(own_real_server.url)
    async with emq.connect(own_real_server.url) as conn:
        handle = shop.commit("order")
        await shop.relay_once(conn)
        assert len(records(caplog, "emq.outbox.no_receipts")) == 1
        own_real_server.command("FLUSHALL")
        assert shop.is_pending(handle)
        shop.pass_time(31)

        await shop.work(conn)

    assert (shop.ran, shop.rows()) == (["order"], [])


@pytest.mark.parametrize("empty_database_url", ["sqlite"], indirect=True)  # it has no row locks
async def test_a_slow_check_does_not_delay_a_row_that_another_relay_has_found_lost(shop, jobs, monkeypatch):
    async def check_and_be_overtaken(receipts, rows):
        monkeypatch.setattr(Receipts, "check", check)
        fates = await check(receipts, rows)
        await shop.lose_everything(jobs.conn)
        async with shop.relay(jobs.conn) as other:
            await other._patrol()
        return fates

    shop.commit("order")
    await shop.relay_once(jobs.conn)
    shop.pass_time(NIGHT_S)
    check = Receipts.check
    monkeypatch.setattr(Receipts, "check", check_and_be_overtaken)

    async with shop.relay(jobs.conn) as relay:
        await relay._send()

    assert [(row.sent_ms, row.due_ms) for row in shop.rows()] == [(None, 0)]


async def test_a_due_check_finds_a_loss_that_no_patrol_has(shop, jobs):
    shop.commit("order")
    await shop.relay_once(jobs.conn)
    await shop.lose_everything(jobs.conn)
    shop.pass_time(NIGHT_S)

    async with shop.relay(jobs.conn) as relay:
        while await relay._send():
            pass

    assert ((await jobs.counts()).pending, relay._watcher.lost) == (1, 1)


async def test_a_job_that_ends_before_its_send_is_recorded_is_checked_again(shop, jobs):
    shop.commit("order")
    (row,) = shop.rows()
    async with shop.relay(jobs.conn) as relay:
        relay.note_settled([row.job_id])
        await relay._watcher.check_settled()
        await relay._send()
        await jobs.cancel(row.job_id)

        await relay._watcher.check_settled()

        assert shop.rows() == []


async def test_poll_slows_every_idle_query(shop, conn, short_intervals):
    statements = shop.record_statements()

    def count_queries() -> int:
        return sum("emq_outbox" in statement for statement in statements)

    async with running(shop.worker(conn, beat_ms=600_000)):
        await until(lambda: count_queries() >= 2)  # the first poll and the first patrol
        await asyncio.sleep(0.1)

    assert count_queries() == 2


@app_only
async def test_the_newest_debounced_call_wins_whichever_row_reveals_the_loss(
    shop, conn, small_pages, monkeypatch
):
    async def send_and_audit():
        await relay._send()  # as the sender may, in the background
        await audit()

    for label in labels(5):
        shop.commit(label, key="draft", debounce=0)
    await wait_overnight(shop, conn)
    await shop.lose_everything(conn)
    async with shop.relay(conn) as relay:
        audit = relay._watcher._audit
        monkeypatch.setattr(relay._watcher, "_audit", send_and_audit)
        await relay.drain()

    await shop.work(conn)

    assert shop.ran == ["order 04"]
