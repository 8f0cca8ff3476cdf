"""Run `codemojex doctor`: the table of health checks, and the checks of the installation, which only commands need."""

from __future__ import annotations

import contextlib
import os
import shlex
import stat
from collections.abc import AsyncIterator, Callable, Sequence
from datetime import UTC, datetime
from pathlib import Path
from urllib.parse import urlsplit

from telegram import Bot, WebhookInfo
from telegram.error import InvalidToken, TelegramError

import emq
from codemojex.cli.doctor.daily import ending_findings
from codemojex.cli.doctor.distance import distance_finding, measure_round_trip_ms
from codemojex.cli.doctor.findings import Finding, Level, blame_full_disk
from codemojex.cli.doctor.miniapp import check_miniapp, main_app_findings
from codemojex.cli.doctor.roles import process_notes
from codemojex.cli.doctor.storage import LOST_DATA, check_data, check_right_database
from codemojex.cli.doctor.support import check_queue_version, check_support
from codemojex.cli.doctor.system import system_finding
from codemojex.config.advice import OTHER_BOT_ADVICE, api_url_mistake
from codemojex.config.settings import (
    BadSettings,
    Settings,
    UnknownName,
    misspelt_names,
    settings_file,
    unknown_names,
)
from codemojex.game.calendar import local_day
from codemojex.monitoring.alerts.chat import check_chat
from codemojex.monitoring.checks.checker import Checker
from codemojex.monitoring.checks.public import PublicChecks
from codemojex.monitoring.checks.sources import Needs
from codemojex.monitoring.checks.table import CHECKS, DOCTOR, PREFLIGHT, Consumer
from codemojex.monitoring.checks.target import Target
from codemojex.monitoring.findings import OFF
from codemojex.monitoring.roles import RoleStatus
from codemojex.net.bot_api import describe_error
from codemojex.process import connections
from codemojex.process.queue_owners import ForeignQueue, QueueOwners
from codemojex.scoring.guess_lanes import GuessLanes
from codemojex.store import deployment, revision
from codemojex.store.engine import DEFAULT_POOL_SIZE
from codemojex.store.errors import StoreError
from codemojex.store.integrity import read_every_table
from emq.embedded.programs import find_programs

RoleAnnotator = Callable[[list[Finding], Sequence[RoleStatus]], list[Finding]]

_TIMEOUT_S = 60.0
_MAX_LISTED_PLAYERS = 5
_WEBHOOK_PORTS = {443, 80, 88, 8443}  # the webhook ports that the Bot API supports


async def run_checks(settings: Settings, consumer: Consumer = PREFLIGHT) -> list[Finding]:
    """Return all findings; by default, those that do not need the game to be running."""
    return blame_full_disk([system_finding(), *[finding async for finding in examine(settings, consumer)]])


async def examine(
    settings: Settings,
    consumer: Consumer = PREFLIGHT,
    annotate_roles: RoleAnnotator = lambda findings, _: findings,
    *,
    full: bool = False,
) -> AsyncIterator[Finding]:
    """Yield each finding as soon as it is known, starting with those that explain an outage.

    A failure does not stop the other checks.

    Args:
        annotate_roles: receives the findings from the database and the roles, and returns the findings to report.
        full: read the whole database, instead of reporting the latest daily check. No other work grows with the data.
    """
    checker = Checker(consumer, target := Target(settings), _TIMEOUT_S)

    async def run(needs: Needs, details: Sequence[Finding] = (), *, is_open: bool = True) -> list[Finding]:
        return _combine(details, await checker.run(needs) if is_open else [], full=full)

    async def steps(stack: contextlib.AsyncExitStack) -> AsyncIterator[list[Finding]]:
        yield await check_support(settings) + await _check_env_file(settings)
        yield await run(Needs.FILES)
        details = await _open_database(stack, target, has_processes=consumer is not PREFLIGHT)
        yield annotate_roles(await run(Needs.DATABASE, details, is_open=bool(target.store)), target.roles)
        async with contextlib.AsyncExitStack() as queue_stack:  # an embedded server runs only this long
            details = await _open_queue(queue_stack, target)
            findings = await run(Needs.QUEUE, details, is_open=bool(target.queue))
            findings += await run(Needs.DATABASE | Needs.QUEUE, is_open=bool(target.store))
        yield findings
        yield await _check_telegram(settings)
        yield await check_miniapp(
            settings, is_preflight=consumer is not DOCTOR, bot_is_running=await target.has_bot()
        )
        own_settings = await connections.with_own_folder(settings, webhook=True, create=False)
        target.public = PublicChecks(own_settings, target.store)
        yield await run(Needs.NETWORK)
        yield await check_data(settings, target.store, full=full) if target.store else []
        yield await _check_daily_date(settings)

    async with contextlib.AsyncExitStack() as stack, contextlib.aclosing(checker):
        async for findings in steps(stack):
            for finding in findings:
                yield finding


