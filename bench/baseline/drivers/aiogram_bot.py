"""The bot that someone would write instead of codemojex: games in memory, a toast per tap and a message per guess."""

import asyncio
import gc
import os
import random
from collections.abc import Awaitable, Callable
from dataclasses import dataclass, field
from itertools import count

import orjson
import uvloop
from aiogram import Bot, Dispatcher
from aiogram.client.session.aiohttp import AiohttpSession
from aiogram.client.telegram import TelegramAPIServer
from aiogram.filters import Command
from aiogram.types import CallbackQuery, InlineKeyboardButton, InlineKeyboardMarkup, Message, Update

# The benchmark passes the rules of the level that its players choose.
SYMBOLS = os.environ["SYMBOLS"].split()
CODE_LENGTH = int(os.environ["CODE_LENGTH"])
KEYS_PER_ROW = 6


@dataclass
class Game:
    id: int
    secret: list[str]
    keyboard: InlineKeyboardMarkup
    draft: list[str] = field(default_factory=list)
    tapped_guesses: int = 0

    def result(self, symbols: list[str]) -> str:
        exact = sum(symbol == hidden for symbol, hidden in zip(symbols, self.secret, strict=True))
        return f"{''.join(symbols)} 🟢{exact} 🔶{len(set(symbols) & set(self.secret)) - exact}"


dispatcher = Dispatcher(disable_fsm=True)
games: dict[int, Game] = {}
game_ids = count(1)


def make_keyboard(game_id: int, version: int = 0) -> InlineKeyboardMarkup:
    def button(text: str, key: int | str) -> InlineKeyboardButton:
        return InlineKeyboardButton(text=text, callback_data=f"g:{game_id}:{key}:{version}")

    keys = [button(symbol, index) for index, symbol in enumerate(SYMBOLS)]
    rows = [keys[start : start + KEYS_PER_ROW] for start in range(0, len(keys), KEYS_PER_ROW)]
    return InlineKeyboardMarkup(inline_keyboard=[*rows, [button("⌫", "back"), button("✅", "submit")]])


@dispatcher.update.outer_middleware()
async def poll_first(handler: Callable[..., Awaitable[object]], update: Update, data: object) -> object:
    """Let the next getUpdates leave before the handlers run. Otherwise its round trip starts only after all of them."""
    await asyncio.sleep(0.001)
    return await handler(update, data)


@dispatcher.message(Command("new", "daily"))
async def new_game(message: Message) -> None:
    game_id = next(game_ids)
    game = games[message.chat.id] = Game(game_id, random.sample(SYMBOLS, CODE_LENGTH), make_keyboard(game_id))
    await message.answer("Crack the code!", reply_markup=game.keyboard)


@dispatcher.message()  # aiogram would run a filter such as F.text in a thread
async def guess(message: Message) -> None:
    game = games[message.chat.id]
    symbols = sorted((symbol for symbol in SYMBOLS if symbol in message.text), key=message.text.index)
    await message.answer(game.result(symbols), reply_markup=game.keyboard)


@dispatcher.callback_query()
async def tap(query: CallbackQuery) -> None:
    game, key = games[query.message.chat.id], query.data.split(":")[2]
    if key == "submit" and len(game.draft) == CODE_LENGTH:
        symbols, game.draft = game.draft, []
        game.tapped_guesses += 1
        # The simulated players recognize a tapped guess's result by the new version in its buttons.
        game.keyboard = make_keyboard(game.id, game.tapped_guesses)
        await query.message.answer(game.result(symbols), reply_markup=game.keyboard)
        await query.answer()
        return
    if key == "back":
        del game.draft[-1:]
    elif key != "submit" and len(game.draft) < CODE_LENGTH:
        game.draft.append(SYMBOLS[int(key)])
    await query.answer("".join(game.draft).ljust(CODE_LENGTH, "⬜"))


async def main() -> None:
    gc.freeze()  # as codemojex does
    gc.set_threshold(20_000, 20, 20)
    api = TelegramAPIServer.from_base(os.environ["TELEGRAM_API_URL"])
    session = AiohttpSession(api=api, limit=0, json_loads=orjson.loads)  # the default is 100 connections
    await dispatcher.start_polling(Bot(os.environ["TELEGRAM_TOKEN"], session))


if __name__ == "__main__":
    uvloop.run(main())
