"""Where the daily backups go."""

from __future__ import annotations

from pathlib import Path

import pytest

from codemojex.config.settings import Settings
from codemojex.process.connections import with_own_folder


@pytest.mark.parametrize(
    ("value", "expected"),
    [
        (None, "home/backups"),
        ("", "home/backups"),
        ("elsewhere", "elsewhere"),
        ("off", None),
        (' "OFF" ', None),
        ("./off", "off"),
    ],
)
def test_backup_dir_names_a_folder_or_turns_backups_off(tmp_path, monkeypatch, value, expected):
    monkeypatch.chdir(tmp_path)

    settings = Settings(None, codemojex_home="home", backup_dir=value)

    assert settings.backup_folder == (expected and Path.cwd() / expected)


@pytest.mark.parametrize("value", [None, "off"])
async def test_second_bot_keeps_the_backup_folder_that_its_commands_see(tmp_path, value):
    first, second = (
        Settings(
            None,
            telegram_token=f"{id}:token",
            codemojex_home=tmp_path,
            database_url=f"sqlite:///{tmp_path}/{id}.db",
            redis_url=None,
            backup_dir=value,
        )
        for id in (1, 2)
    )
    await with_own_folder(first)

    moved = await with_own_folder(second)

    assert (moved.home, moved.backup_folder) == (tmp_path / "bots/2", second.backup_folder)
