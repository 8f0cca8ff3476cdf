"""Check that retention keeps the database size stable: `python -m bench.retention` simulates months of play.

Players play solo games daily, with NOTICES_KEPT_DAYS and GAMES_KEPT_DAYS at 7. The audit must pass afterwards.
"""

from __future__ import annotations

import argparse
import asyncio
import itertools
import random
import statistics
from collections.abc import AsyncIterator, Iterator
from datetime import UTC, datetime, timedelta

import psycopg
from psycopg import sql
from sqlalchemy import Connection, select

import emq
from bench.admission import databases
from codemojex.background import runtime
from codemojex.game.keyboards import Level, keyboard
from codemojex.play.admission import enqueued, updates
from codemojex.play.admission.guesses import Guesses, Limits, Source, Submission
from codemojex.play.admission.updates import UpdateKey
from codemojex.play.lifecycle import scores, settlement
from codemojex.play.outbox import outbox
from codemojex.play.people import players
from codemojex.play.people.players import Person
from codemojex.play.rooms import games, rooms
from codemojex.play.rooms.games import GameOptions
from codemojex.play.rooms.rooms import ChatRef
from codemojex.play.upkeep.audit import audit
from codemojex.store.engine import Store, open_store
from codemojex.store.schema import notices
from codemojex.upkeep.retention import Retention, RetentionTimes

PLAYERS, GUESSES, DAYS = 400, 8, 32  # each plays one game a day
_KEPT_DAYS = 7
KEPT = RetentionTimes(timedelta(_KEPT_DAYS), timedelta(_KEPT_DAYS))
_BEGIN = datetime(2026, 1, 1, 12, tzinfo=UTC)
_BEATS = 20  # of a day, where there is that much to do; in a deployment it has 17,280
_LIMITS = Limits(per_second=0)


async def main() -> None:
    """Play on each database, and print its size after some days."""
    parser = argparse.ArgumentParser("python -m bench.retention", description=__doc__)
    parser.add_argument("--days", type=int, default=DAYS, help="how many to play")
    parser.add_argument("--only", help="SQLite or PostgreSQL; both by default")
    asked = parser.parse_args()
    with databases() as found:
        for name, url in found.items():
            if asked.only not in (None, name):
                continue
            store = open_store(url)
            try:
                await _live(store, name, url, asked.days)
            finally:
                await store.aclose()


async def _live(store: Store, name: str, url: str, days: int) -> None:
    retention, numbers, said = Retention(store, KEPT), itertools.count(1), max(4, days // 16)
    dead = [0.0]
    for day in range(1, days + 1):
        now = _BEGIN + timedelta(days=day)
        async for _ in _play(store, now, numbers):
            if store.file is None:
                stood = await asyncio.to_thread(_vacuum, url)
                dead += [stood] if day > _KEPT_DAYS + 1 else []
        for beat in range(_BEATS):
            await retention.let_go(now + timedelta(hours=1, seconds=beat))
        if day % said == 0:
            size = await asyncio.to_thread(_size, store, url)
            print(f"{name}, day {day}: {day * PLAYERS * GUESSES:,} guesses, {size / 1e6:.1f} MB", flush=True)
    report = await store.read(lambda tx: audit(tx, now + timedelta(hours=2)), long=True)
    print(
        f"{name}: {report.counts['guesses_folded']:,} folded, broken: {[bad.name for bad in report.violations]}"
    )
    if store.file is None:
        mean = statistics.mean(dead)
        print(
            f"{name}: {mean:.2f} dead rows stood in its tables for each guess that is kept, {max(dead):.2f} at most"
        )


async def _play(store: Store, now: datetime, numbers: Iterator[int]) -> AsyncIterator[None]:
    """Everybody plays a game to its end and is told how it goes; yields after each guess of all."""
    board = keyboard(level=Level.NORMAL)
    dice = random.Random(next(numbers))
    secret = tuple(dice.sample(board.chars, board.places))
    tries = list(itertools.islice(itertools.permutations(board.chars, board.places), GUESSES))

    def sit_down(tx: Connection) -> list[tuple[int, int]]:
        seats = []
        for nth in range(PLAYERS):
            player = players.seen(tx, Person(5_000_000_000 + nth, f"Player {nth}"), now)
            room = rooms.enter(tx, ChatRef(player.id, "private", player.name), now)
            options = GameOptions(Level.NORMAL, fixed_secret=secret)
            game = games.open_game(
                tx, room, player, options, now, dice, f"{dice.getrandbits(128):032x}", _LIMITS
            )
            seats.append((game.id, player.id))
        return seats

    seats = await store.transact(sit_down)
    for nth in range(GUESSES):
        symbols = "".join(secret if nth == GUESSES - 1 else tries[nth])

        def guess(tx: Connection, symbols: str = symbols) -> None:
            sent = []
            for game_id, player_id in seats:
                number = next(numbers)
                updates.record(tx, UpdateKey(number, "message", player_id, number), "handled", now)
                sent.append(
                    Submission(game_id, player_id, symbols, Source(player_id, number, now, 0, number))
                )
            ids = [each.id for each in Guesses(tx, now, emq.mint, _LIMITS).submit_many(sent)]  # type: ignore[union-attr]
            enqueued.mark_enqueued(tx, ids, now)
            scored = scores.score(tx, ids, now, emq.mint)
            settlement.settle_all(tx, scored.to_settle, now, emq.mint)

        await store.transact(guess)
        await store.transact(lambda tx: _tell(tx, now))
        yield


def _tell(tx: Connection, now: datetime) -> None:
    """Telegram takes all that waits."""
    waiting = tx.execute(select(notices.c.id).where(outbox.WAITS)).scalars()
    outbox.sent_all(tx, dict.fromkeys(waiting, 1), now)


def _size(store: Store, url: str) -> int:
    """Bytes of the database."""
    if store.file is not None:
        return store.file.stat().st_size
    with psycopg.connect(url) as connection:
        [size] = connection.execute("SELECT pg_database_size(current_database())").fetchone() or (0,)
    return int(size)


def _vacuum(url: str) -> float:
    """Do what autovacuum does by itself every minute, at the thresholds that PostgreSQL comes with.

    Returns:
        Dead rows of all tables for each guess that is kept, before that.
    """
    with psycopg.connect(url, autocommit=True) as connection:
        tables = connection.execute(
            "SELECT schemaname, relname, n_live_tup, n_dead_tup FROM pg_stat_all_tables"
        ).fetchall()
        for *name, live, dead in tables:
            if dead > 50 + 0.2 * live:  # also in PostgreSQL's own, which each ANALYZE writes to
                connection.execute(sql.SQL("VACUUM ANALYZE {}").format(sql.Identifier(*name)))
        ours = {name: (live, dead) for schema, name, live, dead in tables if schema == "public"}
    return sum(dead for _, dead in ours.values()) / max(ours["guesses"][0], PLAYERS * GUESSES)


if __name__ == "__main__":
    runtime.run(main)
