"""`emq native`: build the server module of native/emq.c, load it into servers, look whether it is there.

Nobody needs it to use emq: a server without the module runs the scripts, and most managed services load no modules.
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

from ..connection.connector import Connector, open_connector
from ..connection.native import has_twins
from ..connection.wire import ServerError
from ..errors import NoNative
from ..keys import TWINS
from .shell import Json, echo, say_json

FLAGS = (
    "-std=c99", "-O2", "-shared", "-fPIC", "-fvisibility=hidden",
    # It calls nothing but the server, so one file fits servers of any libc.
    "-ffreestanding", "-nostdlib", "-fno-stack-protector",
)  # fmt: skip
COMPILERS = ("cc", "gcc", "clang")

ALLOWING = """\
The server loads it at its start with this line in its configuration:
    loadmodule {path}
or while it runs, with `emq native load URL`, if its configuration says
    enable-module-command local     (or yes; read at the server's start only)
The file must be on the server's machine, where the server's user may read it and it has its x bits (0755).\
"""


def module_source() -> Path:
    """The C file: inside an installed package, at the top of the tree in a checkout."""
    here = Path(__file__).resolve().parents[1]
    inside = here / "emq.c"
    return inside if inside.is_file() else here.parent / "native" / "emq.c"


def built_path() -> Path:
    """Where this version of the module is kept once it is built: in ``$XDG_CACHE_HOME``, or ``~/.cache``."""
    home = os.environ.get("XDG_CACHE_HOME") or os.path.expanduser("~/.cache")
    made_of = module_source().read_bytes() + " ".join(FLAGS).encode()
    version = hashlib.sha256(made_of).hexdigest()[:12]
    return Path(home) / "emq" / f"emq-{version}-{platform.machine() or 'any'}.so"


def find_compiler() -> list[str]:
    """The words that begin a call of the C compiler: ``$CC``, else the first of cc, gcc, clang on PATH.

    Raises:
        NoNative: there is none.
    """
    try:
        named = shlex.split(os.environ.get("CC", ""))
    except ValueError as error:
        raise NoNative(f"CC must be a command line ({error}): correct it or unset it") from error
    if named:
        if shutil.which(named[0]):
            return named
        raise NoNative(
            f"CC names {named[0]!r}, which is no program on PATH: set it to a C compiler, or unset it"
        )
    for name in COMPILERS:
        if shutil.which(name):
            return [name]
    raise NoNative(
        "this machine has no C compiler (cc, gcc, clang): install one, or build the module on a like machine. "
        "emq works without it, with scripts."
    )


def compile_module(target: Path, flags: Sequence[str] = FLAGS) -> None:
    """Build the module as ``target``, in one step: whoever looks finds the old file, none, or the whole new one.

    Raises:
        NoNative: there is no compiler, it failed, or the folder cannot be written; the sentence says which.
    """
    compiler = find_compiler()
    try:
        target.parent.mkdir(mode=0o755, parents=True, exist_ok=True)
        number, name = tempfile.mkstemp(dir=target.parent, suffix=".so")
        os.close(number)
    except OSError as error:
        raise NoNative(
            f"{target.parent} cannot be written ({error}): set XDG_CACHE_HOME elsewhere"
        ) from error
    try:
        call = [*compiler, *flags, "-o", name, str(module_source())]
        done = subprocess.run(call, capture_output=True, text=True, check=False)
        if done.returncode:
            raise NoNative(f"the compiler failed: {shlex.join(call)}\n{done.stderr.strip()}")
        os.chmod(name, 0o755)  # noqa: S103 - a server refuses a module without its x bits
        os.replace(name, target)
    finally:
        Path(name).unlink(missing_ok=True)


def build_module(*, anew: bool = False) -> Path:
    """The built module; it is built now if this version of it is not there yet, or ``anew``.

    Raises:
        NoNative: it cannot be built.
    """
    path = built_path()
    if anew or not path.is_file():
        compile_module(path)
    return path


@dataclass(frozen=True, slots=True)
class Primary:
    """What one server said.

    Attributes:
        shown: its address.
        loaded: it has the native commands now.
        trouble: why not, and what to do about it.
    """

    shown: str
    loaded: bool
    trouble: str = ""


async def native_status(conn: Connector) -> list[Primary]:
    """Whether each primary has the native commands.

    Raises:
        NotSent, Uncertain: one did not answer.
    """
    return [
        Primary(
            shown, has_twins(reply), f"cannot say ({reply.code})" if isinstance(reply, ServerError) else ""
        )
        for shown, reply in await conn.on_each_primary("COMMAND", "INFO", *TWINS.values())
    ]


async def load_module(conn: Connector, path: Path) -> list[Primary]:
    """Load the module into each primary that does not have it; ``path`` is on the servers' machines.

    Raises:
        NotSent, Uncertain: one did not answer.
    """
    before = await native_status(conn)
    if all(primary.loaded for primary in before):
        return before
    replies = dict(await conn.on_each_primary("MODULE", "LOAD", str(path)))
    return [
        primary if primary.loaded else _loaded(primary.shown, replies[primary.shown], path)
        for primary in before
    ]


def _loaded(shown: str, reply: object, path: Path) -> Primary:
    if not isinstance(reply, ServerError):
        return Primary(shown, loaded=True)
    words = reply.message.lower()
    if "not allowed" in words:
        cure = "its configuration needs `enable-module-command local` (or yes), or `loadmodule` and a restart"
    elif "unknown command" in words or reply.code == "NOPERM":
        cure = "this server or this user cannot load modules; scripts do the same work"
    else:
        cure = f"is {path} on its machine, may its user read it, is it Redis 7.0, Valkey 8 or later? Its log says"
    return Primary(shown, loaded=False, trouble=f"{reply.code} {reply.message.rstrip('.')}: {cure}")


app: typer.Typer = typer.Typer(
    help="The native twin of lease extension: a server module. Optional; without it scripts do the same.",
    no_args_is_help=True,
)

Url = Annotated[
    str, typer.Argument(envvar="REDIS_URL", help="The queue server, as for emq.connect.", show_default=True)
]
HERE = "redis://127.0.0.1:6379"


@app.command()
def build(as_json: Json = False) -> None:
    """Build the module into this user's cache and say what a server needs to load it."""
    path = build_module(anew=True)
    if not as_json:
        echo(ALLOWING.format(path=path))
    _tell_path(path, as_json)


@app.command()
def path(as_json: Json = False) -> None:
    """Print the path of the module, the last line of the output; it is built first if it is not there."""
    _tell_path(build_module(), as_json)


@app.command()
def load(url: Url = HERE, as_json: Json = False) -> None:
    """Load the module into every primary until that restarts."""
    built = build_module()
    primaries = asyncio.run(_on(url, lambda conn: load_module(conn, built)))
    _tell(primaries, as_json)
    if not as_json:
        echo(f"For good, put this into each server's configuration:\n    loadmodule {built}")
    _leave(primaries)


@app.command()
def check(url: Url = HERE, as_json: Json = False) -> None:
    """Say whether every primary has the native commands; exit code 1 when one does not."""
    primaries = asyncio.run(_on(url, native_status))
    _tell(primaries, as_json)
    whole = all(primary.loaded for primary in primaries)
    if not as_json:
        echo(f"wire='auto' extends leases here with {'native commands' if whole else 'scripts'}")
    _leave(primaries)


async def _on(url: str, work: Callable[[Connector], Awaitable[list[Primary]]]) -> list[Primary]:
    async with await open_connector(url, wire=4) as conn:
        return await work(conn)


def _tell_path(path: Path, as_json: bool) -> None:
    if as_json:
        say_json({"path": path})
    else:
        echo(path)


def _tell(primaries: list[Primary], as_json: bool) -> None:
    for primary in primaries:
        if as_json:
            say_json({"server": primary.shown, "loaded": primary.loaded, "trouble": primary.trouble or None})
            continue
        found = "has the native commands" if primary.loaded else "does not have the native commands"
        echo(f"{primary.shown}: {found}{': ' if primary.trouble else ''}{primary.trouble}")


def _leave(primaries: list[Primary]) -> None:
    if not all(primary.loaded for primary in primaries):
        raise typer.Exit(1)
