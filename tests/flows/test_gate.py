"""Bans and maintenance mode."""

from __future__ import annotations

from codemojex.play.people import access
from codemojex.play.people.pseudonyms import hash_id
from codemojex.store.deployment import set_maintenance
from tests.flows.steps import change_gate
from tests.support.wording import message_text

NEAR = "🍌🍎🍇🍓🍒🍍"
FAR = "🍍🍒🍓🍇🍌🍎"


async def test_a_banned_player_is_notified_once_and_others_keep_playing(game):
    fruit = await game.group("Fruit", "Ada", "Bo")
    ada, bo = fruit["Ada"], fruit["Bo"]
    await ada.says("/new hard")
    mark = hash_id(ada.id, game.app.settings.token().encode())

    await change_gate(game, lambda tx, now: access.ban(tx, ada.id, mark, now))
    await ada.guesses(NEAR)
    await ada.alone.says("/new", "/new", "/help")
    await bo.guesses(FAR)

    [played] = await game.played()
    assert [guess.player_id for guess in await game.guesses_of(played)] == [bo.id]
    [reply] = ada.alone.chat.texts
    assert message_text("refused-banned") in reply

    # Deleting her data does not lift the ban; unbanning does.
    await ada.alone.says("/privacy forget yes")
    assert message_text("privacy-forgotten") in ada.alone.last
    await ada.guesses(NEAR)
    assert len(await game.guesses_of(played)) == 1
    await change_gate(game, lambda tx, _: access.unban(tx, ada.id, mark))
    await ada.guesses(NEAR)
    assert len(await game.guesses_of(played)) == 2


async def test_guesses_sent_during_maintenance_are_processed_afterwards(game):
    ada = await game.person("Ada", language="ru")
    await ada.says("/new hard")

    await change_gate(game, set_maintenance)
    async with game.hurry():
        await ada.guesses(NEAR, FAR)
        await ada.sees("техработы")
        [played] = await game.played()
        assert await game.guesses_of(played) == []
        await change_gate(game, lambda tx, _: set_maintenance(tx, None))

    assert [guess.symbols for guess in await game.guesses_of(played)] == [NEAR, FAR]
    assert sum("техработы" in text for text in ada.chat.texts) == 1
