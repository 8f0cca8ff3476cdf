"""Each kind of outage gives the right `doctor` line, one alert and one recovery message.

The game runs in this process, and the alerter's clock is simulated. tests/faults/test_alerts.py uses real processes.
"""

from __future__ import annotations

import asyncio
import os
from collections.abc import AsyncIterator
from datetime import UTC, datetime, timedelta
from functools import partial
from pathlib import Path

import aiohttp
import pytest
from aiohttp import web
from aiohttp.test_utils import RawTestServer

import emq
from codemojex.cli.doctor.checks import run_checks
from codemojex.config.settings import Settings, read_settings
from codemojex.local.telegram import LocalTelegram
from codemojex.monitoring.checks import database, webhook
from codemojex.monitoring.findings import Level
from codemojex.process import alerts
from codemojex.scoring.guess_lanes import GuessLanes
from codemojex.store import heartbeats, revision
from codemojex.store.errors import StoreDown
from emq.keys import Keyspace
from tests.emq.control.console import HOSTILE
from tests.emq.journals import add_worker
from tests.monitoring.alerts.watched import Watched
from tests.monitoring.makers import write_backup
from tests.play.makers import NEAR
from tests.support.proxy import FaultProxy
from tests.support.switchover import Route, replicated

pytestmark = pytest.mark.slow


class Proxy:
    """A reverse proxy. If ``answer`` is set, it answers with that status, except for Telegram if that is exempt."""

    def __init__(self, http: aiohttp.ClientSession, port: int) -> None:
        self.answer: int | None = None
        self.exempts_telegram = False
        self._http, self._port = http, port

    async def handle(self, request: web.BaseRequest) -> web.Response:
        if self.answer and not (self.exempts_telegram and "json" in request.headers["Content-Type"]):
            return web.Response(status=self.answer)
        url, body = f"http://127.0.0.1:{self._port}{request.path}", await request.read()
        async with self._http.post(url, data=body, headers=request.headers) as upstream:
            return web.Response(status=upstream.status, headers=upstream.headers, body=await upstream.read())


@pytest.fixture
async def proxied(watch, sqlite_url, unused_tcp_port) -> AsyncIterator[tuple[Watched, Proxy]]:
    async with aiohttp.ClientSession() as http:
        proxy = Proxy(http, unused_tcp_port)
        async with RawTestServer(proxy.handle) as server:
            url, listen = str(server.make_url("/secret-path")), f"127.0.0.1:{unused_tcp_port}"
            async with watch(sqlite_url, webhook_url=url, webhook_listen=listen) as watched:
                yield watched, proxy


async def test_swallowed_webhook(proxied):
    watched, proxy = proxied
    proxy.answer = 200
    await watched.expect_alert("webhook", "updates are lost", "WEBHOOK_LISTEN")
    page = await watched.console_page()
    assert ('class="note bad">Webhook: ' in page, "secret-path" in page) == (True, False)
    proxy.answer = None
    await watched.expect_recovery("webhook")


async def test_a_failing_webhook_check_is_no_problem_while_telegrams_updates_arrive(proxied, monkeypatch):
    watched, proxy = proxied
    monkeypatch.setattr(webhook, "_IN_FLIGHT_PERIOD", timedelta(0))
    proxy.answer, proxy.exempts_telegram = 200, True
    await watched.new_messages(1)
    await (await watched.game.person("Ada")).starts()

    watched.restart()
    assert await watched.new_messages() == []
    assert {each.what: each.level for each in await run_checks(watched.settings)}["webhook"] is Level.OK

    proxy.answer = 404  # earlier updates do not excuse another failure
    assert len(await watched.new_messages()) == 1


