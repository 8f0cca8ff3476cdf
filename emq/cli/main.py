"""The `emq` command. Each verb is thin; an error is one line on stderr: exit code 1, or 2 for what was typed wrong."""

from __future__ import annotations

from functools import cache
from typing import Annotated, NoReturn

import typer
from typer.main import get_command

from .. import __version__
from ..errors import EmqError
from ..keys import VERSION
from . import inspect, native, operate
from .inspect import watch
from .repair import repair
from .shell import echo
from .work import console, server, work

app: typer.Typer = typer.Typer(name="emq", no_args_is_help=True, pretty_exceptions_enable=False)
for _verb in (
    inspect.queues, inspect.stats, inspect.peek, inspect.browse, inspect.job, inspect.dead, inspect.lanes,
    inspect.repeats, watch,
    operate.requeue, operate.remove, operate.cancel, operate.purge, operate.pause, operate.resume,
    operate.limit, operate.rate, operate.recount, repair, operate.drain, operate.obliterate, work, console, server,
):  # fmt: skip
    app.command()(_verb)
app.add_typer(native.app, name="native")


def _say_version(asked: bool) -> None:
    if asked:
        echo(f"emq {__version__}, wire protocol {VERSION}")
        raise typer.Exit


@app.callback()
def emq(
    version: Annotated[
        bool,
        typer.Option("--version", callback=_say_version, is_eager=True, help="Say the version and exit."),
    ] = False,
) -> None:
    """A job queue on Valkey or Redis, from the shell."""


_command = cache(get_command)  # it reads every signature: once, where one process runs many command lines


def main() -> None:
    """Run the command line."""
    try:
        code = _command(app)(prog_name="emq", standalone_mode=False)
    except (EmqError, OSError) as error:
        _leave(str(error), 1)
    except typer.TyperException as error:
        context = getattr(error, "ctx", None)
        sentence = error.format_message().rstrip(".")
        # Without a sentence it is the help of a group of verbs, which was shown.
        _leave(f"{sentence}; see {context.command_path if context else 'emq'} --help" if sentence else "", 2)
    except typer.Abort:
        _leave("nothing was done", 1)
    raise SystemExit(code or 0)


def _leave(sentence: str, code: int) -> NoReturn:
    if sentence:
        echo(f"emq: {sentence}", err=True)
    raise SystemExit(code) from None
