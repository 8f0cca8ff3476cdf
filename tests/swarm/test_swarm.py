"""Load tests against real processes, which the swarm either starts or finds running."""

from __future__ import annotations

import asyncio
import json
import os
import sys

import pytest

from codemojex.store import revision
from codemojex.swarm.options import Shares, SwarmOptions
from codemojex.swarm.running import swarm
from tests.support.commands import run_codemojex
from tests.swarm.fakes import RecordingDisplay
from tests.system.deployment import on_sqlite


async def test_every_guess_is_admitted_scored_delivered_and_seen(database_url):
    display = RecordingDisplay()
    options = SwarmOptions(
        rate=20,
        seconds=4,
        players=24,
        members=4,
        shares=Shares(1, 1, 1),
        database=database_url,
        patience_s=200,
    )

    report = await swarm(options, display)

    assert report.broken == []
    assert report.sent == report.answered == sum(report.by_kind.values()) > 20
    assert set(report.by_kind) == {"private", "group", "daily"}
    assert report.database is not None
    assert report.database.told == report.database.admitted == report.sent
    assert report.audit is not None
    assert report.audit.holds
    assert all(found is not None and found.p50 <= found.p99 for found in report.latencies.values())
    assert {"answer", "answer, private", "answer, group", "answer, daily"} < set(report.latencies)
    assert display.seconds
    assert display.seconds[-1].admitted is not None


async def test_an_upgrade_replaces_every_process_while_people_play(database_url, short_folder):
    # A wrapper script, which the swarm takes for another installation.
    older = short_folder / "python"
    older.write_text(f'#!/bin/sh\necho "$*" >> {short_folder}/ran\nexec {sys.executable} "$@"\n')
    older.chmod(0o755)

    options = SwarmOptions(
        rate=5, seconds=1, players=6, renew_s=0.1, older=str(older), database=database_url, patience_s=200
    )
    report = await swarm(options, RecordingDisplay())

    assert report.broken == []
    assert (report.renewed, report.upgraded_from) == (2, revision.head())
    ran = (short_folder / "ran").read_text().splitlines()
    assert sorted(line.split()[2] for line in ran) == ["bot", "db", "worker"]


@on_sqlite
async def test_swarm_runs_against_an_external_system(deployment):
    deployment.settings |= {"GUESSES_PER_SECOND": "0"}
    deployment.start("up")

    # Keep the rate low, because Telegram's rate limits are on.
    options = SwarmOptions(
        rate=4, seconds=3, players=6, shares=Shares(1, 0, 0), telegram=deployment.control_url, patience_s=200
    )
    report = await swarm(options, RecordingDisplay())

    assert report.broken == []
    assert report.sent == report.answered > 0
    assert report.database is None
    assert (await deployment.audit()).counts["told"] == report.sent


@pytest.mark.parametrize(
    ("words", "expected"),
    [
        (("--telegram", "https://api.telegram.org"), "--telegram"),
        (("--telegram", "http://127.0.0.1:9", "--players", "2"), "cannot reach a local Telegram"),
        (("--rate", "0"), "--rate"),
    ],
)
def test_command_rejects_bad_options_without_a_traceback(words, expected, short_folder):
    run = run_codemojex("swarm", *words, home=short_folder)
    assert run.returncode == 1
    assert expected in run.stderr
    assert "Traceback" not in run.stderr


async def test_the_command_prints_its_report_as_json():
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

    report = json.loads(printed)
    assert process.returncode == 0
    assert report["sent"] == report["answered"] == report["database"]["told"] > 0
    assert report["broken"] == []
    assert report["lost"] == report["telegram"]["overall"]["refused"] == 0
    assert report["latencies"]["answer"]["p50"] >= 50
