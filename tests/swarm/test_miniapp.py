"""`codemojex swarm --miniapp`: its schedule, its players and its report."""

from __future__ import annotations

import asyncio
import dataclasses
import itertools
import random
import resource
import time
from collections import Counter
from statistics import mean

import pytest

from codemojex.config.settings import BadSettings
from codemojex.game.keyboards import Level, keyboard
from codemojex.game.scoring import score
from codemojex.swarm.miniapp.arrivals import arrival_times
from codemojex.swarm.miniapp.open_files import allow_connections
from codemojex.swarm.miniapp.players import AppPlayers
from codemojex.swarm.miniapp.solver import Solver
from codemojex.swarm.options import Shares, SwarmOptions
from codemojex.swarm.report import MiniAppActivity
from codemojex.swarm.running import swarm
from tests.support.commands import run_codemojex
from tests.support.waiting import until
from tests.swarm.fakes import GOOD, RecordingDisplay

SOLO = Shares(1, 0, 0)


@pytest.mark.parametrize(("rate", "counts"), [(3, [3, 3, 3, 3]), (0.5, [1, 0, 1, 0]), (2.5, [3, 2, 3, 2])])
def test_each_second_gets_its_share_of_arrivals_in_order(rate, counts):
    due = list(itertools.takewhile(lambda at: at < 4, arrival_times(rate, random.Random(1))))

    assert due == sorted(due)
    assert [Counter(map(int, due))[second] for second in range(4)] == counts


def test_the_solver_cracks_codes_without_repeating_a_guess():
    rng, keys = random.Random(1), keyboard(level=Level.FIRST).chars
    lengths = []
    for _ in range(200):
        secret, solver, guesses = tuple(rng.sample(keys, 4)), Solver(keys, 4, rng), []
        while secret not in guesses:
            guesses.append(solver.choose())
            found = score(secret, guesses[-1])
            solver.learn(guesses[-1], (found.exact, found.misplaced))
        assert len(set(guesses)) == len(guesses)
        lengths.append(len(guesses))

    assert 4 < mean(lengths) < 7


@pytest.mark.parametrize(
    ("words", "named"),
    [
        ("--taps", "--taps"),
        ("--groups 3", "--groups"),
        ("--members 20", "--members"),
        ("--chatter 1", "--chatter"),
        ("--renew 5", "--renew"),
        ("--telegram http://127.0.0.1:9", "--telegram"),
        ("--players 10 --rate 10", "--players"),
    ],
)
def test_options_that_do_not_apply_are_refused(words, named, short_folder):
    run = run_codemojex("swarm", "--miniapp", *words.split(), home=short_folder)

    assert run.returncode == 1
    assert named in run.stderr
    assert "--miniapp" in run.stderr


def test_the_open_file_limit_is_raised_or_explained(monkeypatch):
    limits = [1_024, 5_000]

    def set_limit(_, new):
        if new[0] > limits[1]:
            raise ValueError("current limit exceeds maximum limit")
        limits[:] = new

    monkeypatch.setattr(resource, "getrlimit", lambda _: tuple(limits))
    monkeypatch.setattr(resource, "setrlimit", set_limit)

    allow_connections(2_000)
    allow_connections(10)
    assert 4_000 < limits[0] <= limits[1] == 5_000
    with pytest.raises(BadSettings, match="ulimit -Hn"):
        allow_connections(3_000)


def test_report_flags_duplicate_guesses_and_failed_requests():
    clean = MiniAppActivity(1.5, 5, 4, 0, 2, 0, {"cracked": 3}, {}, 0, 150.0, {"bot": 0.5})
    assert dataclasses.replace(GOOD, miniapp=clean).broken == []

    report = dataclasses.replace(
        GOOD, miniapp=dataclasses.replace(clean, doubled=1, failures={"403 banned": 2})
    )

    assert report.broken == ["2 requests failed with 403 banned", "1 guesses were counted twice"]
    assert report.as_dict()["miniapp"]["doubled"] == 1
    assert "150 MiB" in report.text()


@pytest.mark.game(miniapp=True)
async def test_latency_of_a_guess_that_waits_for_a_free_player_counts_from_its_due_time(game):
    # One player, with more guesses due than one game allows, all of them a minute ago.
    ada = await game.person("Ada")
    client = (await ada.open_app()).client
    options = SwarmOptions(miniapp=True, shares=SOLO, players=1, rate=0.5, reviews=1)
    players = AppPlayers(lambda: (ada.id, client), options, end_screen_s=0)
    following = asyncio.create_task(players.follow())
    try:
        await players.ramp_up()

        for _ in range(13):
            players.guess(time.time() - 60)
        while players.answered < 13 and not players.failures and not following.done():
            await asyncio.sleep(0.01)
    finally:
        following.cancel()
        await asyncio.wait([following])

    assert (players.answered, players.delayed, players.unsent, players.failures) == (13, 12, 0, {})
    assert min(players.latencies) > 60
    assert len({game_id for _, game_id, _ in players.guesses}) > 1
    assert players.timings["load the stats"]
    assert players.reviews == players.endings.total() > 0


async def test_every_guess_is_pushed_once_and_no_chat_message_is_sent():
    options = SwarmOptions(miniapp=True, shares=Shares(1, 0, 1), players=4, rate=2, seconds=2, patience_s=200)

    report = await swarm(options, RecordingDisplay())

    assert report.broken == []
    assert report.sent == report.answered == report.database.told >= 4
    app = report.miniapp
    assert (app.connected, app.doubled, app.chat_messages, report.lost) == (4, 0, 0, 0)
    assert all(report.latencies[step] for step in ("answer", "sent to receipt", "scored to told"))


@pytest.mark.game(miniapp=True)
async def test_a_guess_that_the_api_refuses_is_recorded_as_refused(game, monkeypatch):
    ada = await game.person("Ada")
    client = (await ada.open_app()).client
    players = AppPlayers(
        lambda: (ada.id, client), SwarmOptions(miniapp=True, shares=SOLO, players=1, rate=0.5)
    )
    following = asyncio.create_task(players.follow())
    try:
        await players.ramp_up()
        monkeypatch.setattr(Solver, "choose", lambda _: ("🍎",))
        players.guess(time.time())
        await until(lambda: players.failures)
    finally:
        following.cancel()
        await asyncio.gather(following, return_exceptions=True)

    assert players.refused == list(players.guesses.values())
