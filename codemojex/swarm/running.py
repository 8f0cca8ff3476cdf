"""Start the system under test, and run the chat or Mini App load test against it."""

from __future__ import annotations

from collections.abc import Callable, Coroutine
from typing import Any

import aiohttp

from codemojex.local.miniapp_client import open_http
from codemojex.swarm.chat_run import ChatRun
from codemojex.swarm.miniapp.open_files import allow_connections
from codemojex.swarm.miniapp.run import AppRun
from codemojex.swarm.options import SwarmOptions
from codemojex.swarm.report import Report
from codemojex.swarm.run import Display
from codemojex.swarm.setup import InProcessSetup, RemoteSetup
from codemojex.swarm.system import System, start

MeanwhileCallback = Callable[[System, Any], Coroutine[Any, Any, None]]
"""A callback that receives the system and the players: `Players`, or `AppPlayers` with ``options.miniapp``."""


async def swarm(
    options: SwarmOptions, display: Display, meanwhile: MeanwhileCallback | None = None
) -> Report:
    """Run a load test and return its report.

    Args:
        display: receives a sample each second.
        meanwhile: runs while players guess, unless the system is external. Guessing continues until it returns.

    Raises:
        CommandError, StoreError, emq.EmqError: the test cannot run; the message says why.
    """
    if options.telegram is not None:
        async with aiohttp.ClientSession(timeout=aiohttp.ClientTimeout(total=30)) as session:
            return await ChatRun(options, RemoteSetup(options.telegram, session), None, display).play()
    if options.miniapp:
        allow_connections(options.count)
        async with start(options) as system, open_http() as http:
            return await AppRun(options, system, http, display).play(meanwhile)
    async with start(options) as system:
        setup = InProcessSetup(system.telegram, admin=options.admin, supergroups=options.supergroups)
        return await ChatRun(options, setup, system, display).play(meanwhile)
