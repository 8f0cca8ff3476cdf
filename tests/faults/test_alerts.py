"""With real processes and default timings, each outage gives one `doctor` failure, one alert and one recovery message.

tests/monitoring/alerts has the quick versions.
"""

from __future__ import annotations

import asyncio
import contextlib
import json
import os
import shutil
import sqlite3
import subprocess
import sys
import time
from collections.abc import AsyncIterator
from dataclasses import dataclass
from datetime import UTC, datetime, timedelta
from pathlib import Path

import pytest

import emq
from codemojex.config.settings import read_settings
from codemojex.monitoring.monitor import INTERVAL_S
from codemojex.play.people.players import Person, upsert_player
from codemojex.store import revision
from codemojex.store.engine import open_store
from tests.monitoring.makers import write_backup
from tests.support.proxy import FaultProxy
from tests.support.requirements import missing, require_program
from tests.support.switchover import Route, replicated
from tests.support.waiting import until
from tests.system.deployment import GUESSES, TOKEN, Deployment, SimulatedUser

pytestmark = [pytest.mark.usefixtures("at_length"), pytest.mark.timeout(600)]

WITHIN_S = 200


@dataclass
class Operator:
    """The operator of a deployment, who reads the alerts and runs `doctor`."""

    deployment: Deployment
    chat: SimulatedUser

    async def headings(self) -> list[str]:
        return [text.partition(":")[0] for text in await self.chat.inbox() if text[0] in "🔴🟡✅"]

    async def receives(self, *headings: str) -> None:
        """Wait until the chat has exactly these alerts, and check that two more rounds add none."""

        async def have_arrived() -> bool:
            await asyncio.sleep(0.5)
            return len(await self.headings()) >= len(headings)

        await until(have_arrived, f"the operator has {headings}", within_s=WITHIN_S)
        await asyncio.sleep(2 * INTERVAL_S)
        print(*await self.chat.inbox(), sep="\n---\n")
        assert await self.headings() == list(headings)

    async def doctor(self) -> dict[str, dict[str, str]]:
        """Run `doctor`, and return its findings by name."""
        process = self.deployment.start("doctor", "--json")
        await asyncio.to_thread(process.wait)
        report, _ = json.JSONDecoder().raw_decode(process.output, process.output.index('{"ok"'))
        return {finding["what"]: finding for finding in report["findings"]}

    async def failures(self) -> dict[str, str]:
        return {
            name: each["seen"] for name, each in (await self.doctor()).items() if each["level"] == "failed"
        }

    async def start(self, *words: str):
        """Start a process, and wait until it runs."""
        process = self.deployment.start(*words)

        async def runs() -> bool:
            assert process.code is None, process.output
            return "process.running" in process.output

        await until(runs, f"{words} runs")
        return process


@pytest.fixture
async def operator(short_folder: Path) -> AsyncIterator[Operator]:
    """The operator of a deployment that has SQLite, the embedded queue server and no process yet."""
    deployment = Deployment(
        short_folder, "", "", {"SWEEP_SECONDS": "", "SWEEP_AFTER_SECONDS": "", "LOG_FORMAT": "json"}
    )
    try:
        await deployment.start_telegram()
        chat = await deployment.person("Operator")
        await chat.send("/start")
        deployment.settings["OPERATOR_CHAT_ID"] = str(chat.id)
        yield Operator(deployment, chat)
    finally:
        await deployment.close()


@contextlib.contextmanager
def caddy(folder: Path, port: int, upstream_port: int, path: str):
    """Serve HTTPS on loopback with a private certificate authority, and forward ``path`` to the bot."""
    (folder / "Caddyfile").write_text(f"""{{
        admin off
        local_certs
        skip_install_trust
        auto_https disable_redirects
        storage file_system {folder}/caddy
    }}
    https://127.0.0.1:{port} {{
        bind 127.0.0.1
        reverse_proxy {path} 127.0.0.1:{upstream_port}
    }}
    """)
    command = ["caddy", "run", "--config", folder / "Caddyfile", "--adapter", "caddyfile"]
    process = subprocess.Popen(command, env={"PATH": os.environ["PATH"], "HOME": str(folder)})
    try:
        yield
    finally:
        process.kill()
        process.wait()


