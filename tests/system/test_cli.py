"""The command line: a wrong setting gives a one-line error with the fix, never a traceback."""

from __future__ import annotations

import asyncio
import json
import re
import shutil
import subprocess
import sys
from importlib.metadata import version
from pathlib import Path

import pytest
from sqlalchemy import create_engine, make_url, text

import emq
from codemojex.cli import main
from tests.support.commands import run_codemojex
from tests.system.deployment import codemojex

TOKEN = "7000000001:cliTestTokenOfNoBotInTheWorld000000"


def _assert_one_line_error(run: subprocess.CompletedProcess[str], *words: str) -> None:
    assert run.returncode not in (0, None), run
    assert "Traceback" not in run.stderr
    assert len(run.stderr.strip().splitlines()) == 1, run.stderr
    for word in words:
        assert word in run.stderr


@pytest.fixture
def migrated(short_folder: Path, sqlite_url: str) -> Path:
    """A home folder with a migrated SQLite database."""
    shutil.copy(make_url(sqlite_url).database or "", short_folder / "codemojex.sqlite3")
    return short_folder


BAD_SETTINGS = [
    ({"REDIS_URL": "rdis://127.0.0.1"}, ("REDIS_URL", "redis://")),
    ({"REDIS_URL": "redis://:hush-hush@127.0.0.1:1"}, ("127.0.0.1:1", "REDIS_URL")),
    ({"REDIS_URL": "unix:///nowhere/at/all.sock"}, ("/nowhere/at/all.sock", "REDIS_URL")),
    ({"DATABASE_URL": "mysql://localhost/x"}, ("DATABASE_URL", "postgresql+psycopg://")),
    ({"DATABASE_URL": "not a url"}, ("DATABASE_URL",)),
    ({"DATABASE_URL": "postgresql://me:hush-hush@127.0.0.1:1/x"}, ("127.0.0.1", "DATABASE_URL")),
    ({"DATABASE_URL": "sqlite+aiosqlite:////nowhere/at/all.sqlite3"}, ("DATABASE_URL",)),
    ({"WORKER_BATCH": "0"}, ("WORKER_BATCH", "codemojex settings")),
]


@pytest.mark.parametrize("command", ["worker", "bot"])
@pytest.mark.parametrize(
    ("settings", "words"), BAD_SETTINGS, ids=[str(*one[0]) + str(n) for n, one in enumerate(BAD_SETTINGS)]
)
def test_invalid_or_unreachable_server_gives_a_one_line_error_with_the_fix(
    migrated, command, settings, words
):
    run = run_codemojex(command, home=migrated, TELEGRAM_TOKEN=TOKEN, **settings)

    _assert_one_line_error(run, *words)
    assert "hush-hush" not in run.stderr


@pytest.mark.parametrize("command", ["bot", "up"])
def test_a_bot_without_a_token_says_where_to_get_one(migrated, command):
    _assert_one_line_error(run_codemojex(command, home=migrated), "TELEGRAM_TOKEN", "@BotFather")


@pytest.mark.parametrize("words", [("worker",), ("audit", "--json"), ("db", "check")])
def test_database_without_tables_suggests_db_upgrade(short_folder, words):
    _assert_one_line_error(run_codemojex(*words, home=short_folder), "codemojex db upgrade")


@pytest.mark.parametrize("words", [("worker",), ("audit",), ("db", "check")])
def test_newer_schema_asks_for_a_newer_version(migrated, words):
    engine = create_engine(f"sqlite:///{migrated / 'codemojex.sqlite3'}")
    with engine.begin() as tx:
        tx.execute(text("UPDATE alembic_version SET version_num = 'fff9'"))
    engine.dispose()

    _assert_one_line_error(run_codemojex(*words, home=migrated), "newer")


