"""An open game's secret appears in no message, job or log line."""

from __future__ import annotations

import json
import random

import httpx
import pytest
import structlog

import emq
from codemojex.game.modes import Mode
from codemojex.local.miniapp_client import Response
from codemojex.testing import facts
from codemojex.testing.api_leaks import ApiLeakScan
from codemojex.testing.api_traffic import Received
from codemojex.testing.leaks import LeakScan
from codemojex.texts import texts_in
from tests.flows.dailies import TUESDAY_NOON, wrong_guesses
from tests.flows.planted_leaks import PLANTED, planted, symbol_names
from tests.flows.random_play import RandomPlayers

STEPS = 120


@pytest.mark.thorough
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


@pytest.mark.parametrize("form", PLANTED)
async def test_leak_scan_finds_an_injected_secret_in_messages_logs_and_jobs(game, form):
    ada = await game.person("Ada")
    await ada.says("/new hard animals")
    scan = LeakScan(game)
    assert await scan.look() == []
    text = planted(form, ada.chat.played)

    api = f"{game.telegram.url}/bot{game.telegram.token}"
    button = {"inline_keyboard": [[{"text": text, "callback_data": "x"}]]}
    async with httpx.AsyncClient(verify=False) as http:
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


async def daily_players(game):
    """Return Ada and Bo, who have started the daily, and the daily."""
    ada, bo = await game.person("Ada"), await game.person("Bo")
    for player in (ada, bo):
        await player.says("/daily")
    return ada, bo, ada.chat.played


@pytest.mark.game(at=TUESDAY_NOON, secret=None, dice=1)
async def test_leak_scan_finds_another_players_daily_guess_before_and_after_finishing(game):
    ada, bo, daily = await daily_players(game)
    scan, api_scan, guess = LeakScan(game), ApiLeakScan(), wrong_guesses(daily, 9)[-1]
    await ada.guesses(guess)
    expected = {(daily.id, f"another player's guess {guess}")}

    async def check_both_scans():
        for text in (" ".join(guess), symbol_names("ru", guess)):
            async with httpx.AsyncClient(verify=False) as http:
                url = f"{game.telegram.url}/bot{game.telegram.token}/sendMessage"
                for player in (ada, bo):
                    await http.post(url, json={"chat_id": player.id, "text": text})
            leaks = await scan.look()
            assert {(leak.game_id, leak.what) for leak in leaks} == expected
            assert {leak.where for leak in leaks} == {f"sendMessage to {bo.id}"}
        await game.app.store.read(api_scan.refresh)
        response = Response(200, {}, json.dumps({"last": list(guess)}).encode())
        leaks = api_scan.check(Received(game.clock(), bo.id, "GET api/friends", None, response))
        assert {(leak.game_id, leak.what) for leak in leaks} == expected

    await check_both_scans()
    await bo.guesses(daily.secret)
    await check_both_scans()
    await game.pass_time(days=1)
    await check_both_scans()


@pytest.mark.thorough
@pytest.mark.game(at=TUESDAY_NOON, secret=None, dice=1, miniapp=True)
async def test_leak_scan_ignores_a_sequence_that_two_players_reach_independently(game):
    ada, bo = await game.person("Ada"), await game.person("Bo")
    ada_app, bo_app = await ada.open_app(), await bo.open_app()
    await ada_app.daily()
    await bo_app.daily()
    daily, scan = bo_app.played, LeakScan(game)
    shared_guess, draft, typo = wrong_guesses(daily, 3)
    # These can be improved on, and leave the coach more than the secret to recommend.
    own_guesses = [daily.keyboard[-len(draft) :][::-1], daily.keyboard[-len(draft) :]]
    await ada.guesses(shared_guess, draft, typo, daily.keyboard[: len(draft)])

    await bo.guesses(*own_guesses, shared_guess, typo + "🤞🤞")
    await bo.says("/rules", "/board")
    for symbol in draft:
        await bo.presses(symbol)
    await bo.guesses(daily.secret)
    await bo_app.review()
    advice = {symbols for _, symbols in await game.app.store.read(facts.coach_advice)} - {daily.secret}
    assert advice
    await ada.guesses(min(advice))
    await bo.says("/coach", "/privacy export")
    await bo_app.review()

    assert bo.saw(min(advice))
    assert await scan.look() == []


def test_leak_tests_use_the_emoji_names_that_players_see():
    assert "apple" in texts_in("en").rules(None)
    assert symbol_names("en", "🍎🍌") == "apple, banana"
    assert symbol_names("ru", "🍎") in texts_in("ru").rules(None)
