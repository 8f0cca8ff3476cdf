"""`codemojex doctor`: what is wrong with this installation, and what to do about each finding."""

from __future__ import annotations

import stat
from collections.abc import Awaitable, Callable, Sequence
from datetime import UTC, datetime
from pathlib import Path
from urllib.parse import urlsplit

from telegram import Bot, WebhookInfo
from telegram.error import InvalidToken, TelegramError

import emq
from codemojex.cli import echo
from codemojex.cli.findings import Finding, Level
from codemojex.cli.storage_checks import storage_findings
from codemojex.cli.support_checks import check_queue_version, check_support
from codemojex.process import connections
from codemojex.scoring.guess_lanes import GuessLanes
from codemojex.settings import BadSettings, Settings, UnknownName, misspelt_names, unread_names
from codemojex.store import deployment, revision
from codemojex.store.clock import SharedClock, local_day
from codemojex.store.engine import CONNECTIONS
from codemojex.store.errors import StoreError
from codemojex.telegram_http import trouble
from emq.embedded.programs import look_up

_NAMED = 5
_POSTED_TO = {443, 80, 88, 8443}  # the ports of webhooks, says the Bot API


async def examine(settings: Settings) -> list[Finding]:
    """Look at everything; one part that is broken hides no other."""
    findings: list[Finding] = []
    checks: list[Callable[[Settings], Awaitable[list[Finding]]]] = [
        check_support,
        _env_file,
        _database,
        _queue,
        _telegram,
        _calendar,
    ]
    for check in checks:
        findings += await check(settings)
    return findings


def say(findings: Sequence[Finding]) -> bool:
    """Print them for a person; whether nothing failed."""
    signs = {Level.OK: "ok    ", Level.NOTE: "note  ", Level.FAILED: "FAILED"}
    for finding in findings:
        echo(f"{signs[finding.level]} {finding.what}: {finding.seen}")
        if finding.cure:
            echo(f"         {finding.cure}")
    return all(finding.level is not Level.FAILED for finding in findings)


async def _database(settings: Settings) -> list[Finding]:
    try:
        async with connections.open_database(settings) as store:
            missing = await store.read(revision.missing_indexes)
            owner = await store.read(deployment.known_owner)
            since = await store.read(deployment.maintenance_at)
            free = await store.read(deployment.free_connections)
            storage = await store.read(lambda tx: storage_findings(tx, settings, datetime.now(UTC)))
            report = await connections.examine(store, settings, (await SharedClock.of(store))())
    except StoreError as error:
        return [Finding("database", Level.FAILED, str(error))]
    findings = [Finding("database", Level.OK, f"{store.name}, schema {revision.head()}"), *storage]
    if missing:
        findings.append(
            Finding("indexes", Level.FAILED, f"missing: {', '.join(missing)}", revision.INDEX_CURE)
        )
    if since is not None:
        seen = f"updates have waited since {since:%Y-%m-%d %H:%M} UTC"
        findings.append(
            Finding("maintenance", Level.NOTE, seen, "`codemojex maintenance off` when you are done")
        )
    if free is not None:
        findings.append(connections_finding(free))
    bot_id = settings.telegram_token and settings.token().partition(":")[0]
    if owner is not None and bot_id and bot_id != str(owner):
        cure = "set that bot's token, or DATABASE_URL to another database"
        findings.append(
            Finding("owner", Level.FAILED, f"it belongs to the bot {owner}, the token to {bot_id}", cure)
        )
    findings += [
        Finding(
            "audit",
            Level.FAILED,
            f"{bad.name}: {bad.count}",
            "run `codemojex audit` for samples; docs/operations.md says what to do about each",
        )
        for bad in report.violations
    ]
    return findings


def connections_finding(free: int) -> Finding:
    """Whether PostgreSQL has connections left for another process; ``free``: how many."""
    if free >= CONNECTIONS:
        return Finding("connections", Level.OK, f"PostgreSQL has {free} left")
    cure = (
        "raise max_connections, or put PgBouncer in between; docs/operations.md says what each process needs"
    )
    seen = f"PostgreSQL has {free} left, and a process takes up to {CONNECTIONS}"
    return Finding("connections", Level.NOTE, seen, cure)


