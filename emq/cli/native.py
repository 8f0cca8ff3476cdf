"""`emq native`: build, load and check the server module in native/emq.c.

The module is optional. Servers without it, which includes most managed services, run the Lua scripts.
"""

from __future__ import annotations

import asyncio
import hashlib
import os
import platform
import shlex
import shutil
import subprocess
import tempfile
from collections.abc import Awaitable, Callable, Sequence
from dataclasses import dataclass
from pathlib import Path
from typing import Annotated

import typer

from ..client import open_connector
from ..connection.native import has_native_commands
from ..connection.resp import ServerError
from ..errors import NoNative
from ..queue.connector import Connector
from ..scripts import NATIVE_COMMANDS
from .shell import DEFAULT_URL, Json, echo, print_json, program

COMPILER_FLAGS = (
    "-std=c99", "-O2", "-shared", "-fPIC", "-fvisibility=hidden",
    # The module calls only the server's API, so one file works with any libc.
    "-ffreestanding", "-nostdlib", "-fno-stack-protector",
)  # fmt: skip
COMPILERS = ("cc", "gcc", "clang")

LOAD_INSTRUCTIONS = """\
To load the module at startup, add this line to the server's configuration:
    loadmodule {path}
To load it into a running server with `{program} native load URL`, the server must have started with:
    enable-module-command local     (or yes)
The file must be on the server's machine, readable by the server's user and executable (0755).\
"""


def module_source() -> Path:
    """Return the path of the C source, in an installed package or a checkout."""
    package_dir = Path(__file__).resolve().parents[1]
    packaged_source = package_dir / "emq.c"
    return packaged_source if packaged_source.is_file() else package_dir.parent / "native" / "emq.c"


def built_path() -> Path:
    """Return the path of this version's built module, under ``$XDG_CACHE_HOME`` or ``~/.cache``."""
    home = os.environ.get("XDG_CACHE_HOME") or os.path.expanduser("~/.cache")
    inputs = module_source().read_bytes() + " ".join(COMPILER_FLAGS).encode()
    version = hashlib.sha256(inputs).hexdigest()[:12]
    return Path(home) / "emq" / f"emq-{version}-{platform.machine() or 'any'}.so"


def find_compiler() -> list[str]:
    """Return the C compiler command: ``$CC``, or the first of cc, gcc and clang on PATH.

    Raises:
        NoNative: no compiler was found.
    """
    try:
        command = shlex.split(os.environ.get("CC", ""))
    except ValueError as error:
        raise NoNative(f"CC must be a command line ({error}): correct it or unset it") from error
    if command:
        if shutil.which(command[0]):
            return command
        raise NoNative(
            f"CC is set to {command[0]!r}, which is not on PATH: set it to a C compiler, or unset it"
        )
    for name in COMPILERS:
        if shutil.which(name):
            return [name]
    raise NoNative(
        "no C compiler found (cc, gcc, clang): install one, or build the module on a similar machine. "
        "emq also works without the module."
    )


def compile_module(target: Path, flags: Sequence[str] = COMPILER_FLAGS) -> None:
    """Compile the module and replace ``target`` atomically.

    Raises:
        NoNative: there is no compiler, compilation failed, or the folder is not writable.
    """
    compiler = find_compiler()
    try:
        target.parent.mkdir(mode=0o755, parents=True, exist_ok=True)
        fd, name = tempfile.mkstemp(dir=target.parent, suffix=".so")
        os.close(fd)
    except OSError as error:
        raise NoNative(
            f"cannot write to {target.parent} ({error}): set XDG_CACHE_HOME to a writable folder"
        ) from error
    try:
        command = [*compiler, *flags, "-o", name, str(module_source())]
        process = subprocess.run(command, capture_output=True, text=True, check=False)
        if process.returncode:
            raise NoNative(f"the compiler failed: {shlex.join(command)}\n{process.stderr.strip()}")
        os.chmod(name, 0o755)  # noqa: S103 - the server loads only executable files
        os.replace(name, target)
    finally:
        Path(name).unlink(missing_ok=True)


def build_module(*, rebuild: bool = False) -> Path:
    """Return the path of the module. Build it first if it is missing or ``rebuild`` is set.

    Raises:
        NoNative: it cannot be built.
    """
    path = built_path()
    if rebuild or not path.is_file():
        compile_module(path)
    return path


