"""`Bursts` buffers admitted guesses and resends them safely when the queue connection breaks."""

from __future__ import annotations

import asyncio
import weakref
from collections.abc import Sequence
from dataclasses import replace
from types import SimpleNamespace

import pytest
from sqlalchemy import select
from structlog.testing import capture_logs

import emq
from codemojex.play.admission import enqueued
from codemojex.play.admission.guesses import GuessJob
from codemojex.process.connections import open_queue
from codemojex.scoring import bursts as bursts_module
from codemojex.scoring.bursts import BurstLimits, Bursts
from codemojex.scoring.guess_lanes import GuessLanes
from codemojex.scoring.worker import ScoreWorker
from codemojex.store import schema
from codemojex.store.engine import Store
from codemojex.upkeep import outage_notices
from emq.queue.views import State
from tests.play.makers import ADA, BO, WRONG, group, open_table
from tests.scoring.parts import (
    FAST_RETRIES,
    NO_RETRIES,
    FakeQueue,
    admit_guesses,
    all_enqueued,
    empty,
    high_limits,
    let_tasks_run,
)
from tests.support.proxy import FaultProxy
from tests.support.statements import rows
from tests.support.timers import NEVER_S, PATIENT_S
from tests.support.waiting import running, until

pytestmark = pytest.mark.core


async def assert_each_guess_scored_once(
    store: Store, conn: emq.Connector, queue: str, ids: Sequence[str]
) -> None:
    """Run a worker until all are scored, and check that each was scored by exactly one job."""
    announced: list[object] = []
    worker = ScoreWorker(GuessLanes(conn, queue), store, announced.extend, emq.WorkerOptions(beat_ms=100))

    async def all_scored() -> bool:
        found = await rows(store, schema.guesses)
        return all(row.scored_at is not None for row in found)

    async with running(worker):
        await until(all_scored, "every guess has its score")
        await until(lambda: empty(conn, queue), "the queue is empty")
    assert worker.counts.scored == len(ids)
    found = await rows(store, schema.guesses)
    assert [row.id for row in found] == sorted(ids)
    notices = await store.read(lambda tx: _guess_ids(tx))
    assert sorted(notices) == sorted(ids)


def _guess_ids(tx):
    return list(
        (tx.execute(select(schema.notices.c.guess_id).where(schema.notices.c.kind == "result"))).scalars()
    )


async def count_pending(conn: emq.Connector, queue: str) -> int:
    """Return the number of pending guesses, in lanes or outside them."""
    return (await conn.queue(queue).admin.counts()).waiting


class SmallChunkLanes(GuessLanes):
    """Enqueues ten guesses per script call, so that a burst of sixty can be cut between calls."""

    def __init__(self, conn: emq.Connector, queue: str) -> None:
        super().__init__(conn, queue)
        self._lanes = [emq.Lanes(conn, queue, chunk=10)]


CUTS = {
    "before the first byte": lambda proxy: proxy.cut_before_first_byte(),
    "after k of n were applied": lambda proxy: proxy.cut_after_commands(2),
    "after k of n, their replies read": lambda proxy: proxy.cut_after_commands(2, deliver=True),
    "after all were applied, no reply read": lambda proxy: proxy.swallow_replies(),
}


@pytest.mark.parametrize("where", CUTS)
async def test_burst_interrupted_at_any_point_is_resent_and_each_guess_is_scored_once(
    store, real_server_url, queue, where
):
    table = await group(store, limits=high_limits())
    items = await admit_guesses(table, 60)
    async with FaultProxy(real_server_url) as proxy, await emq.connect(proxy.url) as conn:
        # Connect and load the script first, so that the cut happens during the burst.
        await SmallChunkLanes(conn, f"{queue}.other").enqueue_many([GuessJob(emq.mint("JOB"), 1, b"{}")])
        bursts = Bursts(SmallChunkLanes(conn, queue), store, FAST_RETRIES)
        CUTS[where](proxy)

        async with running(bursts):
            await until(lambda: all_enqueued(store), "every guess is marked as queued")

        assert proxy.counts.cuts == 1
        assert bursts.counts.resent == 60
        assert bursts.counts.enqueued + bursts.counts.duplicate == 60
        assert await count_pending(conn, queue) == 60

    async with await emq.connect(real_server_url) as conn:
        await assert_each_guess_scored_once(store, conn, queue, [item.id for item in items])


