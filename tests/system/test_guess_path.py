"""The path of a guess from message to reply, in real processes that may be killed."""

from __future__ import annotations

import asyncio
import re
from collections import Counter

import pytest

import emq
from tests.support.waiting import until
from tests.system.deployment import GUESSES, all_delivered, on_sqlite
from tests.system.messages import HARD_GAME_STARTED


@pytest.mark.smoke
async def test_a_guess_sent_to_the_bot_is_scored_by_the_worker_and_answered(deployment):
    bot, worker = deployment.start("bot"), deployment.start("worker")
    ada = await deployment.person("Ada")

    await ada.send("/start")
    await ada.send("/new hard classic")
    await ada.wait_for_message(HARD_GAME_STARTED)
    for guess in GUESSES[:3]:
        await ada.send(guess)

    await until(lambda: all_delivered(deployment, 3), "three guesses are admitted and delivered")
    inbox = "\n".join(await ada.inbox())
    assert all(guess in inbox for guess in GUESSES[:3])
    assert len(re.findall(r"[▰▱] \d+", inbox)) >= 3  # one row per guess on the card
    report = await deployment.audit()
    assert report.counts["scored"] == 3
    assert not report.violations
    async with await emq.connect(deployment.redis_url) as conn:
        woken = (await conn.queue(deployment.settings["NOTIFY_QUEUE"]).admin.counts()).completed
    assert woken > 0, "the worker has no notifier, so the queue wakes the bot's"

    assert (bot.stop(), worker.stop()) == (0, 0), bot.output + worker.output


async def test_repeatedly_killed_bot_neither_loses_nor_duplicates_guesses(deployment):
    # 300 guesses from 30 players are pending at Telegram.
    deployment.settings |= {"GUESSES_ALONE": "1000", "GUESSES_PER_SECOND": "0"}
    people = [await deployment.person(f"P{n}") for n in range(30)]
    for person in people:
        await person.send("/new hard classic")
        for guess in GUESSES:
            await person.send(guess)
    deployment.start("worker")

    # Kill the bot repeatedly while it processes them.
    for wanted in (1, 80, 180):
        bot = deployment.start("bot")

        async def enough_admitted(wanted: int = wanted) -> bool:
            return (await deployment.audit()).counts["admitted"] >= wanted

        await until(enough_admitted, f"{wanted} guesses are admitted")
        bot.kill()
    deployment.start("bot")

    await until(
        lambda: all_delivered(deployment, 300), "300 guesses are admitted and delivered", within_s=200
    )
    report = await deployment.audit()
    assert report.counts["scored"] == 300
    assert not report.violations
    for person in people:
        # A message that is in flight at a kill is sent at most twice, and every result is delivered.
        messages = Counter(await person.inbox())
        assert max(messages.values()) <= 2
        # One card lists every guess exactly once. If a card was sent twice, the earlier copy stays as it was.
        assert max(sum(card.count(guess) == 1 for guess in GUESSES) for card in messages) == 10
        assert all(card.count(guess) <= 1 for card in messages for guess in GUESSES)


@on_sqlite
@pytest.mark.parametrize("command", ["bot", "worker", "up"])
async def test_stopped_process_exits_with_code_zero(deployment, command):
    process = deployment.start(command)

    async def runs() -> bool:
        assert process.code is None, process.output
        return "process.running" in process.output

    await until(runs, f"{command} says that it runs")

    code = process.stop(within_s=10)

    assert code == 0, process.output


@on_sqlite
async def test_token_never_appears_in_the_log(deployment):
    deployment.settings["LOG_LEVEL"] = "DEBUG"
    both = deployment.start("up")
    ada = await deployment.person("Ada")
    await deployment.control("POST", "faults", {"kind": "refuse", "method": "sendMessage", "status": 500})

    await ada.send("/start")
    await ada.wait_for_message("Ada")
    both.stop()

    assert "systemTestToken" not in both.output


@on_sqlite
async def test_rejected_token_exits_with_an_error_that_does_not_quote_it(deployment):
    wrong = "7000000001:AAnotherTokenThatNobodyGaveOut00000"
    deployment.settings["TELEGRAM_TOKEN"] = wrong

    bot = deployment.start("bot")
    code = await asyncio.to_thread(bot.wait, 60)

    assert code == 1
    assert wrong not in bot.output
    assert bot.output.strip().endswith(
        "TELEGRAM_TOKEN: Telegram rejects this token. Ask @BotFather for the current one."
    )
