"""Options, connection handling and output shared by the `emq` commands.

Output escapes control characters, because payloads and error messages are untrusted text.
"""

from __future__ import annotations

import asyncio
import contextlib
import json
import logging
import sys
import time
from collections.abc import Awaitable, Callable, Iterator, Mapping, Sequence
from contextvars import ContextVar
from dataclasses import replace
from typing import Annotated, TypeVar, cast

import typer
from rich.console import Console
from rich.table import Table

from ..client import open_connector
from ..connection.migration import INSPECTION_WAIT_S, migration_wait
from ..connection.urls import DEFAULT_URL as DEFAULT_URL
from ..connection.urls import parse_url
from ..errors import EmqError
from ..monitoring.display import UNUSED_LANE_NOTE, lane_name
from ..monitoring.unknown_queues import describe_unknown
from ..queue import lane_names
from ..queue.batches import Progress
from ..queue.connector import Connector
from ..queue.lane_lookup import is_in_use
from ..queue.selection import Selection
from ..support.escaping import SafeFormatter, printable
from ..support.output import is_stdout_utf8
from .log_stream import SharedStreamHandler

T = TypeVar("T")

_UNWRAPPED_CHARS = 14
_program: ContextVar[str] = ContextVar("program", default="emq")

UsageError: type[typer.BadParameter] = cast("type[typer.BadParameter]", typer.BadParameter.__base__)
"""The error for any invalid command line. Typer does not export it, and took it from Click before version 0.26."""

Queue = Annotated[str, typer.Argument(help="Queue name.", show_default=False)]
Url = Annotated[str, typer.Option("--url", envvar="REDIS_URL", help="URL of the queue server.")]
Json = Annotated[bool, typer.Option("--json", help="Print one JSON object per line.")]


def program() -> str:
    """Return the words that run these commands, for use in advice: ``emq``, or those of a program that embeds them."""
    return _program.get()


@contextlib.contextmanager
def running_as(name: str) -> Iterator[None]:
    """Make :func:`program` return ``name`` within the block."""
    token = _program.set(name)
    try:
        yield
    finally:
        _program.reset(token)


def parse_lane(value: str) -> str:
    """Parse a lane: a name such as ``acme``, a group ID, or ``CUS:7`` for ``emq.group("CUS", 7)``."""
    try:
        return lane_names.parse_lane(value)
    except EmqError as error:
        raise typer.BadParameter(str(error)) from None


def is_given(context: typer.Context, name: str) -> bool:
    """Return whether the command line has this option, even with the value that is its default."""
    return getattr(context.get_parameter_source(name), "name", "") == "COMMANDLINE"


def _parse_lane_option(value: str) -> str:
    if not value:  # an unset shell variable must not select the whole queue
        raise typer.BadParameter(
            "must be the name of a lane, not empty; for the whole queue, omit the option"
        )
    return parse_lane(value)


Lane = Annotated[
    str | None,
    typer.Option(parser=_parse_lane_option, metavar="LANE", help="Only this lane, like acme or CUS:7."),
]


def _parse_task(name: str) -> Selection:
    if not name:  # an unset shell variable must not select every task
        raise typer.BadParameter("must be the name of a task, not empty")
    return Selection(name)


Task = Annotated[
    Selection | None, typer.Option(parser=_parse_task, metavar="NAME", help="Only the jobs of this task.")
]


Yes = Annotated[bool, typer.Option("--yes", "-y", help="Skip the confirmation prompt.")]


def on(url: str, work: Callable[[Connector], Awaitable[T]], *queues: str) -> T:
    """Run ``work`` on a connection to ``url``. The server's address and any warnings go to stderr.

    Args:
        queues: the queues that the user has named. One that the server does not know gets a warning.
    """

    async def run() -> T:
        async with await open_connector(url, wire=4, check_eviction=True) as conn:
            await warn_of_unknown(conn, queues)
            result = await work(conn)
            echo(f"emq: on {parse_url(url).display_url}", err=True)
            return result

    start_logging(logging.WARNING, "emq: %(message)s")
    return asyncio.run(run())


def read_from(url: str, work: Callable[[Connector], Awaitable[T]], *queues: str) -> T:
    """Like :func:`on`, but report a slot migration instead of waiting for it to end."""
    with migration_wait(INSPECTION_WAIT_S):
        return on(url, work, *queues)


async def warn_of_unknown(conn: Connector, queues: Sequence[str]) -> None:
    """Warn of each queue that the server does not know. A failure of this check never stops a command."""
    with contextlib.suppress(EmqError):
        for warning in await describe_unknown(conn, queues):
            echo(f"emq: warning: {warning}", err=True)


async def warn_of_unused_lane(conn: Connector, queue: str, lane: str) -> None:
    """Warn if a lane has no job or setting, because its name may be mistyped."""
    if not await is_in_use(conn, queue, lane_names.lane_id(lane)):
        echo(f"emq: warning: lane {lane_name(lane)} {UNUSED_LANE_NOTE}: {program()} lanes {queue}", err=True)


def on_lane(url: str, queue: str, lane: str, work: Callable[[Connector], Awaitable[T]]) -> T:
    """Like :func:`on`, but first warn if the lane has no job or setting. The work is done in any case."""

    async def check_and_work(conn: Connector) -> T:
        await warn_of_unused_lane(conn, queue, lane)
        return await work(conn)

    return on(url, check_and_work, queue)


