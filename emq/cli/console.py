"""`emq console`: a web console for queues."""

from __future__ import annotations

import asyncio
import functools
import logging
import os
import signal
from collections.abc import Sequence
from typing import TYPE_CHECKING, Annotated

import typer

from ..backoff import until_reached
from ..client import open_connector
from ..connection.urls import parse_url
from ..keys import Keyspace
from ..support.background import call_on
from .shell import DEFAULT_URL, Json, Url, parse_host_and_port, print_result, start_logging, warn_of_unknown

if TYPE_CHECKING:
    from ..console.site import Site


Listen = Annotated[
    str, typer.Option(metavar="[HOST:]PORT", help="Address to listen on. The default host is 127.0.0.1.")
]

_INITIAL_CONNECT_WAIT_S = 2.0

_console_log: logging.Logger = logging.getLogger("emq.console")


def console(
    queues: Annotated[
        list[str] | None,
        typer.Argument(metavar="[QUEUE]...", help="Show and manage only these queues.", show_default="all"),
    ] = None,
    url: Url = DEFAULT_URL,
    listen: Listen = "9280",
    as_json: Json = False,
) -> None:
    """Serve a web console with problems, workers, tasks, dead letters and /metrics, until Ctrl-C or SIGTERM.

    Open the address that it prints, which carries a login token. To choose the token, set EMQ_CONSOLE_TOKEN.
    """
    from ..console.site import Site  # the other commands start faster without it

    for name in queues or ():
        Keyspace(name)  # reject an invalid name before listening
    start_logging(logging.WARNING, "emq: %(message)s")
    asyncio.run(serve(Site(None, queues or None), url, listen, read_token(), as_json, queues or ()))


def read_token() -> str:
    """Return EMQ_CONSOLE_TOKEN, unless it is a comment. Docker and Compose pass `NAME= # a comment` on as a value."""
    token = os.environ.get("EMQ_CONSOLE_TOKEN", "")
    if token.lstrip().startswith("#") and len(token.split()) > 1:
        _console_log.warning(
            "EMQ_CONSOLE_TOKEN is only a comment, so it is ignored. Put the comment on a line of its own",
            extra={"event_key": "emq.console.token_ignored"},
        )
        return ""
    return token


def _set_on_stop_signal(event: asyncio.Event) -> None:
    loop = asyncio.get_running_loop()
    for signum in (signal.SIGINT, signal.SIGTERM):
        try:
            loop.add_signal_handler(signum, event.set)
        except NotImplementedError:  # the event loops of Windows lack this method
            signal.signal(signum, lambda *_: call_on(loop, event.set))


async def serve(
    site: Site, url: str, listen: str, token: str, as_json: bool, named: Sequence[str] = ()
) -> None:
    """Serve ``site`` until Ctrl-C or SIGTERM. Its queues appear once the server at ``url`` is reachable.

    Args:
        named: the queues that the user has named. One that the server does not know gets a warning.
    """
    from ..console.server import serving

    host, port = parse_host_and_port(listen, "--listen")
    stop_requested, display_url = asyncio.Event(), parse_url(url).display_url
    _set_on_stop_signal(stop_requested)
    connect = functools.partial(open_connector, url, 4, check_eviction=True)
    async with serving(site, port, host=host, token=token) as address:
        connect_task = asyncio.create_task(
            until_reached(connect, f"the queue server at {display_url}", _console_log, None)
        )
        stop_task = asyncio.create_task(stop_requested.wait())
        # Wait briefly for the connection before printing the URL, so that the first page does not show a false outage.
        await asyncio.wait(
            (connect_task, stop_task), timeout=_INITIAL_CONNECT_WAIT_S, return_when=asyncio.FIRST_COMPLETED
        )
        if connect_task.done():
            site.known.conn = connect_task.result()
        print_result(
            as_json, f"the console is at {address} (press Ctrl-C to stop)", {"url": address}, "serving"
        )
        await asyncio.wait((connect_task, stop_task), return_when=asyncio.FIRST_COMPLETED)
        if connect_task.done():
            async with connect_task.result() as site.known.conn:  # raises if the password is wrong
                await warn_of_unknown(site.known.conn, named)
                await stop_task
        connect_task.cancel()
