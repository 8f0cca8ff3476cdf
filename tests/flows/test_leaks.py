"""An open game's secret appears in no message, job or log line."""

from __future__ import annotations

import random

import httpx
import pytest
import structlog

import emq
from codemojex.game.modes import Mode
from codemojex.testing.leaks import LeakScan
from codemojex.texts import language, symbols, texts_in
from tests.flows.random_play import RandomPlayers

STEPS = 120


@pytest.mark.timeout(300)
@pytest.mark.parametrize("seed", [1, 2])
@pytest.mark.game(secret=None, dice=3)
async def test_a_long_random_session_in_all_modes_leaks_no_secret(game, seed):
    scan = LeakScan(game)
    random_players = RandomPlayers(game, random.Random(seed))
    await random_players.set_up()

    leaks = await scan.look()
    for n in range(STEPS):
        if n % 10 == 9:
            # On every tenth step, pause the workers so that pending jobs are scanned too.
            async with game.paused():
                for _ in range(4):
                    await random_players.guesses(random_players.rng.choice(random_players.players))
                await game.taken()
                leaks += await scan.look()
        await random_players.step()
        leaks += await scan.look()

    assert leaks == []
    assert {each.kind for each in game.games} == {"private", "group", "topic", "link", "daily"}
    assert {each.mode for each in game.games} == set(Mode)
    assert scan.searched > 20 * STEPS
    assert sum(not each.open for each in game.games) >= 3


def symbol_names(code: str, secret: str) -> str:
    """Return the names of the secret's symbols in a language."""
    return ", ".join(str(symbols.name(language.language(code), char)) for char in secret)


PLANTED = {
    "as it is": lambda played: f"psst: {played.secret}",
    "spread out": lambda played: " - ".join(played.secret),
    "joined as for the seal": lambda played: "\x1e".join(played.secret),
    "in JSON's escapes": lambda played: '{"secret": "' + played.secret.encode("utf-16-be").hex("~", 2) + '"}',
    "by name": lambda played: symbol_names("en", played.secret),
    "by name in Russian": lambda played: symbol_names("ru", played.secret).upper(),
    "the nonce": lambda played: f"nonce {played.nonce.upper()}",
}


def planted(form, played) -> str:
    """Return a text that leaks the secret in the given form."""
    return PLANTED[form](played).replace("~", "\\u").replace('"secret": "', '"secret": "\\u')


@pytest.mark.parametrize("form", PLANTED)
async def test_leak_scan_finds_an_injected_secret_in_messages_logs_and_jobs(game, form):
    ada = await game.person("Ada")
    await ada.says("/new hard animals")
    scan = LeakScan(game)
    assert await scan.look() == []
    text = planted(form, ada.chat.played)

    api = f"{game.telegram.url}/bot{game.telegram.token}"
    button = {"inline_keyboard": [[{"text": text, "callback_data": "x"}]]}
    async with httpx.AsyncClient() as http:
        await http.post(f"{api}/sendMessage", json={"chat_id": ada.id, "text": text})
        await http.post(
            f"{api}/sendMessage", data={"chat_id": ada.id, "text": "see below", "reply_markup": button}
        )
        await http.post(f"{api}/answerCallbackQuery", json={"callback_query_id": "0", "text": text})
    structlog.get_logger("planted").info("an innocent line", note=text)
    conn = await emq.connect(game.app.settings.redis_url)
    await emq.Lanes(conn, game.app.settings.notify_queue).pause("PLR00000000001")
    await emq.Lanes(conn, game.app.settings.notify_queue).enqueue(
        "PLR00000000001", emq.mint("JOB"), text.encode()
    )
    found = await scan.look()
    await conn.close()

    places = {leak.where.partition(" ")[0] for leak in found}
    assert places >= {"sendMessage", "answerCallbackQuery", "log", "queue"}
    assert {leak.game_id for leak in found} == {ada.chat.played.id}


async def test_leak_scan_ignores_a_secret_revealed_after_the_game(game):
    ada = await game.person("Ada")
    scan = LeakScan(game)
    await ada.says("/new hard animals")

    await ada.guesses(ada.chat.secret)

    assert ada.saw(ada.chat.secret)
    assert await scan.look() == []


def test_leak_tests_use_the_emoji_names_that_players_see():
    assert "apple" in texts_in("en").rules(None)
    assert symbol_names("en", "🍎🍌") == "apple, banana"
    assert symbol_names("ru", "🍎") in texts_in("ru").rules(None)
