"""A restored job keeps what it had won: it does not lose to its key, outrun its rate or depend on a full account."""

from __future__ import annotations

import asyncio
from datetime import UTC, datetime, timedelta

import pytest

import emq
from emq.outbox.receipts import receipts_key
from emq.outbox.sender import send_batch
from tests.emq.runtime.conftest import until_idle
from tests.support import accounts
from tests.support.log_events import records
from tests.support.waiting import running, until

HOUR_S = 3_600
LABELS = [f"order {number}" for number in range(5)]


async def key_ttl_s(jobs: emq.Queue, key: str) -> float:
    return await jobs.conn.command("PTTL", f"{emq.Keyspace(jobs.name).base}de:task:note:{key}") / 1_000


async def accept_in_turn(shop, jobs: emq.Queue, *, age_s: int) -> None:
    """Send a call for each label with one key, which expires before the next call."""
    for label in LABELS:
        await jobs.conn.command("DEL", f"{emq.Keyspace(jobs.name).base}de:task:note:digest")
        shop.pass_time(age_s)
        shop.commit(label, key="digest", ttl=HOUR_S)
        await shop.relay_once(jobs.conn)
    assert await jobs.pending_size() == len(LABELS)


@pytest.mark.parametrize("age_s", [2 * HOUR_S, 0], ids=["after its ttl", "after the key was deleted"])
async def test_calls_that_held_one_key_in_turn_are_all_restored(shop, jobs, age_s):
    await accept_in_turn(shop, jobs, age_s=age_s)

    await shop.lose_everything(jobs.conn)
    await shop.work(jobs.conn)

    assert (sorted(shop.ran), shop.rows()) == (LABELS, [])


async def test_a_restored_call_runs_although_a_newer_one_has_taken_its_key(shop, jobs):
    shop.commit("restored", key="report")
    await shop.relay_once(jobs.conn)
    await shop.lose_everything(jobs.conn)
    await shop.note.using(key="report").aenqueue("newer")

    await shop.work(jobs.conn)

    assert sorted(shop.ran) == ["newer", "restored"]


@pytest.mark.parametrize(("ttl", "left_s"), [(None, -0.001), (3 * HOUR_S, HOUR_S), (HOUR_S, -0.002)])
async def test_a_restored_call_holds_its_key_for_the_rest_of_its_ttl(shop, jobs, ttl, left_s):
    shop.commit("restored", key="report", ttl=ttl)
    await shop.relay_once(jobs.conn)
    shop.pass_time(2 * HOUR_S)

    await shop.lose_everything(jobs.conn)
    await shop.relay_once(jobs.conn)

    assert await key_ttl_s(jobs, "report") == pytest.approx(left_s, rel=0.1)
    assert await jobs.pending_size() == 1


@pytest.mark.parametrize(("delay_h", "left_h"), [(24, 25), (1, 2)], ids=["not yet due", "overdue"])
async def test_a_restored_delayed_call_keeps_its_time_and_counts_its_ttl_from_then(
    shop, jobs, delay_h, left_h
):
    first = shop.commit("first", key=7, delay=delay_h * HOUR_S, ttl=3 * HOUR_S)
    shop.commit("dropped", key="7", ttl=3 * HOUR_S)
    await shop.relay_once(jobs.conn)
    shop.pass_time(2 * HOUR_S)

    await shop.lose_everything(jobs.conn)
    await shop.relay_once(jobs.conn)

    assert await key_ttl_s(jobs, "7") == pytest.approx(left_h * HOUR_S, abs=300)
    assert [row.job_id for row in shop.rows()] == [first.id]
    assert await jobs.admin.state(first.id) == ("scheduled" if delay_h > 2 else "pending")


async def test_a_restored_call_for_a_future_time_keeps_its_whole_ttl(shop, jobs):
    shop.commit("first", key=7, at=datetime.now(UTC) + timedelta(hours=1), ttl=HOUR_S)
    await shop.relay_once(jobs.conn)
    shop.pass_time(2 * HOUR_S)

    await shop.lose_everything(jobs.conn)
    await shop.relay_once(jobs.conn)

    assert await key_ttl_s(jobs, "7") == pytest.approx(2 * HOUR_S, abs=300)


