"""Fuzz the native commands: the server survives, every reply is a known one, and no memory access is out of bounds.

The sanitised run builds the module with gcc's address and undefined-behaviour sanitisers and preloads their runtime
into redis-server. If redis-server uses a shared allocator, the sanitiser then provides all its memory, so the module's
accesses to the server's strings are checked too. Another test breaks the module on purpose to prove that the
sanitiser notices. `EMQ_CALLS` sets the number of calls (100,000 by default).
"""

from __future__ import annotations

import os
import subprocess
from collections import Counter
from pathlib import Path
from typing import Any

import pytest

from emq.cli import native
from emq.connection.resp import ServerError
from tests.emq.native import fuzz
from tests.emq.native.conftest import server_with
from tests.emq.native.raw import Raw
from tests.support.requirements import missing
from tests.support.servers import Kind, ServerProcess, require_server

CALLS = int(os.environ.get("EMQ_CALLS", "100000"))
SANITISED = (
    "-std=c99", "-g", "-O1", "-shared", "-fPIC", "-fvisibility=hidden",
    "-fsanitize=address,undefined", "-fno-sanitize-recover=undefined", "-fno-omit-frame-pointer",
)  # fmt: skip
KNOWN = {"ERR", "EMQARG", "EMQSTALE", "EMQIDLE", "WRONGTYPE"}


def feed(raw: Raw, seed: int, calls: int) -> Counter[str]:
    """Send random calls, check each reply, and return the number of replies of each kind."""
    seen: Counter[str] = Counter()
    for burst in fuzz.commands(seed, calls):
        for words, reply in zip(burst, raw.flush(burst), strict=True):
            if str(words[0]).upper().startswith("EMQ."):
                seen[_check_reply(words, reply)] += 1
    return seen


def _check_reply(words: tuple[Any, ...], reply: Any) -> str:
    if isinstance(reply, ServerError):
        assert reply.code in KNOWN, reply
        return reply.code
    if isinstance(reply, list):
        given = iter(word if isinstance(word, bytes) else str(word).encode() for word in words[5::2])
        assert all(id in given for id in reply), "the failed ids are not in input order"
        return "list"
    assert reply in (1, -1)
    return str(reply)


@pytest.fixture
def runtimes(module: Path) -> str:
    """The sanitisers' runtimes, as LD_PRELOAD takes them."""
    compiler = native.find_compiler()
    found = []
    for name in ("libasan.so", "libubsan.so"):
        asked = subprocess.run(
            [*compiler, f"-print-file-name={name}"], capture_output=True, text=True, check=False
        )
        path = Path(asked.stdout.strip())
        if not path.is_absolute() or not path.exists():
            missing(f"{name} for {compiler[0]}")
        found.append(str(path.resolve()))
    return " ".join(found)


@pytest.fixture
def seen_by_sanitiser(runtimes: str) -> None:
    """Skip the test unless redis-server uses a shared allocator, which the sanitiser can replace."""
    binary = require_server(Kind.REDIS7)
    if b"mallctl" in Path(binary).read_bytes() and b"libjemalloc.so" not in Path(binary).read_bytes():
        pytest.skip("this redis-server carries its allocator in itself: the sanitiser cannot see its memory")


def start_sanitised(folder: Path, runtimes: str, module: Path) -> ServerProcess:
    """Start redis-server under the sanitisers, which write their reports to ``folder``."""
    server = server_with(Kind.REDIS7, folder / "p", module)
    with pytest.MonkeyPatch.context() as env:
        env.setenv("LD_PRELOAD", runtimes)
        env.setenv("ASAN_OPTIONS", f"detect_leaks=0:abort_on_error=1:log_path={folder / 'report'}")
        env.setenv("UBSAN_OPTIONS", f"abort_on_error=1:log_path={folder / 'report'}")
        return server.start()


def reports(folder: Path) -> str:
    return "".join(path.read_text(errors="replace") for path in folder.glob("report*"))


@pytest.mark.timeout(600)
@pytest.mark.usefixtures("seen_by_sanitiser")
def test_fuzzing_a_sanitised_build_reports_no_errors(runtimes: str, short_folder: Path) -> None:
    native.compile_module(short_folder / "emq.so", SANITISED)
    server = start_sanitised(short_folder, runtimes, short_folder / "emq.so")

    try:
        with Raw(server.socket_path) as raw:
            seen = feed(raw, 7, CALLS)
            assert raw.ask("PING") == b"PONG"
    finally:
        server.stop()

    assert reports(short_folder) == ""
    assert sum(seen.values()) == CALLS
    assert seen.keys() >= {*KNOWN, "list", "1", "-1"}


@pytest.mark.usefixtures("seen_by_sanitiser")
def test_sanitiser_detects_an_injected_buffer_overflow(
    runtimes: str, short_folder: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    # Make the buffer for row names four bytes too short.
    text = native.module_source().read_text()
    broken = text.replace("base.length + 4 + longest", "base.length + longest")
    assert broken != text
    (short_folder / "emq.c").write_text(broken)
    monkeypatch.setattr(native, "module_source", lambda: short_folder / "emq.c")
    native.compile_module(short_folder / "emq.so", SANITISED)
    server = start_sanitised(short_folder, runtimes, short_folder / "emq.so")

    with Raw(server.socket_path) as raw, pytest.raises((AssertionError, OSError)):
        raw.ask("EMQ.EXTENDS", "2", "emq:{q}:active", "emq:{q}:", "1", "JOB0KHTOWnGLuA", "1")
    server.stop()

    assert "heap-buffer-overflow" in reports(short_folder)


def test_random_calls_leak_no_memory(own: ServerProcess) -> None:
    with Raw(own.socket_path) as raw:
        used = []
        for _ in range(3):
            seen = feed(raw, 11, 5_000)
            raw.ask("FLUSHALL")
            raw.ask("SCRIPT", "FLUSH")
            used.append(_used_memory(raw))

    assert sum(seen.values()) == 5_000
    assert used[2] - used[1] < 100_000


def _used_memory(raw: Raw) -> int:
    (line,) = (line for line in raw.ask("INFO", "memory").splitlines() if line.startswith(b"used_memory:"))
    return int(line.split(b":")[1])
