"""`codemojex doctor` findings about Telegram, the database and the daily's time zone."""

from __future__ import annotations

from sqlalchemy import text

from codemojex.cli.doctor.checks import Level, connections_finding, run_checks
from codemojex.config.settings import read_settings
from codemojex.local.telegram import LocalTelegram
from codemojex.store import deployment, revision
from codemojex.store.engine import open_store
from tests.play.makers import open_table
from tests.support.commands import run_codemojex
from tests.support.databases import own_postgres_url, sqlite_url  # noqa: F401  fixtures by import


async def test_doctor_checks_telegram_and_the_daily_time_zone(tmp_path):
    async with LocalTelegram() as telegram:
        config = read_settings(
            _env_file=None,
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

    config = read_settings(
        _env_file=None,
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
    config = read_settings(_env_file=None, codemojex_home=tmp_path, database_url=own_postgres_url)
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
        findings = await run_checks(read_settings(_env_file=None, codemojex_home=home, database_url=url))
        return "".join(finding.cure for finding in findings if finding.what == "previous database")

    home = tmp_path / "home"
    home.mkdir()
    default_url = read_settings(_env_file=None, codemojex_home=home).store_url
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
