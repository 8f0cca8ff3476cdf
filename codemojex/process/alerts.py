"""Connect the alerter to Telegram, and alert the operator when a process cannot run."""

from __future__ import annotations

import asyncio
import contextlib
from collections.abc import Awaitable, Callable
from functools import partial
from typing import TypeVar

import structlog

import emq
from codemojex.concurrency.retry import sleep_unless_stopped
from codemojex.config.errors import CommandError
from codemojex.config.proxy import STANDARD_PROXY_VARIABLES
from codemojex.config.settings import BadSettings, Settings
from codemojex.monitoring.alerts.alerter import Alerter
from codemojex.monitoring.alerts.copies import Copy, DatabaseCopy, FileCopy, QueueCopy
from codemojex.monitoring.checks.files import disk_findings
from codemojex.monitoring.findings import Finding, Level
from codemojex.monitoring.monitor import INTERVAL_S
from codemojex.monitoring.roles import RoleState, read_roles
from codemojex.process.connections import make_bot, open_database, open_queue
from codemojex.store.errors import StoreError
from codemojex.store.heartbeats import Role
from codemojex.telemetry.logs import start_logs
from codemojex.telemetry.redaction import collect_secrets

log = structlog.get_logger(__name__)

T = TypeVar("T")

_SENDING_SETTINGS = ("telegram_token", "operator_chat_id", "telegram_api_url", "telegram_proxy")
_LEDGER_SETTINGS = ("codemojex_home", "database_url", "redis_url")
_EXPECTED_ERRORS = (StoreError, emq.EmqError, CommandError, OSError, ImportError)
_CONNECT_TIMEOUT_S = 5.0
_SEND_TIMEOUT_S = 20.0  # shorter than the ledger's first retry delay, after which another process may send


def make_alerter(settings: Settings) -> Alerter | None:
    """Return this process's alerter, or None without OPERATOR_CHAT_ID or a token."""
    if settings.operator_chat_id is None or settings.bot_id is None:
        return None
    # An alert about a missing disk must not create its folders, or the next start would begin a new game there.
    file = FileCopy(settings.home / f"alerts-{settings.bot_id}.json", not settings.is_home_disk_missing)
    return Alerter(partial(_send, settings, settings.operator_chat_id), file, collect_secrets(settings))


async def prepare_to_send(settings: Settings) -> None:
    """Load all that `_send` needs, because the installation may have been deleted by the time of an alert."""
    import codemojex.monitoring.alerts.chat  # noqa: F401

    with contextlib.suppress(BadSettings):
        async with make_bot(
            settings
        ).request:  # loads the certificates and any proxy's library, without connecting
            pass


async def _send(settings: Settings, chat_id: int, text: str) -> bool:
    """Send an alert on a connection of its own, so that it never waits behind the players' messages."""
    from telegram.error import TelegramError  # slow to load, and a worker without alerts never needs it

    from codemojex.monitoring.alerts.chat import send_text
    from codemojex.net.bot_api import describe_error

    try:
        bot = make_bot(settings)
        async with bot.request, asyncio.timeout(_SEND_TIMEOUT_S):
            await send_text(bot, chat_id, text)
    except (TelegramError, TimeoutError, BadSettings) as error:
        log.warning(
            "cannot send an alert; retrying", event_key="alert.send_failed", error=describe_error(error)
        )
        return False
    return True


async def load_with_alerts(load: Callable[[], Settings], role: Role) -> Settings:
    """Call ``load``, and alert about invalid settings if those that an alert needs are valid."""

    async def load_again() -> Settings:
        return load()

    settings = _read_valid_settings()
    if settings is None or (alerter := make_alerter(settings)) is None:
        return load()
    start_logs(settings)
    return await run_with_alerts(load_again, alerter, settings, role, asyncio.Event())


def _read_valid_settings() -> Settings | None:
    """Return the settings that an alert needs, and as many as possible of those that locate the ledger."""
    for count in range(len(_LEDGER_SETTINGS), -1, -1):
        kept = (*_SENDING_SETTINGS, *_LEDGER_SETTINGS[:count])
        defaults = {name: field.default for name, field in Settings.model_fields.items() if name not in kept}
        with contextlib.suppress(BadSettings):
            return Settings(_only=(*kept, *STANDARD_PROXY_VARIABLES), **defaults)
    return None


async def run_with_alerts(
    run: Callable[[], Awaitable[T]],
    alerter: Alerter,
    settings: Settings,
    role: Role,
    stopping: asyncio.Event,
) -> T:
    """Call ``run``. If it raises an error, send an alert and raise the error again.

    If the alert cannot be recorded anywhere, call ``run`` again instead, because each restart would repeat the alert.

    Args:
        role: the role to report as failed if neither server is the cause.
    """
    while True:
        try:
            return await run()
        except Exception as error:
            from telegram.error import InvalidToken

            if isinstance(error, InvalidToken):
                raise  # no alert can be sent
            await _report(error, alerter, settings, role)
            if alerter.is_saved:
                raise
            log.warning(
                "cannot start, and cannot record the alert; retrying",
                event_key="startup.alert_unsaved",
                error=_describe_cause(error),
            )
            await sleep_unless_stopped(stopping, INTERVAL_S)
            if stopping.is_set():
                raise


async def _report(error: Exception, alerter: Alerter, settings: Settings, role: Role) -> None:
    finding = _describe(error, role)
    copies: list[Copy] = []
    async with contextlib.AsyncExitStack() as stack:
        with contextlib.suppress(*_EXPECTED_ERRORS):
            if finding.what != "database":
                async with asyncio.timeout(_CONNECT_TIMEOUT_S):
                    store = await stack.enter_async_context(open_database(settings))
                    states = {status.role: status.state for status in await store.read(read_roles)}
                if finding.what == role and states[role] is RoleState.RUNNING:
                    return  # another process has the role, so this one was probably started by mistake
                copies.append(DatabaseCopy(store))
        with contextlib.suppress(*_EXPECTED_ERRORS):
            if finding.what != "queue" and settings.redis_url is not None:
                async with asyncio.timeout(_CONNECT_TIMEOUT_S):
                    queue = await stack.enter_async_context(open_queue(settings.redis_url))
                copies.append(QueueCopy(queue, settings.bot_id))
        full_disks = [each for each in disk_findings(settings) if each.level is Level.FAILED]
        await alerter.update([*full_disks, finding], copies, urgent=True)


def _describe(error: Exception, role: Role) -> Finding:
    is_queue_error = isinstance(error, emq.EmqError) or isinstance(error.__cause__, emq.EmqError)
    name = "database" if isinstance(error, StoreError) else "queue" if is_queue_error else role
    fix = "correct that. A service then starts by itself; otherwise start the process again"
    return Finding(name, Level.FAILED, f"the {role} cannot run: {_describe_cause(error)}", fix)


def _describe_cause(error: Exception) -> str:
    # The text of an unexpected error may quote a player.
    return (
        str(error)
        if isinstance(error, _EXPECTED_ERRORS)
        else f"{type(error).__name__}; the log has the traceback"
    )
