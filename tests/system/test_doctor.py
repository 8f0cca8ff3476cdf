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
    examine,
    inline_finding,
    privacy_finding,
    webhook_finding,
)
from codemojex.config.settings import Settings, read_settings
from codemojex.local.telegram import LocalTelegram
from codemojex.store import deployment, revision
from codemojex.store.engine import open_store
from tests.databases import own_postgres_url, sqlite_url  # noqa: F401  fixtures by import
from tests.play.makers import seat

HERE = "https://example.org/hook"


def settings(**given: Any) -> Settings:
    return read_settings(_env_file=None, **given)


def told(url: str = "", pending: int = 0, **more: Any) -> WebhookInfo:
    return WebhookInfo(url, has_custom_certificate=False, pending_update_count=pending, **more)


@pytest.mark.parametrize(
    ("url", "info", "level", "seen"),
    [
        (None, told(pending=3), Level.OK, "long polling; 3 waiting"),
        (None, told(HERE), Level.NOTE, "a webhook is set"),
        (HERE, told(HERE, 2), Level.OK, "webhook at WEBHOOK_URL; 2 waiting"),
        (HERE, told(), Level.NOTE, "does not post to WEBHOOK_URL yet"),
        (HERE, told("https://example.org/other"), Level.NOTE, "does not post to WEBHOOK_URL yet"),
        ("http://example.org/hook", told(), Level.FAILED, "requires HTTPS"),
        ("https://example.org:8080/hook", told(), Level.FAILED, "port 8080"),
        ("https://example.org:8443/hook", told(), Level.NOTE, "does not post to WEBHOOK_URL yet"),
    ],
)
def test_how_updates_come_in_is_told_with_the_cure(url, info, level, seen):
    finding = webhook_finding(settings(webhook_url=url), info)
    assert (finding.level, seen in finding.seen) == (level, True)
    assert bool(finding.cure) is (level is not Level.OK)


@pytest.mark.parametrize(("pending", "level"), [(4, Level.FAILED), (0, Level.OK)])
def test_a_post_that_failed_matters_while_updates_wait(pending, level):
    info = told(HERE, pending, last_error_message="Connection refused", last_error_date=datetime.now(UTC))
    finding = webhook_finding(settings(webhook_url=HERE), info)
    assert finding.level is level
    assert ("Connection refused" in finding.seen) is (level is Level.FAILED)


def test_a_bot_api_server_of_ones_own_posts_to_plain_http():
    plain = "http://10.0.0.2:8080/hook"
    finding = webhook_finding(
        settings(webhook_url=plain, telegram_api_url="http://10.0.0.1:8081"), told(plain)
    )
    assert finding.level is Level.OK


def test_privacy_mode_is_no_fault_and_has_a_cure():
    assert "/setinline" in inline_finding(False).cure
    assert inline_finding(True).level is Level.OK
    on, off = privacy_finding(False), privacy_finding(True)
    assert (on.level, off.level) == (Level.NOTE, Level.OK)
    assert "/setprivacy" in on.cure


async def test_the_doctor_looks_at_telegram_and_at_the_calendar(tmp_path):
    async with LocalTelegram() as telegram:
        asked = settings(
            codemojex_home=tmp_path,
            telegram_token=telegram.token,
            telegram_api_url=telegram.url,
            daily_tz="Pacific/Kiritimati",
        )

        findings = {finding.what: finding for finding in await examine(asked)}

    assert findings["updates"].seen == "long polling; 0 waiting"
    assert "privacy mode" in findings
    assert "Pacific/Kiritimati" in findings["daily"].seen


async def test_the_doctor_names_missing_indexes_and_whose_the_database_is(sqlite_url, tmp_path):  # noqa: F811
    store = open_store(sqlite_url)
    await store.transact(lambda tx: deployment.owner(tx, 7))
    await store.transact(lambda tx: tx.execute(text("DROP INDEX uq_games_open_room")))
    await store.aclose()

    asked = settings(
        codemojex_home=tmp_path,
        database_url=sqlite_url,
        telegram_token="8:notOfThisDatabase",
        telegram_api_url="http://127.0.0.1:9",
    )
    findings = {finding.what: finding for finding in await examine(asked)}

    assert findings["indexes"].seen == "missing: uq_games_open_room"
    assert "codemojex db upgrade" in findings["indexes"].cure
    assert findings["owner"].seen == "the database belongs to bot 7, but the token to bot 8"
    assert findings["owner"].level is findings["indexes"].level is Level.FAILED


async def test_the_doctor_says_how_many_connections_postgresql_has_left(own_postgres_url, tmp_path):  # noqa: F811
    asked = settings(codemojex_home=tmp_path, database_url=own_postgres_url)
    findings = {finding.what: finding for finding in await examine(asked)}

    assert findings["connections"].seen.startswith("PostgreSQL has ")
    few = connections_finding(7)
    assert (few.level, "max_connections" in few.cure) == (Level.NOTE, True)


async def test_doctor_warns_about_players_left_in_the_default_database(sqlite_url, tmp_path):  # noqa: F811
    async def add_player(url: str) -> None:
        store = open_store(url)
        await seat(store)
        await store.aclose()

    async def advice(url: str | None) -> str:
        findings = await examine(settings(codemojex_home=home, database_url=url))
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
