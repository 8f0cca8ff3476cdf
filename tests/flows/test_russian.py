"""Playing in Russian: the language of a player and of a group, and plural forms."""

from __future__ import annotations

import re

import pytest

from tests.play.makers import WRONG
from tests.support.wording import message_text

NEAR = "🍌🍎🍇🍓🍒🍍"  # 560
FAR = "🍍🍒🍓🍇🍌🍎"  # 240
CYRILLIC = re.compile("[а-яё]", re.IGNORECASE)


async def test_a_solo_game_is_in_russian_from_greeting_to_verify(game):
    ira = await game.person("Ира", language="ru")

    await ira.starts()
    hello = ira.last
    await ira.says("/new")
    await ira.guesses(NEAR)
    near = ira.last
    await ira.guesses(FAR)
    far = ira.last
    await ira.guesses(ira.chat.secret)
    end = ira.last
    await ira.says("/verify")

    assert "Привет, Ира!" in hello
    assert "560/600" in near
    assert "осталось 11 попыток" in near
    assert "осталось 10 попыток" in far
    assert "Код разгадан за 3 попытки!" in end
    assert "Код: 🍎🍌🍇🍓🍒🍍" in end
    assert CYRILLIC.search(ira.last)


@pytest.mark.parametrize(
    ("left", "expected"), [(1, "осталась 1 попытка"), (2, "осталось 2 попытки"), (5, "осталось 5 попыток")]
)
async def test_guesses_left_use_the_right_russian_plural(game, left, expected):
    ira = await game.person("Ира", language="ru-RU")
    await ira.says("/new")

    await ira.guesses(*WRONG[: 12 - left])

    assert expected in ira.last


async def test_a_refusal_is_in_russian(game):
    ira = await game.person("Ира", language="ru")
    await ira.says("/new")

    await ira.says("🍎🍌🍇🍓🍒🍎")

    assert CYRILLIC.search(ira.last)
    assert "1" in ira.last
    assert "6" in ira.last


async def test_a_group_uses_the_language_of_the_member_who_added_the_bot(game):
    group = await game.group("Фрукты", "Боря", admins=["Ира"], language="ru")

    await group.ира.says("/new")
    await group.боря.guesses(group.secret)

    assert "Всем привет!" in group.texts[0]
    assert "Код разгадан! Побеждает Боря." in group.last
    assert "Код:" in group.last
    assert "код разгадан!" in await group.board()


async def test_each_room_member_gets_messages_in_their_own_language(game):
    ada, ira = await game.person("Ada"), await game.person("Ира", language="ru")
    await ada.says("/invite")
    await ira.starts(ada.chat.shared_link)
    await ada.says("/new")

    await ira.guesses(ira.chat.secret)

    assert ada.saw(message_text("ended-other-won", winner="Ира"))
    assert ira.saw("Код взломан с первой же попытки!")
