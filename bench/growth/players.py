"""Simulated players whose updates are passed directly to the bot's `Intake`, bypassing Telegram."""

from __future__ import annotations

import itertools
import random
import time
from collections.abc import Callable, Sequence
from typing import Any

from telegram import Bot, User

import emq
from codemojex.bot.intake import Intake
from codemojex.game.keyboards import Level, keyboard
from codemojex.game.modes import Mode
from codemojex.play.actions.runner import Runner
from codemojex.play.admission.guesses import GuessJob
from codemojex.play.context import AfterCommit, Rules
from codemojex.play.rooms.game_options import RequestedOptions
from codemojex.play.rooms.games import Limits
from codemojex.store.engine import Store

PLAYERS = 400
_FIRST_PLAYER_ID = 5_000_000_000

Raw = dict[str, Any]


def _ignore(_: object) -> None:
    """Ignore a commit notification."""


class Players:
    """Simulated players with one private game each. Their messages are built as Telegram updates.

    Args:
        store: the database.
        on_admitted: called with each batch of admitted guesses.
    """

    def __init__(self, store: Store, on_admitted: Callable[[Sequence[GuessJob]], None] = _ignore) -> None:
        self._store = store
        bot = Bot("7000000001:noTokenOfAnyBotInTheWorld0000000000")
        bot._bot_user = User(7_000_000_001, "codemojex", True, username="codemojex_bot")
        limits = Limits(alone=1_000_000, per_second=1_000.0, burst=1_000)
        defaults = RequestedOptions(Level.HARD, Mode.CLASSIC)
        rules = Rules(limits, emq.mint, random.Random(1), defaults, acts_per_second=1.0, tz="UTC")
        after_commit = AfterCommit(on_admitted, _ignore, _ignore, lambda: None, lambda: None)
        self._intake = Intake(Runner(store, rules, after_commit), bot)
        self._numbers = itertools.count(1)
        self._rng = random.Random(2)
        self._ids = itertools.cycle(range(_FIRST_PLAYER_ID, _FIRST_PLAYER_ID + PLAYERS))

    async def start_games(self) -> None:
        """Open a game for every player."""
        for _ in range(0, PLAYERS, 100):
            await self._intake.handle([self._update("/new") for _ in range(100)])

    async def guess(self, count: int, batch: int) -> float:
        """Admit ``count`` guesses in batches of ``batch``, and return the guesses per second."""
        board = keyboard(level=Level.HARD)
        updates = [self._update("".join(self._rng.sample(board.chars, board.places))) for _ in range(count)]
        started_at = time.perf_counter()
        for offset in range(0, count, batch):
            await self._intake.handle(updates[offset : offset + batch])
        return count / (time.perf_counter() - started_at)

    def _update(self, text: str) -> Raw:
        number, player_id = next(self._numbers), next(self._ids)
        sender = {"id": player_id, "first_name": f"Player {player_id}"}
        message: Raw = {
            "message_id": number,
            "date": int(time.time()),
            "chat": {**sender, "type": "private"},
            "from": {**sender, "is_bot": False, "language_code": "en"},
            "text": text,
        }
        if text.startswith("/"):
            message["entities"] = [{"type": "bot_command", "offset": 0, "length": len(text)}]
        return {"update_id": number, "message": message}
