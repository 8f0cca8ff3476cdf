"""Time guess processing and the players' read queries in databases of 10,000, 100,000 and 1,000,000 guesses."""

from __future__ import annotations

import asyncio
import contextlib
import itertools
import time
from collections.abc import Callable, Mapping, Sequence
from datetime import UTC, datetime, timedelta
from functools import partial
from typing import Any

from sqlalchemy import Connection, exists, select

import emq
from bench.growth.players import Players
from bench.growth.tables import Timings, Work, measure_interleaved
from bench.population import Population, player_id_at, populate
from codemojex import audit
from codemojex.outbound.claims import Outbox
from codemojex.outbound.messages import Sent
from codemojex.outbound.options import NotifierOptions
from codemojex.play.admission import enqueued
from codemojex.play.lifecycle import scores, settlement
from codemojex.play.outbox import outbox
from codemojex.play.people.players import Player
from codemojex.play.privacy import export, forget
from codemojex.play.rooms.games import EndReason
from codemojex.play.views import boards, leaderboards, stats
from codemojex.store.clock import Clock
from codemojex.store.engine import Store, open_store
from codemojex.store.predicates import IS_OPEN
from codemojex.store.schema import finishes, games, guesses
from codemojex.texts import texts_in
from codemojex.upkeep.queries import retention, sweep

DATABASE_SIZES = (10_000, 100_000, 1_000_000)
BATCH_SIZES = (1, 10, 100, 400)  # guesses per batch; one per player, since guesses cost more in longer games
DEFAULT_BATCH_SIZE = 100
GAMES_ENDED_PER_ROUND = 10
GUESSES_PER_PLAYER = 4  # on average, in a generated population

Read = Callable[[Connection], object]


class Workload:
    """Times game operations for simulated players directly on one database, without Telegram or a queue."""

    def __init__(self, store: Store) -> None:
        self.store = store
        self._players = Players(store)
        self._indexes_to_forget = itertools.count(2)
        self._outbox = Outbox(store, texts_in, Clock(), NotifierOptions(tz="UTC"))

    def steps(self) -> list[Work]:
        """Return every step to measure, except the audit."""
        guess = partial(self.guess, DEFAULT_BATCH_SIZE)
        return [guess, self.end_games, self.time_reads, self.time_cleanup, self.export_player, self.forget]

    async def open_games(self) -> None:
        """Open a game for every player and deliver the resulting messages."""
        await self._players.start_games()
        while await self._deliver():
            pass

    async def guess(self, count: int) -> Timings:
        """Time admitting, scoring and delivering one batch of guesses."""
        timings = {"admission": count / await self._players.guess(count, count)}
        ids = [job.id for job in await self.store.read(lambda tx: enqueued.find_unqueued(tx, count))]
        timings["marking as queued"] = await self._write(
            lambda tx: enqueued.mark_enqueued(tx, ids, datetime.now(UTC))
        )
        timings["scoring"] = await self._write(
            lambda tx: scores.score(tx, ids, datetime.now(UTC), emq.mint, tz="UTC")
        )
        started_at = time.perf_counter()
        while await self._deliver():
            pass
        timings["sending"] = time.perf_counter() - started_at
        return timings

    async def end_games(self, limit: int = GAMES_ENDED_PER_ROUND) -> Timings:
        """Time ending up to ``limit`` games that have guesses, as if their players gave up. Then open new games."""
        has_guesses = exists().where(guesses.c.game_id == games.c.id)
        query = select(games.c.id).where(games.c.state == IS_OPEN, has_guesses).limit(limit)
        elapsed_s = 0.0
        for id in await self.store.read(lambda tx: _column(tx, query)):
            elapsed_s += await self._write(
                lambda tx, id=id: settlement.settle(  # type: ignore[misc]
                    tx, id, datetime.now(UTC), emq.mint, EndReason.GAVE_UP, tz="UTC"
                )
            )
        await self.open_games()
        return {f"ending {GAMES_ENDED_PER_ROUND} games": elapsed_s}

    async def time_reads(self) -> Timings:
        """Time each read that players and the sweep perform regularly."""
        return {
            name: await self._read(read_step) for name, read_step in _read_steps(datetime.now(UTC)).items()
        }

    async def export_player(self) -> Timings:
        """Time one player's data export."""
        return {"/privacy, exporting": await self._read(lambda tx: export.export(tx, player_id_at(1)))}

    async def forget(self) -> Timings:
        """Time the deletion of a player. Each call deletes a different player."""
        index, now = next(self._indexes_to_forget), datetime.now(UTC)
        player = Player(player_id_at(index), f"Player {index}", None, None, "en", now, now)
        return {
            "/privacy, forgetting": await self._write(
                lambda tx: forget.forget(tx, player, "mark", now, emq.mint, tz="UTC")
            )
        }

    async def time_cleanup(self) -> Timings:
        """Time the deletion of old update records."""
        cutoff = datetime.now(UTC) - timedelta(hours=72)
        return {
            "the sweep: old update records": await self._write(
                lambda tx: retention.delete_old_updates(tx, cutoff, 200)
            ),
        }

    async def audit(self) -> Timings:
        """Time the audit of the last hour and the full audit."""
        now, timings = datetime.now(UTC), {}
        for name, since in {
            "the audit of an hour": now - timedelta(hours=1),
            "the full audit": None,
        }.items():
            started_at = time.perf_counter()
            report = await audit.audit_store(self.store, now, since=since)
            timings[name] = time.perf_counter() - started_at
            if not report.holds:
                raise RuntimeError(f"the bench broke {[violation.name for violation in report.violations]}")
        return timings

    async def _deliver(self) -> int:
        chats = await self._outbox.pending_chats(1_000, None)
        claims = await asyncio.gather(*map(self._outbox.claim, chats))
        messages = [claim.message for claim in claims if claim.message is not None]
        await asyncio.gather(*(self._outbox.settle(message, Sent(1)) for message in messages))
        return len(messages)

    async def _write(self, step: Callable[[Connection], Any]) -> float:
        started_at = time.perf_counter()
        await self.store.transact(step)
        return time.perf_counter() - started_at

    async def _read(self, read_step: Read) -> float:
        started_at = time.perf_counter()
        await self.store.read(read_step)
        return time.perf_counter() - started_at