async def test_full_disk(watch, sqlite_url, monkeypatch):
    async def refuse(*_: object, **__: object) -> None:
        raise StoreDown("The database is locked.")

    def set_free_megabytes(patch: pytest.MonkeyPatch, free: int) -> None:
        patch.setattr(
            os, "statvfs", lambda _: os.statvfs_result((10**6, 10**6, 9_000, free, free, 9, 9, 9, 0, 255))
        )

    async with watch(sqlite_url) as watched:
        with monkeypatch.context() as patch:
            set_free_megabytes(patch, 800)
            assert [text[:20] for text in await watched.new_messages()] == ["🟡 disk: nearly full;"]
            assert all(finding.level is not Level.FAILED for finding in await run_checks(watched.settings))
            assert 'class="note">Disk: nearly full' in await watched.console_page()

            await watched.set_heartbeats(dead="bot")
            set_free_megabytes(patch, 0)
            patch.setattr(watched.game.app.store, "transact", refuse)
            await watched.expect_alert("disk", "full; 0 MB of 9.0 GB", "enlarge the disk")
        await watched.set_heartbeats()
        await watched.expect_recovery("disk")


@pytest.mark.thorough
async def test_stale_backup_dead_worker_and_stuck_guess(watch, sqlite_url, tmp_path):
    async with watch(sqlite_url, backup_dir=tmp_path / "backups") as watched:
        write_backup(watched.settings, datetime.now(UTC) - timedelta(hours=31))
        await watched.expect_alert("backups", "31 h old", "log")
        write_backup(watched.settings, datetime.now(UTC))
        await watched.expect_recovery("backups")

        await watched.set_heartbeats(dead="worker")
        await watched.expect_alert("worker", "down", "codemojex worker")
        await watched.set_heartbeats()
        await watched.expect_recovery("worker")

        ada = await watched.game.person("Ada")
        await ada.says("/new")
        async with watched.game.paused():
            await ada.guesses(NEAR)
            await watched.game.taken()
            watched.game.clock.forward(timedelta(minutes=2))
            assert await watched.new_messages(10) == []
            assert [text[:10] for text in await watched.new_messages(10)] == ["🔴 guesses:"]
        await watched.game.rest()
        await watched.expect_recovery("guesses")


async def test_database_outage(watch, own_postgres_url):
    async with FaultProxy(own_postgres_url, resp=False) as proxy, watch(proxy.url) as watched:
        await proxy.stop()
        # Without its file, a restarted process can learn of the alert only from the queue server.
        file = watched.settings.home / f"alerts-{watched.settings.bot_id}.json"
        file.unlink()
        file.mkdir()
        await watched.expect_alert("database", "is not responding", "DATABASE_URL")
        await proxy.start()
        await watched.expect_recovery("database")


@pytest.mark.matrix
@pytest.mark.thorough
async def test_stopped_synchronous_standby(watch, short_folder, monkeypatch):
    async with replicated(Route.TWO_HOSTS, short_folder) as pair:
        revision.upgrade(pair.url)
        async with watch(pair.url) as watched:
            pair.new.stop()
            with monkeypatch.context() as patch:
                patch.setattr(database, "_MAX_COMMIT_S", 0.3)
                await watched.expect_alert("database", "synchronous standby", "Start the standby")
                # `deploy` and `doctor --preflight` run these checks.
                assert Level.FAILED not in {each.level for each in await run_checks(watched.settings)}
            pair.new.start()
            await watched.expect_recovery("database")


async def test_queue_outage(watch, sqlite_url, valkey_url):
    async with FaultProxy(valkey_url) as proxy, watch(sqlite_url, proxy.url) as watched:
        await proxy.stop()
        await watched.expect_alert("queue", "127.0.0.1", "REDIS_URL")
        await proxy.start()
        await watched.expect_recovery("queue")


