"""A bot freezes on PostgreSQL, and a second one answers everybody. Every timeout has its default value."""

from __future__ import annotations

import asyncio
import time

import pytest
from sqlalchemy import make_url

from codemojex.local.telegram import LocalTelegram
from tests.faults.lengths import LONG
from tests.support.relay import distant
from tests.support.waiting import until
from tests.system.deployment import GUESSES, TOKEN, Deployment

# The batch has 59 round trips, of which 12 are pipelines. About 90 more follow until everybody has an answer.
ALL_POINTS = {"inside": range(1, 13), "before": range(1, 60), "later": range(1, 90, 3)}
SOME_POINTS = {"inside": [2], "before": [20], "later": [13]}
POINTS = [
    (place, number) for place, numbers in (ALL_POINTS if LONG else SOME_POINTS).items() for number in numbers
]
PROMISED_S = 40


@pytest.fixture(params=["2 ms away", "pooled"])
def url(at_length, postgres_url, request):
    if request.param == "pooled":
        yield request.getfixturevalue("pooled")(postgres_url)
        return
    with distant(postgres_url, round_trip_ms=2) as relay_url:
        port = make_url(relay_url).port
        yield make_url(postgres_url).set(host="127.0.0.1", port=port).render_as_string(hide_password=False)


@pytest.mark.parametrize(("place", "number"), POINTS)
async def test_second_bot_answers_and_nothing_is_doubled_when_the_first_wakes(
    short_folder, url, valkey_url, queue, place, number
):
    settings = {
        "GUESS_QUEUE": queue,
        "NOTIFY_QUEUE": f"{queue}.notify",
        "SWEEP_SECONDS": "",
        "SWEEP_AFTER_SECONDS": "",
    }
    async with LocalTelegram(token=TOKEN) as telegram:
        bots = Deployment(short_folder, url, valkey_url, settings, telegram_url=telegram.url)
        people = [telegram.person(f"P{n}") for n in range(4)]

        async def seconds_until_everybody_sees(guess):
            started_at = time.monotonic()
            for person in people:
                await person.wait_for(guess, timeout_s=120)
            return time.monotonic() - started_at

        async def play(guess):
            for person in people:
                await person.send(guess)
            return await seconds_until_everybody_sees(guess)

        try:
            for text in ("/start", "/new expert", GUESSES[0]):
                for person in people:
                    await person.send(text)
            first = bots.run("first", "tests.faults.freezing", place, str(number), "up")
            await first.wait_until_stopped(120)

            second = bots.start("up")
            waited_s = max(await seconds_until_everybody_sees(GUESSES[0]), await play(GUESSES[1]))

            first.resume()
            assert await asyncio.to_thread(second.stop) == 0
            await play(GUESSES[2])
            report = await until(bots.audit, holds=lambda report: report.counts["told"] == 12)
        finally:
            await bots.close()

    print(f"answered after {waited_s:.1f} s; session ended: {'stalled_session_ended' in second.output}")
    assert waited_s < PROMISED_S
    assert (report.violations, report.counts["admitted"]) == ([], 12)
    assert "update.quarantined" not in first.output + second.output
    # A message is sent once more if its first sender froze before it could record Telegram's reply.
    greeting_counts = {
        sum(f"Hi, {each.name}!" in message.text for message in each.messages) for each in people
    }
    assert greeting_counts <= ({1, 2} if place == "later" else {1})
