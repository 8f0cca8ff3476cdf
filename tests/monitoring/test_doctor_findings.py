"""The findings of `codemojex doctor`. One test reaches each of them, and names the lines that it misses."""

from __future__ import annotations

import sys
from datetime import UTC, datetime
from typing import Any

import pytest
from sqlalchemy import Connection, insert, text
from telegram import WebhookInfo

import emq
from codemojex.cli.doctor import checks as doctor
from codemojex.cli.doctor.checks import Level, inline_finding, privacy_finding, webhook_finding
from codemojex.config.settings import BadSettings, Settings, read_settings
from codemojex.local.telegram import LocalTelegram
from codemojex.process.queue_owners import QueueOwners
from codemojex.scoring.guess_lanes import GuessLanes
from codemojex.store import deployment
from codemojex.store.engine import Store, open_store
from codemojex.store.schema import rooms
from tests.monitoring.coverage import run_all
from tests.play.makers import ADA, T0

HOOK_URL = "https://example.org/hook"


async def _run_doctor(**settings: Any) -> dict[str, list[doctor.Finding]]:
    """Run `doctor` and return its findings by subject."""
    found: dict[str, list[doctor.Finding]] = {}
    async for finding in doctor.examine(read_settings(_env_file=None, **settings), full=True):
        found.setdefault(finding.what, []).append(finding)
    return found


async def _corrupt(store: Store) -> None:
    """Give the database another owner, turn on maintenance mode, drop an index and add an invalid room."""

    def write(tx: Connection) -> None:
        deployment.claim_owner(tx, 7)
        deployment.set_maintenance(tx, T0)
        tx.execute(text("DROP INDEX uq_games_open_room"))
        tx.execute(insert(rooms).values(kind="link", title="", created_at=T0))

    await store.transact(write)


@pytest.mark.slow
async def test_every_doctor_finding_is_covered(
    uncovered_lines,
    valkey_url,
    queue,
    sqlite_url,
    tmp_path,
    monkeypatch,
):
    uncovered = uncovered_lines(doctor, doctor.Finding)
    assert uncovered
    run_all(sys.modules[__name__])
    for free in (0, doctor.DEFAULT_POOL_SIZE):
        doctor.connections_finding(free)
    monkeypatch.chdir(tmp_path)
    assert "settings" in await _run_doctor(codemojex_home=tmp_path)

    # A typo in a world-readable file, no database, a queue that was never started, and no token.
    env = tmp_path / ".env"
    env.write_text("GUES_QUEUE=x\n")
    env.chmod(0o644)
    fresh = await _run_doctor(codemojex_home=tmp_path, backup_dir="off")
    assert [len(fresh[what]) for what in (".env", "database", "queue", "telegram")] == [2, 1, 1, 1]

    # No queue server is installed, and Telegram does not respond.
    def no_program(_: object) -> None:
        raise emq.EmqError("no server is installed")

    def invalid_proxy(_: object) -> None:
        raise BadSettings("ALL_PROXY must be an HTTP or SOCKS5 URL")

    with monkeypatch.context() as patch:
        patch.setattr(doctor, "find_programs", no_program)
        unreachable = {"telegram_token": "8:notOfThisDatabase", "telegram_api_url": "http://127.0.0.1:9"}
        bare = await _run_doctor(codemojex_home=tmp_path, **unreachable)
        patch.setattr(doctor.connections, "make_bot", invalid_proxy)
        misrouted = await _run_doctor(codemojex_home=tmp_path, **unreachable)
    assert misrouted["telegram"][0].seen == "the proxy setting is invalid"
    assert bare["queue"][0].seen == "no server is installed"
    assert bare["telegram"][0].seen.startswith("no response")

    # The database and the queue respond, but have every problem that `doctor` can find.
    store = open_store(sqlite_url)
    await _corrupt(store)
    await store.aclose()
    async with await emq.connect(valkey_url) as conn:
        lanes = GuessLanes(conn, queue)
        await lanes.pause(ADA.id)
        await lanes.queues[0].admin.pause()
        others = conn.queue(f"{queue}.notify")
        await others.enqueue(emq.mint("JOB"), b"")
        claim = await others.claim()
        await others.retry(claim.id, claim.token, max_attempts=1, delay_ms=0)
    names = {"guess_queue": queue, "notify_queue": f"{queue}.notify", "coach_queue": f"{queue}.coach"}
    servers = {"codemojex_home": tmp_path, "database_url": sqlite_url, "redis_url": valkey_url, **names}
    async with LocalTelegram() as telegram:
        given = {**servers, "telegram_api_url": telegram.url}
        with monkeypatch.context() as patch:
            patch.setattr(emq.Connector, "command", _evicting)
            found = await _run_doctor(**given, telegram_token=telegram.token)
        assert {"indexes", "owner", "audit", "paused players", "queue memory", "telegram"} <= set(found)
        assert found["audit"][0].seen == "room_misshapen: 1"
        with monkeypatch.context() as patch:
            patch.setattr(emq.Connector, "command", _without_config_permission)
            found = await _run_doctor(**given, telegram_token="9:notKnownHere")
        assert found["telegram"][0].seen == "Telegram rejects the token"
        assert found["queue memory"][0].level is doctor.Level.NOTE

    # The queue belongs to another bot.
    async with await emq.connect(valkey_url) as conn:
        await QueueOwners(conn, read_settings(_env_file=None, **servers)).claim(99)
    assert (await _run_doctor(**servers))["queue owner"][0].level is doctor.Level.FAILED

    # The queue server is unavailable.
    found = await _run_doctor(**{**servers, "redis_url": "redis://127.0.0.1:1"})
    assert found["queue"][0].level is doctor.Level.FAILED
    assert uncovered == set(), "lines of codemojex/cli/doctor/checks.py"