async def test_caddy_swallows_the_webhook(operator, short_folder, unused_tcp_port_factory):
    require_program("caddy")
    port, bot_port = unused_tcp_port_factory(), unused_tcp_port_factory()
    authority = short_folder / "caddy/pki/authorities/local/root.crt"
    operator.deployment.settings |= {
        "WEBHOOK_URL": f"https://127.0.0.1:{port}/telegram",
        "WEBHOOK_LISTEN": f"127.0.0.1:{bot_port}",
        "SSL_CERT_FILE": str(authority),
    }
    with caddy(short_folder, port, bot_port, "/telegram/*"):  # which does not match /telegram
        await until(lambda: asyncio.to_thread(authority.exists), "Caddy has made its authority")
        await operator.start("up")
        await operator.receives("🔴 webhook")
        findings = await operator.doctor()
        assert (findings["webhook"]["level"], "updates are lost" in findings["webhook"]["seen"]) == (
            "failed",
            True,
        )
        assert findings["certificate"]["level"] == "ok"  # although it lasts only twelve hours

    with caddy(short_folder, port, bot_port, "/telegram"):
        await operator.receives("🔴 webhook", "✅ webhook")
        assert (await operator.doctor())["webhook"]["level"] == "ok"


async def test_full_disk(operator, short_folder, request):
    if not os.environ.get("PRIVATE_MOUNTS"):
        return await _rerun_with_private_mounts(request)
    home = short_folder / "home"
    home.mkdir()
    await _run("mount", "-t", "tmpfs", "-o", "size=24m", "tmpfs", str(home))
    try:
        bot = await operator.start("up")
        await asyncio.sleep(INTERVAL_S)
        with contextlib.suppress(OSError):
            (home / "filler").write_bytes(bytes(25 << 20))
        await operator.chat.send("/new")
        await operator.receives("🔴 disk")
        assert list(await operator.failures()) == ["disk"]

        for _ in range(2):
            await asyncio.to_thread(bot.stop)
            bot = operator.deployment.start("up")
            await asyncio.sleep(INTERVAL_S)
        assert list(await operator.failures()) == ["disk"]

        await asyncio.to_thread(bot.stop)
        (home / "filler").unlink()
        bot = await operator.start("up")
        await operator.receives("🔴 disk", "✅ disk")
        assert await operator.failures() == {}
        await asyncio.to_thread(bot.stop)
    finally:
        await _run("umount", "--lazy", str(home))


async def _rerun_with_private_mounts(request: pytest.FixtureRequest) -> None:
    """Run the current test in a mount namespace of its own, so that no other process sees its disk."""
    unshare = ("unshare", "--map-root-user", "--mount")
    if shutil.which("unshare") is None or await _run(
        *unshare, "mount", "-t", "tmpfs", "tmpfs", "/mnt", check=False
    ):
        missing("the right to create a mount namespace")
    await _run(
        *unshare, "env", "PRIVATE_MOUNTS=1", sys.executable, "-m", "pytest", "-q", "-rP", request.node.nodeid
    )


async def _run(*command: str, check: bool = True) -> int:
    code = await (await asyncio.create_subprocess_exec(*command)).wait()
    assert not (check and code), command
    return code


async def test_stale_backup(operator, short_folder):
    # A database without a player would count as lost, once there is a backup.
    await asyncio.to_thread(operator.deployment.start("db", "upgrade").wait)
    store = open_store(f"sqlite:///{short_folder / 'home/codemojex.sqlite3'}")
    await store.transact(lambda tx: upsert_player(tx, Person(1, "Ada"), datetime.now(UTC)))
    await store.aclose()
    folder = short_folder / "backups"
    operator.deployment.settings["BACKUP_DIR"] = str(folder)
    settings = read_settings(_env_file=None, telegram_token=TOKEN, backup_dir=folder)
    write_backup(settings, datetime.now(UTC) - timedelta(days=3))
    await operator.start("notifier")  # it takes no backups
    await operator.receives("🔴 backups")
    assert list(await operator.failures()) == ["backups"]

    await operator.start("up")
    await operator.receives("🔴 backups", "✅ backups")
    assert await operator.failures() == {}


async def test_dead_worker(operator):
    await asyncio.to_thread(operator.deployment.start("db", "upgrade").wait)
    bot, _, worker = [await operator.start(role) for role in ("bot", "notifier", "worker")]
    await asyncio.sleep(3)
    worker.kill()
    await operator.receives("🔴 worker")
    assert list(await operator.failures()) == ["worker"]

    await asyncio.to_thread(bot.stop)
    await operator.start("bot")
    await operator.start("worker")
    await operator.receives("🔴 worker", "✅ worker")
    assert await operator.failures() == {}