def select(task: Selection | None, lane: str | None) -> Selection | None:
    """Combine the options ``--task`` and ``--lane``."""
    return replace(task or Selection(), lane=lane) if lane else task


def describe_selection(selection: Selection) -> str:
    """Return what the selected jobs have, such as ``the task send and the lane acme``."""
    lane = selection.lane and f"the lane {lane_name(selection.lane)}"
    return " and ".join(filter(None, (selection.task and f"the task {selection.task}", lane)))


def parse_host_and_port(address: str, option: str) -> tuple[str, int]:
    """Split ``[HOST:]PORT``. The default host is loopback.

    Raises:
        BadParameter: the host or the port is invalid.
    """
    host, _, port = address.rpartition(":")
    if not port.isdecimal() or len(port) > 10 or int(port) > 65_535:
        raise typer.BadParameter(
            f"must include a port, like 9100 or 0.0.0.0:9100, not {address!r:.60}", param_hint=option
        )
    try:
        host.encode("idna")
    except UnicodeError as error:
        raise typer.BadParameter(f"{host!r:.60} is not a valid host name", param_hint=option) from error
    return host.strip("[]") or "127.0.0.1", int(port)


def start_logging(level: int, layout: str) -> None:
    """Log to stderr with control characters escaped, unless logging is already configured."""
    handler = SharedStreamHandler()
    handler.setFormatter(SafeFormatter(layout))
    logging.basicConfig(level=level, handlers=[handler])


def print_json(value: Mapping[str, object]) -> None:
    """Print one line of JSON. JSON must be UTF-8, so in any other encoding only ASCII is used."""
    echo(json.dumps(value, ensure_ascii=not is_stdout_utf8(), default=str))


def print_result(
    as_json: bool, message: str, target: Mapping[str, object], outcome: str, **extra_fields: object
) -> None:
    """Print the result of a command as a sentence or a JSON object.

    Args:
        target: the JSON fields that identify the target: an ``id``, or a ``queue`` and a ``lane``.
        outcome: a one-word result, stored under this key in the JSON object.
    """
    if as_json:
        print_json({**target, "outcome": outcome, **extra_fields})
    else:
        echo(message)


@contextlib.contextmanager
def show_progress(label: str, *, quiet: bool = False) -> Iterator[Progress]:
    """Show the progress of a long operation, and report how far it got if it is interrupted.

    Args:
        label: the label shown after the count, such as ``jobs deleted``.
        quiet: hide the progress line. It is also hidden if stderr is not a terminal.
    """
    done_count, shown_at, width = 0, time.monotonic(), 0

    def record_progress(count: int) -> None:
        nonlocal done_count, shown_at, width
        done_count = count
        if not quiet and sys.stderr.isatty() and time.monotonic() > shown_at + 0.2:
            line = f"{done_count:,} {label}"
            sys.stderr.write("\r" + line)
            sys.stderr.flush()
            shown_at, width = time.monotonic(), len(line)

    def clear() -> None:
        nonlocal width
        if width:
            sys.stderr.write("\r" + " " * width + "\r")
            width = 0

    partial_message = "{}; {:,} {} so far. Run the command again to continue"
    try:
        yield record_progress
    except EmqError as error:
        raise EmqError(partial_message.format(error, done_count, label)) if done_count else error from None
    except asyncio.CancelledError:  # by Ctrl-C
        clear()
        echo("emq: " + partial_message.format("interrupted", done_count, label), err=True)
        raise
    finally:
        clear()


def table(title: str, columns: Sequence[str], rows: Sequence[Sequence[object]]) -> Table:
    """Build a table with right-aligned numeric columns."""
    result = Table(
        title=printable(title),
        title_justify="left",
        header_style="bold",
        box=None,
        pad_edge=False,
        min_width=len(title) + 2,
    )
    for index, column in enumerate(columns):
        is_numeric = bool(rows) and all(type(row[index]) in (int, float) or row[index] == "-" for row in rows)
        # Long text wraps first, so that ids and times stay whole. Below 80 columns, that could crop them.
        is_short = all(len(_format_cell(row[index])) <= _UNWRAPPED_CHARS for row in rows)
        result.add_column(
            column,
            justify="right" if is_numeric else "left",
            overflow="fold",
            no_wrap=is_short and Console().width >= 80,
        )
    for row in rows:
        result.add_row(*map(_format_cell, row))
    return result


def _format_cell(value: object) -> str:
    if isinstance(value, bool):
        return "yes" if value else "no"
    return f"{value:,}" if isinstance(value, int) else printable(str(value))


def plain_console() -> Console:
    """Return a console that prints text as it is. By default, rich interprets ``[bold]`` and ``:email:``."""
    return Console(highlight=False, markup=False, emoji=False)


def show(title: str, columns: Sequence[str], rows: Sequence[Sequence[object]]) -> None:
    """Print a table."""
    plain_console().print(table(title, columns, rows))


def confirm(question: str, yes: bool, *, always: bool = False) -> None:
    """Ask the user to confirm an irreversible action, unless ``yes`` is set.

    If stdin is not a terminal, the question is skipped unless ``always`` is set.
    """
    if will_ask(yes) or (always and not yes):
        typer.confirm(question, abort=True, err=True)


def will_ask(yes: bool) -> bool:
    """Return whether `confirm` asks its question."""
    return not yes and sys.stdin.isatty()


def echo(line: object, *, err: bool = False) -> None:
    """Print a line with control characters escaped, to stderr if ``err`` is set."""
    typer.echo(printable(str(line)), err=err)
