"""Fixtures for tests of the `codemojex` command."""

import asyncio

import pytest

from tests.cli.stopped_bot import bot, telegram
from tests.play.conftest import table
from tests.support.commands import run_codemojex


@pytest.fixture
def cli(short_folder, database_url):
    """Run a command against the test's database and check its exit code."""

    async def run(*words, code=0, **options):
        options = {"DATABASE_URL": database_url, "TELEGRAM_TOKEN": "7:token"} | options
        done = await asyncio.to_thread(run_codemojex, *words, home=short_folder, **options)
        assert done.returncode == code, done
        assert "Traceback" not in done.stderr
        return done

    return run
