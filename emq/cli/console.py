"""`emq console`: a web console for queues."""

from __future__ import annotations

import asyncio
import functools
import logging
import os
import signal
from typing import TYPE_CHECKING, Annotated

import typer

from ..backoff import until_reached
from ..connection.connector import open_connector
from ..connection.urls import parse_url
from ..keys import Keyspace
from .shell import HERE, Json, Url, host_and_port, start_logging, tell

if TYPE_CHECKING:
    from ..console.site import Site


Listen = Annotated[
    str, typer.Option(metavar="[HOST:]PORT", help="Where it listens; for this machine alone without a host.")
]

_CONNECT_FIRST_S = 2.0

_console_log: logging.Logger = logging.getLogger("emq.console")


def console(
    queues: Annotated[
        list[str] | None,
        typer.Argument(metavar="[QUEUE]...", help="The only queues to show and manage.", show_default="all"),
    ] = None,
    url: Url = HERE,
    listen: Listen = "9280",
    as_json: Json = False,
) -> None:
    """Show queues in a browser, live: charts, lanes, leases, dead jobs to be sent back. Until Ctrl-C or SIGTERM.

    Whoever comes from another machine has to know a token: EMQ_CONSOLE_TOKEN, or the one that is printed.
    """
    from ..console.site import Site  # no other verb needs it

    for name in queues or ():
        Keyspace(name)  # one that cannot be is said before anything is served
    start_logging(logging.WARNING, "emq: %(message)s")
    token = os.environ.get("EMQ_CONSOLE_TOKEN", "")
    asyncio.run(serve(Site(None, queues or []), url, listen, token, as_json))


async def serve(site: Site, url: str, listen: str, token: str, as_json: bool) -> None:
    """Serve the pages of ``site`` until Ctrl-C or SIGTERM, with the queues at ``url`` as soon as they are reached."""
    from ..console.server import serving

    host, port = host_and_port(listen, "--listen")
    told, shown = asyncio.Event(), parse_url(url).shown
    for number in (signal.SIGINT, signal.SIGTERM):
        asyncio.get_running_loop().add_signal_handler(number, told.set)
    opening = functools.partial(open_connector, url, 4, check_eviction=True)
    async with serving(site, port, host=host, token=token) as address:
        reaching = asyncio.create_task(
            until_reached(opening, f"the queue server at {shown}", _console_log, None)
        )
        waiting = asyncio.create_task(told.wait())
        # Connect first if that is quick, so that the first page does not report a false outage.
        await asyncio.wait((reaching, waiting), timeout=_CONNECT_FIRST_S, return_when=asyncio.FIRST_COMPLETED)
        if reaching.done():
            site.known.conn = reaching.result()
        tell(as_json, f"the console is at {address} and Ctrl-C ends it", {"url": address}, "serving")
        await asyncio.wait((reaching, waiting), return_when=asyncio.FIRST_COMPLETED)
        if reaching.done():
            async with reaching.result() as site.known.conn:  # a wrong password is no reason to wait
                await waiting
        reaching.cancel()