async def test_guesses_are_enqueued_after_a_queue_outage(store, real_server_url, queue):
    table = await group(store, limits=high_limits())
    async with FaultProxy(real_server_url) as proxy, await emq.connect(proxy.url) as conn:
        bursts = Bursts(GuessLanes(conn, queue), store, FAST_RETRIES)
        async with running(bursts):
            await proxy.stop()
            items = await admit_guesses(table, 20)
            bursts.add(items)
            await until(lambda: bursts.counts.resent >= 40, "the burst has been resent twice")
            assert bursts.held() == 20

            await proxy.start()

            await until(lambda: all_enqueued(store), "every guess is marked as queued")
            assert await count_pending(conn, queue) == 20


async def test_an_outage_is_reported_from_its_first_failure_until_every_shard_has_recovered(
    store, monkeypatch
):
    clock = SimpleNamespace(monotonic=lambda: 100.0)
    monkeypatch.setattr(bursts_module, "time", clock)
    ada, bo = [await open_table(store, [person]) for person in (ADA, BO)]
    first, second = (await ada.guess()).item, (await bo.guess(person=BO)).item
    jobs = FakeQueue(first.game_id)
    bursts = Bursts(jobs, store, FAST_RETRIES, shard_of=lambda job: job.game_id)

    with capture_logs() as logs:
        async with running(bursts):
            await until(
                lambda: bursts.counts.resent >= 2 and [second.id] in jobs.sent, "only Bo's shard works"
            )
            clock.monotonic = lambda: 105.0
            jobs.unreachable_games.add(second.game_id)
            third = (await bo.guess(WRONG[0], BO)).item
            bursts.add([third])
            await until(lambda: [third.id] in jobs.sent, "Bo's shard fails too")
            clock.monotonic = lambda: 107.0
            assert (bursts.is_troubled(), bursts.failing_s()) == (True, 7)

            jobs.unreachable_games.remove(first.game_id)
            await until(lambda: bursts.counts.enqueued == 2, "Ada's shard recovers")
            assert (bursts.is_troubled(), bursts.failing_s()) == (True, 2)

            jobs.unreachable_games.clear()
            await until(lambda: bursts.counts.enqueued == 3, "Bo's shard recovers")
            assert (bursts.is_troubled(), bursts.failing_s(), bursts.counts.flushes) == (False, 0, 3)

    event_keys = [log["event_key"] for log in logs if log["log_level"] != "debug"]
    assert event_keys == ["burst.queue_unavailable"] * 2 + ["burst.queue_recovered"] * 2


async def test_a_stop_during_a_queue_outage_tries_once_more_and_leaves_the_guess_in_the_database(store):
    [item] = await admit_guesses(await open_table(store), 1)
    jobs = FakeQueue(item.game_id)
    bursts = Bursts(jobs, store, NO_RETRIES)

    with capture_logs() as logs:
        async with running(bursts):
            await until(bursts.is_troubled, "the first attempt has failed")
            await let_tasks_run()
            assert len(jobs.sent) == 1

    assert (len(jobs.sent), bursts.held(), await all_enqueued(store)) == (2, 0, False)
    assert [log["event_key"] for log in logs] == ["burst.queue_unavailable"]


def _gate_reads(monkeypatch: pytest.MonkeyPatch, store: Store) -> tuple[asyncio.Event, asyncio.Event]:
    """Return two events. Each read sets the first after its query, and waits for the second before it returns."""
    read, has_read, reply = store.read, asyncio.Event(), asyncio.Event()

    async def read_and_wait(query):
        found = await read(query)
        has_read.set()
        await reply.wait()
        return found

    monkeypatch.setattr(store, "read", read_and_wait)
    return has_read, reply


