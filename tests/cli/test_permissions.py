"""A folder that the process cannot use is reported with the user's id, which in a container has no name."""

import errno
import os
from pathlib import Path

import pytest

from codemojex.config.settings import read_settings
from tests.support.commands import run_codemojex


@pytest.fixture
def unwritable(tmp_path, monkeypatch):
    """A data folder that belongs to another user. It is simulated, because root can write to any folder."""
    monkeypatch.setattr(os, "access", lambda path, mode: Path(path) != tmp_path)
    return tmp_path


@pytest.mark.parametrize("servers", [{}, {"REDIS_URL": "redis://queue.example"}])
def test_unwritable_data_folder_names_the_user(unwritable, servers):
    done = run_codemojex("db", "upgrade", home=unwritable, **servers)

    assert done.returncode == 1
    assert f"user {os.geteuid()} cannot write to {unwritable}" in done.stderr


def test_data_folder_may_be_read_only_if_it_holds_neither_the_database_nor_the_queue(unwritable):
    servers = {"database_url": "postgresql://db.example/game", "redis_url": "redis://queue.example"}

    assert read_settings(_env_file=None, codemojex_home=unwritable, **servers).make_home() == unwritable


def test_unreadable_file_names_the_user_and_the_whole_path(tmp_path, monkeypatch):
    def refuse(path):
        raise PermissionError(errno.EACCES, "Permission denied", str(path))

    monkeypatch.setattr(Path, "is_file", refuse)

    done = run_codemojex("db", "upgrade", home=tmp_path)

    assert done.returncode == 1
    assert f"user {os.geteuid()}: {tmp_path / '.env'}" in done.stderr
