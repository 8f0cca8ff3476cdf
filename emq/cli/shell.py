"""What the verbs of the `emq` command share: the server's address, asking it, printing the answer.

Lines for a terminal, which must not obey what somebody else wrote.
"""

from __future__ import annotations

import asyncio
import contextlib
import json
import logging
import sys
import time
from collections.abc import Awaitable, Callable, Iterator, Mapping, Sequence
from typing import Annotated, TypeVar

import typer
from rich.console import Console
from rich.table import Table

from ..connection.connector import Connector, open_connector
from ..connection.migration import INSPECTION_WAIT_S, migration_wait
from ..connection.urls import parse_url
from ..errors import EmqError
from ..escaping import SafeFormatter, printable
from ..ids import gate, group
from ..queue.batches import Progress

T = TypeVar("T")

HERE = "redis://127.0.0.1:6379"

Queue = Annotated[str, typer.Argument(help="The queue's name.", show_default=False)]
Url = Annotated[str, typer.Option("--url", envvar="REDIS_URL", help="The queue server, as for emq.connect.")]
Json = Annotated[bool, typer.Option("--json", help="Print one JSON object a line, for programs.")]


def lane_of(named: str) -> str:
    """The group that a person names: ``CUS:7`` as for ``emq.group("CUS", 7)``, ``CUS:any text``, or its id."""
    namespace, colon, of = named.partition(":")
    with contextlib.suppress(EmqError):
        return group(namespace, of) if colon else named and gate(named)
    raise typer.BadParameter(f"{named!r:.60} names no lane; CUS:7 does, CUS:any-text, or the id of a group")


Yes = Annotated[bool, typer.Option("--yes", "-y", help="Do not ask.")]


def on(url: str, work: Callable[[Connector], Awaitable[T]]) -> T:
    """Run ``work`` on a connection to ``url``. The server's address and any warnings go to stderr."""

    async def ask() -> T:
        async with await open_connector(url, wire=4, check_eviction=True) as conn:
            found = await work(conn)
            echo(f"emq: on {parse_url(url).shown}", err=True)
            return found

    start_logging(logging.WARNING, "emq: %(message)s")
    return asyncio.run(ask())


def read_from(url: str, work: Callable[[Connector], Awaitable[T]]) -> T:
    """Like :func:`on`, but report a slot migration instead of waiting for it to end."""
    with migration_wait(INSPECTION_WAIT_S):
        return on(url, work)


def host_and_port(address: str, option: str) -> tuple[str, int]:
    """Split ``[HOST:]PORT``. The default host is loopback.

    Raises:
        BadParameter: the host or the port is invalid.
    """
    host, _, port = address.rpartition(":")
    if not port.isdecimal() or len(port) > 10 or int(port) > 65_535:
        raise typer.BadParameter(f"{address!r:.60} has no port: say 9100 or 0.0.0.0:9100", param_hint=option)
    try:
        host.encode("idna")
    except UnicodeError as error:
        raise typer.BadParameter(f"{host!r:.60} is not a valid host name", param_hint=option) from error
    return host.strip("[]") or "127.0.0.1", int(port)


def start_logging(level: int, layout: str) -> None:
    """Log to stderr with control characters escaped, unless logging is already configured."""
    handler = logging.StreamHandler()
    handler.setFormatter(SafeFormatter(layout))
    logging.basicConfig(level=level, handlers=[handler])


def say_json(value: Mapping[str, object]) -> None:
    """One line of JSON."""
    echo(json.dumps(value, ensure_ascii=False, default=str))


def tell(as_json: bool, sentence: str, about: Mapping[str, object], outcome: str, **more: object) -> None:
    """One line about what a verb has done: a sentence to a person, an object to a program.

    Args:
        about: what it was done to: an ``id``, or a ``queue`` and a ``lane``.
        outcome: how it ended, in a word; the object has it under this name.
    """
    if as_json:
        say_json({**about, "outcome": outcome, **more})
    else:
        echo(sentence)


@contextlib.contextmanager
def counting(what: str, *, quiet: bool = False) -> Iterator[Progress]:
    """Let a person see how far something long has come; when it ends half way, say where.

    Args:
        what: follows the number, as in ``dead jobs removed``.
        quiet: show nothing while it goes on; nor is anything shown where nobody looks.
    """
    done, shown_at, width = 0, time.monotonic(), 0

    def note(so_far: int) -> None:
        nonlocal done, shown_at, width
        done = so_far
        if not quiet and sys.stderr.isatty() and time.monotonic() > shown_at + 0.2:
            line = f"{done:,} {what}"
            sys.stderr.write("\r" + line)
            sys.stderr.flush()
            shown_at, width = time.monotonic(), len(line)

    def clear() -> None:
        nonlocal width
        if width:
            sys.stderr.write("\r" + " " * width + "\r")
            width = 0

    half_way = "{}; {:,} {} before that. Call it again for the others"
    try:
        yield note
    except EmqError as error:
        raise EmqError(half_way.format(error, done, what)) if done else error from None
    except asyncio.CancelledError:  # by Ctrl-C
        clear()
        echo("emq: " + half_way.format("stopped", done, what), err=True)
        raise
    finally:
        clear()


def table(title: str, columns: Sequence[str], rows: Sequence[Sequence[object]]) -> Table:
    """A table whose numbers stand under each other."""
    made = Table(title=printable(title), title_justify="left", header_style="bold")
    for at, column in enumerate(columns):
        numeric = bool(rows) and all(type(row[at]) in (int, float) or row[at] == "-" for row in rows)
        made.add_column(column, justify="right" if numeric else "left", overflow="fold")
    for row in rows:
        made.add_row(*map(_cell, row))
    return made


def _cell(value: object) -> str:
    if isinstance(value, bool):
        return "yes" if value else "no"
    return f"{value:,}" if isinstance(value, int) else printable(str(value))


def show(title: str, columns: Sequence[str], rows: Sequence[Sequence[object]]) -> None:
    """Print a table."""
    Console(highlight=False, markup=False).print(table(title, columns, rows))


def sure(question: str, yes: bool, *, always: bool = False) -> None:
    """Ask a person before something that cannot be undone; a program is asked only ``always``, and says --yes."""
    if not yes and (always or sys.stdin.isatty()):
        typer.confirm(question, abort=True, err=True)


def echo(line: object, *, err: bool = False) -> None:
    """Print a line, to stderr where ``err``."""
    typer.echo(printable(str(line)), err=err)
