"""`codemojex doctor` findings about update delivery, the database and the daily's time zone."""

from __future__ import annotations

from datetime import UTC, datetime
from typing import Any

import pytest
from sqlalchemy import text
from telegram import WebhookInfo

from codemojex.cli.doctor.checks import (
    Level,
    connections_finding,
    inline_finding,
    privacy_finding,
    run_checks,
    webhook_finding,
)
from codemojex.config.settings import Settings, read_settings
from codemojex.local.telegram import LocalTelegram
from codemojex.store import deployment, revision
from codemojex.store.engine import open_store
from tests.play.makers import open_table
from tests.support.commands import run_codemojex
from tests.support.databases import own_postgres_url, sqlite_url  # noqa: F401  fixtures by import

HOOK_URL = "https://example.org/hook"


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


async def test_doctor_checks_telegram_and_the_daily_time_zone(tmp_path):
    async with LocalTelegram() as telegram:
        config = settings(
            codemojex_home=tmp_path,
            telegram_token=telegram.token,
            telegram_api_url=telegram.url,
            daily_tz="Pacific/Kiritimati",
        )

        findings = {finding.what: finding for finding in await run_checks(config)}

    assert findings["updates"].seen == "long polling; 0 waiting"
    assert "privacy mode" in findings
    assert "Pacific/Kiritimati" in findings["daily"].seen


async def test_doctor_reports_missing_indexes_and_a_different_owner(sqlite_url, tmp_path):  # noqa: F811
    store = open_store(sqlite_url)
    await store.transact(lambda tx: deployment.claim_owner(tx, 7))
    await store.transact(lambda tx: tx.execute(text("DROP INDEX uq_games_open_room")))
    await store.aclose()

    config = settings(
        codemojex_home=tmp_path,
        database_url=sqlite_url,
        telegram_token="8:notOfThisDatabase",
        telegram_api_url="http://127.0.0.1:9",
    )
    findings = {finding.what: finding for finding in await run_checks(config)}

    assert findings["indexes"].seen == "missing: uq_games_open_room"
    assert "codemojex db upgrade" in findings["indexes"].cure
    assert findings["owner"].seen == "the database belongs to bot 7, but the token to bot 8"
    assert findings["owner"].level is findings["indexes"].level is Level.FAILED


async def test_doctor_reports_free_postgresql_connections(own_postgres_url, tmp_path):  # noqa: F811
    config = settings(codemojex_home=tmp_path, database_url=own_postgres_url)
    findings = {finding.what: finding for finding in await run_checks(config)}

    assert findings["connections"].seen.startswith("PostgreSQL has ")
    few = connections_finding(7)
    assert (few.level, "max_connections" in few.cure) == (Level.NOTE, True)


async def test_doctor_warns_about_players_left_in_the_default_database(sqlite_url, tmp_path):  # noqa: F811
    async def add_player(url: str) -> None:
        store = open_store(url)
        await open_table(store)
        await store.aclose()

    async def advice(url: str | None) -> str:
        findings = await run_checks(settings(codemojex_home=home, database_url=url))
        return "".join(finding.cure for finding in findings if finding.what == "previous database")

    home = tmp_path / "home"
    home.mkdir()
    default_url = settings(codemojex_home=home).store_url
    revision.upgrade(default_url)
    await add_player(default_url)

    assert await advice(None) == ""
    assert "codemojex db copy" in await advice(sqlite_url)
    await add_player(sqlite_url)
    assert await advice(sqlite_url) == ""


def test_doctor_in_a_folder_without_settings_says_so(short_folder):
    assert "there is no settings file in" in run_codemojex("doctor", home=short_folder).stdout

    (short_folder / ".env").touch()
    assert "there is no settings file in" not in run_codemojex("doctor", home=short_folder).stdout