_command = emq.Connector.command


async def _evicting(conn: emq.Connector, *words: Any) -> object:
    return {"maxmemory-policy": "allkeys-lru"} if words[0] == "CONFIG" else await _command(conn, *words)


async def _without_config_permission(conn: emq.Connector, *words: Any) -> object:
    if words[0] == "CONFIG":
        raise emq.ServerRefused("NOPERM", "no")
    return await _command(conn, *words)


def settings(**given: Any) -> Settings:
    return read_settings(_env_file=None, **given)


def webhook_info(url: str = "", pending: int = 0, **more: Any) -> WebhookInfo:
    return WebhookInfo(url, has_custom_certificate=False, pending_update_count=pending, **more)


@pytest.mark.parametrize(
    ("url", "info", "level", "seen"),
    [
        (None, webhook_info(pending=3), Level.OK, "long polling; 3 waiting"),
        (None, webhook_info(HOOK_URL), Level.NOTE, "a webhook is set"),
        (HOOK_URL, webhook_info(HOOK_URL, 2), Level.OK, "webhook at WEBHOOK_URL; 2 waiting"),
        (HOOK_URL, webhook_info(), Level.NOTE, "does not post to WEBHOOK_URL yet"),
        (HOOK_URL, webhook_info("https://example.org/other"), Level.NOTE, "does not post to WEBHOOK_URL yet"),
        ("http://example.org/hook", webhook_info(), Level.FAILED, "requires HTTPS"),
        ("https://example.org:8080/hook", webhook_info(), Level.FAILED, "port 8080"),
        ("https://example.org:8443/hook", webhook_info(), Level.NOTE, "does not post to WEBHOOK_URL yet"),
    ],
)
def test_webhook_finding_describes_update_delivery_and_suggests_a_fix(url, info, level, seen):
    finding = webhook_finding(settings(webhook_url=url), info)
    assert (finding.level, seen in finding.seen) == (level, True)
    assert bool(finding.cure) is (level is not Level.OK)


@pytest.mark.parametrize(("pending", "level"), [(4, Level.FAILED), (0, Level.OK)])
def test_webhook_error_fails_only_while_updates_are_pending(pending, level):
    info = webhook_info(
        HOOK_URL, pending, last_error_message="Connection refused", last_error_date=datetime.now(UTC)
    )
    finding = webhook_finding(settings(webhook_url=HOOK_URL), info)
    assert finding.level is level
    assert ("Connection refused" in finding.seen) is (level is Level.FAILED)


def test_plain_http_webhook_is_allowed_with_a_self_hosted_bot_api():
    plain = "http://10.0.0.2:8080/hook"
    finding = webhook_finding(
        settings(webhook_url=plain, telegram_api_url="http://10.0.0.1:8081"), webhook_info(plain)
    )
    assert finding.level is Level.OK


def test_privacy_and_inline_findings_suggest_the_botfather_commands():
    assert "/setinline" in inline_finding(False).cure
    assert inline_finding(True).level is Level.OK
    on, off = privacy_finding(False), privacy_finding(True)
    assert (on.level, off.level) == (Level.NOTE, Level.OK)
    assert "/setprivacy" in on.cure
