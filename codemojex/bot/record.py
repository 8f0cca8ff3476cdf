"""What Telegram has on record of a bot: its commands, its name, where its updates go, how many wait."""

from __future__ import annotations

import asyncio
from collections.abc import Awaitable, Sequence
from datetime import datetime

import structlog
from telegram import Bot, BotCommand, BotCommandScope, BotCommandScopeAllGroupChats, MenuButtonCommands
from telegram.error import InvalidToken, TelegramError

from codemojex.background.retry import rest
from codemojex.bot.handlers import command_table
from codemojex.bot.webhook import Webhook
from codemojex.play.people.languages import DEFAULT, LANGUAGES
from codemojex.telegram_http import trouble
from codemojex.texts import texts_in

log = structlog.get_logger(__name__)


async def introduce(bot: Bot, *, polls: bool) -> None:
    """Tell Telegram what this bot is and which commands it has, in each language; say what limits it.

    Args:
        polls: this process asks for updates. A webhook left by an earlier deployment would answer every poll
            with a conflict, so it is taken away; what waits there is kept.

    Raises:
        InvalidToken: Telegram does not know the token.
    """
    if polls:
        try:
            await bot.delete_webhook(drop_pending_updates=False)
        except InvalidToken:
            raise
        except TelegramError as error:
            log.warning("Telegram did not take the webhook away", error=trouble(error))
    await asyncio.gather(*(_show(bot, code) for code in LANGUAGES), _heed(_show_menu(bot)))
    if not bot.bot.can_read_all_group_messages:
        log.info(
            "privacy mode is on: in groups the bot sees commands and replies only; @BotFather, /setprivacy changes it"
        )


async def _show(bot: Bot, code: str) -> None:
    """Have Telegram show this bot to whoever speaks a language, as far as it does not do so already."""
    # What is shown without a language is for everybody who speaks another one.
    spoken, texts = None if code == DEFAULT else code, texts_in(code)
    table = command_table()
    everywhere, in_groups = texts.commands(table.menu()), texts.commands(table.menu(group=True))
    await asyncio.gather(
        _heed(_show_commands(bot, everywhere, None, spoken)),
        _heed(_show_commands(bot, in_groups, BotCommandScopeAllGroupChats(), spoken)),
        _heed(_show_about(bot, texts.about(), spoken)),
        _heed(_show_short(bot, texts.about_in_short(), spoken)),
    )


async def _heed(shown: Awaitable[None]) -> None:
    """Wait for one of these: a Telegram that does not take it, or does not know it, is no reason not to start."""
    try:
        await shown
    except TelegramError as error:
        log.warning("Telegram did not take what it is to show of the bot", error=trouble(error))


async def _show_commands(
    bot: Bot, listed: Sequence[tuple[str, str]], scope: BotCommandScope | None, spoken: str | None
) -> None:
    wanted = tuple(BotCommand(name, what) for name, what in listed)
    if await bot.get_my_commands(scope, spoken) != wanted:
        await bot.set_my_commands(wanted, scope, spoken)


async def _show_about(bot: Bot, about: str, spoken: str | None) -> None:
    if (await bot.get_my_description(spoken)).description != about:
        await bot.set_my_description(about, spoken)


async def _show_short(bot: Bot, about: str, spoken: str | None) -> None:
    if (await bot.get_my_short_description(spoken)).short_description != about:
        await bot.set_my_short_description(about, spoken)


async def _show_menu(bot: Bot) -> None:
    """The button beside the field where people write lists the commands."""
    if not isinstance(await bot.get_chat_menu_button(), MenuButtonCommands):
        await bot.set_chat_menu_button(menu_button=MenuButtonCommands())


_EVERY_S = 20.0


class BotRecord:
    """Looks at the record every 20 seconds: a name or a webhook can be changed behind the bot's back.

    Args:
        webhook: where updates are posted; None where they are polled.

    Attributes:
        pending: updates that wait at Telegram; None before it has said so.
        unposted_at: when Telegram last failed to post an update to the webhook, aware UTC; None: never.
    """

    def __init__(self, bot: Bot, webhook: Webhook | None) -> None:
        self.pending: int | None = None
        self.unposted_at: datetime | None = None
        self._bot = bot
        self._webhook = webhook
        self._stop = asyncio.Event()

    async def run(self) -> None:
        """Look until `stop`.

        Raises:
            InvalidToken: Telegram does not know the token any more.
        """
        while not self._stop.is_set():
            try:
                await self.once()
            except InvalidToken:
                raise
            except TelegramError:
                self.pending = None  # whoever polls or sends says why
            await rest(self._stop, _EVERY_S)

    def stop(self) -> None:
        """Let `run` return after the look in hand."""
        self._stop.set()

    async def once(self) -> None:
        """Heed the name that is in force, and have the webhook compared with the record."""
        before = self._bot.username
        await self._bot.get_me()  # the bot remembers the answer, and commands are compared with it
        if self._bot.username != before:
            log.info("the bot has another name now", name=self._bot.username)
        told = await self._bot.get_webhook_info()
        self.pending = told.pending_update_count
        if self._webhook is not None:
            self.unposted_at = told.last_error_date
            await self._webhook.compare(told)
