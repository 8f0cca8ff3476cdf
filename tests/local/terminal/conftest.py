"""Fixtures: an echo bot, and the person who uses the terminal."""

from __future__ import annotations

import asyncio
from collections.abc import AsyncIterator

import pytest
import telegram

from codemojex.local.telegram import LocalTelegram, Person
from tests.local.telegram.conftest import client
from tests.support.waiting import until

KEYS = [
    ("a", "🍎", "apple"),
    ("b", "🍌", "banana"),
    ("c", "🍇", "grapes"),
    ("d", "🍓", "strawberry"),
    ("e", "🍒", "cherries"),
    ("f", "🍍", "pineapple"),
    ("g", "🥝", "kiwi"),
    ("h", "🍋", "lemon"),
]


def buttons(*labels: str) -> telegram.InlineKeyboardMarkup:
    """Return a row of buttons whose callback data equals their label."""
    return telegram.InlineKeyboardMarkup(
        [[telegram.InlineKeyboardButton(label, callback_data=label) for label in labels]]
    )


class EchoBot:
    """Echoes each message in bold. "edit" triggers an edit, "offer A B" adds buttons and "file" sends a file.

    A button press is answered with its data, which is also appended to the message.
    """

    def __init__(self, tg: LocalTelegram) -> None:
        self.tg = tg
        self.received: list[str] = []
        self.stopping = False
        self._handled = 0

    async def run(self) -> None:
        async with client(self.tg) as bot:  # the game's transport keeps only what the game reads
            await bot.set_my_commands([("new", "start a game"), ("help", "how to play")])
            while not self.stopping:
                for update in await bot.get_updates(offset=self._handled, timeout=20):
                    if update.callback_query is not None:
                        await self._tapped(update.callback_query)
                    elif update.message is not None:
                        await self._answer(bot, update.message)
                    self._handled = update.update_id + 1

    async def _answer(self, bot: telegram.Bot, message: telegram.Message) -> None:
        text = message.text or f"dice {message.dice.emoji if message.dice else '?'}"
        self.received.append(text)
        if text == "file":
            await bot.send_document(message.chat_id, b'{"you": 1}', filename="you.json")
            return
        offered = text.removeprefix("offer ").split() if text.startswith("offer ") else []
        sent = await bot.send_message(
            message.chat_id,
            f"you said <b>{text[:200]}</b>",
            parse_mode="HTML",
            reply_markup=buttons(*offered) if offered else None,
        )
        if "edit" in text:
            await sent.edit_text("thought better of it")

    async def _tapped(self, query: telegram.CallbackQuery) -> None:
        message = query.message
        assert isinstance(message, telegram.Message)
        self.received.append(f"[{query.data}]")
        await query.answer(f"pressed {query.data}")
        await message.edit_text(f"{message.text}\nnow {query.data}", reply_markup=message.reply_markup)

    async def settled(self) -> None:
        await until(lambda: not self.tg.pending())


@pytest.fixture
async def echo() -> AsyncIterator[EchoBot]:
    async with LocalTelegram() as tg:
        bot = EchoBot(tg)
        running = asyncio.create_task(bot.run())
        await until(lambda: tg.world.commands or running.done())  # Tab completion needs the command menu
        yield bot
        # Stop the bot without cancelling it, because a client cancelled while connecting leaks its socket.
        bot.stopping = True
        await until(lambda: running.done() or tg.world.updates.release_poll())
        await running


@pytest.fixture
def you(echo: EchoBot) -> Person:
    return echo.tg.person("You", language_code="en")
