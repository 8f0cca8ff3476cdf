"""The ports that `codemojex play` opens reject unauthenticated requests."""

from __future__ import annotations

import os
import re
import socket
import subprocess
import sys
import time
from collections.abc import Iterator
from pathlib import Path

import pytest

from tests.support.processes import children
from tests.support.requirements import needs_proc
from tests.support.resp import packed

TCP_LISTEN = "0A"
STARTUP_TIMEOUT_S = 90.0


def _ports(pid: int) -> set[int]:
    """Return the TCP ports that a process and its children listen on."""
    family = [pid, *children(pid)]
    files = {
        os.readlink(file)
        for each in family
        for file in Path(f"/proc/{each}/fd").iterdir()
        if file.is_symlink()
    }
    rows = [
        row.split()
        for name in ("tcp", "tcp6")
        for row in Path(f"/proc/{pid}/net/{name}").read_text().splitlines()[1:]
    ]
    return {
        int(row[1].rpartition(":")[2], 16)
        for row in rows
        if row[3] == TCP_LISTEN and f"socket:[{row[9]}]" in files
    }


def _http_request(method: str, path: str, body: str = "", **headers: str) -> bytes:
    lines = "".join(f"{name}: {value}\r\n" for name, value in headers.items())
    return f"{method} {path} HTTP/1.1\r\nHost: 127.0.0.1\r\n{lines}Content-Length: {len(body)}\r\n\r\n{body}".encode()


PROBES = {
    "loads the page": _http_request("GET", "/"),
    "reads chats": _http_request("GET", "/control/people"),
    "reads everything": _http_request("GET", "/control/events?since=0"),
    "guesses a token": _http_request("GET", "/control/x/people"),
    "creates a user": _http_request("POST", "/control/people", '{"name": "Eve"}'),
    "is another page": _http_request("POST", "/control/people/1/send", "{}", Origin="http://evil.example"),
    "is another bot": _http_request("GET", "/bot1:aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa/getUpdates"),
    "has no token": _http_request("GET", "/bot/getUpdates"),
    "reads a session": _http_request("GET", "/api/session"),
    "follows a game": _http_request("GET", "/api/events?game=1"),
    "starts a game": _http_request("POST", "/api/games", "{}"),
    "scrapes": _http_request("GET", "/metrics"),
    "asks a queue": packed("KEYS", "*"),
}


def _send(port: int, request: bytes) -> bytes:
    with socket.create_connection(("127.0.0.1", port), timeout=30) as sock:
        sock.sendall(request)
        return sock.recv(4096)


@pytest.fixture
def play_pid(short_folder: Path, request: pytest.FixtureRequest) -> Iterator[int]:
    """Run `codemojex play` in the terminal or with --web, and yield its pid."""
    words, settings = request.param
    output = short_folder / "said"
    with (
        output.open("wb") as out,
        subprocess.Popen(
            [sys.executable, "-m", "codemojex.cli.main", "play", *words],
            env={**os.environ, "CODEMOJEX_HOME": str(short_folder / "home"), "LC_ALL": "C.UTF-8", **settings},
            cwd=short_folder,
            stdin=subprocess.PIPE,
            stdout=out,
            stderr=out,
        ) as game,
    ):
        assert game.stdin is not None
        game.stdin.write(b"/new\n")
        game.stdin.flush()
        deadline = time.monotonic() + STARTUP_TIMEOUT_S
        while not re.search(r"Crack the code|open http", output.read_text("utf-8")):
            assert game.poll() is None, output.read_text("utf-8")
            assert time.monotonic() < deadline, output.read_text("utf-8")
            time.sleep(0.05)
        yield game.pid
        game.terminate()


@pytest.mark.thorough
@pytest.mark.slow
@pytest.mark.parametrize(
    ("play_pid", "listening", "mini_apps"),
    [(((), {"EMQ_SERVER": "fakeredis"}), 1, 0), ((("--web",), {}), 3, 1)],
    ids=["terminal", "page"],
    indirect=["play_pid"],
)
@needs_proc
def test_ports_of_local_play_reject_unauthenticated_requests(
    play_pid: int, listening: int, mini_apps: int
) -> None:
    ports = _ports(play_pid)
    answers = {(port, name): _send(port, words) for port in ports for name, words in PROBES.items()}

    assert len(ports) == listening, "the Bot API, the web client and the Mini App"
    apps = [port for port in ports if b"auth_missing" in answers[port, "reads a session"]]
    assert len(apps) == mini_apps
    answered = {
        probe for probe, response in answers.items() if not re.match(rb"HTTP/1\.[01] 4\d\d ", response)
    }
    # The Mini App's static page must load without credentials: they arrive in the URL's fragment.
    assert answered == {(port, "loads the page") for port in apps}
