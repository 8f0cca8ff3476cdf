"""Real workers on a server of their own, whose clock a test moves forward a minute at a time."""

from __future__ import annotations

import contextlib
import shutil
from collections.abc import AsyncIterator, Iterator
from importlib import import_module
from pathlib import Path
from types import ModuleType
from typing import Any

import pytest

import emq
from emq.keys import Keyspace
from emq.monitoring.findings import Finding
from emq.monitoring.journal import MINUTE_MS, read_workers
from emq.monitoring.status import Status
from emq.worker import failing_steps
from emq.worker.upkeep import heartbeat
from tests.support import releases
from tests.support.servers import ServerProcess
from tests.support.waiting import running, until

QUEUE, OTHER_QUEUE = "mail", "audit"
_OFFSET_KEY = "{emq}:test-clock"


class Stage:
    """The workers connect with an account whose permissions a test can narrow. The checks use another.

    Args:
        package: the emq that the workers run, which may be an earlier release. The checks are always the current ones.

    Attributes:
        workers: the queue of each worker that is expected to report.
    """

    def __init__(self, server: ServerProcess, conn: emq.Connector, package: ModuleType) -> None:
        self.server, self.conn, self.package = server, conn, package
        self.queue, self.keys = conn.queue(QUEUE), Keyspace(QUEUE)
        self.stack = contextlib.AsyncExitStack()
        self.offset_ms = 0
        self._heartbeats: list[Any] = []
        self.apps: list[emq.App] = []
        self.workers: dict[Any, str] = {}
        self.allow_everything()

    def app(self, **options: Any) -> emq.App:
        app = self.package.App(self.server.url, **options)
        self.stack.callback(app._producer.close)
        self.apps.append(app)
        return app

    async def start(self, app: emq.App, queue: str = QUEUE, **options: Any) -> emq.Worker:
        """Start a worker, and wait for its first heartbeat."""
        url = self.server.url.replace("unix://", "unix://worker:secret@")
        conn = await self.stack.enter_async_context(self.package.connect(url))
        settings = self.package.WorkerOptions(**{"beat_ms": 20, "grace_ms": 1} | options)
        worker = self.package.Worker(conn.queue(queue), self.package.tasks(app), options=settings)
        if self.package is emq:
            beat = worker._helpers[-1]
        else:  # the previous release creates it only when the worker runs
            beat = worker._make_heartbeat()
            worker._make_heartbeat = lambda: beat
        self._heartbeats.append(beat)
        await self.stack.enter_async_context(running(worker))
        self.workers[worker] = queue
        await until(lambda: beat._reported_state)
        return worker

    async def stop(self, worker: emq.Worker) -> None:
        del self.workers[worker]
        worker.stop()
        await worker.stopped()

    def allow_everything(self) -> None:
        self._set_account("on", ">secret", "allkeys", "allchannels", "+@all")

    def forbid_script(self, *names: str) -> None:
        """Let the workers run every script but these."""
        scripts = self._module("scripts")
        others = {path.stem for path in scripts.folder().glob("*.lua")} - {*names}
        self._set_account("-evalsha", *(f"+evalsha|{scripts.script(other).sha}" for other in others))

    def forbid_other_queues(self) -> None:
        self._set_account("resetkeys", f"~{self.keys.base}*", "~{emq}:*")

    def forbid_command(self, name: str) -> None:
        self._set_account(f"-{name}")

    async def pass_a_minute(self) -> None:
        """Move the clock, and wait until the workers have reported again."""
        self.offset_ms += MINUTE_MS
        for beat in self._heartbeats:
            beat._started_at -= 60
        await self.conn.command("SET", _OFFSET_KEY, self.offset_ms)
        for queue in map(self.conn.queue, set(self.workers.values())):
            await until(lambda queue=queue: read_workers(queue), holds=_are_alive)

    async def status(self) -> Status:
        return await Status.read([self.queue])

    async def problems(self) -> list[Finding]:
        return (await self.status()).problems

    def _set_account(self, *rules: str) -> None:
        assert self.server.command("ACL", "SETUSER", "worker", *rules) == b"+OK\r\n"

    def _module(self, name: str) -> Any:
        return import_module(f"{self.package.__name__}.{name}")

    @contextlib.contextmanager
    def _driven_clock(self, folder: Path) -> Iterator[None]:
        """Add the offset to the clocks of the scripts, the checks and the workers."""
        real_now, real_clock, real_pipeline = failing_steps.now, emq.Connector.clock, emq.Connector.pipeline

        async def clock(conn: emq.Connector, key: str) -> int:
            return await real_clock(conn, key) + self.offset_ms

        async def pipeline(conn: emq.Connector, commands: Any, **options: Any) -> list[Any]:
            replies = await real_pipeline(conn, commands, **options)
            return [
                [int(reply[0]) + self.offset_ms // 1_000, reply[1]] if command[0] == "TIME" else reply
                for command, reply in zip(commands, replies, strict=True)
            ]

        with pytest.MonkeyPatch.context() as patch, contextlib.ExitStack() as caches:
            patch.setattr(emq.Connector, "clock", clock)
            patch.setattr(emq.Connector, "pipeline", pipeline)
            for module in (failing_steps, heartbeat):
                patch.setattr(module, "now", lambda: real_now() + self.offset_ms / 1_000)
            for scripts in {emq.scripts, self._module("scripts")}:
                lua = shutil.copytree(scripts.folder(), folder / scripts.__name__)
                with (lua / "shared/clock.lua").open("a") as file:
                    file.write(f"now = now + tonumber(redis.call('GET', '{_OFFSET_KEY}') or '0')\n")
                patch.setattr(scripts, "folder", lambda lua=lua: lua)
                scripts.script.cache_clear()
                caches.callback(scripts.script.cache_clear)
            for name in ("NEWS_INTERVAL_S", "QUIET_INTERVAL_S"):
                patch.setattr(self._module("worker.upkeep.heartbeat"), name, 0.01)
            for name in ("OUTAGE_FIRST_DELAY_MS", "OUTAGE_MAX_DELAY_MS"):
                patch.setattr(self._module("backoff"), name, 20)
            patch.setattr(self._module("worker.upkeep.declarer"), "SYNC_INTERVAL_S", 0.05)
            patch.setattr("emq.monitoring.stalls.DELIVERY_WAIT_S", 0)
            yield


def _are_alive(workers: list[Any]) -> bool:
    return all(worker.alive for worker in workers)


@contextlib.asynccontextmanager
async def staged(server: ServerProcess, folder: Path, release: releases.Release) -> AsyncIterator[Stage]:
    if release != releases.NEW:
        releases.require(release)
    async with emq.connect(server.url) as conn:
        stage = Stage(server, conn, releases.import_emq(release))
        with stage._driven_clock(folder):
            async with stage.stack:
                yield stage
                stage.allow_everything()
