"""Run a process until a signal arrives, shut it down within its time limit, and return its exit code."""

from __future__ import annotations

import asyncio
import contextlib
import os
import signal
import sys
import threading
from collections.abc import Callable
from dataclasses import asdict, dataclass
from functools import partial

import structlog

from codemojex.concurrency.part import Part
from codemojex.concurrency.runtime import reduced_gc
from codemojex.config.settings import BadSettings, Settings
from codemojex.monitoring.alerts.alerter import Alerter
from codemojex.process.alerts import make_alerter, prepare_to_send, run_with_alerts
from codemojex.process.connections import Connections, open_connections
from codemojex.process.new_database import prepare_default_database
from codemojex.process.queue_guard import open_guarded_connections
from codemojex.process.right_database import require_database
from codemojex.process.supervisor import Supervisor
from codemojex.process.watchdog import systemd_watchdog
from codemojex.process.wiring import App, Overrides
from codemojex.store import revision
from codemojex.store.clock import SharedClock
from codemojex.store.heartbeats import Role
from emq.support.signals import hangup_would_kill, wait_for_echo

log = structlog.get_logger(__name__)

# The time from the signal to a forced exit. The documented limit is ten seconds, and exiting takes time too.
_FORCED_EXIT_TIMEOUT_S = 9.0

_SWITCH_INTERVAL_S = 0.0005


@dataclass(frozen=True, slots=True)
class Roles:
    """Which parts of the system this process runs.

    Attributes:
        bot: receives updates.
        worker: scores guesses.
        notifier: sends messages.
    """

    bot: bool = False
    worker: bool = False
    notifier: bool = False

    @property
    def main(self) -> Role:
        """The role under which the process's failure is reported."""
        return Role.BOT if self.bot else Role.WORKER if self.worker else Role.NOTIFIER


ALL_ROLES = Roles(bot=True, worker=True, notifier=True)


async def run(
    settings: Settings,
    roles: Roles,
    *,
    overrides: Overrides | None = None,
    upgrade: bool = False,
    create: bool = False,
    started: Callable[[App, Supervisor], None] | None = None,
) -> None:
    """Run the parts of ``roles`` until SIGTERM, SIGINT or SIGHUP.

    Args:
        overrides: used by local play and tests.
        upgrade: bring the database's schema up to date first.
        create: do so only if the database has no tables.
        started: called once all connections are open, with the app and the supervisor that can stop it.

    Raises:
        BadSettings, StoreDown, SchemaError, InvalidToken: the process cannot run.
    """
    stopping = asyncio.Event()
    _stop_on_signals(stopping)
    overrides = overrides or Overrides()
    alerter = None if overrides.simulated else make_alerter(settings)
    run_once = partial(
        _run_once,
        settings,
        roles,
        overrides,
        alerter,
        stopping,
        upgrade=upgrade,
        create=create,
        started=started,
    )
    if alerter is None:
        await run_once()
    else:
        await run_with_alerts(run_once, alerter, settings, roles.main, stopping)


async def _run_once(
    settings: Settings,
    roles: Roles,
    overrides: Overrides,
    alerter: Alerter | None,
    stopping: asyncio.Event,
    *,
    upgrade: bool,
    create: bool,
    started: Callable[[App, Supervisor], None] | None,
) -> None:
    fatal_errors: tuple[type[Exception], ...] = (BadSettings,)
    if roles.bot or roles.notifier:
        settings.token()
        from codemojex.process.bot import FATAL_ERRORS

        fatal_errors += FATAL_ERRORS
    if alerter is not None:
        await prepare_to_send(settings)
    # SQLite's driver runs in threads, which must not wait the default 5 ms for a busy event loop to release the GIL.
    sys.setswitchinterval(_SWITCH_INTERVAL_S)
    if not overrides.simulated:
        prepare_default_database(settings)
    if settings.database_url is None or settings.redis_url is None:
        settings.make_home()
    async with contextlib.AsyncExitStack() as stack:
        listener = None
        if settings.ops_address is not None:
            from codemojex.monitoring.listener import (
                serve_ops_endpoints,  # loads the HTTP server and metrics libraries
            )

            listener = await stack.enter_async_context(
                serve_ops_endpoints(settings, settings.ops_address, stopping)
            )
        if not overrides.simulated:
            await require_database(settings)
        if upgrade or (create and await asyncio.to_thread(revision.is_new, settings.store_url)):
            log.info(
                "schema checked",
                event_key="startup.schema_checked",
                found=await asyncio.to_thread(revision.upgrade, settings.store_url, settings.daily_tz),
            )
        open_task = asyncio.create_task(_open_guarded_parts(stack, settings, roles, overrides))
        if not await _wait_unless_stopped(open_task, stopping):
            return
        app, parts = open_task.result()
        # Local play serves no real players: its heartbeats would hide a role that is down, or make a role look down
        # after it exits.
        if app.overrides.monitored or not app.overrides.simulated:
            parts.append(app.heartbeat_part())
        if not overrides.simulated:
            # The monitor stops first, so that it does not report the shutdown as a problem.
            parts.insert(0, app.monitor_part(alerter))
        supervisor = Supervisor(parts, fatal=fatal_errors, stopping=stopping)
        app.watched.restarts = supervisor.restarts
        if listener is not None:
            await stack.enter_async_context(listener.watch(app.watched))
        if started is not None:
            started(app, supervisor)
        log.info("running", event_key="process.running", **asdict(roles), queue=settings.guess_queue)
        with reduced_gc():
            async with systemd_watchdog():
                await supervisor.run()
        log.info("stopped", event_key="process.stopped")


