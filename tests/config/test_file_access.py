"""Other users of the machine lose their access to the settings file, and a group that was given access does not."""

from __future__ import annotations

import asyncio
import errno
import os
import pwd
import stat
from functools import partial
from pathlib import Path
from unittest import mock

import pytest

from codemojex.config.env_file import EnvFile
from codemojex.config.file_access import restrict_settings_file
from codemojex.config.sources import using_file
from codemojex.local.telegram import LocalTelegram
from tests.support.commands import run_codemojex


@pytest.fixture
def file(short_folder):
    path = short_folder / ".env"
    path.write_text("LOG_LEVEL=INFO\n")
    path.chmod(0o644)
    with using_file(path):
        yield path


def mode_of(path: Path) -> int:
    return stat.S_IMODE(path.stat().st_mode)


@pytest.fixture(params=["restricted", "rewritten"])
def protect(request, file):
    """One of the two calls that take away other users' access."""
    if request.param == "restricted":
        return restrict_settings_file
    return lambda: EnvFile.read(file).update({"A": "1"})


@pytest.mark.parametrize(
    ("before", "after"),
    [(0o644, 0o600), (0o664, 0o600), (0o666, 0o600), (0o602, 0o600), (0o640, 0o640), (0o661, 0o660)],
)
def test_the_owners_own_group_keeps_its_access_only_if_others_could_not_read(file, protect, before, after):
    file.chmod(before)
    protect()
    assert mode_of(file) == after


def test_a_group_that_the_file_was_given_to_keeps_its_access(file, protect):
    with mock.patch.object(pwd, "getpwuid", return_value=mock.Mock(pw_gid=file.stat().st_gid + 1)):
        protect()
    assert mode_of(file) == 0o640


def test_the_group_of_an_owner_without_an_account_keeps_its_access(file, protect):
    with mock.patch.object(pwd, "getpwuid", side_effect=KeyError):
        protect()
    assert mode_of(file) == 0o640


def test_a_read_only_file_stays_read_only(file):
    file.chmod(0o444)
    restrict_settings_file()
    assert mode_of(file) == 0o400


def test_another_accounts_file_is_left_alone(file):
    with mock.patch.object(os, "geteuid", return_value=file.stat().st_uid + 1):
        restrict_settings_file()
    assert mode_of(file) == 0o644


def test_a_pipe_is_left_alone(file):
    file.unlink()
    os.mkfifo(file)
    file.chmod(0o666)
    restrict_settings_file()
    assert mode_of(file) == 0o666


def test_a_read_only_mount_is_no_error(file):
    with mock.patch.object(Path, "chmod", side_effect=OSError(errno.EROFS, "Read-only file system")) as chmod:
        restrict_settings_file()
    chmod.assert_called_once()


def test_a_rewritten_file_is_private_if_it_cannot_keep_its_group(file):
    file.chmod(0o640)
    with mock.patch.object(os, "chown", side_effect=PermissionError):
        EnvFile.read(file).update({"A": "1"})
    assert mode_of(file) == 0o600


@pytest.mark.slow
@pytest.mark.parametrize(("command", "mode"), [("bot", 0o600), ("settings --effective", 0o644)])
def test_a_starting_bot_restricts_the_file_but_a_report_does_not(file, command, mode):
    run_codemojex(*command.split(), home=file.parent)  # the bot then stops, because it has no token
    assert mode_of(file) == mode


@pytest.mark.thorough
async def test_init_restricts_a_file_that_it_need_not_change(file):
    async with LocalTelegram() as telegram:
        settings = {"TELEGRAM_API_URL": telegram.url, "TELEGRAM_TOKEN": telegram.token}
        for _ in range(2):
            file.chmod(0o644)
            done = await asyncio.to_thread(partial(run_codemojex, "init", home=file.parent, **settings))
            assert (done.returncode, mode_of(file)) == (0, 0o600), done
