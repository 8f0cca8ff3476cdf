"""An open game's secret appears in no message, job or log line."""

from __future__ import annotations

import json
import random

import httpx
import pytest
import structlog
from sqlalchemy import select

import emq
from codemojex.game.modes import Mode
from codemojex.local.miniapp_client import Response
from codemojex.store.schema import hints
from codemojex.testing import facts
from codemojex.testing.api_leaks import ApiLeakScan
from codemojex.testing.api_traffic import Received
from codemojex.testing.leaks import LeakScan
from codemojex.texts import texts_in
from tests.flows.dailies import TUESDAY_NOON, lose_daily, wrong_guesses
from tests.flows.planted_leaks import PLANTED, planted, post, symbol_names
from tests.flows.random_play import RandomPlayers
from tests.support.wording import message_text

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


async def test_leak_scan_refuses_to_pass_a_game_with_the_default_secret(game):
    ada, scan = await game.person("Ada"), LeakScan(game)
    await ada.says("/new")
    await post(game, "sendMessage", chat_id=ada.id, text=f"psst: {ada.chat.secret}")

    with pytest.raises(ValueError, match="secret=None"):
        await scan.look()


async def places_of_leaks(scan) -> set[str]:
    return {leak.where for leak in await scan.look()}


@pytest.mark.parametrize("ending", ["a solo win", "a daily win", "a daily loss"])
@pytest.mark.sampled(2)
@pytest.mark.game(at=TUESDAY_NOON, secret=None, dice=1)
async def test_finishing_does_not_excuse_a_code_that_was_sent_earlier(game, ending):
    ada, scan = await game.person("Ada"), LeakScan(game)
    await ada.says("/new" if ending == "a solo win" else "/daily")
    secret = ada.chat.secret

    await post(game, "editMessageText", chat_id=ada.id, message_id=ada.said.message_id, text=secret)
    await (lose_daily(ada) if ending == "a daily loss" else ada.guesses(secret))
    await post(game, "sendMessage", chat_id=ada.id, text=secret)

    assert await places_of_leaks(scan) == {f"editMessageText to {ada.id}"}


@pytest.mark.game(secret=None, dice=1, log_format="json")
async def test_leak_scan_reads_files_markup_and_the_times_in_a_json_log(game):
    ada, bo, scan = await game.person("Ada"), await game.person("Bo"), LeakScan(game)
    await ada.says("/new", "/privacy export")
    await bo.starts()
    secret = ada.chat.secret
    assert await scan.look() == []

    export = json.dumps({"games": [{"secret": list(secret)}]}, indent=2).encode()
    await post(game, "sendDocument", {"document": ("you.json", export)}, chat_id=ada.id)
    assert await places_of_leaks(scan) == {f"sendDocument to {ada.id}"}
    await post(game, "sendDocument", chat_id=bo.id, document=ada.chat.messages[-1].file_id)
    assert await places_of_leaks(scan) == {f"sendDocument to {bo.id}"}
    media = json.dumps({"type": "document", "media": "attach://file"})
    await post(game, "editMessageMedia", {"file": ("a.txt", secret.encode())}, chat_id=404, media=media)
    assert await places_of_leaks(scan) == {"editMessageMedia to 404"}  # although Telegram refused it

    bold_symbols = "".join(f"<b>{symbol}</b>" for symbol in secret)
    await post(game, "sendMessage", chat_id=ada.id, text=bold_symbols, parse_mode="HTML")
    structlog.get_logger("planted").info("an innocent line", note=secret)
    await ada.guesses(secret)
    assert await places_of_leaks(scan) == {f"sendMessage to {ada.id}", "log"}


@pytest.mark.parametrize("place", ["alone", "group"])
@pytest.mark.game(secret=None, dice=1, usual="first")
async def test_only_a_draft_that_the_player_composed_may_show_the_code(game, place):
    group, scan = await game.group("Fruit", "Ada", "Bo"), LeakScan(game)
    await group.ada.alone.starts()
    ada = group.ada.alone if place == "alone" else group.ada
    await ada.says("/new")
    secret = ada.chat.secret

    async def is_reported(toast: str) -> bool:
        await post(game, "answerCallbackQuery", callback_query_id=game.presses()[-1], text=toast)
        return await places_of_leaks(scan) == {"answerCallbackQuery"}

    for symbol in secret[:-1]:
        await ada.presses(symbol)
    await post(game, "sendMessage", chat_id=ada.id, text=f"🎯 Your guess: {secret}")
    await ada.presses(secret[-1])
    assert ada.toast.startswith(secret)
    assert await places_of_leaks(scan) == {f"sendMessage to {ada.id}"}  # she had not tapped the last key yet

    assert not await is_reported(secret)
    assert await is_reported(f"The code is {secret}")
    if place == "group":
        await group.bo.presses(secret[0])
        assert await is_reported(secret)
    await ada.presses("✅")
    assert ada.chat.winner == "Ada"
    assert await scan.look() == []


@pytest.mark.game(secret=None, dice=1, usual="first")
async def test_a_winning_draft_may_come_from_a_hint_a_pin_or_the_last_guess(game):
    ada, scan = await game.person("Ada"), LeakScan(game)
    await ada.says("/new", "/hint")
    secret = ada.chat.secret
    [hinted] = await game.app.store.read(lambda tx: tx.scalars(select(hints.c.symbol)).all())
    pinned, *others = secret.replace(hinted, "")
    await ada.says(f"/pin {secret.index(pinned) + 1} {pinned}")
    await ada.composes(others)
    assert ada.chat.winner == "Ada"

    await ada.says("/new")
    secret = ada.chat.secret
    await ada.guesses(secret[:-2] + secret[-1] + secret[-2])
    await ada.composes([message_text("card-last"), *secret[-2:], *secret[-2:]])
    assert ada.chat.winner == "Ada"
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


@pytest.mark.game(at=TUESDAY_NOON, secret=None, dice=1)
async def test_leak_scan_finds_a_guess_in_a_toast_and_one_that_the_recipient_then_repeats(game):
    ada, bo, daily = await daily_players(game)
    scan, guess = LeakScan(game), wrong_guesses(daily, 9)[-1]
    await ada.guesses(guess)
    await bo.presses(guess[0])

    await post(game, "answerCallbackQuery", callback_query_id=game.presses()[-1], text=f"Ada tried {guess}")
    await post(game, "sendMessage", chat_id=bo.id, text=guess)
    await bo.guesses(guess)

    assert await places_of_leaks(scan) == {"answerCallbackQuery", f"sendMessage to {bo.id}"}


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
