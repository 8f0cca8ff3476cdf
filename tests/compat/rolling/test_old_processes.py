"""Nothing migrates a database under a running process of version 0.2.0."""

from __future__ import annotations

import asyncio
import contextlib
import signal

from codemojex.local.telegram import LocalTelegram
from codemojex.store import revision
from tests.compat.data.recorders.stage import select
from tests.compat.rolling.processes import Launcher
from tests.support import releases
from tests.support.releases import NEW, VERSION_0_2
from tests.support.waiting import until


async def test_db_upgrade_says_what_to_stop(empty_database_url, valkey_url, queue, tmp_path):
    url = empty_database_url
    releases.require(VERSION_0_2)
    async with contextlib.AsyncExitStack() as stack:
        telegram, launchers = await stack.enter_async_context(LocalTelegram()), {}
        for release in (VERSION_0_2, NEW):
            launchers[release] = stack.enter_context(contextlib.closing(Launcher(release, tmp_path)))
        await asyncio.gather(*(launcher.verify() for launcher in launchers.values()))
        settings = {
            "TELEGRAM_TOKEN": telegram.token,
            "TELEGRAM_API_URL": telegram.url,
            "CODEMOJEX_HOME": str(tmp_path / "home"),
            "DATABASE_URL": url,
            "REDIS_URL": valkey_url,
            "GUESS_QUEUE": queue,
            "NOTIFY_QUEUE": f"{queue}.notify",
        }

        def start(release, *words):
            return launchers[release].start(words, settings, rate_limits=True)

        async def has_heartbeat():
            assert worker.code is None, worker.output
            return bool(select(url, "SELECT pid FROM heartbeats"))

        await start(VERSION_0_2, "db", "upgrade").succeeds()
        worker = start(VERSION_0_2, "worker")
        await until(has_heartbeat, "the worker sends a heartbeat")
        old_revision = revision.revision_at(url)

        output = await start(NEW, "db", "upgrade").fails()

        assert f"process {worker.pid} on " in output
        assert "version 0.2.0 (worker)" in output
        assert (revision.revision_at(url), worker.code) == (old_revision, None)
        assert list(tmp_path.glob(f"*.{old_revision}")) == []

        worker.send(signal.SIGTERM)
        await worker.succeeds()
        await start(NEW, "db", "upgrade").succeeds()

        assert revision.revision_at(url) == revision.head()
        assert "a newer one has migrated it" in await start(VERSION_0_2, "worker").fails()
