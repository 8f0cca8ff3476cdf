"""Players who each start a game and make one guess."""

import random
import secrets
from collections.abc import Iterable
from datetime import UTC, datetime

from sqlalchemy import Connection

import emq
from codemojex.game.keyboards import Level
from codemojex.game.modes import Mode
from codemojex.play.admission.guesses import Guesses, GuessJob, Limits, Source
from codemojex.play.people import players
from codemojex.play.rooms import games, rooms
from codemojex.store.engine import Store


async def guess_once_each(store: Store, numbers: Iterable[int]) -> list[GuessJob]:
    """Admit a guess from each player in one transaction, as the bot does for a batch of updates. Return their jobs."""
    return await store.transact(lambda tx: [_guess(tx, 1_000 + number) for number in numbers])


def _guess(tx: Connection, id: int) -> GuessJob:
    now, limits = datetime.now(UTC), Limits()
    player = players.upsert_player(tx, players.Person(id, f"Player {id}"), now)
    room = rooms.enter(tx, rooms.ChatRef(id, "private", player.first_name), now)
    options = games.GameOptions(Level.EASY, Mode.PEGS)
    game = games.open_game(
        tx, room, player, options, now, random.SystemRandom(), secrets.token_hex(16), limits
    )
    symbols = game.keyboard.chars[: game.keyboard.places]
    receipt = Guesses(tx, now, emq.mint, limits).submit(
        game, player, symbols, Source(id, message_id=1, at=now)
    )
    return receipt.item
