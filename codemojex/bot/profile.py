"""Publish the bot's commands and descriptions to Telegram, and monitor its username and webhook."""

from __future__ import annotations

import asyncio
from collections.abc import Awaitable, Sequence
from datetime import datetime

import structlog
from telegram import (
    Bot,
    BotCommand,
    BotCommandScope,
    BotCommandScopeAllChatAdministrators,
    BotCommandScopeAllGroupChats,
    BotCommandScopeAllPrivateChats,
    BotCommandScopeDefault,
)
from telegram.error import InvalidToken, TelegramError

from codemojex.bot.descriptions import publish_description, publish_short_description
from codemojex.bot.handlers import command_table
from codemojex.bot.menu_button import publish_menu_button
from codemojex.bot.webhook import Webhook
from codemojex.concurrency.part import Part
from codemojex.concurrency.retry import Retry
from codemojex.net.bot_api import describe_error, retry_delay_s
from codemojex.play.people.languages import DEFAULT, LANGUAGES
from codemojex.store.engine import Store, StoreDown
from codemojex.texts import texts_in

log = structlog.get_logger(__name__)

# Telegram shows a menu of these scopes instead of the game's. An earlier program with the same token may have set one.
_OVERRIDING_SCOPES = (BotCommandScopeAllPrivateChats(), BotCommandScopeAllChatAdministrators())
_OWN_SCOPES = (BotCommandScopeDefault(), BotCommandScopeAllGroupChats())


async def publish_profile(bot: Bot, store: Store, *, polls: bool, app_url: str | None = None) -> None:
    """Publish the bot's descriptions and command menus in each language, and log if privacy mode is on.

    Args:
        polls: whether this process uses polling. If so, any leftover webhook is deleted, since it makes polls fail.
            Pending updates are kept.
        app_url: the Mini App that the menu button should open, if any.

    Raises:
        InvalidToken: Telegram rejects the token.
    """
    if polls:
        try:
            await bot.delete_webhook(drop_pending_updates=False)
        except InvalidToken:
            raise
        except TelegramError as error:
            log.warning(
                "cannot delete the webhook", event_key="webhook.delete_failed", error=describe_error(error)
            )
    await asyncio.gather(
        *(_publish_menus(bot, code) for code in LANGUAGES),
        _best_effort(publish_description(bot, store)),
        _best_effort(publish_short_description(bot, store)),
        _best_effort(publish_menu_button(bot, store, app_url)),
    )
    if not bot.bot.can_read_all_group_messages:
        log.info(
            "privacy mode is on: in groups, the bot sees only commands and replies; change it with "
            "/setprivacy in @BotFather",
            event_key="bot.privacy_mode",
        )


async def _publish_menus(bot: Bot, code: str) -> None:
    """Publish the command menus in one language, skipping those that are already up to date."""
    # The menu without a language code is the fallback for all other languages.
    language, texts = None if code == DEFAULT else code, texts_in(code)
    table = command_table()
    default_commands, group_commands = texts.commands(table.menu()), texts.commands(table.menu(group=True))
    overriding_menus: list[tuple[BotCommandScope, str | None]] = [
        (scope, language) for scope in _OVERRIDING_SCOPES
    ]
    if language is None:  # a menu with this language's own code would hide the fallback
        overriding_menus += [(scope, code) for scope in (*_OWN_SCOPES, *_OVERRIDING_SCOPES)]
    await asyncio.gather(
        _best_effort(_publish_commands(bot, default_commands, None, language)),
        _best_effort(_publish_commands(bot, group_commands, BotCommandScopeAllGroupChats(), language)),
        *(_best_effort(_delete_commands(bot, *menu)) for menu in overriding_menus),
    )


async def _best_effort(update: Awaitable[None]) -> None:
    """Await a profile update and log any failure, which must not prevent startup."""
    try:
        await update
    except (TelegramError, StoreDown) as error:
        log.warning(
            "cannot update the bot's profile", event_key="bot.profile_failed", error=describe_error(error)
        )


async def _publish_commands(
    bot: Bot, descriptions: Sequence[tuple[str, str]], scope: BotCommandScope | None, language: str | None
) -> None:
    desired_commands = tuple(BotCommand(name, description) for name, description in descriptions)
    if await bot.get_my_commands(scope, language) != desired_commands:
        await bot.set_my_commands(desired_commands, scope, language)


async def _delete_commands(bot: Bot, scope: BotCommandScope, language: str | None) -> None:
    if commands := await bot.get_my_commands(scope, language):
        await bot.delete_my_commands(scope, language)
        log.warning(
            "deleted a command menu that hid the game's",
            event_key="bot.menu_deleted",
            scope=str(scope.type),
            commands=[each.command for each in commands],
        )


_CHECK_INTERVAL_S = 20.0
_INITIAL_BACKOFF_S = 1.0


class ProfileMonitor(Part):
    """Checks the bot's name and webhook every 20 seconds, because both can be changed externally.

    Args:
        webhook: None if the bot polls.

    Attributes:
        pending: the number of updates waiting at Telegram; None if unknown.
        delivery_failed_at: when Telegram last failed to deliver to the webhook, in aware UTC; None if never.
    """

    def __init__(self, bot: Bot, webhook: Webhook | None) -> None:
        super().__init__()
        self.pending: int | None = None
        self.delivery_failed_at: datetime | None = None
        self._bot = bot
        self._webhook = webhook

    async def run(self) -> None:
        """Call `check` periodically until `stop` is called.

        Raises:
            InvalidToken: the token has been revoked.
        """
        retry = Retry(_INITIAL_BACKOFF_S, _CHECK_INTERVAL_S)
        while not self._stop.is_set():
            try:
                await self.check()
            except InvalidToken:
                raise
            except TelegramError as error:
                self.pending = None  # the poller or the sender logs the cause
                # Expired games may be waiting for the news that a webhook's backlog has ended.
                delay_s = retry_delay_s(error, retry)
            else:
                retry.succeeded()
                delay_s = _CHECK_INTERVAL_S
            await self._sleep(delay_s)

    async def check(self) -> None:
        """Refresh the bot's username, and compare the webhook with the one Telegram reports."""
        previous_username = self._bot.username
        await self._bot.get_me()  # refreshes the cached username, which is used to match /command@name
        if self._bot.username != previous_username:
            log.info("bot username changed", event_key="bot.renamed", name=self._bot.username)
        info = await self._bot.get_webhook_info()
        self.pending = info.pending_update_count
        if self._webhook is not None:
            self.delivery_failed_at = info.last_error_date
            await self._webhook.compare(info)
