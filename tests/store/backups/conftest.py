"""Fixtures of the backup tests."""

from __future__ import annotations

from collections.abc import Iterator

import pytest

from codemojex.store.backups import access
from tests.support.pooler import PGBOUNCER, pooler
from tests.support.requirements import missing
from tests.system.conftest import deployment  # a fixture


@pytest.fixture
def file(tmp_path):
    return tmp_path / "game.backup"


@pytest.fixture(autouse=True)
def patient(monkeypatch):
    """Give closed connections ample time to disappear on a busy machine."""
    monkeypatch.setattr(access, "DISCONNECT_TIMEOUT_S", 30)


@pytest.fixture
def impatient(patient, monkeypatch):
    """Do not wait for other clients to disconnect."""
    monkeypatch.setattr(access, "DISCONNECT_TIMEOUT_S", 0)