@dataclass(frozen=True, slots=True)
class PrimaryStatus:
    """Whether the native module is loaded on one primary server.

    Attributes:
        address: the server's address, without credentials.
        loaded: whether the server has the native commands.
        error: why the module is not loaded, and how to fix that.
    """

    address: str
    loaded: bool
    error: str = ""


async def native_status(conn: Connector) -> list[PrimaryStatus]:
    """Return whether each primary has the native commands.

    Raises:
        NotSent, Uncertain: a primary did not respond.
    """
    return [
        PrimaryStatus(
            address,
            has_native_commands(reply),
            f"status unknown ({reply.code})" if isinstance(reply, ServerError) else "",
        )
        for address, reply in await conn.on_each_primary("COMMAND", "INFO", *NATIVE_COMMANDS.values())
    ]


async def load_module(conn: Connector, path: Path) -> list[PrimaryStatus]:
    """Load the module into each primary that lacks it. ``path`` must exist on the servers' machines.

    Raises:
        NotSent, Uncertain: a primary did not respond.
    """
    primaries = await native_status(conn)
    if all(primary.loaded for primary in primaries):
        return primaries
    replies = dict(await conn.on_each_primary("MODULE", "LOAD", str(path)))
    return [
        primary if primary.loaded else _status_after_load(primary.address, replies[primary.address], path)
        for primary in primaries
    ]


def _status_after_load(address: str, reply: object, path: Path) -> PrimaryStatus:
    if not isinstance(reply, ServerError):
        return PrimaryStatus(address, loaded=True)
    message = reply.message.lower()
    if "not allowed" in message:
        fix = (
            "set `enable-module-command local` (or yes) or `loadmodule` in its configuration, and restart it"
        )
    elif "unknown command" in message or reply.code == "NOPERM":
        fix = "this server or user cannot load modules; emq will use its Lua scripts"
    else:
        fix = f"the server must be Redis 7.0, Valkey 8 or later and able to read {path}; see its log"
    return PrimaryStatus(address, loaded=False, error=f"{reply.code} {reply.message.rstrip('.')}: {fix}")


app: typer.Typer = typer.Typer(
    help="Build and load the optional server module for lease extension.",
    no_args_is_help=True,
)

Url = Annotated[str, typer.Argument(envvar="REDIS_URL", help="URL of the queue server.", show_default=True)]


@app.command()
def build(as_json: Json = False) -> None:
    """Build the native module in your cache directory and show how to load it."""
    path = build_module(rebuild=True)
    if not as_json:
        echo(LOAD_INSTRUCTIONS.format(path=path, program=program()))
    _print_path(path, as_json)


@app.command()
def path(as_json: Json = False) -> None:
    """Print the native module's path, building the module if necessary."""
    _print_path(build_module(), as_json)


@app.command()
def load(url: Url = DEFAULT_URL, as_json: Json = False) -> None:
    """Load the native module into every primary. It stays loaded until the server restarts."""
    module_path = build_module()
    primaries = asyncio.run(_run_connected(url, lambda conn: load_module(conn, module_path)))
    advice = (
        f"To keep it after a restart, add this to each server's configuration:\n    loadmodule {module_path}"
    )
    _report(primaries, as_json, advice)


@app.command()
def check(url: Url = DEFAULT_URL, as_json: Json = False) -> None:
    """Check that every primary has the native module; exit with 1 if any does not."""
    primaries = asyncio.run(_run_connected(url, native_status))
    executor = "native commands" if all(primary.loaded for primary in primaries) else "scripts"
    _report(primaries, as_json, f"With wire='auto', leases are extended by {executor}.")


async def _run_connected(
    url: str, work: Callable[[Connector], Awaitable[list[PrimaryStatus]]]
) -> list[PrimaryStatus]:
    async with await open_connector(url, wire=4) as conn:
        return await work(conn)


def _print_path(path: Path, as_json: bool) -> None:
    if as_json:
        print_json({"path": path})
    else:
        echo(path)


def _report(primaries: list[PrimaryStatus], as_json: bool, closing_line: str) -> None:
    """Print each primary's status, and exit with 1 if any lacks the module."""
    for primary in primaries:
        if as_json:
            print_json(
                {"server": primary.address, "loaded": primary.loaded, "trouble": primary.error or None}
            )
            continue
        status = "has the native commands" if primary.loaded else "does not have the native commands"
        echo(f"{primary.address}: {status}{': ' if primary.error else ''}{primary.error}")
    if not as_json:
        echo(closing_line)
    if not all(primary.loaded for primary in primaries):
        raise typer.Exit(1)
