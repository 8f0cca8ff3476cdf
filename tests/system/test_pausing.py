"""A paused player's guesses are admitted and wait, are not treated as lost, and are scored after resuming."""

from __future__ import annotations

import json

import pytest

import emq
from codemojex.cli.doctor.checks import run_checks as examine_all
from codemojex.config.settings import Settings
from codemojex.process.connections import run_audit
from codemojex.scoring.guess_lanes import GuessLanes, lane_of
from codemojex.store.engine import Store
from codemojex.upkeep.sweeper import Sweeper, SweepIntervals
from emq.ids import group_number
from tests.play.makers import ADA, BO, MISS, SECRET, Table, group, open_table
from tests.scoring.parts import LATER, NoOpReconciler, UnreachableLanes, admit_and_enqueue, running_worker
from tests.support.commands import run_codemojex
from tests.support.waiting import until


async def scored(table: Table) -> list[int]:
    """Return the player id of each scored guess, in admission order."""
    return [row.player_id for row in await table.guesses() if row.scored_at is not None]


async def test_paused_players_guesses_wait_while_others_are_scored(
    store: Store, valkey_url: str, queue: str
) -> None:
    table = await group(store)
    async with await emq.connect(valkey_url) as conn, running_worker(GuessLanes(conn, queue), store):
        lanes = GuessLanes(conn, queue)
        assert await lanes.pause(ADA.id)
        assert not await lanes.pause(ADA.id)
        assert await lanes.paused() == [ADA.id]

        assert await admit_and_enqueue(table, lanes, ADA, BO, ADA, BO) == ["enqueued"] * 4

        async def others_scored() -> bool:
            return await scored(table) == [BO.id, BO.id]

        await until(others_scored, "Bo's guesses are scored")
        assert await lanes.waiting(ADA.id) == 2

        assert await lanes.resume(ADA.id)

        async def all_scored() -> bool:
            return await scored(table) == [ADA.id, BO.id, ADA.id, BO.id]

        await until(all_scored, "Ada's guesses are scored too")
        assert await lanes.paused() == []


async def test_sweep_requeues_a_paused_players_lost_guess_only_after_resume(
    store: Store, valkey_url: str, queue: str
) -> None:
    # Ada is paused, both players have a queued guess, and then the queue loses its jobs.
    table = await group(store)
    async with await emq.connect(valkey_url) as conn:
        lanes = GuessLanes(conn, queue)
        await lanes.pause(ADA.id)
        await admit_and_enqueue(table, lanes, ADA, BO)
        sweeper = Sweeper(
            store, lanes, lambda refs: None, SweepIntervals(tz="UTC"), NoOpReconciler(), lambda: table.at(60)
        )
        stamps = [row.enqueued_at for row in await table.guesses()]
        admin = conn.queue(queue).admin
        assert await admin.drain(lanes=True) == 2

        await sweeper.once()

        # Only Bo's guess is enqueued again.
        assert sweeper.counts.requeued == 1
        assert [row.enqueued_at for row in await table.guesses()] == [stamps[0], table.at(60)]
        assert (await lanes.waiting(ADA.id), await lanes.waiting(BO.id)) == (0, 1)

        await lanes.resume(ADA.id)
        await sweeper.once()

        assert sweeper.counts.requeued == 2
        assert await lanes.waiting(ADA.id) == 1


async def test_sweep_settles_games_while_the_queue_is_unreachable(store: Store) -> None:
    # One game is won but not settled, and another has a guess that appears lost.
    table = await group(store)
    await table.score(await table.guess(SECRET))
    lost = await open_table(store, (BO,))
    await lost.guess(MISS, BO)
    sweeper = Sweeper(
        store,
        UnreachableLanes(),
        lambda refs: None,
        SweepIntervals(tz="UTC"),
        NoOpReconciler(),
        lambda: LATER,
    )

    with pytest.raises(emq.NotSent):
        await sweeper.once()

    assert sweeper.counts.settled == 1
    assert (await table.row()).winner_id == ADA.id


async def test_audit_and_doctor_distinguish_a_paused_player_from_a_lost_guess(
    store: Store, database_url: str, valkey_url: str, queue: str, short_folder
) -> None:
    # Both guesses have waited for an hour, but Ada is paused.
    table = await group(store)
    settings = Settings(
        database_url=database_url, redis_url=valkey_url, guess_queue=queue, codemojex_home=short_folder
    )
    async with await emq.connect(valkey_url) as conn:
        lanes = GuessLanes(conn, queue)
        await lanes.pause(ADA.id)
        await admit_and_enqueue(table, lanes, ADA, BO)

        report = await run_audit(store, settings, LATER)
        [late] = [bad for bad in report.violations if bad.name == "not_scored_in_time"]
        assert (late.count, late.samples) == (1, [(await table.guesses())[1].id])
        assert report.counts["waiting_paused"] == 1
        [finding] = [one for one in await examine_all(settings) if one.what == "paused players"]
        assert finding.seen == f"1 ({ADA.id}); waiting guesses: 1"
        assert "codemojex player resume" in finding.cure

    # If the queue is unreachable, no player counts as paused.
    nowhere = settings.model_copy(update={"redis_url": "redis://127.0.0.1:1"})
    [late] = [bad for bad in (await run_audit(store, nowhere, LATER)).violations if "not_scored" in bad.name]
    assert late.count == 2


@pytest.mark.parametrize("player", [ADA.id, 2**52 - 1, -17])
def test_an_operator_pauses_and_resumes_a_player_from_the_shell(
    short_folder, valkey_url: str, queue: str, player: int
) -> None:
    def run(*words: str) -> str:
        done = run_codemojex("player", *words, home=short_folder, REDIS_URL=valkey_url, GUESS_QUEUE=queue)
        assert done.returncode == 0, done.stderr
        return done.stdout

    assert run("pause", "--", str(player)) == f"Player {player} is paused; pending guesses: 0.\n"

    assert json.loads(run("paused", "--json")) == {"player": player, "paused": True, "waiting": 0}
    assert json.loads(run("resume", "--json", "--", str(player)))["paused"] is False
    assert run("paused") == "No players are paused.\n"


def test_player_pause_gives_a_one_line_error_if_the_queue_is_unreachable(short_folder) -> None:
    done = run_codemojex("player", "pause", "5", home=short_folder, REDIS_URL="redis://127.0.0.1:1")
    assert done.returncode == 1
    assert done.stderr.count("\n") == 1
    assert "REDIS_URL" in done.stderr


def test_each_telegram_id_has_a_lane_of_its_own() -> None:
    ids = [ADA.id, -ADA.id, 2**52 - 1, -(2**52), 0, -1]
    assert [group_number(lane_of(id)) for id in ids] == ids
    assert lane_of(1).startswith("PLR")
