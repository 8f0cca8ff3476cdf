"""The tour checks what it prints, so it fails if resending, lease extension or fencing is broken."""

import subprocess
import sys
from pathlib import Path


def test_the_tour_ends_with_every_guess_scored_once():
    done = subprocess.run(
        [sys.executable, "-m", "examples.tour"],
        cwd=Path(__file__).parents[2],
        capture_output=True,
        text=True,
        timeout=200,
        check=False,
    )

    assert done.returncode == 0, done.stdout + done.stderr
    for outcome in (
        "Uncertain",
        "90 duplicate",
        "100 jobs are still leased",
        "fencing token 2",
        "100 refused",
        "100 guesses are scored",
    ):
        assert outcome in done.stdout
