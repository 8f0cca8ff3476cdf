"""Building and loading the module: `emq native`, its errors, and servers that are too old."""

from __future__ import annotations

import ctypes
import os
import stat
import subprocess
import sys
from pathlib import Path

import pytest

from emq.cli import native
from emq.errors import NoNative
from tests.support.requirements import missing, require_program
from tests.support.servers import Kind, ServerProcess, require_server

EMQ = [sys.executable, "-W", "error", "-c", "from emq.cli.main import main; main()", "native"]


def emq_native(*words: str, **env: str) -> subprocess.CompletedProcess[str]:
    kept = {name: value for name, value in os.environ.items() if name not in ("REDIS_URL", "CC")}
    return subprocess.run(
        [*EMQ, *words], capture_output=True, text=True, timeout=200, check=False, env=kept | env
    )


@pytest.mark.usefixtures("module")
def test_build_prints_the_path_last_and_makes_the_file_executable(tmp_path: Path) -> None:
    # Build under a restrictive umask.
    old = os.umask(0o077)
    try:
        built = emq_native("build", XDG_CACHE_HOME=str(tmp_path))
    finally:
        os.umask(old)

    assert built.returncode == 0, built.stderr
    path = Path(built.stdout.splitlines()[-1])
    assert path.is_relative_to(tmp_path)
    assert stat.S_IMODE(path.stat().st_mode) == 0o755
    assert "loadmodule" in built.stdout
    assert "enable-module-command" in built.stdout

    # `path` does not rebuild.
    before = path.stat().st_mtime_ns
    asked = emq_native("path", XDG_CACHE_HOME=str(tmp_path))
    assert asked.stdout.splitlines()[-1] == str(path)
    assert path.stat().st_mtime_ns == before
    assert list(path.parent.iterdir()) == [path]


@pytest.mark.usefixtures("module")
def test_path_builds_a_missing_module(tmp_path: Path) -> None:
    asked = emq_native("path", XDG_CACHE_HOME=str(tmp_path))

    assert Path(asked.stdout.splitlines()[-1]).is_file()


@pytest.mark.parametrize(
    ("env", "sentence"),
    [
        ({"CC": "no-such-compiler"}, "CC is set to 'no-such-compiler'"),
        ({"PATH": "/nowhere"}, "no C compiler"),
        ({"CC": "false"}, "the compiler failed"),
    ],
)
def test_build_failure_is_a_clear_error(tmp_path: Path, env: dict[str, str], sentence: str) -> None:
    built = emq_native("build", XDG_CACHE_HOME=str(tmp_path), **env)

    assert built.returncode == 1
    assert built.stderr.startswith("emq: ")
    assert sentence in built.stderr
    assert not list(tmp_path.rglob("*.so"))


def test_unwritable_cache_directory_is_a_clear_error(module: Path) -> None:
    built = emq_native("build", XDG_CACHE_HOME=str(module))

    assert built.returncode == 1
    assert "XDG_CACHE_HOME" in built.stderr


def test_load_adds_the_module_to_a_running_server(
    kind: Kind, module: Path, short_folder: Path, tmp_path: Path
) -> None:
    require_server(kind)
    server = ServerProcess(kind, short_folder / "p", "--enable-module-command", "local").start()
    cache = {"XDG_CACHE_HOME": str(tmp_path)}

    found = emq_native("check", server.url)
    assert found.returncode == 1
    assert "does not have the native commands" in found.stdout
    assert "by scripts" in found.stdout

    # Loading is idempotent.
    for _ in range(2):
        loaded = emq_native("load", server.url, **cache)
        assert loaded.returncode == 0, loaded.stdout + loaded.stderr
        assert "loadmodule " in loaded.stdout
    found = emq_native("check", REDIS_URL=server.url)
    assert found.returncode == 0
    assert "by native commands" in found.stdout
    server.stop()


def test_load_explains_how_to_enable_the_module_command(real_server_url: str, tmp_path: Path) -> None:
    try:
        native.find_compiler()
    except NoNative as reason:
        missing(f"a C compiler ({reason})")
    loaded = emq_native("load", real_server_url, XDG_CACHE_HOME=str(tmp_path))

    assert loaded.returncode == 1
    assert "enable-module-command local" in loaded.stdout


def test_check_reports_an_unreachable_server_in_one_line() -> None:
    found = emq_native("check", "redis://127.0.0.1:1")

    assert found.returncode == 1
    assert found.stderr.startswith("emq: cannot connect to the queue server")
    assert found.stderr.count("\n") == 1


def test_module_imports_no_symbols_and_exports_two(module: Path) -> None:
    nm = require_program("nm")
    lines = subprocess.run(
        [nm, "-D", str(module)], capture_output=True, text=True, check=True
    ).stdout.splitlines()

    assert [line.split()[-2:] for line in lines] == [
        ["T", "RedisModule_OnLoad"],
        ["T", "RedisModule_OnUnload"],
    ]


class OldServer:
    """A fake of the module API lookup, which provides every function except the given ones."""

    def __init__(self, *unknown: str) -> None:
        self.unknown = unknown
        self.asked: list[str] = []
        self.logged: list[bytes] = []
        kind = ctypes.CFUNCTYPE(ctypes.c_int, ctypes.c_char_p, ctypes.POINTER(ctypes.c_void_p))
        log = ctypes.CFUNCTYPE(None, ctypes.c_void_p, ctypes.c_char_p, ctypes.c_char_p, ctypes.c_char_p)
        self._log = log(lambda ctx, level, text, word: self.logged.append(text.replace(b"%s", word)))
        self._get = kind(self._find)
        self.context = (ctypes.c_void_p * 4)(ctypes.cast(self._get, ctypes.c_void_p).value)

    def _find(self, name: bytes, target: object) -> int:
        word = name.decode().removeprefix("RedisModule_")
        self.asked.append(word)
        if word in self.unknown:
            return 1
        target[0] = ctypes.cast(self._log, ctypes.c_void_p).value  # type: ignore[index]
        return 0


@pytest.mark.parametrize("unknown", ["ACLCheckKeyPermissions", "GetModuleUserFromUserName", "ACLAddLogEntry"])
def test_module_refuses_to_load_before_redis_7_and_logs_why(module: Path, unknown: str) -> None:
    # Redis 6.2 has none of these functions.
    server = OldServer(unknown)

    outcome = ctypes.CDLL(str(module)).RedisModule_OnLoad(server.context, None, 0)

    assert outcome == 1
    (message,) = server.logged
    assert b"Redis 7.0" in message
    assert unknown.encode() in message


def test_module_refuses_to_load_without_a_log_function(module: Path) -> None:
    server = OldServer("Log", "SetModuleAttribs")

    assert ctypes.CDLL(str(module)).RedisModule_OnLoad(server.context, None, 0) == 1
    assert server.logged == []


def test_module_can_be_loaded_again_after_it_is_unloaded(own: ServerProcess, module: Path) -> None:
    for _ in range(3):
        assert own.command("MODULE", "UNLOAD", "emq") == b"+OK\r\n"
        assert b"unknown command" in own.command("EMQ.EXTENDS")
        assert own.command("MODULE", "LOAD", str(module)) == b"+OK\r\n"
    assert b"wrong number of arguments" in own.command("EMQ.EXTENDS")
    assert own.command("MODULE", "LOAD", str(module)).startswith(b"-ERR")
    assert b"wrong number of arguments" in own.command("EMQ.EXTENDS")