def _combine(details: Sequence[Finding], checks: list[Finding], *, full: bool) -> list[Finding]:
    """Merge the table's findings into a server's details, and leave out those that would tell the reader nothing."""
    failures = {each.what: each for each in checks if each.level is Level.FAILED}
    findings = [failures.get(each.what, each) if each.level is Level.OK else each for each in details]
    for each in checks:
        is_silent = each.level is Level.OK and (CHECKS[each.what].is_quiet or each.seen == OFF)
        is_repeated = each.what in ("database", "queue", *(("integrity", "audit") if full else ()))
        if (each.what, each.seen) == ("backups", OFF):
            findings.append(Finding("backups", Level.NOTE, OFF, "remove BACKUP_DIR=off for daily backups"))
        elif not (is_silent or is_repeated):
            findings.append(each)
    return findings


async def _open_database(
    stack: contextlib.AsyncExitStack, target: Target, *, has_processes: bool
) -> list[Finding]:
    """Open the database for the checks, and report its details or the reason why it cannot be opened."""
    settings = target.settings
    doubts = await check_right_database(settings)
    try:
        store = await stack.enter_async_context(connections.open_database(settings))
        await store.read(read_every_table)
        schema = await revision.current(store)
        owner = await store.read(deployment.known_owner)
        maintenance_at = await store.read(deployment.maintenance_at)
        free_connections = await store.read(deployment.free_connections)
        round_trip_ms = await store.read(measure_round_trip_ms)
        notes = await store.read(ending_findings) + (await store.read(process_notes) if has_processes else [])
    except StoreError as error:
        reason = next((each.seen for each in doubts if each.what == LOST_DATA), str(error))
        return [
            Finding("database", Level.FAILED, reason),
            *(each for each in doubts if each.what != LOST_DATA),
        ]
    target.store = store
    findings = [Finding("database", Level.OK, f"{store.name}, schema {schema}"), *doubts, *notes]
    if maintenance_at is not None:
        detail = f"on since {maintenance_at:%Y-%m-%d %H:%M} UTC; incoming messages are held"
        findings.append(
            Finding("maintenance", Level.NOTE, detail, "run `codemojex maintenance off` when you are done")
        )
    if round_trip_ms is not None:
        findings.append(distance_finding(round_trip_ms))
    if free_connections is not None:
        findings.append(connections_finding(free_connections))
    if owner is not None and settings.bot_id not in (None, owner):
        findings.append(
            Finding(
                "owner",
                Level.FAILED,
                f"the database belongs to bot {owner}, but the token to bot {settings.bot_id}",
                OTHER_BOT_ADVICE,
            )
        )
    return findings


def connections_finding(free_connections: int) -> Finding:
    """Check that PostgreSQL has enough free connections for another process."""
    if free_connections >= DEFAULT_POOL_SIZE:
        return Finding("connections", Level.OK, f"PostgreSQL has {free_connections} free connections")
    fix = (
        "raise max_connections or the CONNECTION LIMIT of the role or database, or connect through PgBouncer"
    )
    detail = (
        f"PostgreSQL has {free_connections} free connections, and a process uses up to {DEFAULT_POOL_SIZE}"
    )
    return Finding("connections", Level.NOTE, detail, fix)


async def _open_queue(stack: contextlib.AsyncExitStack, target: Target) -> list[Finding]:
    """Like `_open_database`, for the queue server."""
    settings = await connections.with_own_folder(target.settings, create=False)
    if settings.redis_url is None and not (settings.home / "queue").exists():
        try:
            program = find_programs(None)[0]
        except emq.EmqError as error:
            return [Finding("queue", Level.FAILED, str(error))]
        return [Finding("queue", Level.OK, f"embedded, not started yet: {program.path}")]
    try:
        conn, server = await stack.enter_async_context(connections.open_queue_server(settings))
        findings = [await check_queue_version(conn, embedded=server is not None)]
        if findings[0].level is Level.FAILED:
            return findings
        await connections.check_queue_commands(conn, settings)
        try:
            await QueueOwners(conn, settings).check(await connections.load_claimant(settings))
        except ForeignQueue as error:
            return [*findings, Finding("queue owner", Level.FAILED, error.cause, error.fix)]
        lanes = await GuessLanes.of(conn, settings)
        others = map(conn.queue, (settings.notify_queue, settings.coach_queue))
        findings += [await _queue_finding(queue) for queue in (*lanes.queues, *others)]
        findings += await _check_paused_players(lanes) + await _check_eviction_policy(conn)
    except (BadSettings, emq.EmqError) as error:
        return [Finding("queue", Level.FAILED, str(error))]
    target.queue, target.lanes = conn, lanes
    return findings


