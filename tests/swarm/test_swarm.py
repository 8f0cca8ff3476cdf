"""A swarm on a whole system in real processes: one that it starts itself, and one that runs already."""

from __future__ import annotations

import asyncio
import json
import os
import sys

import pytest

from codemojex.scoring.guess_lanes import shard_names
from codemojex.store import revision
from codemojex.swarm.options import Shares, SwarmOptions
from codemojex.swarm.players import Players
from codemojex.swarm.report import Snapshot
from codemojex.swarm.running import swarm
from codemojex.swarm.system import System
from emq.keys import Keyspace, slot
from tests.commands import codemojex_here
from tests.emq.core.constellations import clustered
from tests.servers import Kind, ServerProcess
from tests.system.deployment import on_sqlite


class Shown:
    """Keeps what it is shown."""

    def __init__(self) -> None:
        self.seconds: list[Snapshot] = []

    def say(self, words: str) -> None:
        """Nothing is kept of it."""

    def show(self, now: Snapshot) -> None:
        self.seconds.append(now)


@pytest.mark.usefixtures("starts_processes")
async def test_every_guess_is_admitted_scored_told_and_seen(database_url):
    # given
    shown = Shown()
    options = SwarmOptions(
        rate=20,
        seconds=4,
        players=24,
        members=4,
        shares=Shares(1, 1, 1),
        database=database_url,
        patience_s=200,
    )

    # when
    report = await swarm(options, shown)

    # then
    assert report.broken == []
    assert report.sent == report.answered == sum(report.by_kind.values()) > 20
    assert set(report.by_kind) == {"private", "group", "daily"}
    assert report.database is not None
    assert report.database.told == report.database.admitted == report.sent
    assert report.audit is not None
    assert report.audit.holds
    assert all(found is not None and found.p50 <= found.p99 for found in report.latencies.values())
    assert {"answer", "answer, private", "answer, group", "answer, daily"} < set(report.latencies)
    assert shown.seconds
    assert shown.seconds[-1].admitted is not None


@pytest.mark.usefixtures("starts_processes")
async def test_an_upgrade_replaces_every_process_while_people_play(database_url, short_folder):
    # given: another installation, as far as a swarm can tell
    older = short_folder / "python"
    older.write_text(f'#!/bin/sh\necho "$*" >> {short_folder}/ran\nexec {sys.executable} "$@"\n')
    older.chmod(0o755)

    # when
    options = SwarmOptions(
        rate=5, seconds=1, players=6, renew_s=0.1, older=str(older), database=database_url, patience_s=200
    )
    report = await swarm(options, Shown())

    # then
    assert report.broken == []
    assert (report.renewed, report.upgraded_from) == (2, revision.head())
    ran = (short_folder / "ran").read_text().splitlines()
    assert sorted(line.split()[2] for line in ran) == ["bot", "db", "worker"]


class Killer(Shown):
    """Kills a server once people have played for a while."""

    def __init__(self, victim: ServerProcess) -> None:
        super().__init__()
        self._victim = victim

    def show(self, now: Snapshot) -> None:
        super().show(now)
        if self._victim.process is not None and now.second > 5:
            self._victim.kill()


@pytest.mark.usefixtures("starts_processes")
async def test_one_of_three_primaries_dies_and_nearly_everybody_is_answered_within_five_seconds(sqlite_url):
    with clustered(Kind.REDIS7, "--cluster-node-timeout", "1000") as cluster:
        # given: each has guesses of its own, and one has a replica
        owners = [cluster.owner(slot(Keyspace(name).base)) for name in shard_names("cm", 3)]
        assert len(set(owners)) == 3
        cluster.follow(cluster.spare, owners[0])

        # when
        shown = Killer(owners[0])
        options = SwarmOptions(
            rate=20, seconds=20, shards=3, database=sqlite_url, redis=cluster.url, patience_s=200
        )
        report = await swarm(options, shown)

    # then
    print(report.text())  # shown where this fails, or with -s
    assert any(row.depth is None for row in shown.seconds)
    assert report.broken == []
    found = report.latencies["answer"]
    assert found is not None
    assert found.p99 < 5_000


@pytest.mark.usefixtures("starts_processes")
async def test_a_bot_that_is_killed_is_soon_replaced_by_the_one_in_reserve(sqlite_url):
    async def kill(system: System, _: Players) -> None:
        bot = next(member for member in system.members if member.role == "bot")
        await asyncio.sleep(11)  # from then on it does not give way to another
        system.members.append(reserve := bot.again())
        await system.until(lambda: "polling.standby" in reserve.said(), "the second bot did not stand by")
        await asyncio.sleep(1)
        system.members.remove(bot)
        bot.process.kill()
        await bot.end()
        await asyncio.sleep(1)

    # when
    options = SwarmOptions(rate=10, seconds=1, database=sqlite_url, patience_s=200)
    report = await swarm(options, Shown(), kill)

    # then: by time alone it would ask after 12 to 20 seconds
    print(report.text())
    assert report.broken == []
    found = report.latencies["answer"]
    assert found is not None
    assert found.longest < 10_000


@on_sqlite
async def test_a_system_that_runs_already_is_played_with_as_it_is(deployment):
    # given
    deployment.settings |= {"GUESSES_PER_SECOND": "0"}
    deployment.start("up")

    # when: Telegram's budgets hold, so there are few
    options = SwarmOptions(
        rate=4, seconds=3, players=6, shares=Shares(1, 0, 0), telegram=deployment.control_url, patience_s=200
    )
    report = await swarm(options, Shown())

    # then
    assert report.broken == []
    assert report.sent == report.answered > 0
    assert report.database is None
    assert (await deployment.audit()).counts["told"] == report.sent


@pytest.mark.parametrize(
    ("words", "said"),
    [
        (("--telegram", "https://api.telegram.org"), "--telegram"),
        (("--telegram", "http://127.0.0.1:9", "--players", "2"), "cannot reach a local Telegram"),
        (("--rate", "0"), "--rate"),
    ],
)
def test_the_command_says_in_one_line_why_it_will_not(words, said, short_folder):
    run = codemojex_here("swarm", *words, home=short_folder)
    assert run.returncode == 1
    assert said in run.stderr
    assert "Traceback" not in run.stderr


@pytest.mark.usefixtures("starts_processes")
async def test_the_command_prints_its_report_as_json():
    # when
    words = ("--rate", "5", "--seconds", "2", "--players", "6", "--daily", "0", "--groups", "0", "--json")
    words += ("--notifiers", "1", "--shards", "2", "--latency-ms", "50")
    process = await asyncio.create_subprocess_exec(
        sys.executable,
        "-m",
        "codemojex.cli.main",
        "swarm",
        *words,
        stdout=asyncio.subprocess.PIPE,
        env=os.environ,
    )
    printed, _ = await process.communicate()

    # then
    report = json.loads(printed)
    assert process.returncode == 0
    assert report["sent"] == report["answered"] == report["database"]["told"] > 0
    assert report["broken"] == []
    assert report["lost"] == report["telegram"]["overall"]["refused"] == 0
    assert report["latencies"]["answer"]["p50"] >= 50