@pytest.mark.parametrize("limit", [1, 6])
async def test_guesses_that_overflow_the_buffer_are_read_from_the_database_in_order(
    store, monkeypatch, limit
):
    table = await open_table(store, limits=high_limits())
    jobs, (has_read, reply) = FakeQueue(), _gate_reads(monkeypatch, store)
    reply.set()
    bursts = Bursts(jobs, store, replace(NO_RETRIES, held=limit, flush=4))

    async with running(bursts):
        await until(has_read.is_set, "no guess is left from an earlier run")
        items = await admit_guesses(table, 8 + limit)
        for count, item in enumerate(items, 1):
            bursts.add([item])
            assert bursts.held() == min(count, limit)
        await until(lambda: all_enqueued(store), "every guess is marked as queued")

    assert [*dict.fromkeys(id for burst in jobs.sent for id in burst)] == [item.id for item in items]
    assert max(map(len, jobs.sent)) == min(limit, 4)


@pytest.mark.parametrize("during_a_read", [False, True])
async def test_reread_finds_a_guess_that_was_never_added(store, monkeypatch, during_a_read):
    table = await open_table(store)
    jobs, (has_read, reply) = FakeQueue(), _gate_reads(monkeypatch, store)
    if not during_a_read:
        reply.set()
    async with running(Bursts(jobs, store)) as bursts:
        await until(has_read.is_set)
        receipt = await table.guess()
        bursts.reread()
        reply.set()

        await until(lambda: jobs.sent == [[receipt.id]], "the guess is sent")


async def test_the_id_of_a_scored_guess_does_not_stay_in_memory(store):
    class WatchedId(str):
        """A string that can have a weak reference."""

    references = []
    async with running(Bursts(FakeQueue(), store, NO_RETRIES)) as bursts:
        await let_tasks_run()
        for _ in range(2):
            id = WatchedId(emq.mint("JOB"))
            references.append(weakref.ref(id))
            bursts.add([GuessJob(id, ADA.id, b"{}")])
            bursts.note_scored([id])
            await until(lambda: not bursts.held(), "the guess has left the buffer")

        assert bursts.counts.enqueued == 2
        assert references[0]() is None


async def test_the_buffer_keeps_its_limit_when_guesses_arrive_while_it_is_refilled(
    store, valkey_url, queue, monkeypatch
):
    items = await admit_guesses(await group(store, limits=high_limits()), 40)
    arriving, sizes = [items[25:]], []
    read = store.read

    async def read_while_guesses_arrive(query):
        if arriving:
            bursts.add(arriving.pop())
        return await read(query)

    class WatchedLanes(GuessLanes):
        async def enqueue_many(self, jobs):
            sizes.append(bursts.held())
            return await super().enqueue_many(jobs)

    monkeypatch.setattr(store, "read", read_while_guesses_arrive)
    async with await emq.connect(valkey_url) as conn:
        bursts = Bursts(WatchedLanes(conn, queue), store, BurstLimits(held=20, mark_after_s=0.01))
        async with running(bursts):
            await until(lambda: bursts.counts.enqueued == 40, "every guess is enqueued")

    assert max(sizes) == 20


async def test_a_completed_guess_is_a_duplicate_on_the_bots_own_connection(store, server_url, queue):
    [item] = await admit_guesses(await open_table(store), 1)
    async with open_queue(server_url) as conn:
        lanes = GuessLanes(conn, queue)
        await lanes.enqueue_many([item])
        await assert_each_guess_scored_once(store, conn, queue, [item.id])

        assert await lanes.enqueue_many([item]) == [emq.DUPLICATE]


async def test_guess_enqueued_again_after_completion_is_not_scored_twice(store, server_url, queue):
    table = await open_table(store)
    [item] = await admit_guesses(table, 1)
    async with await emq.connect(server_url, remember_ms=0) as conn:  # as after a long outage
        lanes = GuessLanes(conn, queue)
        assert await lanes.enqueue_many([item]) == [emq.ENQUEUED]
        await assert_each_guess_scored_once(store, conn, queue, [item.id])
        before = await table.guesses()

        verdicts = await lanes.enqueue_many([item])
        worker = ScoreWorker(GuessLanes(conn, queue), store, lambda refs: None, emq.WorkerOptions())
        async with running(worker):
            await until(lambda: empty(conn, queue), "the second job is completed")

        assert verdicts == [emq.ENQUEUED]
        assert (worker.counts.scored, worker.counts.already) == (0, 1)
        assert await table.guesses() == before
        assert len(await rows(store, schema.notices)) == 1