async def _queue(settings: Settings) -> list[Finding]:
    if settings.redis_url is None and not (settings.home / "queue").exists():
        try:
            program = look_up(None)[0]
        except emq.EmqError as error:
            return [Finding("queue", Level.FAILED, str(error))]
        return [Finding("queue", Level.OK, f"embedded, not started yet: {program.path}")]
    try:
        async with connections.open_queue_server(settings) as (conn, server):
            findings = [await check_queue_version(conn, embedded=server is not None)]
            if findings[0].level is Level.FAILED:
                return findings
            lanes = await GuessLanes.of(conn, settings)
            others = map(conn.queue, (settings.notify_queue, settings.coach_queue))
            findings += [await _one_queue(queue) for queue in (*lanes.queues, *others)]
            findings += await _paused_players(lanes)
            findings += await _eviction(conn)
            return findings
    except (BadSettings, emq.EmqError) as error:
        return [Finding("queue", Level.FAILED, str(error))]


async def _one_queue(queue: emq.Queue) -> Finding:
    counts, paused, what = await queue.counts(), await queue.admin.paused(), f"queue {queue.name}"
    seen = f"{counts.waiting} waiting, {counts.active} in hand, {counts.dead} dead"
    if paused:
        cure = f"`codemojex queue resume {queue.name}` when you are done"
        return Finding(what, Level.NOTE, f"paused; {seen}", cure)
    if counts.dead:
        return Finding(what, Level.NOTE, seen, "read the dead jobs' last_error before deleting them")
    return Finding(what, Level.OK, seen)


async def _paused_players(lanes: GuessLanes) -> list[Finding]:
    """Players whose guesses wait because somebody once wanted it so."""
    paused = await lanes.paused()
    if not paused:
        return []
    waiting = sum([await lanes.waiting(player) for player in paused[:_NAMED]])
    named = ", ".join(map(str, paused[:_NAMED])) + (" and more" if len(paused) > _NAMED else "")
    seen = f"{len(paused)} ({named}), {waiting} of their guesses wait"
    return [Finding("paused players", Level.NOTE, seen, "`codemojex player resume ID` when you are done")]


async def _eviction(conn: emq.Connector) -> list[Finding]:
    """A server that may evict keys under memory pressure drops jobs; the sweep would have to find each."""
    try:
        reply = await conn.command("CONFIG", "GET", "maxmemory-policy")
    except emq.ServerRefused:
        # Managed services hide CONFIG, and an account with few rights has none to it.
        seen = "this account may not ask what a full server does"
        return [Finding("queue memory", Level.NOTE, seen, "see to it that maxmemory-policy is noeviction")]
    words = [w.decode() if isinstance(w, bytes) else str(w) for w in _flat(reply)]
    policy = words[-1] if words else ""
    if policy in {"", "noeviction"}:
        return []
    return [Finding("queue memory", Level.FAILED, f"maxmemory-policy is {policy}", "set it to noeviction")]


def _flat(reply: object) -> list[object]:
    """CONFIG GET answers a list in RESP2 and a map in RESP3."""
    if isinstance(reply, dict):
        return [word for pair in reply.items() for word in pair]
    return list(reply) if isinstance(reply, (list, tuple)) else []


async def _telegram(settings: Settings) -> list[Finding]:
    try:
        settings.token()
    except BadSettings as error:
        return [Finding("telegram", Level.NOTE, "no token: only `codemojex play` works", str(error))]
    bot = connections.make_bot(settings)
    try:
        return await _of_bot(bot, settings)
    except InvalidToken:
        cure = "ask @BotFather for the current one"
        return [Finding("telegram", Level.FAILED, "Telegram rejects the token", cure)]
    except TelegramError as error:
        cure = "check the network and TELEGRAM_API_URL, and try again"
        return [Finding("telegram", Level.FAILED, f"no answer: {trouble(error)}", cure)]
    finally:
        await bot.shutdown()


async def _of_bot(bot: Bot, settings: Settings) -> list[Finding]:
    await bot.initialize()
    return [
        Finding("telegram", Level.OK, f"@{bot.username}"),
        privacy_finding(bot.bot.can_read_all_group_messages),
        inline_finding(bot.bot.supports_inline_queries),
        webhook_finding(settings, await bot.get_webhook_info()),
    ]


