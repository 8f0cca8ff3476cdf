"""The printed undo command names its database, and no secret."""

from __future__ import annotations

from pathlib import Path

import pytest

from codemojex.cli.undo import describe_undo
from codemojex.store import revision
from tests.cli.stopped_bot import on_default_database
from tests.store.backups.support import contents


@pytest.mark.slow
@on_default_database
async def test_undo_of_a_trial_downgrade_leaves_the_live_database_alone(bot):
    live_game, trial_url = contents(bot.url), f"sqlite:///{bot.folder}/my trial/codemojex.sqlite3"
    (bot.folder / "my trial").mkdir()
    revision.upgrade(trial_url)
    output = await bot.run("db", "downgrade", "--to", "0.5.0", "--yes", CODEMOJEX_HOME="my trial")

    await bot.undo(output)

    assert (contents(bot.url), revision.revision_at(trial_url)) == (live_game, revision.head())


@pytest.mark.parametrize(
    ("url", "printed"),
    [
        ("sqlite:///game", "sqlite:///{folder}/game"),
        ("postgresql://bot@db.example/game", "postgresql://bot@db.example/game"),
        ("postgresql://bot:hush@db.example/game", "'postgresql://bot:***@db.example/game'"),
        ("postgresql://db.example/game?password=hush", "'postgresql://db.example/game?***'"),
    ],
)
def test_command_names_the_database_without_its_password(url, printed, tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)

    sentence = describe_undo(Path("/game.backup"), url)

    assert f"DATABASE_URL={printed.format(folder=Path.cwd())} " in sentence
    assert ("hush" in sentence, "filled in" in sentence) == (False, "hush" in url)
