"""Programs that use the game's classes as 80f80da offered them."""

import asyncio
import json
import random
import subprocess
import sys
from datetime import UTC, datetime

import pytest
from codemojex.bursts import Bursts
from codemojex.guess_lanes import GuessLanes
from codemojex.localtg import Options
from codemojex.minting import mint
from codemojex.play.guesses import Guesses, Limits, Source
from codemojex.testing.seats import Seat
from codemojex.testing.table import SECRET, Setup
from sqlalchemy import select

import emq
from codemojex.play import games, players, rooms
from codemojex.scoring import ScoreWorker
from codemojex.store import schema
from codemojex.testing import facts
from tests.support.databases import database_url, postgres_url, sqlite_url, store  # noqa: F401
from tests.support.waiting import until

# ruff: noqa: F811


async def submit(tx, symbols):
    now = datetime.now(UTC)
    ada = await players.seen(tx, players.Person(7, "Ada"), now)
    room = await rooms.enter(tx, rooms.ChatRef(7, "private", "Ada"), now)
    options = games.GameOptions(fixed_secret=tuple(SECRET))
    game = await games.open_game(tx, room, ada, options, now, random.Random(1), "0" * 32, Limits())
    return await Guesses(tx, now, mint, Limits()).submit(game, ada, list(symbols), Source(7, 1, now))


async def points(tx):
    return (await tx.execute(select(schema.guesses.c.points))).scalars().all()


async def test_a_guess_is_submitted_flushed_and_scored(store, valkey_url, queue):
    receipt = await store.transact(lambda tx: submit(tx, SECRET))

    async with await emq.connect(valkey_url) as conn, asyncio.TaskGroup() as tasks:
        bursts = Bursts(GuessLanes(conn, queue), store)
        scorer = ScoreWorker(conn, queue, store, lambda _: None, emq.WorkerOptions())
        tasks.create_task(bursts.run())
        tasks.create_task(scorer.run())
        bursts.add([receipt.item])
        await until(lambda: store.read(facts.crackers_of), "the guess is scored")
        bursts.stop()
        scorer.stop()

    assert await store.read(points, long=True) == [600]
    assert scorer.counts.scored == scorer.worker.stats.completed == 1


async def test_an_async_transaction_that_raises_is_rolled_back(store):
    async def fail(tx):
        await submit(tx, SECRET)
        assert len(await facts.all_games(tx)) == 1
        raise LookupError

    with pytest.raises(LookupError):
        await store.transact(fail)

    assert await store.read(facts.all_games) == []


async def test_flow_tests_can_use_seats_and_the_legacy_record_names(game, game_setup):
    group = await game.group("Fruit", "Ada")
    ada = group.sit(group.ada.alone)

    await group.seats["Ada"].says("/new", SECRET)

    assert isinstance(ada, Seat)
    assert isinstance(game_setup, Setup)
    assert isinstance(group.played, facts.Played)
    assert isinstance((await group.guessed())[0], facts.Guessed)
    assert isinstance((await game.finishes(group.played))[0], facts.Finished)


def test_classes_at_legacy_import_paths_keep_their_positional_argument_order():
    assert Setup(SECRET, 7).dice == Setup.of({"dice": 7}).dice == 7
    assert Options("a_bot", True, True).budgets


@pytest.mark.slow
def test_localtg_runs_as_a_module():
    command = [sys.executable, "-W", "error", "-m", "codemojex.localtg"]
    with subprocess.Popen(command, stdout=subprocess.PIPE) as server:
        line = server.stdout.readline()
        server.terminate()

    assert json.loads(line)["url"].startswith("http://127.0.0.1:")