@pytest.mark.parametrize("work", ["scoring", "notifications", "coaching"])
async def test_a_problem_in_a_queue_while_every_role_runs(watch, sqlite_url, work):
    async with watch(sqlite_url) as watched:
        settings, conn = watched.settings, watched.game.app.queue
        name = {"notifications": settings.notify_queue, "coaching": settings.coach_queue}.get(work)
        if name is None:  # a shard that only another process is configured with
            await (lanes := GuessLanes(conn, settings.guess_queue, 2)).register_shards()
            name = lanes.queues[1].name
        assert [style for style, _ in await watched.banners()] == ["note calm"]

        await add_worker(conn.queue(name), stuck=HOSTILE)

        await watched.expect_alert(work, "web-1:7 is stuck", f"`codemojex queue workers {name}`")
        assert await watched.banners() == [("note bad", work.capitalize())]
        assert "<script>" not in await watched.console_page()
        # A deployment may be the fix, so its checks must pass.
        assert all(finding.level is not Level.FAILED for finding in await run_checks(settings))

        await add_worker(conn.queue(name))
        await watched.expect_recovery(work)


async def test_a_missing_worker_is_reported_once(watch, sqlite_url):
    async with watch(sqlite_url) as watched:
        conn, name = watched.game.app.queue, f"{watched.settings.guess_queue}.9"
        # Keep the running worker from serving this shard.
        watched.game.app.watched.guess_lanes.discover_shards = partial(asyncio.sleep, 0)
        await conn.command("ZADD", f"codemojex:{{{watched.settings.guess_queue}}}:shards", 2**50, name)
        await conn.queue(name).enqueue(emq.encode("JOB", 1), "")
        await watched.set_heartbeats(dead="worker")

        assert await watched.banners() == [("note bad", "The worker is down")]
        await watched.expect_alert("worker", "down", "codemojex worker")

        await watched.set_heartbeats(dead="notifier")
        assert await watched.banners() == [("note bad", "The notifier is down"), ("note bad", "Scoring")]


async def test_a_queue_that_cannot_be_checked_is_neither_healthy_nor_recovered(watch, sqlite_url):
    async with watch(sqlite_url) as watched:
        queue = watched.game.app.queue.queue(watched.settings.coach_queue)
        await add_worker(queue, stuck="every thread is blocked")
        assert len(await watched.new_messages()) == 1

        await queue.conn.command("SET", Keyspace(queue.name).cron, "of the wrong type")

        assert await watched.banners() == [("note", "Queue health")]
        assert await watched.new_messages() == []


async def test_full_queue_server_while_nobody_plays(watch, sqlite_url, own_real_server):
    async with watch(sqlite_url, own_real_server.url) as watched:
        own_real_server.command("CONFIG", "SET", "maxmemory", "1")
        await watched.expect_alert("queue", "out of memory", "maxmemory")
        assert await watched.banners() == [("note bad", "Queue")]
        own_real_server.command("CONFIG", "SET", "maxmemory", "0")
        await watched.expect_recovery("queue")


@pytest.mark.parametrize("is_writable", [True, False])
async def test_a_bot_that_cannot_start_alerts_once(tmp_path, monkeypatch, is_writable):
    monkeypatch.setattr(alerts, "INTERVAL_S", 0)
    stopping, starts = asyncio.Event(), []

    async def fail_to_start(settings: Settings) -> None:
        starts.append(settings)
        if len(starts) == 3:
            stopping.set()
        raise StoreDown(f"The database at {settings.database_url} is <b>not</b> responding.")

    async with LocalTelegram() as telegram:
        operator = telegram.person("Operator")
        await operator.start()
        settings = read_settings(
            _env_file=None,
            telegram_token=telegram.token,
            telegram_api_url=telegram.url,
            operator_chat_id=operator.id,
            database_url="postgresql://bot:hunter2@database.invalid/game",
            codemojex_home=tmp_path if is_writable else Path("/dev/null/home"),
        )
        exits, run = 0, partial(fail_to_start, settings)
        while not stopping.is_set():
            with pytest.raises(StoreDown):
                await alerts.run_with_alerts(
                    run, alerts.make_alerter(settings), settings, heartbeats.Role.BOT, stopping
                )
            exits += 1

        _, alert = (message.text for message in operator.messages)
    assert alert.startswith("🔴 database: the bot cannot run")
    assert ("hunter2" in alert, "<b>not</b>" in alert) == (False, True)
    assert exits == (3 if is_writable else 1)