async def test_a_restored_backlog_with_a_ttl_takes_few_requests(shop, jobs, monkeypatch):
    for label in LABELS:
        shop.pass_time(1)
        shop.commit(label, key=label, ttl=24 * HOUR_S)
    await shop.relay_once(jobs.conn)
    shop.pass_time(1)
    await shop.lose_everything(jobs.conn)
    batches = []
    monkeypatch.setattr(
        "emq.outbox.sender.send_batch", lambda *args: batches.append(args[1]) or send_batch(*args)
    )

    await shop.relay_once(jobs.conn)

    assert len({options.ttl_ms for batch in batches for options in batch.options}) == 1


async def test_restored_calls_survive_an_outage_of_their_part_of_a_cluster(shop, jobs, monkeypatch):
    async def fail(*args):
        raise emq.NotSent("the node is down")

    await accept_in_turn(shop, jobs, age_s=2 * HOUR_S)
    await shop.lose_everything(jobs.conn)
    with monkeypatch.context() as patch:
        patch.setattr("emq.outbox.sender.send_batch", fail)
        patch.setattr("emq.outbox.sender._is_cluster", lambda conn: True)
        assert not await shop.relay_once(jobs.conn)
    shop.pass_time(3)

    await shop.work(jobs.conn)

    assert sorted(shop.ran) == LABELS


@pytest.mark.parametrize("store", ["sqlalchemy", pytest.param("django", marks=pytest.mark.slow)])
async def test_a_lost_row_counts_as_unsent_but_not_as_refused(shop, conn):
    shop.commit("order")
    await shop.relay_once(conn)
    await shop.lose_everything(conn)

    async with shop.relay(conn) as relay:
        await relay._patrol()
        backlog = await relay._backlog()

    assert (backlog.rows, backlog.refused) == (1, 0)


@pytest.mark.slow
@pytest.mark.parametrize("limit", [{"rate": (2, HOUR_S)}, {"limit": 2}], ids=["rate", "limit"])
async def test_a_backlog_that_another_process_restores_obeys_its_task(shop, jobs, monkeypatch, limit):
    monkeypatch.setattr("emq.worker.upkeep.declarer.SYNC_INTERVAL_S", HOUR_S)
    monkeypatch.setattr("emq.worker.upkeep.heartbeat.QUIET_INTERVAL_S", HOUR_S)

    @shop.app.task(queue=shop.queue, **limit)
    async def call_partner() -> None:
        await asyncio.Event().wait()

    options = emq.WorkerOptions(beat_ms=600_000, grace_ms=1)
    async with running(emq.Worker(jobs, shop.handler(), options=options)) as worker:
        await until_idle(worker)
        await jobs.admin.pause()
        with shop.engine.begin() as connection:
            shop.app.enqueue_many([call_partner.using(transaction=connection).prepare() for _ in range(10)])
        await until(lambda: all(row.sent_ms for row in shop.rows()))

        await shop.lose_everything(jobs.conn)
        await shop.relay_once(jobs.conn)
        await until(lambda: worker.stats.claimed)
        await until_idle(worker)

        assert (worker.stats.claimed, await jobs.lanes.claim()) == (2, None)


@pytest.mark.slow
@pytest.mark.parametrize("rules", [(), ("-zrangebylex",)], ids=["as published", "narrower"])
async def test_an_earlier_account_keeps_jobs_beside_debounced_calls(
    make_shop, own_real_server, queue, caplog, rules
):
    url = accounts.create(own_real_server, accounts.EARLIER, *rules, queue=queue)
    shop = make_shop(url)
    for label in ("draft", "final"):
        shop.commit(label, key="draft", debounce=0)
    shop.write(LABELS)
    async with emq.connect(url) as conn:
        await shop.relay_once(conn)
        shop.pass_time(HOUR_S)
        await shop.relay_once(conn)

        own_real_server.command("FLUSHALL")
        await shop.work(conn)
        shop.pass_time(HOUR_S)
        await shop.relay_once(conn)

    assert (sorted(shop.ran), shop.rows()) == (["final", *LABELS], [])
    assert not records(caplog, "emq.outbox.no_receipts")


async def test_rows_stay_while_the_server_fails_to_write_their_receipts(shop, conn):
    shop.write(LABELS)
    await conn.command("SET", receipts_key(shop.queue), "another type")
    for _ in range(2):
        assert not await shop.relay_once(conn)
        shop.pass_time(HOUR_S)

    await shop.lose_everything(conn)
    await shop.work(conn)

    assert (sorted(shop.ran), shop.rows()) == (LABELS, [])
