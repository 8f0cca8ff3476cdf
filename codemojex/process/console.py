"""The console process, which serves pages about the game and its queues."""

from __future__ import annotations

import asyncio

from codemojex.config.settings import Settings
from codemojex.monitoring.console.pages import GamePages
from codemojex.monitoring.queues import work_by_queue
from codemojex.process.connections import open_database, queue_server
from codemojex.process.server_guard import ServerGuard
from codemojex.process.watchdog import systemd_watchdog
from emq.cli.console import serve
from emq.console.site import Site
from emq.monitoring.work_names import naming_work


async def serve_console(settings: Settings, listen: str, as_json: bool) -> None:
    """Serve the console on ``listen``, which is ``[HOST:]PORT``, until Ctrl-C or SIGTERM.

    Raises:
        SchemaError: the schema belongs to another version. An unavailable database is reported on the pages instead.
    """
    async with queue_server(settings) as (url, server), open_database(settings, allow_outage=True) as store:
        # Bots and workers may share this embedded server, and they rely on its owner to restart it.
        guard_task = asyncio.create_task(ServerGuard(server).run()) if server else None
        queues = work_by_queue(settings)
        site = Site(None, [*queues], name="codemojex")
        site.add(*GamePages(site.known, store, settings).sections())
        token = settings.console_token.get_secret_value() if settings.console_token else ""
        try:
            async with systemd_watchdog():
                with naming_work(queues):
                    await serve(site, url, listen, token, as_json)
        finally:
            if guard_task:
                guard_task.cancel()
