"""The embedded server: discovery, startup, sharing, persistence and shutdown with its owner."""

from __future__ import annotations

import asyncio
import os
import shlex
import shutil
import socket
import stat
import subprocess
import sys
import time
from collections.abc import Iterator
from pathlib import Path
from urllib.parse import unquote, urlsplit

import pytest

from emq.embedded.launcher import EXIT_CANNOT_RUN, EXIT_PARENT_GONE
from emq.embedded.server import EmbeddedServer
from emq.errors import NoServer
from tests.emq.runtime.host import Host, owned
from tests.support.log_events import records
from tests.support.processes import alive, children
from tests.support.requirements import needs_proc
from tests.support.resp import packed
from tests.support.servers import LAUNCHER, LAUNCHER_MODE, REAL_KINDS, Kind, binary_of, require_server
from tests.support.waiting import eventually

pytestmark = pytest.mark.slow


REDIS7 = binary_of(Kind.REDIS7)
VALKEY = binary_of(Kind.VALKEY)


@pytest.fixture(params=REAL_KINDS, ids=str)
def binary(request: pytest.FixtureRequest) -> str:
    return require_server(request.param)


@pytest.fixture(autouse=True)
def unconfigured(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.delenv("EMQ_SERVER", raising=False)


@pytest.fixture
def host(short_folder: Path, binary: str) -> Iterator[Host]:
    with Host(short_folder, binary) as host:
        yield host


async def send_command(url: str, *words: str) -> bytes:
    """Send one command over a Unix socket or TCP, and return the raw reply."""
    address = urlsplit(url)
    if address.scheme == "unix":
        reader, writer = await asyncio.open_unix_connection(unquote(address.path))
    else:
        reader, writer = await asyncio.open_connection(address.hostname, address.port)
    writer.write(packed(*words))
    reply = await reader.read(65536)
    writer.close()
    await writer.wait_closed()
    return reply


async def test_server_listens_only_on_a_private_unix_socket(short_folder: Path, binary: str) -> None:
    folder = short_folder / "home"

    server = await EmbeddedServer.start(folder, binary=binary)

    try:
        where = Path(unquote(urlsplit(server.url).path))
        assert server.url == f"unix://{folder}/emq.sock?db=0"
        assert stat.S_IMODE(where.stat().st_mode) == 0o600
        assert stat.S_IMODE(folder.stat().st_mode) == 0o700
        assert os.getsid(server.pid) == server.pid, "Ctrl-C in the terminal would reach the server"
        for setting, value in (
            ("port", "0"),
            ("appendonly", "yes"),
            ("appendfsync", "everysec"),
            ("save", ""),
            ("maxmemory-policy", "noeviction"),
        ):
            assert (await send_command(server.url, "CONFIG", "GET", setting)).split(b"\r\n")[
                4
            ] == value.encode()
    finally:
        await server.stop()


async def test_data_survives_a_restart(short_folder: Path, binary: str) -> None:
    server = await EmbeddedServer.start(short_folder, binary=binary)
    await send_command(server.url, "SET", "k", "v")
    await server.stop()
    await server.stop()
    assert not alive(server.pid)

    again = await EmbeddedServer.start(short_folder, binary=binary)

    reply = await send_command(again.url, "GET", "k")
    await again.stop()
    assert reply == b"$1\r\nv\r\n"
    assert again.url == server.url


async def test_data_is_lost_on_restart_without_persistence(short_folder: Path) -> None:
    server = await EmbeddedServer.start(short_folder, persist=False)
    await send_command(server.url, "SET", "k", "v")
    await server.stop()

    again = await EmbeddedServer.start(short_folder, persist=False)

    reply = await send_command(again.url, "GET", "k")
    await again.stop()
    assert reply == b"$-1\r\n"


async def test_killing_the_owner_stops_the_server_and_keeps_the_data(
    short_folder: Path, binary: str, host: Host
) -> None:
    first = host.ask("ensure")
    assert first["owned"]
    await send_command(first["url"], "SET", "k", "v")

    host.kill()
    server = await EmbeddedServer.start(short_folder, binary=binary)

    reply = await send_command(server.url, "GET", "k")
    assert owned(server)
    assert not alive(first["pid"])
    await server.stop()
    assert reply == b"$1\r\nv\r\n"


def test_server_outlives_the_thread_that_started_it(host: Host) -> None:
    server = host.ask("thread")

    # A server that had been signalled would have exited by then.
    time.sleep(0.5)

    assert alive(server["pid"])
    assert host.ask("ensure")["pid"] == server["pid"]
    host.kill()
    eventually(lambda: not alive(server["pid"]))


def test_server_stops_when_its_owner_exits(short_folder: Path) -> None:
    program = (
        "import asyncio, sys, pathlib; from emq.embedded.server import EmbeddedServer\n"
        "server = asyncio.run(EmbeddedServer.start(pathlib.Path(sys.argv[1]), binary=sys.argv[2]))\n"
        "print(server.pid)"
    )

    ended = subprocess.run(
        [sys.executable, "-c", program, str(short_folder), VALKEY or REDIS7 or ""],
        capture_output=True,
        text=True,
        check=True,
    )

    eventually(lambda: not alive(int(ended.stdout)))


async def test_two_processes_on_one_folder_share_one_server(
    short_folder: Path, binary: str, host: Host
) -> None:
    first = host.ask("ensure")

    joined = await EmbeddedServer.start(short_folder, binary=binary)

    assert (joined.url, joined.pid, owned(joined)) == (first["url"], first["pid"], False)
    await joined.stop()
    assert alive(first["pid"])


async def test_attached_process_takes_over_when_the_owner_is_killed(
    short_folder: Path, binary: str, host: Host
) -> None:
    first = host.ask("ensure")
    joined = await EmbeddedServer.start(short_folder, binary=binary)
    await send_command(joined.url, "SET", "k", "v")

    host.kill()
    eventually(lambda: not alive(first["pid"]))
    await joined.ensure()

    reply = await send_command(joined.url, "GET", "k")
    assert owned(joined)
    await joined.stop()
    assert reply == b"$1\r\nv\r\n"
    assert joined.url == first["url"]


@pytest.mark.thorough
def test_concurrent_processes_start_only_one_server(short_folder: Path) -> None:
    hosts = [Host(short_folder) for _ in range(4)]

    try:
        for host in hosts:
            host.tell("ensure")
        answers = [host.answer() for host in hosts]
    finally:
        for host in hosts:
            host.kill()

    assert len({answer["pid"] for answer in answers}) == 1
    assert [answer["owned"] for answer in answers].count(True) == 1
    eventually(lambda: not alive(answers[0]["pid"]))


async def test_ensure_restarts_a_killed_server(short_folder: Path, binary: str) -> None:
    server = await EmbeddedServer.start(short_folder, binary=binary)
    await send_command(server.url, "SET", "k", "v")
    os.kill(server.pid, 9)

    eventually(lambda: not alive(server.pid))
    await server.ensure()

    reply = await send_command(server.url, "GET", "k")
    await server.stop()
    assert reply == b"$1\r\nv\r\n"


async def test_start_waits_for_the_previous_server_to_exit(
    short_folder: Path, binary: str, host: Host
) -> None:
    # SIGSTOP keeps the server from reacting to its owner's death.
    first = host.ask("ensure")
    os.kill(first["pid"], 19)
    host.kill()

    starting = asyncio.create_task(EmbeddedServer.start(short_folder, binary=binary))
    done, _ = await asyncio.wait([starting], timeout=0.3)
    os.kill(first["pid"], 18)
    server = await starting

    assert not done
    assert owned(server)
    assert server.pid != first["pid"]
    await server.stop()


async def test_path_with_spaces_and_special_characters_works(short_folder: Path, binary: str) -> None:
    folder = short_folder / "a b'c\"d #?% é"

    server = await EmbeddedServer.start(folder, binary=binary)

    reply = await send_command(server.url, "PING")
    await server.stop()
    assert reply == b"+PONG\r\n"
    assert (folder / "appendonlydir").is_dir()


async def test_folder_path_of_200_characters_gets_a_short_socket_path(
    short_folder: Path, binary: str
) -> None:
    folder = short_folder / ("x" * 200)

    server = await EmbeddedServer.start(folder, binary=binary)
    joined = await EmbeddedServer.start(folder, binary=binary)

    where = Path(urlsplit(server.url).path)
    assert len(str(where)) < 104
    assert stat.S_IMODE(where.parent.stat().st_mode) == 0o700
    assert joined.url == server.url
    await server.stop()
    assert not where.exists()


async def test_start_replaces_a_stale_socket_file(short_folder: Path, binary: str) -> None:
    with socket.socket(socket.AF_UNIX) as stale:
        stale.bind(str(short_folder / "emq.sock"))

    server = await EmbeddedServer.start(short_folder, binary=binary)

    assert await send_command(server.url, "PING") == b"+PONG\r\n"
    await server.stop()


async def test_truncated_aof_loses_only_its_last_command(short_folder: Path, binary: str) -> None:
    server = await EmbeddedServer.start(short_folder, binary=binary)
    await send_command(server.url, "SET", "k", "v")
    await send_command(server.url, "SET", "tail", "x" * 100)
    await server.stop()
    (aof,) = (short_folder / "appendonlydir").glob("*.incr.aof")
    os.truncate(aof, aof.stat().st_size - 30)

    server = await EmbeddedServer.start(short_folder, binary=binary)

    replies = [await send_command(server.url, "GET", key) for key in ("k", "tail")]
    await server.stop()
    assert replies == [b"$1\r\nv\r\n", b"$-1\r\n"]


async def stopped_with_data(folder: Path, binary: str) -> Path:
    """Start a server, set k to v, stop it and return the path of its append-only file."""
    server = await EmbeddedServer.start(folder, binary=binary)
    await send_command(server.url, "SET", "k", "v")
    await server.stop()
    (aof,) = (folder / "appendonlydir").glob("*.incr.aof")
    return aof


@pytest.mark.parametrize("tail", [b"", b"*3\r\n$3\r\nSET\r\n$4\r\nta"], ids=["whole", "half a command"])
async def test_zeros_at_the_end_of_the_aof_lose_no_data(short_folder: Path, binary: str, tail: bytes) -> None:
    aof = await stopped_with_data(short_folder, binary)
    with aof.open("ab") as file:
        file.write(tail + bytes(100_000))

    server = await EmbeddedServer.start(short_folder, binary=binary)

    reply = await send_command(server.url, "GET", "k")
    await server.stop()
    assert reply == b"$1\r\nv\r\n"


def damage(aof: Path, corruption: str) -> None:
    if corruption == "nonsense":
        aof.write_bytes(aof.read_bytes() + b"*3\r\n$3\r\nSET\r\nnonsense" * 5)
    else:
        (aof.parent / "appendonly.aof.manifest").write_text("")


@pytest.mark.parametrize("corruption", ["nonsense", "an empty manifest"])
async def test_corrupt_data_is_moved_aside_if_may_start_empty_is_set(
    short_folder: Path, binary: str, corruption: str, caplog: pytest.LogCaptureFixture
) -> None:
    aof = await stopped_with_data(short_folder, binary)
    damage(aof, corruption)
    damaged = aof.read_bytes()

    server = await EmbeddedServer.start(short_folder, binary=binary, may_start_empty=True)

    reply = await send_command(server.url, "GET", "k")
    await server.stop()
    (aside,) = short_folder.glob("appendonlydir.unreadable-*")
    assert reply == b"$-1\r\n"
    assert (aside / aof.name).read_bytes() == damaged
    (warning,) = records(caplog, "emq.embedded.data_unreadable")
    assert str(aside) in warning.getMessage()


async def test_data_is_not_moved_aside_when_startup_fails_for_another_reason(
    short_folder: Path, binary: str
) -> None:
    await stopped_with_data(short_folder, binary)

    with pytest.raises(NoServer, match="exited with code 1"):
        await EmbeddedServer.start(short_folder, binary="false", may_start_empty=True)

    server = await EmbeddedServer.start(short_folder, binary=binary, may_start_empty=True)
    reply = await send_command(server.url, "GET", "k")
    await server.stop()
    assert reply == b"$1\r\nv\r\n"


async def test_corrupt_data_is_kept_by_default_and_the_suggested_command_repairs_it(
    short_folder: Path, binary: str
) -> None:
    folder = short_folder / "a folder"
    damage(await stopped_with_data(folder, binary), "nonsense")

    with pytest.raises(NoServer, match=r"move .* away to start empty, or keep") as refusal:
        await EmbeddedServer.start(folder, binary=binary)

    assert "\n" not in str(refusal.value)
    fix = str(refusal.value).split("before the damage: ")[1].rpartition(" (log:")[0]
    subprocess.run(shlex.split(fix), check=True, input=b"y\n", capture_output=True)
    server = await EmbeddedServer.start(folder, binary=binary)
    reply = await send_command(server.url, "GET", "k")
    await server.stop()
    assert reply == b"$1\r\nv\r\n"


@pytest.mark.parametrize("name", ["home", "x" * 200], ids=["short", "with its socket elsewhere"])
async def test_ensure_recreates_a_deleted_folder(short_folder: Path, name: str) -> None:
    folder = short_folder / name
    server = await EmbeddedServer.start(folder)
    first = server.pid

    shutil.rmtree(folder)
    await server.ensure()

    joined = await EmbeddedServer.start(folder)
    assert (joined.url, joined.pid) == (server.url, server.pid)
    assert await send_command(server.url, "PING") == b"+PONG\r\n"
    assert not alive(first)
    await server.stop()


@pytest.mark.parametrize(
    ("named", "problem"),
    [
        ("nowhere", "does not exist"),
        ("folder", "is a folder"),
        ("text", "is not executable"),
    ],
)
async def test_invalid_emq_server_path_raises_an_error_with_a_fix(
    monkeypatch: pytest.MonkeyPatch, short_folder: Path, named: str, problem: str
) -> None:
    (short_folder / "folder").mkdir()
    (short_folder / "text").write_text("not a program")
    path = str(short_folder / named)
    monkeypatch.setenv("EMQ_SERVER", path)

    with pytest.raises(NoServer) as refusal:
        await EmbeddedServer.start(short_folder / "home")

    assert str(refusal.value).startswith(f"EMQ_SERVER is {path!r}, which {problem}: set it to")


@pytest.mark.parametrize("named", ["true", "false"])
async def test_start_reports_a_clear_error_if_the_binary_is_not_a_server(
    monkeypatch: pytest.MonkeyPatch, short_folder: Path, named: str
) -> None:
    monkeypatch.setenv("EMQ_SERVER", named)

    with pytest.raises(NoServer, match=r"\(EMQ_SERVER\) exited with code \d") as refusal:
        await EmbeddedServer.start(short_folder)

    # The failure must not prevent the next start.
    assert "\n" not in str(refusal.value)
    monkeypatch.delenv("EMQ_SERVER")
    server = await EmbeddedServer.start(short_folder)
    await server.stop()


async def test_unresponsive_binary_is_reported_and_killed(
    monkeypatch: pytest.MonkeyPatch, short_folder: Path
) -> None:
    monkeypatch.setattr("emq.embedded.server.START_TIMEOUT_S", 0.2)
    mute = short_folder / "mute"
    mute.write_text("#!/bin/sh\nexec sleep 600\n")
    mute.chmod(0o755)

    with pytest.raises(NoServer, match=r"mute \(binary\) \(pid \d+\) has not responded") as refusal:
        await EmbeddedServer.start(short_folder, binary=str(mute))

    pid = int(str(refusal.value).split("pid ")[1].split(")")[0])
    assert not alive(pid)


async def test_start_reports_a_clear_error_if_the_log_cannot_be_opened(short_folder: Path) -> None:
    (short_folder / "server.log").mkdir()

    with pytest.raises(NoServer, match="cannot start the queue server in") as refusal:
        await EmbeddedServer.start(short_folder)

    assert "\n" not in str(refusal.value)


@needs_proc
async def test_start_falls_back_to_the_next_binary_if_one_cannot_run(
    monkeypatch: pytest.MonkeyPatch, short_folder: Path, binary: str
) -> None:
    broken = short_folder / "bin" / "valkey-server"
    broken.parent.mkdir()
    broken.write_bytes(b"\x7fELF not for this machine")
    broken.chmod(0o755)
    (short_folder / "bin" / "redis-server").symlink_to(binary)
    monkeypatch.setattr("emq.embedded.programs.bundled", list)
    monkeypatch.setenv("PATH", str(broken.parent))

    server = await EmbeddedServer.start(short_folder / "home")

    assert os.readlink(f"/proc/{server.pid}/exe") == os.path.realpath(binary)
    await server.stop()


async def test_start_falls_back_to_fakeredis_with_a_warning(
    monkeypatch: pytest.MonkeyPatch, short_folder: Path, caplog: pytest.LogCaptureFixture
) -> None:
    pytest.importorskip("fakeredis")
    monkeypatch.setattr("emq.embedded.programs.bundled", list)
    monkeypatch.setenv("PATH", str(short_folder))

    server = await EmbeddedServer.start(short_folder / "home")
    joined = await EmbeddedServer.start(short_folder / "home")

    where = Path(unquote(urlsplit(server.url).path))
    assert (urlsplit(server.url).scheme, stat.S_IMODE(where.stat().st_mode)) == ("unix", 0o600)
    assert joined.url == server.url
    assert records(caplog, "emq.embedded.in_memory")
    assert await send_command(server.url, "PING") == b"+PONG\r\n"
    await server.stop()
    assert not alive(server.pid)


def test_fakeredis_waits_for_a_slow_reader(fakeredis_url: str) -> None:
    # More replies than a Unix socket can buffer.
    many, ping, pong = 2_000, packed("PING"), b"+PONG\r\n"
    with socket.socket(socket.AF_UNIX) as line:
        line.settimeout(60)
        line.connect(unquote(urlsplit(fakeredis_url).path))

        line.sendall(ping * many)
        time.sleep(0.3)  # let it fill the socket buffer
        received = b""
        while len(received) < many * len(pong) and (more := line.recv(4_096)):
            received += more

    assert received == pong * many


@needs_proc
async def test_start_refuses_a_server_that_is_too_old_and_stops_it(
    monkeypatch: pytest.MonkeyPatch, short_folder: Path
) -> None:
    monkeypatch.setattr("emq.embedded.server.MIN_SERVER_VERSION", (99, 0))

    with pytest.raises(NoServer, match=r"needs Redis 7\.0 or Valkey 7\.2 or newer"):
        await EmbeddedServer.start(short_folder)

    ours = str(short_folder)
    assert not [pid for pid in children(os.getpid()) if ours in Path(f"/proc/{pid}/cmdline").read_text()]


@pytest.mark.parametrize("obstacle", ["a file", "no permission", "a folder for a socket"])
async def test_start_reports_a_clear_error_for_an_unusable_folder(short_folder: Path, obstacle: str) -> None:
    folder = short_folder / "home"
    if obstacle == "a file":
        folder.write_text("")
    elif obstacle == "no permission":
        folder = Path("/proc/emq/home")
    else:
        (folder / "emq.sock").mkdir(parents=True)

    with pytest.raises(NoServer) as refusal:
        await EmbeddedServer.start(folder)

    assert str(folder) in str(refusal.value)
    assert "\n" not in str(refusal.value)


async def test_a_start_that_is_cancelled_leaves_no_server(short_folder: Path, binary: str) -> None:
    starting = asyncio.create_task(EmbeddedServer.start(short_folder, binary=binary))
    while not (short_folder / "server.log").exists():
        await asyncio.sleep(0)

    starting.cancel()
    with pytest.raises(asyncio.CancelledError):
        await starting

    server = await EmbeddedServer.start(short_folder, binary=binary)
    assert owned(server)
    await server.stop()


def launch(mode: str, parent: int, *program: str) -> subprocess.Popen[bytes]:
    return subprocess.Popen(
        [sys.executable, "-I", "-S", str(LAUNCHER), mode, str(parent), *program], stderr=subprocess.DEVNULL
    )


@pytest.mark.parametrize("mode", sorted({LAUNCHER_MODE, "watch"}))
def test_launcher_does_not_start_the_server_if_its_parent_has_exited(mode: str) -> None:
    gone = subprocess.Popen(["true"])
    gone.wait()

    launched = launch(mode, gone.pid, shutil.which("true") or "")

    assert launched.wait(60) == EXIT_PARENT_GONE


@pytest.mark.parametrize("mode", sorted({LAUNCHER_MODE, "watch"}))
def test_launcher_exits_with_the_exec_failure_code_for_a_non_executable_file(mode: str) -> None:
    assert launch(mode, os.getpid(), "/etc/hosts").wait(60) == EXIT_CANNOT_RUN


def test_launcher_in_watch_mode_stops_the_server_when_the_parent_dies() -> None:
    program = (
        "import os, subprocess, sys, time\n"
        "how = [sys.executable, '-I', '-S', sys.argv[1], 'watch', str(os.getpid()), sys.argv[2], '600']\n"
        "launched = subprocess.Popen(how)\n"
        "print(launched.pid, flush=True); time.sleep(600)"
    )
    parent = subprocess.Popen(
        [sys.executable, "-c", program, str(LAUNCHER), shutil.which("sleep") or ""], stdout=subprocess.PIPE
    )
    assert parent.stdout is not None
    watcher = int(parent.stdout.readline())
    eventually(lambda: bool(children(watcher)))
    (server,) = children(watcher)

    parent.kill()
    parent.wait()
    parent.stdout.close()

    eventually(lambda: not alive(server) and not alive(watcher))


@needs_proc
def test_emq_server_variable_selects_the_binary(short_folder: Path) -> None:
    require_server(Kind.REDIS7)
    with Host(short_folder, environment={"EMQ_SERVER": "redis-server"}) as host:
        server = host.ask("ensure")

        assert os.readlink(f"/proc/{server['pid']}/exe") == os.path.realpath(REDIS7 or "")


def test_start_returns_promptly(short_folder: Path) -> None:
    with Host(short_folder) as host:
        started_at = time.monotonic()

        host.ask("ensure")

        # It takes well under a second on an idle machine.
        assert time.monotonic() - started_at < 15
