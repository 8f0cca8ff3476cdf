"""Build the components of a process that receives Telegram updates or sends messages.

Other processes do not import this module, because python-telegram-bot is slow to load.
"""

from __future__ import annotations

import asyncio
import contextlib
from collections.abc import AsyncIterator, Callable, Iterable
from dataclasses import replace
from functools import partial

import structlog
from telegram import Bot
from telegram.error import InvalidToken, TelegramError

from codemojex.bot.failover import Handover
from codemojex.bot.intake import Intake
from codemojex.bot.polling import Poller, UpdateSource
from codemojex.bot.profile import ProfileMonitor, publish_profile
from codemojex.bot.webhook import Webhook, WebhookAddress
from codemojex.coach.requests import CoachRequests
from codemojex.concurrency.part import Part
from codemojex.concurrency.retry import Retry, should_log
from codemojex.config.advice import OTHER_BOT_ADVICE
from codemojex.config.settings import BadSettings, Settings
from codemojex.game.deadlines import POLLING_CATCH_UP_S, WEBHOOK_CATCH_UP_S
from codemojex.monitoring.parts import BotParts, OutboundParts
from codemojex.net.bot_api import describe_error, retry_delay_s
from codemojex.outbound.app_links import AppLinks
from codemojex.outbound.callback_answers import CallbackAnswers
from codemojex.outbound.limits.rate_limits import SendRate
from codemojex.outbound.limits.shared_rate_limits import SharedBudgets
from codemojex.outbound.notifier import Notifier
from codemojex.outbound.options import NotifierOptions
from codemojex.outbound.wakeups import NoticeIntake
from codemojex.play.actions.runner import Runner
from codemojex.play.context import AfterCommit, Rules
from codemojex.play.people.decisions import Deletion
from codemojex.play.people.players import Player
from codemojex.process.connections import make_bot
from codemojex.process.inspector import inspect_in_child
from codemojex.process.wiring import App
from codemojex.scoring.guess_lanes import GuessLanes
from codemojex.store import deployment
from codemojex.store.clock import Clock
from codemojex.store.engine import Store
from codemojex.texts import texts_in
from codemojex.upkeep.backups.folder import BackupFolder
from codemojex.upkeep.backups.lease import BackupLease
from codemojex.upkeep.backups.scheduler import BackupScheduler
from codemojex.upkeep.daily_check.scheduler import DailyCheck
from codemojex.upkeep.decisions.keeper import DecisionKeeper
from codemojex.upkeep.memberships import MembershipRenewer
from codemojex.upkeep.outage_notices import OutageNotifier
from codemojex.upkeep.privacy_requests import PrivacyWorker
from codemojex.upkeep.scrubber import Scrubber
from emq import mint

log = structlog.get_logger(__name__)

# Errors that a restart cannot fix.
FATAL_ERRORS = (InvalidToken,)

_INITIAL_BACKOFF_S, _MAX_BACKOFF_S = 1.0, 15.0


async def open_telegram_parts(
    stack: contextlib.AsyncExitStack, settings: Settings, app: App, *, bot: bool, notifier: bool
) -> tuple[list[Part], list[Part]]:
    """Build and return the bot's parts and the outbound parts. ``stack`` closes their connections.

    Args:
        bot, notifier: whether this process runs each role.

    Raises:
        InvalidToken: Telegram rejects the token.
        BadSettings: the database belongs to another bot, or MINIAPP_LISTEN is unavailable.
    """
    telegram = await stack.enter_async_context(open_bot(settings))
    if not app.overrides.simulated:
        await check_owner(app.store, telegram)
    outbound = _outbound_parts(app, telegram) if notifier else []
    if not bot:
        return [], outbound
    await publish_profile(telegram, app.store, polls=settings.webhook_url is None, app_url=_button_url(app))
    keeper = DecisionKeeper(app.store, settings, telegram.id, app.clock)
    scrubber = Scrubber(app.store, app.guess_lanes, app.queue if settings.redis_url is None else None)

    def on_deletion(player: Player) -> None:
        keeper.note(Deletion.of(player.id, player.created_at))
        scrubber.note_deletion(player.id)

    runner, parts = _bot_parts(app, telegram, await _open_source(stack, settings), on_deletion)
    if not app.overrides.simulated:
        await keeper.prepare()
        app.watched.decision_keeper = keeper
        parts.append(keeper)
    parts.append(scrubber)
    if settings.miniapp_url is not None:
        from codemojex.process.miniapp import open_miniapp

        # The Mini App stops first, so that `Bursts` can still enqueue the guesses from its last requests.
        parts = [*await open_miniapp(stack, app, runner, telegram), *parts]
    return [*_daily_parts(app, telegram.id, keeper), *parts], outbound