async def _queue_finding(queue: emq.Queue) -> Finding:
    counts, is_paused, check_name = await queue.counts(), await queue.admin.paused(), f"queue {queue.name}"
    detail = f"{counts.waiting} waiting, {counts.active} active, {counts.dead} dead"
    if is_paused:
        fix = f"run `codemojex queue resume {queue.name}` when you are done"
        return Finding(check_name, Level.NOTE, f"paused; {detail}", fix)
    if counts.dead:
        return Finding(
            check_name, Level.NOTE, detail, f"see the errors with `codemojex queue dead {queue.name}`"
        )
    return Finding(check_name, Level.OK, detail)


async def _check_paused_players(lanes: GuessLanes) -> list[Finding]:
    """Report the players that an operator has paused."""
    paused_players = await lanes.paused()
    if not paused_players:
        return []
    waiting_count = sum([await lanes.waiting(player) for player in paused_players[:_MAX_LISTED_PLAYERS]])
    player_list = ", ".join(map(str, paused_players[:_MAX_LISTED_PLAYERS])) + (
        " and more" if len(paused_players) > _MAX_LISTED_PLAYERS else ""
    )
    detail = f"{len(paused_players)} ({player_list}); waiting guesses: {waiting_count}"
    return [
        Finding("paused players", Level.NOTE, detail, "run `codemojex player resume ID` when you are done")
    ]


async def _check_eviction_policy(conn: emq.Connector) -> list[Finding]:
    """Check the eviction policy: a server that evicts keys loses jobs."""
    try:
        reply = await conn.command("CONFIG", "GET", "maxmemory-policy")
    except emq.ServerRefused:
        # Managed services hide CONFIG, and restricted accounts may not run it.
        detail = "this account may not read the eviction policy"
        return [Finding("queue memory", Level.NOTE, detail, "make sure that maxmemory-policy is noeviction")]
    words = [word.decode() if isinstance(word, bytes) else str(word) for word in _flatten(reply)]
    policy = words[-1] if words else ""
    if policy in {"", "noeviction"}:
        return []
    return [Finding("queue memory", Level.FAILED, f"maxmemory-policy is {policy}", "set it to noeviction")]


def _flatten(reply: object) -> list[object]:
    """Return a CONFIG GET reply as a flat list. The reply is a list in RESP2 and a map in RESP3."""
    if isinstance(reply, dict):
        return [word for pair in reply.items() for word in pair]
    return list(reply) if isinstance(reply, (list, tuple)) else []


async def _check_telegram(settings: Settings) -> list[Finding]:
    try:
        settings.token()
    except BadSettings as error:
        return [Finding("telegram", Level.NOTE, "no token: only `codemojex play` works", str(error))]
    try:
        bot = connections.make_bot(settings)
    except BadSettings as error:
        return [Finding("telegram", Level.FAILED, "the proxy setting is invalid", str(error))]
    try:
        return await _bot_findings(bot, settings)
    except InvalidToken:
        fix = api_url_mistake(settings.telegram_api_url) or "ask @BotFather for the current token"
        return [Finding("telegram", Level.FAILED, "Telegram rejects the token", fix)]
    except TelegramError as error:
        fix = "check the network, TELEGRAM_PROXY and TELEGRAM_API_URL, and try again"
        return [Finding("telegram", Level.FAILED, f"no response: {describe_error(error)}", fix)]
    finally:
        await bot.shutdown()


async def _bot_findings(bot: Bot, settings: Settings) -> list[Finding]:
    await bot.initialize()
    route = f" through the proxy {proxy}" if (proxy := settings.proxy()) else ""
    return [
        Finding("telegram", Level.OK, f"@{bot.username}{route}"),
        privacy_finding(bot.bot.can_read_all_group_messages),
        inline_finding(bot.bot.supports_inline_queries),
        webhook_finding(settings, await bot.get_webhook_info()),
        *main_app_findings(settings, bot.bot.has_main_web_app),
        await check_chat(bot, settings.operator_chat_id),
    ]


