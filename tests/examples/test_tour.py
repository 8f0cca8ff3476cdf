"""The tour checks what it prints, so it fails if resending, lease extension or fencing is broken."""

import os
import signal
import subprocess
import sys
from pathlib import Path

import pytest

from tests.support import accounts


@pytest.fixture(autouse=True)
def interruptible():
    """A shell script starts its background commands with SIGINT ignored, and the tour would inherit that."""
    previous_handler = signal.signal(signal.SIGINT, signal.default_int_handler)
    yield
    signal.signal(signal.SIGINT, previous_handler)


RESTRICTED_TOUR = """
import runpy, sys, emq
from emq.embedded.server import EmbeddedServer

async def start_restricted(folder, start=EmbeddedServer.start):
    server = await start(folder)
    async with emq.connect(server.url) as conn:
        await conn.command("ACL", "SETUSER", "default", *sys.argv[1:])
    return server

EmbeddedServer.start = start_restricted
runpy.run_module("examples.tour")
"""


def start_tour(folder, *words):
    return subprocess.Popen(
        [sys.executable, "-u", *(words or ("-m", "examples.tour"))],
        cwd=Path(__file__).parents[2],
        env=os.environ | {"TMPDIR": str(folder), "WORKER_BATCH": "not a number"},
        stdout=subprocess.PIPE,
        stderr=subprocess.PIPE,
        text=True,
        process_group=0,
    )


@pytest.mark.timeout(400)
def test_the_tour_ends_with_every_guess_scored_once(short_folder):
    with start_tour(short_folder) as tour:
        output, errors = tour.communicate()

    assert (tour.returncode, errors) == (0, ""), output
    assert len(output.splitlines()) < 25
    assert "🟢2 🔶2" in output
    assert "100 of the 120 jobs arrived" in output
    for outcome in ("100 duplicate, 20 enqueued", "100 refused", "221 completed jobs, 221 scores"):
        assert outcome in output


@pytest.mark.parametrize("account", [accounts.GAME, accounts.EARLIER], ids=["current", "earlier"])
def test_every_resent_guess_is_a_duplicate_under_the_manual_s_account(short_folder, account):
    rules = account.partition(">PASSWORD")[2].split()
    with start_tour(short_folder, "-c", RESTRICTED_TOUR, *rules) as tour:
        verdicts = next((line for line in tour.stdout if "duplicate" in line), "")
        os.killpg(tour.pid, signal.SIGINT)
        _, errors = tour.communicate()

    assert "100 duplicate, 20 enqueued" in verdicts, errors


@pytest.mark.parametrize("step", ["1.", "2.", "5."])
def test_ctrl_c_ends_the_tour_quietly_and_leaves_nothing(short_folder, step):
    with start_tour(short_folder) as tour:
        next(line for line in tour.stdout if line.startswith(step))
        os.killpg(tour.pid, signal.SIGINT)
        _, errors = tour.communicate()

    assert (tour.returncode, errors, list(short_folder.iterdir())) == (130, "", [])
    with pytest.raises(ProcessLookupError):
        os.killpg(tour.pid, 0)
