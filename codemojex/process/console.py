"""The console process, which serves pages about the game and its queues."""

from __future__ import annotations

import asyncio

from codemojex.config.settings import Settings
from codemojex.monitoring.console import GamePages
from codemojex.process.connections import open_database, queue_server
from codemojex.process.server_guard import ServerGuard
from codemojex.process.watchdog import systemd_watchdog
from codemojex.scoring.guess_lanes import shard_names
from emq.cli.console import serve
from emq.console.site import Site


async def serve_console(settings: Settings, listen: str, as_json: bool) -> None:
    """Serve the console on ``listen``, which is ``[HOST:]PORT``, until Ctrl-C or SIGTERM.

    Raises:
        SchemaError: the schema belongs to another version. An unavailable database is reported on the pages instead.
    """
    async with queue_server(settings) as (url, server), open_database(settings, allow_outage=True) as store:
        # Bots and workers may share this embedded server, and they rely on its owner to restart it.
        guard_task = asyncio.create_task(ServerGuard(server).run()) if server else None
        queues = shard_names(settings.guess_queue, settings.guess_shards)
        site = Site(None, [*queues, settings.coach_queue, settings.notify_queue], name="codemojex")
        site.add(*GamePages(site.known, store, settings).sections())
        token = settings.console_token.get_secret_value() if settings.console_token else ""
        try:
            async with systemd_watchdog():
                await serve(site, url, listen, token, as_json)
        finally:
            if guard_task:
                guard_task.cancel()