async def check_owner(store: Store, bot: Bot) -> None:
    """Check that the database belongs to this bot, and claim it if it has no owner.

    Raises:
        BadSettings: the database belongs to another bot.
    """
    owner = await store.transact(lambda tx: deployment.claim_owner(tx, bot.id))
    if owner != bot.id:
        raise BadSettings(
            f"TELEGRAM_TOKEN: the database at {store.name} belongs to bot {owner}, but this token to bot {bot.id} "
            f"(@{bot.username}). To fix this, {OTHER_BOT_ADVICE}."
        )


async def _open_source(stack: contextlib.AsyncExitStack, settings: Settings) -> UpdateSource | None:
    """Open the client that polls for updates. Return None if a webhook is configured."""
    if settings.webhook_url is not None:
        return None
    source = UpdateSource(settings.telegram_api_url, settings.token(), proxy=settings.proxy())
    await source.open()
    stack.push_async_callback(source.close)
    return source


def _outbound_parts(app: App, bot: Bot) -> list[Part]:
    """Build the parts that send the bot's messages."""
    settings, budgets = app.settings, app.overrides.budgets
    if settings.telegram_max_rate is not None:
        budgets = replace(budgets, overall=SendRate.smooth(settings.telegram_max_rate))
    app_url = _button_url(app)
    links = None if app_url is None else AppLinks(bot, app_url)
    options = NotifierOptions(budgets, parallel=budgets.max_in_flight, tz=settings.daily_tz, app_links=links)
    shared_budgets = SharedBudgets(app.queue, bot.id, budgets) if budgets.shared else None
    notifier = app.notifier = Notifier(app.store, bot, texts_in, options, Clock(app.clock), shared_budgets)
    wakeups = NoticeIntake(app.queue, settings.notify_queue, notifier.wake)
    app.watched.outbound = OutboundParts(notifier, wakeups)
    return [wakeups, notifier]


def _bot_parts(
    app: App, bot: Bot, source: UpdateSource | None, on_deletion: Callable[[Player], None]
) -> tuple[Runner, list[Part]]:
    """Return the process's runner and the parts of the bot. If ``source`` is None, the bot uses a webhook."""
    settings, notifier = app.settings, app.notifier

    def reread() -> None:
        """Search the database for committed guesses and notices that were never dispatched."""
        app.bursts.reread()
        if notifier is not None:
            notifier.reread()

    def wake_chats(chats: Iterable[int]) -> None:
        """Wake the local notifier while the queue is unavailable. Other notifiers find the chats by polling."""
        if notifier is not None:
            notifier.wake(chats)

    answers = CallbackAnswers(bot)
    outage_notifier = OutageNotifier(app.store, app.bursts.is_troubled, wake_chats, app.clock)
    rules = _build_rules(app)
    privacy_worker = PrivacyWorker(
        app.store, app.announce, rules.hash_id, settings.daily_tz, app.clock, on_deletion
    )
    coach_requests = CoachRequests(GuessLanes(app.queue, settings.coach_queue), app.store)

    def wake() -> None:
        """Wake the background tasks that handle privacy and coach requests."""
        privacy_worker.wake()
        coach_requests.wake()

    after_commit = AfterCommit(app.bursts.add, app.announce, answers.answer, reread, wake)
    runner = Runner(app.store, rules, after_commit)
    intake = Intake(runner, bot, app.guess_lanes.is_paused)
    entry = _build_entry(app, bot, intake, source)
    profile_monitor = ProfileMonitor(bot, entry if isinstance(entry, Webhook) else None)
    renewer = MembershipRenewer(app.store, bot, app.announce, app.clock)
    app.watched.bot = BotParts(entry, profile_monitor, intake, answers, outage_notifier, renewer)
    # The parts stop in this order, so that `Bursts` still enqueues the last guesses of the poller or the webhook.
    receivers = entry, intake, profile_monitor, app.bursts
    return runner, [*receivers, outage_notifier, privacy_worker, coach_requests, renewer, answers]


