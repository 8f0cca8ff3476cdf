"""Playing in Brazilian Portuguese: typed emoji names, plurals, dates, reminders and the command menu."""

from __future__ import annotations

from datetime import UTC, datetime

import pytest

from codemojex.bot.handlers import command_table
from codemojex.texts import texts_in
from tests.support.wording import message_text

pytestmark = pytest.mark.game(at=datetime(2026, 12, 1, 12, tzinfo=UTC))


async def test_a_game_is_won_by_typing_names_with_and_without_accents(game):
    bia = await game.person("Bia", language="pt-br")
    await bia.says("/new")

    await bia.says("Limões, maçã, uvas, morango, cereja e ananás")
    assert message_text("result-left", language="pt", n=11) in bia.last
    await bia.says("acho que é maca banana uva morango cereja abacaxi")

    assert [guess.symbols for guess in await bia.chat.guessed()] == ["🍋🍎🍇🍓🍒🍍", "🍎🍌🍇🍓🍒🍍"]
    assert message_text("ended-you-won", language="pt", n=2) in bia.last


@pytest.mark.parametrize(("n", "noun"), [(0, "pontos"), (1, "ponto"), (2, "pontos"), (10**6, "pontos")])
def test_only_one_is_singular(n, noun):
    assert message_text("top-points", language="pt", n=n) == f"{n} {noun}"


async def test_the_daily_has_a_portuguese_date_and_reads_a_portuguese_time(game):
    bia = await game.person("Bia", language="pt-br")

    await bia.says("/daily")
    assert "1 de dezembro" in bia.last
    await bia.says("/daily lembrete às 8 da noite horário de Brasília")

    assert message_text("remind-on", language="pt", time="20:00", zone="São Paulo") in bia.last


async def test_the_command_menu_is_in_portuguese(published_profile, game):
    menu = game.telegram.person("Bia", language_code="pt-br").commands

    assert menu == texts_in("pt").commands(command_table().menu())
    assert ("new", message_text("command-new", language="pt")) in menu
    assert menu != texts_in("en").commands(command_table().menu())
