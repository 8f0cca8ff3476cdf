"""Steps of the daily puzzle that several flows take."""

from __future__ import annotations

import itertools
from datetime import UTC, datetime

TUESDAY_NOON = datetime(2026, 12, 1, 12, tzinfo=UTC)


async def start_daily(game, name, **options):
    """Create a player and start the daily puzzle."""
    player = await game.person(name, **options)
    await player.says("/daily")
    return player


def wrong_guess(played) -> str:
    """Return a wrong guess made of the symbols that are not in the secret, padded with the secret's first ones."""
    others = "".join(symbol for symbol in played.keyboard if symbol not in played.secret)
    return (others + played.secret)[: len(played.secret)]


def wrong_guesses(played, n: int) -> list[str]:
    """Return ``n`` permutations of that wrong guess."""
    return ["".join(guess) for guess in itertools.islice(itertools.permutations(wrong_guess(played)), n)]


def todays_daily(game):
    return [each for each in game.games if each.day][-1]


async def crack_daily(game, player, guesses):
    await player.says("/daily")
    daily = player.chat.played
    await player.guesses(*wrong_guesses(daily, guesses - 1), daily.secret)


async def lose_daily(player):
    await player.says("/daily")
    await player.guesses(*wrong_guesses(player.chat.played, 10))