def _build_entry(app: App, bot: Bot, intake: Intake, source: UpdateSource | None) -> Poller | Webhook:
    """Return the poller or the webhook, and make the endings of expired games depend on it."""
    catch_up = app.catch_up
    entry: Poller | Webhook
    if source is None:
        entry = Webhook(bot, intake.handle, WebhookAddress.of(app.settings), catch_up)
    else:
        entry = Poller(source, intake, Handover(app.queue.command, bot.id), catch_up)
    if catch_up is not None:
        period_s = WEBHOOK_CATCH_UP_S if source is None else POLLING_CATCH_UP_S
        catch_up.follow(lambda: entry.is_listening and intake.is_open, period_s)
    return entry


def _daily_parts(app: App, bot_id: int, keeper: DecisionKeeper) -> list[Part]:
    """Build the parts that check the data and, if backups are on, take them."""
    settings, database_file = app.settings, app.store.file
    if app.overrides.simulated:
        return []
    check = DailyCheck(app.store, partial(inspect_in_child, settings.store_url, database_file), app.clock)
    # The check runs in another process, which would judge the data by another time than a test's clock.
    parts: list[Part] = [check] if app.overrides.clock is None else []
    if settings.backup_folder is None:
        return parts
    may_span_machines = database_file is None and settings.redis_url is not None
    lease = BackupLease(app.queue.command, bot_id) if may_span_machines else None
    folder = BackupFolder(settings.backup_folder, bot_id)
    read_written_at = partial(app.store.read, deployment.written_at)
    scheduler = BackupScheduler(
        settings, folder, database_file, app.clock, read_written_at, lease, check.check, keeper.wake
    )
    return [*parts, scheduler]


def _build_rules(app: App) -> Rules:
    settings, overrides = app.settings, app.overrides
    return Rules(
        limits=app.limits,
        mint=mint,
        rng=overrides.rng,
        defaults=overrides.defaults,
        fixed_secret=overrides.fixed_secret,
        clock=app.clock,
        tz=settings.daily_tz,
        acts_per_second=settings.acts_per_second,
        key=settings.token().encode(),
        app_url=_button_url(app),
        cutoff=(lambda now: now) if app.catch_up is None else app.catch_up.cutoff,
    )


def _button_url(app: App) -> str | None:
    """Return MINIAPP_URL if buttons can open it. Only the local web client accepts plain HTTP."""
    url, is_local = app.settings.miniapp_url, app.overrides.miniapp_host is not None
    return url if url is not None and (url.startswith("https://") or is_local) else None


@contextlib.asynccontextmanager
async def open_bot(settings: Settings) -> AsyncIterator[Bot]:
    """Yield an initialized bot, retrying for as long as Telegram is unreachable.

    Raises:
        InvalidToken: Telegram rejects the token.
    """
    bot = make_bot(settings)
    try:
        await _initialize_with_retry(bot)
        yield bot
    finally:
        await bot.shutdown()


async def _initialize_with_retry(bot: Bot) -> None:
    """Initialize the bot, which calls ``getMe``, and retry with backoff until Telegram answers."""
    retry = Retry(_INITIAL_BACKOFF_S, _MAX_BACKOFF_S)
    while True:
        try:
            await bot.initialize()
        except InvalidToken:
            raise
        except TelegramError as error:
            seconds = retry_delay_s(error, retry)
            if should_log(retry.failures):
                log.warning(
                    "cannot reach Telegram; retrying",
                    event_key="startup.telegram_unreachable",
                    error=describe_error(error),
                    tries=retry.failures,
                )
            await asyncio.sleep(seconds)
        else:
            if retry.failures:
                log.info("connected to Telegram", event_key="startup.telegram_reached", tries=retry.failures)
            return
