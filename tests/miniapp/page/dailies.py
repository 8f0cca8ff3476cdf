"""Play the daily puzzle on the page."""

from __future__ import annotations

from datetime import UTC, datetime

from tests.miniapp.page.app import App
from tests.miniapp.page.phone import Phone

TUESDAY_NOON = datetime(2026, 12, 1, 12, tzinfo=UTC)


async def daily_secret(game) -> str:
    return [each.secret for each in await game.played() if each.day][-1]


def wrong_guesses(secret: str, count: int) -> list[str]:
    rotations = [secret[shift:] + secret[:shift] for shift in range(1, len(secret))]
    return [*rotations, secret[::-1]][:count]


async def finishes_daily(game, player, guess_count: int = 1) -> str:
    """Crack the daily in the app, and return the link that shares it."""
    app = await player.open_app()
    await app.daily()
    await app.guess(*wrong_guesses(app.secret, guess_count - 1), app.secret)
    link = (await app.share())["link"]
    await app.close()
    return link


async def reopens(phone: Phone, screen: str = "board") -> App:
    await phone.closes_app()
    return await phone.launches(screen=screen)
