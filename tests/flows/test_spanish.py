"""Playing in Spanish: emoji names, plurals, dates, reminders and the command menu."""

from __future__ import annotations

from datetime import UTC, datetime

import pytest
from telegram import Bot

from codemojex.bot.profile import publish_profile
from tests.support.wording import message_text


@pytest.mark.game(at=datetime(2026, 12, 1, 12, tzinfo=UTC))
async def test_a_player_wins_by_typing_names_and_sets_a_reminder_in_spanish(game):
    ana = await game.person("Ana", language="es-419")
    await ana.says("/new")

    await ana.says("limón sandía melón piña durazno pera")
    assert "quedan 11 intentos" in ana.last

    await ana.says("creo que es manzanas, platano, uva, frutillas, cereza y pina")
    assert message_text("ended-you-won", language="es", n=2) in ana.last

    await ana.says("/daily")
    assert "1 de diciembre" in ana.last

    await ana.says("/daily avísame a las 8 de la noche hora de México")
    assert message_text("remind-on", language="es", time="20:00", zone="Ciudad de México") in ana.last


async def test_the_command_menu_is_in_spanish(published_profile, game):
    async with Bot(game.telegram.token, base_url=f"{game.telegram.url}/bot") as bot:
        await publish_profile(bot, game.app.store, polls=True)

    menu = dict(game.telegram.person("Ana", language_code="es").commands)

    assert menu["new"] == message_text("command-new", language="es") != message_text("command-new")