async def test_foreign_job_is_dead_lettered_and_the_others_are_scored(store, real_server_url, queue):
    table = await open_table(store)
    items = await admit_guesses(table, 2)
    async with await emq.connect(real_server_url) as conn:
        stray = GuessJob(emq.mint("JOB"), items[0].player_id, b"\x00garbage")
        await GuessLanes(conn, queue).enqueue_many([items[0], stray, items[1]])
        worker = ScoreWorker(GuessLanes(conn, queue), store, lambda refs: None, emq.WorkerOptions())

        async def settled() -> bool:
            counts = await conn.queue(queue).admin.counts()
            return counts.dead == 1 and counts.waiting + counts.active == 0

        with capture_logs() as logs:
            async with running(worker):
                await until(settled, "the stray job is dead and nothing waits")

        assert all(row.scored_at is not None for row in await table.guesses())
        assert worker.counts.missing == 1
        assert [log["jobs"] for log in logs if log["event_key"] == "scoring.guess_missing"] == [[stray.id]]


async def test_jobs_complete_if_a_restore_has_discarded_their_guesses(store, valkey_url, queue):
    items = await admit_guesses(await open_table(store), 10)
    await store.transact(lambda tx: tx.execute(schema.guesses.delete()))
    async with await emq.connect(valkey_url) as conn:
        await GuessLanes(conn, queue).enqueue_many(items)
        worker = ScoreWorker(GuessLanes(conn, queue), store, lambda refs: None, emq.WorkerOptions())

        async with running(worker):
            await until(lambda: worker.counts.missing == len(items), "the worker has seen every job")

        assert set(await conn.queue(queue).admin.states([job.id for job in items])) == {State.COMPLETED}


async def test_bursts_enqueues_guesses_left_by_an_earlier_process(store, valkey_url, queue):
    # The process that admitted these guesses died before its first flush.
    table = await open_table(store)
    items = await admit_guesses(table, 5)

    async with await emq.connect(valkey_url) as conn:
        bursts = Bursts(GuessLanes(conn, queue), store, FAST_RETRIES)
        bursts.add(items[-1:])  # a guess that arrives before `run` must not overtake the others
        async with running(bursts):
            await until(lambda: all_enqueued(store), "every guess is marked as queued")

        claims = await emq.Lanes(conn, queue).claim_batch(10, lease_ms=60_000)
        lane = emq.group("PLR", table.ada.id)
        assert [(claim.id, claim.payload) for claim in claims] == [(job.id, job.payload) for job in items]
        assert {claim.group for claim in claims} == {lane}


async def test_a_scoring_worker_that_failed_can_be_run_again(store, valkey_url, queue, monkeypatch):
    table = await open_table(store)
    items = await admit_guesses(table, 1)
    async with await emq.connect(valkey_url) as conn:
        await GuessLanes(conn, queue).enqueue_many(items)
        worker = ScoreWorker(GuessLanes(conn, queue), store, lambda refs: None, emq.WorkerOptions())
        with monkeypatch.context() as patch:
            patch.setattr("emq.worker.claim_loop.ClaimLoop.run", _fail)
            with pytest.raises(ExceptionGroup):
                await worker.run()

        async with running(worker):
            await until(lambda: empty(conn, queue), "the job is completed")

        assert worker.counts.scored == 1


async def _fail(*_: object) -> None:
    raise RuntimeError("a bug")


class RefusingQueue:
    """A queue that refuses every job permanently, as it would if its user lacked a permission."""

    async def enqueue_many(self, jobs: Sequence[GuessJob]) -> list[emq.Verdict]:
        return [emq.Refused("NOPERM", "no permissions") for _ in jobs]


async def test_only_a_transient_refusal_is_resent(store):
    transient, permanent = await admit_guesses(await open_table(store), 2)
    refusals = {transient.id: emq.Refused("OOM"), permanent.id: emq.Refused("payload")}
    sent: list[list[str]] = []

    class RefusesOnce:
        async def enqueue_many(self, jobs):
            sent.append([job.id for job in jobs])
            return [refusals.pop(job.id, emq.ENQUEUED) for job in jobs]

    bursts = Bursts(RefusesOnce(), store, FAST_RETRIES)
    async with running(bursts):  # it finds both guesses in the database
        await until(lambda: bursts.counts.enqueued, "a guess is resent")

    assert sent == [[transient.id, permanent.id], [transient.id]]
    assert (bursts.counts.enqueued, bursts.counts.refused, bursts.held()) == (1, 1, 0)


