"""Fixtures of the tests of what outlives a deletion, and of what a deletion outlives."""

import pytest

from codemojex.upkeep.backups import scheduler, snapshot
from tests.upkeep.privacy.machine import Machine, write_snapshot


@pytest.fixture(autouse=True)
def _backups_on_request(monkeypatch):
    monkeypatch.setattr(snapshot, "write_snapshot", write_snapshot)
    monkeypatch.setattr(scheduler, "STARTUP_DELAY_S", 3_600)
    monkeypatch.setattr(scheduler, "_MIN_SPACING_S", 0)


@pytest.fixture
async def machine(short_folder):
    machine = Machine(short_folder / "old")
    await machine.run("db", "upgrade")
    return machine
