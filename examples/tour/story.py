"""Watch the game's core survive a broken connection and a killed worker. Run it with `make tour`.

Only Telegram is simulated. The bot and its worker run with every default, on a SQLite file and a Valkey server.
"""

import asyncio
import contextlib
import sqlite3
from collections.abc import Awaitable, Callable, Sequence
from pathlib import Path
from typing import TypeVar

from sqlalchemy import text

import emq
from codemojex.local.telegram import Person

from .players import game_and_code, guess_together, start_games
from .stage import Stage, kill, running, set_up

T = TypeVar("T")

BURST, FIRST_CALL = 120, 100  # one script call carries up to 100 jobs
COUNT_SCORES_AND_RESULTS = text("SELECT count(scored_at), count(told_at) FROM guesses")


async def one_guess(stage: Stage) -> None:
    [ada] = await start_games(stage.telegram, ["Ada"])
    _, code = await stage.app.store.read(lambda tx: game_and_code(tx, ada))
    guess = code[:-2] + code[-1] + code[-2]
    print(f"1. Ada sends {guess}. Guesses.submit stores it, Bursts enqueues it, ScoreWorker scores it.")
    await ada.send(guess)
    reply = await ada.heard(guess, timeout_s=120)
    print("   The bot answers:", next(line for line in reply.text.splitlines() if guess in line))
    print(f"   The code is {code}, so two emojis are in the right spot and two in the wrong spot.")


async def broken_burst(stage: Stage, queue: emq.Queue, people: Sequence[Person]) -> None:
    print(f"2. {BURST} players guess at once. The connection stalls in the middle of their burst.")
    bursts = stage.app.bursts
    stage.relay.stall_next_burst()
    bursts.add(await guess_together(stage.app, people, 1))
    counts = await until(queue.counts, lambda counts: counts.completed >= 1 + FIRST_CALL)
    arrived = counts.pending + counts.active + counts.completed - 1  # without Ada's
    print(f"   Only {arrived} of the {BURST} jobs arrived, and the worker has scored them.")
    print("   The bot got no reply from the queue, so it cannot know which ones are missing.")
    assert arrived == FIRST_CALL

    print("3. The connection is reset. enqueue_many raises Uncertain, so Bursts sends the same ids again.")
    stage.relay.reset_stalled_connection()
    await until(lambda: answered(stage), lambda count: count == 1 + BURST)
    duplicate, enqueued = bursts.counts.duplicate, bursts.counts.enqueued - 1  # without Ada's
    print(f"   enqueue_many({bursts.counts.resent} jobs) -> {duplicate} duplicate, {enqueued} enqueued")
    assert (duplicate, enqueued) == (FIRST_CALL, BURST - FIRST_CALL)


async def killed_worker(stage: Stage, queue: emq.Queue, people: Sequence[Person]) -> None:
    app, lease_ms = stage.app, stage.app.settings.worker_lease_ms
    jobs = await guess_together(app, people, 2)
    active = emq.Keyspace(queue.name).active

    async def first_deadline() -> float:
        [(_, deadline)] = await app.queue.command("ZRANGE", active, 0, 0, "WITHSCORES")
        return float(deadline)

    async def lowest_token() -> int:
        rows = [await queue.admin.job(job.id) for job in jobs]
        return min(int(row["attempts"]) for row in rows if row)

    with contextlib.closing(sqlite3.connect(str(app.store.file), timeout=60)) as lock:
        lock.execute("BEGIN IMMEDIATE")
        print(
            f"4. {len(jobs)} of them guess again, but the database is locked, so the worker must keep its leases."
        )
        app.bursts.add(jobs)
        await until(queue.counts, lambda counts: counts.active == len(jobs))
        deadline = await first_deadline()
        old_leases = await stage.relay.extensions.get()
        await until(first_deadline, lambda extended: extended > deadline)
        assert await lowest_token() == 1, "the leases expired"
        print(
            f"   After {lease_ms // 3_000} s: extend_locks({len(old_leases)} jobs with fencing token 1) in one call"
        )

        print(f"5. The worker is killed with SIGKILL. Another reaps its leases in {lease_ms // 1_000} s.")
        await kill(stage.worker)
        async with running(app.worker_parts()):
            try:
                await until(lowest_token, lambda token: token == 2)
                refused_ids = await queue.extend_locks(old_leases, lease_ms)
                print(
                    f"   It claims them with token 2. extend_locks with token 1 -> {len(refused_ids)} refused"
                )
                assert len(refused_ids) == len(old_leases) == len(jobs)
            finally:
                lock.rollback()
            print("6. The database is unlocked.")
            await until(lambda: answered(stage), lambda count: count == 1 + BURST + len(jobs))


async def answered(stage: Stage) -> int:
    _, results = await stage.app.store.read(lambda tx: tx.execute(COUNT_SCORES_AND_RESULTS).one())
    return int(results)


async def until(read: Callable[[], Awaitable[T]], is_wanted: Callable[[T], bool]) -> T:
    while not is_wanted(value := await read()):  # noqa: ASYNC110
        await asyncio.sleep(0.1)
    return value


async def tell(folder: Path) -> None:
    async with set_up(folder) as stage, asyncio.timeout(300):
        [queue] = [stage.observer.queue(queue.name) for queue in stage.app.guess_lanes.queues]
        await one_guess(stage)
        people = await start_games(stage.telegram, [f"Player {number}" for number in range(BURST)])
        await broken_burst(stage, queue, people)
        await killed_worker(stage, queue, people[:FIRST_CALL])

        scores, results = await stage.app.store.read(lambda tx: tx.execute(COUNT_SCORES_AND_RESULTS).one())
        completed = (await queue.counts()).completed
        print(
            f"   {1 + BURST + FIRST_CALL} guesses: {completed} completed jobs, {scores} scores and {results} replies."
        )
        assert completed == scores == results == 1 + BURST + FIRST_CALL
