"""Every step names an existing function, and orders take effect at exactly the right step."""

from __future__ import annotations

import asyncio
import os
import signal
import subprocess
import sys
from pathlib import Path

import pytest

from tests.faults import seams, steps

ROOT = Path(__file__).parents[2]


@pytest.mark.parametrize("seam", steps.SEAMS + steps.APP_SEAMS, ids=lambda seam: seam.step)
def test_every_step_resolves_to_a_function(seam):
    owner, attribute = seams.resolve(seam.target)
    assert callable(getattr(owner, attribute))
    assert seam.edge in ("before", "after")
    if seam.within:
        seams.resolve(seam.within)


def test_no_step_is_named_twice():
    assert len(steps.BY_STEP) == len(steps.SEAMS)


def test_production_code_has_no_fault_hooks():
    files = [path for package in ("codemojex", "emq") for path in (ROOT / package).rglob("*.py")]
    naming = [path for path in files if "FAULTS_" in path.read_text() or "tests.faults" in path.read_text()]

    assert len(files) > 100
    assert naming == []


def test_fault_order_counts_hits_of_its_step_and_fires_once(tmp_path, monkeypatch):
    done = []
    monkeypatch.setattr(os, "kill", lambda pid, number: done.append((pid, number)))
    orders = seams.Orders(tmp_path / "orders")
    orders.path.write_text("claimed 2 kill")

    for step in ("claimed", "scored", "scored", "claimed", "claimed"):
        orders.reached(step)

    assert done == [(os.getpid(), signal.SIGKILL)]
    assert not orders.path.exists()


def test_reaching_a_step_without_a_fault_order_does_nothing(tmp_path):
    seams.Orders(tmp_path / "none").reached("claimed")


@pytest.mark.parametrize(("edge", "calls"), [("before", 0), ("after", 1)])
async def test_fault_hook_fires_before_or_after_the_wrapped_call(tmp_path, monkeypatch, edge, calls):
    class Reached(Exception):
        pass

    def stand_still(pid, number):
        raise Reached

    monkeypatch.setattr(os, "kill", stand_still)
    orders = seams.Orders(tmp_path / "orders")
    orders.path.write_text("here 1 stop")
    seam = steps.Seam("here", "bot", "m:f", edge, "")
    called = []

    async def call():
        await asyncio.sleep(0)
        called.append(True)

    around = seams._Wrapped("m:f", *([[seam], []] if edge == "before" else [[], [seam]]))

    with pytest.raises(Reached):
        await around.around(call, orders)()

    assert len(called) == calls


def test_host_runs_a_program_with_the_hooks_installed(tmp_path):
    # --version exits at once, so only the startup is exercised.
    environment = {**os.environ, seams.ORDERS: str(tmp_path / "orders"), "CODEMOJEX_HOME": str(tmp_path)}

    run = subprocess.run(
        [sys.executable, "-m", "tests.faults.host", "codemojex", "--version"],
        env=environment,
        cwd=ROOT,
        capture_output=True,
        text=True,
        timeout=200,
        check=False,
    )

    assert run.returncode == 0, run.stderr
    assert run.stdout.strip()