async def measure_database_sizes(urls: Mapping[int, str], rounds: int) -> dict[int, Timings]:
    """Time the same steps on databases of each size.

    Args:
        urls: the URL of an empty database for each number of guesses.
    """
    async with contextlib.AsyncExitStack() as stack:
        workloads = {}
        for size, url in urls.items():
            store = open_store(url)
            stack.push_async_callback(store.aclose)
            started_at = time.perf_counter()
            await populate(store, Population(size // GUESSES_PER_PLAYER))
            print(f"{store.kind}: {size:,} guesses ({time.perf_counter() - started_at:.1f} s)", flush=True)
            workloads[size] = Workload(store)
            await workloads[size].open_games()
        timings = await measure_interleaved(
            {size: workload.steps() for size, workload in workloads.items()}, rounds
        )
        audit_timings = await measure_interleaved(
            {size: [workload.audit] for size, workload in workloads.items()}, 1
        )
        return {size: timings[size] | audit_timings[size] for size in urls}


async def measure_batch_sizes(url: str, sizes: Sequence[int], rounds: int) -> dict[int, Timings]:
    """Time guess processing at each batch size, on a nearly empty database."""
    store = open_store(url)
    try:
        workload = Workload(store)
        await workload.open_games()

        async def run_round(size: int) -> Timings:
            timings = await workload.guess(size)
            await workload.end_games(size)
            return timings

        return await measure_interleaved({size: [partial(run_round, size)] for size in sizes}, rounds)
    finally:
        await store.aclose()


def _read_steps(now: datetime) -> dict[str, Read]:
    day = now.date().isoformat()
    cutoff = now - timedelta(seconds=20)
    pending_checks = [check for check in audit.checks() if check.name in PENDING_WORK_CHECKS]

    def audit_pending(tx: Connection) -> None:
        for check in pending_checks:
            tx.execute(check.query, audit.parameters(now))

    def board(tx: Connection) -> None:
        game = _column(tx, select(finishes.c.game_id).where(finishes.c.player_id == player_id_at(0)))[0]
        boards.board(tx, game, player_id_at(0))

    return {
        "a board": board,
        "/top": lambda tx: leaderboards.global_leaderboard(tx, leaderboards.Period.ALL, now, "UTC"),
        "/top, for the median player": lambda tx: leaderboards.global_leaderboard(
            tx, leaderboards.Period.ALL, now, "UTC", player_id_at(50)
        ),
        "/stats": lambda tx: stats.stats(tx, player_id_at(0), day),
        "the sweep: not in the queue": lambda tx: enqueued.find_unqueued(tx, 1_000),
        "the sweep: not scored": lambda tx: sweep.stuck_guesses(tx, cutoff, 1_000),
        "the sweep: not sent": sweep.any_missing_notice,
        "the sweep: not settled": lambda tx: sweep.games_to_settle(tx, now, tz="UTC"),
        "the notifier: pending chats": lambda tx: outbox.pending_chats(tx, 1_000),
        "the audit of pending work": audit_pending,
    }


# The names of the audit checks that look at pending work, such as guesses that are not yet queued or scored.
PENDING_WORK_CHECKS = {
    "not_queued_in_time",
    "not_scored_in_time",
    "scored_without_a_notice",
    "not_told_in_time",
    "waits_for_nobody",
    "two_games_in_a_room",
    "not_settled_in_time",
}


def _column(tx: Connection, query: Any) -> list[Any]:
    return list(tx.execute(query).scalars())
