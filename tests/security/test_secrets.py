"""No command prints a secret, especially when it fails."""

from __future__ import annotations

import asyncio
import os
import queue
import socket
import sys
import tempfile
import threading
import traceback
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

import pytest
from sqlalchemy import update

import emq.cli.main
from codemojex.cli import main
from codemojex.local.telegram import LocalTelegram
from codemojex.store.engine import open_store
from codemojex.store.schema import games
from tests.play.makers import NONCE, SECRET, open_table
from tests.support.commands import restoring_process_state
from tests.support.servers import Kind, ServerProcess, require_server

TOKEN = "7000000001:plantedTokenOfNoBotInTheWorld0000"
HOOK_SECRET = "plantedWebhookSecret-0001"
PASSWORD, QUOTED = "planted/pass@word:1", "planted%2Fpass%40word%3A1"
TAIL = "plantedTail"
PLANTED = (TOKEN, TOKEN.partition(":")[2], HOOK_SECRET, PASSWORD, QUOTED, TAIL, SECRET, NONCE)

CODEMOJEX = [
    *(
        ["bot"],
        ["worker"],
        ["up"],
        ["doctor"],
        ["audit"],
        ["audit", "--json"],
    ),
    *(["db", "upgrade"], ["db", "check"], ["player", "paused"], ["player", "pause", "5"]),
]
EMQ = [["stats", "cm"], ["peek", "cm"], ["dead", "cm"], ["lanes", "cm"], ["native", "check"]]


@contextmanager
def _environment(home: Path, monkeypatch: pytest.MonkeyPatch, **settings: str) -> Iterator[None]:
    """Set up a command's environment with planted secrets, and restore the process's state afterwards."""
    planted = {
        "TELEGRAM_TOKEN": TOKEN,
        "WEBHOOK_SECRET": HOOK_SECRET,
        "CODEMOJEX_HOME": str(home),
        "LOG_LEVEL": "DEBUG",
    }
    with restoring_process_state(), monkeypatch.context() as patch:
        os.umask(0o077)
        for name, value in (planted | settings).items():
            patch.setenv(name, value)
        patch.chdir(home)
        yield


def _run_command(main, words: list[str], monkeypatch: pytest.MonkeyPatch) -> None:
    """Run a command in this process, printing any uncaught exception as the interpreter would."""
    monkeypatch.setattr(sys, "argv", ["codemojex", *words])
    try:
        main()
    except SystemExit as exited:
        if isinstance(exited.code, str):
            print(exited.code, file=sys.stderr)
    except BaseException:
        traceback.print_exc()


def _leaks(output: str) -> list[str]:
    return [secret for secret in PLANTED if secret in output]


@contextmanager
def _refusing_postgres() -> Iterator[int]:
    """Run a fake PostgreSQL server that asks for a password and rejects it. Yield its port."""
    listener = socket.create_server(("127.0.0.1", 0))

    def serve() -> None:
        while True:
            try:
                sock, _ = listener.accept()
            except OSError:
                return
            with sock:
                while True:
                    length = int.from_bytes(sock.recv(4) or b"\0\0\0\4", "big")
                    asked = sock.recv(length - 4)
                    if not asked.startswith(b"\x04\xd2\x16"):
                        break
                    sock.sendall(b"N")  # neither TLS nor GSS
                sock.sendall(b"R\0\0\0\x08\0\0\0\x03")
                sock.recv(1_000)
                words = b'SFATAL\0C28P01\0Mpassword authentication failed for user "me"\0\0'
                sock.sendall(b"E" + (len(words) + 4).to_bytes(4, "big") + words)

    threading.Thread(target=serve, daemon=True).start()
    try:
        yield listener.getsockname()[1]
    finally:
        listener.close()


UNREACHABLE = {
    "DATABASE_URL": f"postgresql://me:{QUOTED}@127.0.0.1:1/x",
    "REDIS_URL": f"redis://me:{QUOTED}@127.0.0.1:1",
    "TELEGRAM_API_URL": "http://127.0.0.1:1",
}


@pytest.mark.parametrize("words", CODEMOJEX, ids=" ".join)
def test_no_secret_is_printed_when_all_servers_are_unreachable(short_folder, monkeypatch, capfd, words):
    with _environment(short_folder, monkeypatch, **UNREACHABLE):
        _run_command(main.main, words, monkeypatch)
    output = capfd.readouterr()
    assert output.out + output.err
    assert _leaks(output.out + output.err) == []


@pytest.mark.slow
@pytest.mark.parametrize("words", CODEMOJEX, ids=" ".join)
def test_no_secret_is_printed_when_the_database_rejects_the_password(
    short_folder, monkeypatch, capfd, words, valkey_url
):
    with _refusing_postgres() as port:
        url = f"postgresql://me:{QUOTED}@127.0.0.1:{port}/x"
        with _environment(
            short_folder, monkeypatch, **(UNREACHABLE | {"DATABASE_URL": url, "REDIS_URL": valkey_url})
        ):
            _run_command(main.main, words, monkeypatch)
    output = capfd.readouterr()
    assert output.out + output.err
    assert _leaks(output.out + output.err) == []


@pytest.fixture(scope="module")
def wrong_password_url() -> Iterator[str]:
    """The URL of a queue server, with the wrong password."""
    require_server(Kind.VALKEY)
    with tempfile.TemporaryDirectory(prefix="emq-") as folder:
        server = ServerProcess(Kind.VALKEY, Path(folder)).start()
        server.command("CONFIG", "SET", "requirepass", "another")
        yield f"unix://default:{QUOTED}@{server.socket_path}"
        server.stop()