@pytest.mark.timeout(900)
@pytest.mark.parametrize(
    ("status", "check", "cause"),
    [
        (None, "failed updates", "IntegrityError"),
        (400, "missing replies", "not found"),
        (429, "missing replies", "429"),
    ],
    ids=["a constraint refuses guesses", "sends get 400", "sends get 429"],
)
async def test_players_are_not_served_while_every_role_runs(operator, short_folder, status, check, cause):
    deployment = operator.deployment
    await operator.start("up")
    players = [await deployment.person(name) for name in ("Ada", "Bo", "Cy")]

    async def all_send(words: str) -> None:
        for player in players:
            await player.send(words)

    def execute(statement: str) -> None:
        with contextlib.closing(sqlite3.connect(short_folder / "home/codemojex.sqlite3", 30)) as database:
            database.execute(statement)

    await all_send("/new normal classic")
    for player in players:
        await until(player.inbox, f"{player.name} has a board")
        if status:
            fault = {"kind": "refuse", "chat_id": player.id, "status": status, "times": 10**6}
            await deployment.control("POST", "faults", fault)
    if not status:
        execute("CREATE TRIGGER fault BEFORE INSERT ON guesses BEGIN SELECT RAISE(ABORT, ''); END")
    await all_send(GUESSES[1])

    started_at = time.monotonic()
    alert = await operator.chat.wait_for_message(f"🔴 {check}", within_s=360)
    print(f"After {time.monotonic() - started_at:.0f} s: {alert}")
    assert (cause in alert, cause in (await operator.failures())[check]) == (True, True)

    await deployment.control("DELETE", "faults")
    execute("DROP TRIGGER IF EXISTS fault")
    await all_send(GUESSES[2])
    await operator.chat.wait_for_message(f"✅ {check}", within_s=WITHIN_S)
    assert await operator.failures() == {}


@pytest.mark.parametrize("fault", ["refuses", "hangs"])
async def test_database_outage_with_a_crash_loop_on_other_machines(
    operator, own_postgres_url, valkey_url, queue, fault
):
    deployment = operator.deployment
    deployment.settings |= {"GUESS_QUEUE": queue, "NOTIFY_QUEUE": f"{queue}.notify"}
    async with emq.connect(valkey_url) as conn:  # an earlier test's outage would make this one a relapse
        await conn.command("DEL", f"codemojex:{{telegram.{TOKEN.partition(':')[0]}}}:alerts")
    async with FaultProxy(own_postgres_url, resp=False) as proxy:
        deployment.database_url, deployment.redis_url = proxy.url, valkey_url

        def use_new_folder(number: int) -> None:
            deployment.settings["CODEMOJEX_HOME"] = str(deployment.folder / f"home{number}")

        for number, role in enumerate(("up", "worker")):
            use_new_folder(number)
            await operator.start(role)
        if fault == "hangs":
            proxy.half_open()
        else:
            await proxy.stop()
        await operator.receives("🔴 database")
        assert list(await operator.failures()) == ["database"]

        for number in range(2, 5):
            use_new_folder(number)
            assert await asyncio.to_thread(deployment.start("bot").wait) == 1

        if fault == "hangs":
            proxy.heal()
        else:
            await proxy.start()
        await operator.receives("🔴 database", "✅ database")
        assert await operator.failures() == {}


async def test_a_bot_that_starts_without_its_database_alerts_once(operator, own_postgres_url):
    async with FaultProxy(own_postgres_url, resp=False) as proxy:
        operator.deployment.database_url = proxy.url
        await proxy.stop()
        for _ in range(4):
            assert await asyncio.to_thread(operator.deployment.start("up").wait) == 1
        assert await operator.headings() == ["🔴 database"]

        await proxy.start()
        await operator.start("up")
        await operator.receives("🔴 database", "✅ database")


async def test_stopped_synchronous_standby(operator, short_folder):
    async with replicated(Route.TWO_POOLERS, short_folder) as pair:
        revision.upgrade(pair.url)
        operator.deployment.database_url = pair.url
        await operator.start("up")
        await asyncio.to_thread(pair.new.stop)
        player = await operator.deployment.person("Ada")
        await player.send("/new")

        await operator.receives("🔴 database")
        for text in ((await operator.chat.inbox())[-1], (await operator.failures())["database"]):
            assert "synchronous_standby_names is '*'" in text
        assert await player.inbox() == []

        await asyncio.to_thread(pair.new.start)
        await operator.receives("🔴 database", "✅ database")
        assert await player.inbox()