def privacy_finding(reads_all: bool | None) -> Finding:
    """What privacy mode means for groups; ``reads_all`` as Telegram tells it of the bot."""
    if reads_all:
        return Finding("privacy mode", Level.OK, "off: the bot sees every message of its groups")
    cure = "to let plain guesses through in groups: @BotFather, /setprivacy, Disable, then add the bot again"
    return Finding("privacy mode", Level.NOTE, "on: in groups only commands and replies reach the bot", cure)


def inline_finding(on: bool | None) -> Finding:
    """Whether people can share by the bot's name in any chat; ``on`` as Telegram tells it of the bot."""
    if on:
        return Finding(
            "inline mode", Level.OK, "on: the bot's name offers results and challenges in any chat"
        )
    cure = "to let people share in any chat: @BotFather, /setinline, and a text like: daily, challenge"
    return Finding("inline mode", Level.NOTE, "off: the bot's name offers nothing in other chats", cure)


def webhook_finding(settings: Settings, told: WebhookInfo) -> Finding:
    """How updates come in, as it is set here and as Telegram has it; ``told`` by getWebhookInfo."""
    waiting = f"{told.pending_update_count} waiting"
    if settings.webhook_url is None:
        if told.url:
            cure = "nothing, if this bot is to poll: it takes the webhook away at its start"
            return Finding("updates", Level.NOTE, f"a webhook is set, WEBHOOK_URL is not; {waiting}", cure)
        return Finding("updates", Level.OK, f"polled; {waiting}")
    if _real(settings) and not settings.webhook_url.startswith("https://"):
        cure = "give WEBHOOK_URL an https address"
        return Finding("updates", Level.FAILED, "Telegram posts to https only", cure)
    port = urlsplit(settings.webhook_url).port or 443
    if _real(settings) and port not in _POSTED_TO:
        cure = "give WEBHOOK_URL one of the ports 443, 80, 88 and 8443"
        return Finding("updates", Level.FAILED, f"Telegram does not post to port {port}", cure)
    if told.url != settings.webhook_url:
        cure = "start the bot, which sets the webhook, or call `codemojex webhook set`"
        return Finding("updates", Level.NOTE, f"Telegram does not post to WEBHOOK_URL yet; {waiting}", cure)
    if told.last_error_message and told.pending_update_count:
        cure = "see that the address is reached from outside, and that posts are passed on to WEBHOOK_LISTEN"
        seen = f"the last post failed: {told.last_error_message}; {waiting}"
        return Finding("updates", Level.FAILED, seen, cure)
    return Finding("updates", Level.OK, f"posted to WEBHOOK_URL; {waiting}")


def _real(settings: Settings) -> bool:
    """Whether this is Telegram's own server; one that somebody runs themselves posts to plain HTTP, too."""
    return settings.telegram_api_url == "https://api.telegram.org"


async def _env_file(_: Settings) -> list[Finding]:
    """Who else can read ``.env``; and names in it that nothing reads: slips of the pen, or another program's."""
    return [
        *_readable_by_others(Path(".env")),
        *_unread(".env", unread_names()),
        *_unread("environment", misspelt_names()),
    ]


def _readable_by_others(file: Path) -> list[Finding]:
    if not file.exists() or not file.stat().st_mode & stat.S_IROTH:
        return []
    return [Finding(".env", Level.NOTE, "other users of this machine can read it", f"chmod 600 {file}")]


def _unread(where: str, found: Sequence[UnknownName]) -> list[Finding]:
    if not found:
        return []
    named = ", ".join(f"{each.name} (for {each.meant}?)" if each.meant else each.name for each in found)
    cure = "correct it, `codemojex settings` lists them; or leave it, if another program reads it"
    return [Finding(where, Level.NOTE, f"not read here: {named}", cure)]


async def _calendar(settings: Settings) -> list[Finding]:
    day = local_day(datetime.now(UTC), settings.daily_tz)
    return [Finding("daily", Level.OK, f"it is {day} in {settings.daily_tz} (DAILY_TZ)")]