def test_audit_of_an_empty_database_reports_no_violations(migrated):
    run = run_codemojex("audit", "--json", home=migrated)

    report = json.loads(run.stdout)
    assert run.returncode == 0
    assert report["violations"] == []
    assert report["took_s"] > 0
    assert {report["counts"][name] for name in ("admitted", "queued", "scored", "told")} == {0}


def test_doctor_passes_in_a_fresh_home_and_suggests_play(migrated):
    run = run_codemojex("doctor", home=migrated)

    assert run.returncode == 0, run.stdout + run.stderr
    assert "database" in run.stdout
    assert "embedded" in run.stdout
    assert "codemojex play" in run.stdout


def test_doctor_reports_why_the_embedded_queue_cannot_start(migrated):
    # The queue folder exists, but its log file cannot be opened.
    (migrated / "queue" / "server.log").mkdir(parents=True)

    run = run_codemojex("doctor", home=migrated)

    assert run.returncode == 1
    assert "cannot start the queue server in" in run.stdout


def test_doctor_reports_all_failures_in_one_run(short_folder):
    run = run_codemojex(
        "doctor",
        home=short_folder,
        TELEGRAM_TOKEN=TOKEN,
        TELEGRAM_API_URL="http://127.0.0.1:1",
        REDIS_URL="redis://127.0.0.1:1",
    )

    assert run.returncode == 1
    assert run.stdout.count("FAILED") == 3
    assert "codemojex db upgrade" in run.stdout
    assert TOKEN not in run.stdout + run.stderr


def test_doctor_json_reports_the_findings_and_the_result(migrated):
    healthy = run_codemojex("doctor", "--json", home=migrated)
    broken = run_codemojex("doctor", "--json", home=migrated, REDIS_URL="redis://127.0.0.1:1")

    report = json.loads(healthy.stdout)
    assert (healthy.returncode, report["ok"]) == (0, True)
    assert {"what", "level", "seen", "cure"} == set(report["findings"][0])
    report = json.loads(broken.stdout)
    assert (broken.returncode, report["ok"]) == (1, False)
    assert "failed" in {finding["level"] for finding in report["findings"]}


@pytest.mark.parametrize(
    ("words", "expected"),
    [
        (("plya",), "'play'"),
        (("play", "--foo"), "`codemojex play --help`"),
        (("game", "close", "x"), "`codemojex game close --help`"),
        (("player", "pause"), "`codemojex player pause --help`"),
        (("db", "nope"), "`codemojex db --help`"),
    ],
)
def test_usage_error_is_one_line_with_exit_code_2(short_folder, words, expected):
    run = run_codemojex(*words, home=short_folder)
    _assert_one_line_error(run, expected)
    assert run.returncode == 2
    assert run.stderr.startswith("codemojex: ")
    assert run.stdout == ""


def test_help_lists_every_command_in_section_order(short_folder):
    run = codemojex("--help", home=short_folder)

    listed = re.findall(r"^│ (\w+) ", run.stdout, re.MULTILINE)
    assert run.returncode == 0
    assert tuple(listed) == tuple(main._SECTION_BY_COMMAND)
    assert codemojex("--version", home=short_folder).stdout.strip() == version("codemojex")


def test_misspelled_setting_in_the_env_file_gets_a_suggestion(migrated):
    (migrated / ".env").write_text(f"TELEGRAM_TOKN={TOKEN}\nPOSTGRES_PASSWORD=hush-hush\n")

    checked = run_codemojex("db", "check", home=migrated)
    examined = run_codemojex("doctor", home=migrated)

    assert checked.returncode == examined.returncode == 0
    assert "TELEGRAM_TOKN" in checked.stderr
    assert "meant=TELEGRAM_TOKEN" in checked.stderr
    assert "POSTGRES_PASSWORD" not in checked.stderr  # it may belong to another program
    assert "TELEGRAM_TOKN (for TELEGRAM_TOKEN?), POSTGRES_PASSWORD" in examined.stdout
    for run in (checked, examined):
        assert TOKEN not in run.stdout + run.stderr
        assert "hush-hush" not in run.stdout + run.stderr