async def test_a_refused_backlog_that_fills_the_buffer_is_resent_only_after_a_pause(store, monkeypatch):
    backlog = await admit_guesses(await open_table(store), 2)

    async def read_at_once(query):
        return backlog

    monkeypatch.setattr(store, "read", read_at_once)
    clock = SimpleNamespace(monotonic=lambda: 100.0)
    monkeypatch.setattr(bursts_module, "time", clock)
    async with running(Bursts(RefusingQueue(), store, replace(FAST_RETRIES, held=2))) as bursts:
        await let_tasks_run()
        assert bursts.counts.refused == 2

        clock.monotonic = lambda: 101.0
        await until(lambda: bursts.counts.refused > 2, "the backlog is resent")


async def test_a_crash_is_raised_even_during_a_read_and_the_next_run_starts_afresh(store, monkeypatch):
    [item] = await admit_guesses(await open_table(store), 1)
    errors, read = [emq.NotSent("away"), RuntimeError("a bug")], store.read

    async def read_until_the_crash(query):
        await until(lambda: not errors)
        return await read(query)

    class Crashes(FakeQueue):
        async def enqueue_many(self, jobs):
            if not errors:
                return await super().enqueue_many(jobs)
            monkeypatch.setattr(store, "read", read_until_the_crash)
            bursts.reread()
            raise errors.pop(0)

    jobs = Crashes()
    bursts = Bursts(jobs, store, FAST_RETRIES)
    with pytest.raises(RuntimeError):
        await asyncio.wait_for(bursts.run(), PATIENT_S)

    # The restarted part does not report the old outage, and reads the interrupted burst from the database.
    assert not bursts.is_troubled()
    async with running(bursts):
        await until(lambda: jobs.sent == [[item.id]], "the guess is sent")


async def test_players_are_notified_if_the_queue_refuses_their_guesses(store, monkeypatch):
    monkeypatch.setattr(outage_notices, "_NOTIFY_AFTER_S", 0.0)
    monkeypatch.setattr(outage_notices, "_POLL_INTERVAL_S", 0.01)
    table = await open_table(store)
    bursts = Bursts(RefusingQueue(), store, FAST_RETRIES)
    assert not bursts.is_troubled()
    announced: list[int] = []
    notifier = outage_notices.OutageNotifier(store, bursts.is_troubled, announced.extend)

    async with running(bursts), running(notifier):
        bursts.add(await admit_guesses(table, 1))

        await until(lambda: announced, "the player is notified")
    assert [row.kind for row in await rows(store, schema.notices) if row.kind == "safe"] == ["safe"]


async def test_only_guesses_that_are_not_known_to_be_scored_cost_a_marking_transaction(store, monkeypatch):
    first, second = await admit_guesses(await open_table(store), 2)
    marked: list[str] = []
    monkeypatch.setattr(enqueued, "mark_enqueued", lambda tx, ids, now: marked.extend(ids))

    tasks = asyncio.all_tasks()
    bursts = Bursts(FakeQueue(), store, BurstLimits(mark_after_s=NEVER_S))

    async def score_the_first() -> None:
        await until(lambda: bursts.counts.enqueued)
        await let_tasks_run()
        bursts.note_scored([first.id])
        bursts.stop()

    async with asyncio.timeout(PATIENT_S), asyncio.TaskGroup() as task_group:
        task_group.create_task(score_the_first())
        await bursts.run()
        assert asyncio.all_tasks() <= tasks

    assert (marked, bursts.held()) == ([second.id], 0)


async def test_an_unavailable_shard_that_fills_half_of_the_buffer_does_not_delay_the_others(store):
    stuck = await admit_guesses(await open_table(store, limits=high_limits()), 3)
    bo = await open_table(store, [BO])
    jobs = FakeQueue(stuck[0].game_id)
    bursts = Bursts(jobs, store, replace(FAST_RETRIES, held=6), shard_of=lambda job: job.game_id)

    async with running(bursts):
        await until(bursts.is_troubled, "Ada's shard fails")
        receipt = await bo.guess(person=BO)
        bursts.reread()

        await until(lambda: [receipt.id] in jobs.sent, "Bo's guess is sent")
