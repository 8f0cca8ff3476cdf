"""The bot that someone would write instead of codemojex: games in memory, and one sendMessage for each guess."""

import os
import random
from dataclasses import dataclass
from itertools import count

import uvloop
from aiogram import Bot, Dispatcher, F
from aiogram.client.session.aiohttp import AiohttpSession
from aiogram.client.telegram import TelegramAPIServer
from aiogram.filters import Command
from aiogram.types import InlineKeyboardButton, InlineKeyboardMarkup, Message

# The benchmark passes the rules of the level that its players choose.
SYMBOLS = os.environ["SYMBOLS"].split()
CODE_LENGTH = int(os.environ["CODE_LENGTH"])
KEYS_PER_ROW = 6


@dataclass
class Game:
    secret: list[str]
    keyboard: InlineKeyboardMarkup


dispatcher = Dispatcher()
games: dict[int, Game] = {}
game_ids = count(1)


def make_keyboard(game_id: int) -> InlineKeyboardMarkup:
    def button(text: str, key: int | str) -> InlineKeyboardButton:
        return InlineKeyboardButton(text=text, callback_data=f"g:{game_id}:{key}:0")

    keys = [button(symbol, index) for index, symbol in enumerate(SYMBOLS)]
    rows = [keys[start : start + KEYS_PER_ROW] for start in range(0, len(keys), KEYS_PER_ROW)]
    return InlineKeyboardMarkup(inline_keyboard=[*rows, [button("⌫", "back"), button("Guess", "submit")]])


@dispatcher.message(Command("new"))
async def new_game(message: Message) -> None:
    game = games[message.chat.id] = Game(random.sample(SYMBOLS, CODE_LENGTH), make_keyboard(next(game_ids)))
    await message.answer("Crack the code!", reply_markup=game.keyboard)


@dispatcher.message(F.text)
async def guess(message: Message) -> None:
    game = games[message.chat.id]
    symbols = sorted((symbol for symbol in SYMBOLS if symbol in message.text), key=message.text.index)
    exact = sum(symbol == hidden for symbol, hidden in zip(symbols, game.secret, strict=True))
    misplaced = len(set(symbols) & set(game.secret)) - exact
    await message.answer(f"{message.text} 🟢{exact} 🔶{misplaced}", reply_markup=game.keyboard)


async def main() -> None:
    session = AiohttpSession(api=TelegramAPIServer.from_base(os.environ["TELEGRAM_API_URL"]))
    await dispatcher.start_polling(Bot(os.environ["TELEGRAM_TOKEN"], session))


if __name__ == "__main__":
    uvloop.run(main())