async def _open_guarded_parts(
    stack: contextlib.AsyncExitStack, settings: Settings, roles: Roles, overrides: Overrides
) -> tuple[App, list[Part]]:
    """Like `open_parts`, but use the bot's own data folder, and check that no other deployment uses its queues."""
    guard = await open_guarded_connections(stack, settings, webhook=roles.bot, simulated=overrides.simulated)
    app, parts = await _make_parts(stack, guard.settings, roles, overrides, guard.connections)
    await guard.claim()
    return app, [*parts, guard]


async def open_parts(
    stack: contextlib.AsyncExitStack, settings: Settings, roles: Roles, overrides: Overrides
) -> tuple[App, list[Part]]:
    """Open the connections and build the parts. ``stack`` closes the connections."""
    connections = await stack.enter_async_context(open_connections(settings))
    return await _make_parts(stack, settings, roles, overrides, connections)


async def _make_parts(
    stack: contextlib.AsyncExitStack,
    settings: Settings,
    roles: Roles,
    overrides: Overrides,
    connections: Connections,
) -> tuple[App, list[Part]]:
    clock = overrides.clock or await SharedClock.resume(connections.store)
    app = App(settings, connections, overrides, clock)
    bot: list[Part] = []
    outbound: list[Part] = []
    if roles.bot or roles.notifier:
        from codemojex.process.bot import open_telegram_parts

        bot, outbound = await open_telegram_parts(
            stack, settings, app, bot=roles.bot, notifier=roles.notifier
        )
    # The parts stop in this order, so that the last scores are still delivered.
    worker = app.worker_parts() if roles.worker else []
    return app, [*bot, *worker, *outbound, *app.shared_parts()]


async def _wait_unless_stopped(
    open_task: asyncio.Task[tuple[App, list[Part]]], stopping: asyncio.Event
) -> bool:
    """Wait for ``open_task``. If ``stopping`` is set first, cancel it and return False."""
    stop_task = asyncio.create_task(stopping.wait())
    try:
        await asyncio.wait({open_task, stop_task}, return_when=asyncio.FIRST_COMPLETED)
        return open_task.done()
    finally:
        stop_task.cancel()
        if not open_task.done():
            open_task.cancel()
        await asyncio.gather(stop_task, open_task, return_exceptions=True)


def _stop_on_signals(stopping: asyncio.Event) -> None:
    loop = asyncio.get_running_loop()
    once = (signal.SIGTERM, signal.SIGINT)

    def handle(name: signal.Signals) -> None:
        # A second signal ends the process immediately, unless it is SIGHUP, which a closing terminal can send twice.
        if name in once:
            wait_for_echo()
            loop.remove_signal_handler(name)
        _start_exit_timer()
        stopping.set()

    for name in (*once, signal.SIGHUP) if hangup_would_kill() else once:
        with contextlib.suppress(NotImplementedError, RuntimeError):
            loop.add_signal_handler(name, handle, name)


def _start_exit_timer() -> None:
    """Start a timer that exits the process at the shutdown deadline, even if a driver's thread never returns.

    This is equivalent to a kill, which every part tolerates without losing data.
    """

    def force_exit() -> None:
        log.warning(
            "a connection did not close in time; exiting anyway, no data is lost",
            event_key="process.close_timed_out",
        )
        os._exit(0)

    timer = threading.Timer(_FORCED_EXIT_TIMEOUT_S, force_exit)
    timer.daemon = True
    timer.start()
