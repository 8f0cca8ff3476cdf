"""The `emq` command: its subcommands, help sections and error reporting.

An error is one line on stderr. The exit code is 1, or 2 for a usage error.
"""

from __future__ import annotations

from collections.abc import Callable
from functools import cache
from typing import Annotated, Any, NoReturn

import typer
from typer.main import get_command

from .. import __version__
from ..errors import EmqError
from ..keys import PROTOCOL_VERSION
from ..support.output import escape_unencodable
from . import native, operate
from .console import console
from .inspect import dead_letters, fleet, jobs, queues, scheduling
from .repair import repair
from .server import server
from .shell import UsageError, echo, running_as
from .work import work

app: typer.Typer = typer.Typer(
    name="emq",
    no_args_is_help=True,
    pretty_exceptions_enable=False,
    context_settings={"help_option_names": ["-h", "--help"]},
)

_SECTIONS: dict[str, list[Callable[..., None]]] = {
    "Run": [work, server, console],
    "Inspect": [
        queues.queues, queues.stats, queues.watch, fleet.workers, fleet.tasks, jobs.peek, jobs.browse, jobs.job,
        dead_letters.dead, scheduling.lanes, scheduling.repeats,
    ],
    "Control": [operate.pause, operate.resume, operate.limit, operate.rate],
    "Retry and delete jobs": [
        operate.requeue, operate.cancel, operate.remove, operate.purge, operate.drain, operate.obliterate,
    ],
    "Maintain": [repair, operate.recount],
}  # fmt: skip
for _section, _functions in _SECTIONS.items():
    for _function in _functions:
        app.command(rich_help_panel=_section)(_function)
app.add_typer(native.app, name="native", rich_help_panel="Maintain")


def _show_version(requested: bool) -> None:
    if requested:
        echo(f"emq {__version__}, wire protocol {PROTOCOL_VERSION}")
        raise typer.Exit


@app.callback()
def emq(
    context: typer.Context,
    version: Annotated[
        bool,
        typer.Option("--version", callback=_show_version, is_eager=True, help="Show the version and exit."),
    ] = False,
) -> None:
    """Run, inspect and manage job queues on Valkey or Redis."""
    context.with_resource(running_as(context.command_path))


@cache  # building a command inspects every signature, so do it once per process
def _command(app: typer.Typer) -> Any:
    command = get_command(app)
    _hide_flag_types(typer.Context(command, **command.context_settings))
    return command


def _hide_flag_types(context: typer.Context) -> None:
    """Remove the "<bool>" that Typer's help shows beside each flag, as if it took a value."""
    for parameter in context.command.get_params(context):
        if getattr(parameter, "is_flag", False):
            parameter.metavar = ""
    for subcommand in getattr(context.command, "commands", {}).values():
        _hide_flag_types(typer.Context(subcommand, context))


def main() -> None:
    """Run the command line."""
    escape_unencodable()
    try:
        # On Windows, Typer would expand "*" and "$NAME" in arguments, and change the "$$" in a password to "$".
        code = _command(app)(prog_name="emq", standalone_mode=False, windows_expand_args=False)
    except (EmqError, OSError) as error:
        _exit(str(error), 1)
    except UsageError as error:
        context, message = error.ctx, error.format_message().rstrip(".")
        # An empty message means that Typer has already printed the help.
        _exit(f"{message}; see {context.command_path if context else 'emq'} --help" if message else "", 2)
    except typer.Abort:
        _exit("aborted; nothing was changed", 1)
    raise SystemExit(code or 0)


def _exit(message: str, code: int) -> NoReturn:
    if message:
        echo(f"emq: {message}", err=True)
    raise SystemExit(code) from None