@pytest.mark.slow
@pytest.mark.parametrize("words", CODEMOJEX, ids=" ".join)
def test_no_secret_is_printed_when_the_queue_rejects_the_password(
    short_folder, monkeypatch, capfd, words, wrong_password_url, sqlite_url
):
    with _environment(
        short_folder,
        monkeypatch,
        **(UNREACHABLE | {"DATABASE_URL": sqlite_url, "REDIS_URL": wrong_password_url}),
    ):
        _run_command(main.main, words, monkeypatch)
    output = capfd.readouterr()
    assert output.out + output.err
    assert _leaks(output.out + output.err) == []


MALFORMED = {
    "a port that is none": {
        "DATABASE_URL": f"postgresql://me:{QUOTED}@127.0.0.1:port/x",
        "REDIS_URL": f"redis://me:{QUOTED}@127.0.0.1:port",
    },
    "a scheme that is none": {
        "DATABASE_URL": f"postgre://me:{QUOTED}@127.0.0.1/x",
        "REDIS_URL": f"rdis://me:{QUOTED}@127.0.0.1",
    },
    "a bracket": {
        "DATABASE_URL": f"postgresql://me:{QUOTED}@[127.0.0.1/x",
        "REDIS_URL": f"redis://me:{QUOTED}@[127.0.0.1",
    },
    "an option that is none": {
        "DATABASE_URL": f"postgresql://me:{QUOTED}@127.0.0.1:1/x?nonsense=1",
        "REDIS_URL": f"redis://me:{QUOTED}@127.0.0.1:1?nonsense=1",
    },
    "a password as it is": {
        "DATABASE_URL": f"postgresql://me:{PASSWORD}@127.0.0.1:1/x",
        "REDIS_URL": f"redis://me:{PASSWORD}@127.0.0.1:1",
    },
    "a password with an @": {
        "DATABASE_URL": f"postgresql://me:pass@{TAIL}@127.0.0.1:1/x",
        "REDIS_URL": f"redis://me:pass@{TAIL}@127.0.0.1:1",
        "TELEGRAM_API_URL": f"http://me:pass@{TAIL}@127.0.0.1:1",
    },
    "a password with an @ and a /": {
        "DATABASE_URL": f"postgresql://me:pass@{TAIL}/{TAIL}@127.0.0.1:1/x",
        "REDIS_URL": f"redis://me:pass@{TAIL}/{TAIL}@127.0.0.1:1",
    },
    "a webhook that is none": {
        "WEBHOOK_URL": "example.org",
        "WEBHOOK_SECRET": f"{HOOK_SECRET} {HOOK_SECRET}",
    },
    "a token with a line in it": {"TELEGRAM_TOKEN": f"{TOKEN}\n{TOKEN}"},
}


@pytest.mark.slow
@pytest.mark.parametrize(
    "words",
    [["worker"], ["doctor"], ["audit"], ["player", "paused"], ["db", "check"], ["db", "upgrade"]],
    ids=" ".join,
)
@pytest.mark.parametrize("case", MALFORMED)
def test_no_secret_is_printed_for_a_malformed_setting(short_folder, monkeypatch, capfd, words, case):
    with _environment(short_folder, monkeypatch, **(UNREACHABLE | MALFORMED[case])):
        _run_command(main.main, words, monkeypatch)
    output = capfd.readouterr()
    assert output.out + output.err
    assert _leaks(output.out + output.err) == []


@pytest.fixture
def telegram_url() -> Iterator[str]:
    """A local Telegram that rejects the token. It has its own thread, since commands run an event loop in this one."""
    up, down = queue.Queue[str](), threading.Event()

    async def run_telegram() -> None:
        async with LocalTelegram() as telegram:
            up.put(telegram.url)
            await asyncio.to_thread(down.wait)

    thread = threading.Thread(target=asyncio.run, args=(run_telegram(),))
    thread.start()
    yield up.get(timeout=60)
    down.set()
    thread.join()


@pytest.mark.slow
@pytest.mark.parametrize("words", [words for words in CODEMOJEX if words != ["worker"]], ids=" ".join)
def test_no_secret_is_printed_when_telegram_rejects_the_token(
    short_folder, monkeypatch, capfd, words, sqlite_url, valkey_url, telegram_url
):
    asyncio.run(_create_game(sqlite_url))
    here = {"DATABASE_URL": sqlite_url, "REDIS_URL": valkey_url, "TELEGRAM_API_URL": telegram_url}

    with _environment(short_folder, monkeypatch, **here):
        _run_command(main.main, words, monkeypatch)

    output = capfd.readouterr()
    assert output.out + output.err
    assert _leaks(output.out + output.err) == []


async def _create_game(url: str) -> None:
    """Create an open game with a pending guess and a wrong commitment."""
    opened = open_store(url)
    table = await open_table(opened)
    await table.guess()
    await opened.transact(lambda tx: tx.execute(update(games).values(commitment="0" * 64)))
    await opened.aclose()


@pytest.mark.slow
@pytest.mark.parametrize("words", EMQ, ids=" ".join)
@pytest.mark.parametrize(
    "url",
    [UNREACHABLE["REDIS_URL"], *(each["REDIS_URL"] for each in MALFORMED.values() if "REDIS_URL" in each)],
)
def test_emq_prints_no_secret_for_an_unreachable_or_malformed_url(
    short_folder, monkeypatch, capfd, words, url
):
    with _environment(short_folder, monkeypatch, REDIS_URL=url):
        _run_command(emq.cli.main.main, words, monkeypatch)
    output = capfd.readouterr()
    assert output.out + output.err
    assert _leaks(output.out + output.err) == []