def test_doctor_warns_about_a_world_readable_env_file(migrated):
    file = migrated / ".env"
    file.write_text("LOG_LEVEL=INFO\n")

    file.chmod(0o644)
    open_ = run_codemojex("doctor", home=migrated)
    file.chmod(0o640)
    closed = run_codemojex("doctor", home=migrated)

    assert "chmod 600 .env" in open_.stdout
    assert "chmod" not in closed.stdout


def test_queue_command_uses_the_configured_server(migrated, valkey_url, queue):
    # With REDIS_URL in .env, which emq itself does not read, and then with the embedded server.
    (migrated / ".env").write_text(f"REDIS_URL={valkey_url}\n")

    there = run_codemojex("queue", "pause", queue, home=migrated)
    (migrated / ".env").unlink()
    at_home = run_codemojex("queue", "stats", queue, "--json", home=migrated)

    assert (there.returncode, there.stdout) == (0, f"Paused {queue}.\n")
    assert valkey_url.partition("?")[0] in there.stderr
    assert json.loads(at_home.stdout)["paused"] is False
    assert str(migrated / "queue") in at_home.stderr
    assert asyncio.run(_is_paused(valkey_url, queue))


async def _is_paused(url: str, queue: str) -> bool:
    async with await emq.connect(url) as conn:
        return await conn.queue(queue).admin.paused()


def test_home_folder_is_created_only_when_needed_and_not_in_a_missing_folder(short_folder):
    elsewhere = run_codemojex(
        "db",
        "upgrade",
        home=short_folder,
        CODEMOJEX_HOME=str(short_folder / "not" / "needed"),
        DATABASE_URL=f"sqlite+aiosqlite:///{short_folder}/game.sqlite3",
    )
    deep = run_codemojex(
        "db", "upgrade", home=short_folder, CODEMOJEX_HOME=str(short_folder / "tpyo" / "home")
    )

    assert (elsewhere.returncode, deep.returncode) == (0, 1), elsewhere.stderr + deep.stderr
    assert [name for name in ("not", "tpyo") if (short_folder / name).exists()] == []
    assert elsewhere.stderr == ""
    assert str(short_folder / "tpyo") in deep.stderr


def test_pausing_an_unknown_player_is_refused(migrated, valkey_url, queue):
    engine = create_engine(f"sqlite:///{migrated / 'codemojex.sqlite3'}")
    with engine.begin() as tx:
        tx.execute(
            text(
                "INSERT INTO players (id, first_name, created_at, seen_at) "
                "VALUES (77, 'Ada', '2027-01-01 00:00:00', '2027-01-01 00:00:00')"
            )
        )
    engine.dispose()

    known, unknown = (
        codemojex("player", "pause", id, home=migrated, REDIS_URL=valkey_url, GUESS_QUEUE=queue)
        for id in ("77", "78")
    )

    assert (known.returncode, known.stderr) == (0, "")
    assert (unknown.returncode, unknown.stdout) == (1, "")
    assert "codemojex player find" in unknown.stderr
    paused = codemojex("player", "paused", home=migrated, REDIS_URL=valkey_url, GUESS_QUEUE=queue)
    assert paused.stdout == known.stdout


def test_bash_completes_queue_subcommands(short_folder):
    # The script that --install-completion installs for bash.
    script = run_codemojex(home=short_folder, _CODEMOJEX_COMPLETE="source_bash").stdout
    program = Path(sys.executable).with_name("codemojex")

    typed = f"COMP_WORDS=(codemojex queue requ) COMP_CWORD=2; _codemojex_completion {program}; echo ${{COMPREPLY[@]}}"
    done = subprocess.run(["bash", "-c", f"{script}\n{typed}"], capture_output=True, text=True, check=False)

    assert (done.stdout, done.stderr) == ("requeue\n", "")