def privacy_finding(reads_all_messages: bool | None) -> Finding:
    """Explain the bot's privacy mode, given getMe's ``can_read_all_group_messages``."""
    if reads_all_messages:
        return Finding("privacy mode", Level.OK, "off: the bot sees every message in its groups")
    fix = "to accept plain guesses in groups, send /setprivacy to @BotFather, choose Disable, and re-add the bot"
    return Finding("privacy mode", Level.NOTE, "on: in groups only commands and replies reach the bot", fix)


def inline_finding(is_enabled: bool | None) -> Finding:
    """Explain the bot's inline mode, given getMe's ``supports_inline_queries``."""
    if is_enabled:
        return Finding("inline mode", Level.OK, "on: players can share results and challenges in any chat")
    fix = "to enable it, send /setinline to @BotFather and enter a placeholder such as: daily, challenge"
    return Finding("inline mode", Level.NOTE, "off: players cannot share by typing the bot's name", fix)


def webhook_finding(settings: Settings, info: WebhookInfo) -> Finding:
    """Compare the webhook settings with the result of getWebhookInfo."""
    backlog_text = f"{info.pending_update_count} waiting"
    if settings.webhook_url is None:
        if info.url:
            fix = "no action is needed for polling: the bot deletes the webhook when it starts"
            return Finding(
                "updates", Level.NOTE, f"a webhook is set, WEBHOOK_URL is not; {backlog_text}", fix
            )
        return Finding("updates", Level.OK, f"long polling; {backlog_text}")
    if settings.uses_real_telegram and not settings.webhook_url.startswith("https://"):
        fix = "use an https:// address in WEBHOOK_URL"
        return Finding("updates", Level.FAILED, "Telegram requires HTTPS for webhooks", fix)
    port = urlsplit(settings.webhook_url).port or 443
    if settings.uses_real_telegram and port not in _WEBHOOK_PORTS:
        fix = "use port 443, 80, 88 or 8443 in WEBHOOK_URL"
        return Finding("updates", Level.FAILED, f"Telegram does not post to port {port}", fix)
    if info.url != settings.webhook_url:
        fix = "start the bot, which sets the webhook, or run `codemojex webhook set`"
        return Finding(
            "updates", Level.NOTE, f"Telegram does not post to WEBHOOK_URL yet; {backlog_text}", fix
        )
    if info.last_error_message and info.pending_update_count:
        fix = "check that WEBHOOK_URL is publicly reachable and forwards to WEBHOOK_LISTEN"
        detail = f"the last post failed: {info.last_error_message}; {backlog_text}"
        return Finding("updates", Level.FAILED, detail, fix)
    return Finding("updates", Level.OK, f"webhook at WEBHOOK_URL; {backlog_text}")


async def _check_env_file(settings: Settings) -> list[Finding]:
    """Check that there are settings and that their file is private, and report unknown names."""
    return [
        *_missing_file_findings(settings),
        *_file_permission_findings(settings_file()),
        *_unknown_setting_findings(".env", unknown_names()),
        *_unknown_setting_findings("environment", misspelt_names()),
    ]


def _missing_file_findings(settings: Settings) -> list[Finding]:
    if settings_file() is not None or settings.bot_id is not None:
        return []
    detail = "there is no settings file in this folder, so these checks use the defaults"
    return [Finding("settings", Level.NOTE, detail, "change to the bot's folder, or run `codemojex init`")]


def _file_permission_findings(file: Path | None) -> list[Finding]:
    if file is None or not file.exists() or not file.stat().st_mode & stat.S_IROTH:
        return []
    return [
        Finding(
            ".env",
            Level.NOTE,
            "other users of this machine can read it",
            f"chmod 600 {shlex.quote(os.path.relpath(file))}",
        )
    ]


def _unknown_setting_findings(location: str, unknown_settings: Sequence[UnknownName]) -> list[Finding]:
    if not unknown_settings:
        return []
    name_list = ", ".join(
        f"{setting.name} (for {setting.suggestion}?)" if setting.suggestion else setting.name
        for setting in unknown_settings
    )
    fix = "check the spelling against `codemojex settings`, unless another program uses the name"
    return [Finding(location, Level.NOTE, f"unknown settings: {name_list}", fix)]


async def _check_daily_date(settings: Settings) -> list[Finding]:
    day = local_day(datetime.now(UTC), settings.daily_tz)
    return [Finding("daily", Level.OK, f"today is {day} in {settings.daily_tz} (DAILY_TZ)")]
