"""Build the components that serve the Mini App. This module is imported only if MINIAPP_URL is set."""

from __future__ import annotations

import contextlib
from functools import partial

from telegram import Bot

from codemojex.concurrency.part import Part
from codemojex.miniapp.auth import Authenticator
from codemojex.miniapp.call import Services
from codemojex.miniapp.groups import ActorResolver
from codemojex.miniapp.push.hub import Hub
from codemojex.miniapp.push.limits import stream_capacity
from codemojex.miniapp.server import MiniAppServer
from codemojex.miniapp.site import Site
from codemojex.miniapp.stats import MiniAppStats
from codemojex.net.open_files import file_shares
from codemojex.play.actions.runner import Runner
from codemojex.process.wiring import App
from codemojex.store.clock import confirm_time
from codemojex.texts.deep_links import bot_link


async def open_miniapp(stack: contextlib.AsyncExitStack, app: App, runner: Runner, bot: Bot) -> list[Part]:
    """Start listening, and return the Mini App's parts in the order in which they stop.

    Raises:
        BadSettings: MINIAPP_LISTEN is unavailable.
    """
    settings = app.settings
    if settings.miniapp_url is None or settings.miniapp_address is None:
        return []
    stats = MiniAppStats()
    connections = file_shares().miniapp
    hub = Hub(runner, stats, stream_capacity(connections))
    app.store.listeners.append(hub.wake)
    app.changes.subscribe(hub.wake, hub.wake_all)
    services = Services(runner, bot, ActorResolver(runner, bot), hub, stats)
    site = Site(settings.miniapp_url, app.overrides.miniapp_host, bot_link(bot))
    authenticator = Authenticator(settings.token(), app.clock, partial(confirm_time, app.clock))
    server = MiniAppServer(services, authenticator, site, connections)
    for part in (runner, hub, services.groups, server):  # closed in reverse order
        stack.push_async_callback(part.close)
    await server.listen(*settings.miniapp_address)
    app.watched.miniapp = server
    return [hub, server]
