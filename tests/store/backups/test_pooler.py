"""Backup and restore through PgBouncer in transaction mode."""

from __future__ import annotations

import asyncio
from contextlib import ExitStack

import pytest

from codemojex.store import backups
from tests.store.backups.support import (
    connected,
    contents,
    released_backup,
)
from tests.system.messages import HARD_GAME_STARTED

pytestmark = pytest.mark.slow


def session_state(url):
    """Return the settings and prepared statements that earlier clients left on the pool's four connections."""
    query = """
    SELECT name FROM pg_settings WHERE source = 'session' AND setting <> reset_val AND name <> 'application_name'
    UNION SELECT name FROM pg_prepared_statements
    """
    with ExitStack() as stack:
        return [row for _ in range(4) for row in stack.enter_context(connected(url)).exec_driver_sql(query)]


@pytest.mark.thorough
@pytest.mark.parametrize("database_url", ["postgres"], indirect=True)
async def test_bot_keeps_answering_during_a_pooled_backup_and_the_backup_can_be_restored(
    pooled, deployment, empty_postgres_url, file
):
    url = deployment.database_url = pooled(deployment.database_url)
    assert session_state(url) == []  # this also fills the pool
    bot = deployment.start("up")
    ada = await deployment.person("Ada")
    await ada.send("/new hard classic")
    await ada.wait_for_message(HARD_GAME_STARTED)

    await asyncio.gather(asyncio.to_thread(backups.back_up, url, file), ada.send("🍎🍌🍇🍓🍒🍍"))

    bert = await deployment.person("Bert")
    await bert.send("/new hard classic")
    await bert.wait_for_message(HARD_GAME_STARTED)
    bot.kill()
    assert session_state(url) == []
    assert backups.restore(pooled(empty_postgres_url), file).players == 1
    assert len(contents(empty_postgres_url)["games"]) == 1


@pytest.mark.thorough
def test_restoring_an_archive_leaves_no_session_state(pooled, empty_postgres_url, file):
    url = pooled(empty_postgres_url)
    file.write_bytes(released_backup(url))

    assert backups.restore(url, file).players > 0

    assert session_state(url) == []
    assert backups.back_up(url, file, replace=True).revision == "0024"
