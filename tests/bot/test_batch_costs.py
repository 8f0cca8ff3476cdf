"""The PostgreSQL round trips of a whole batch of updates. On SQLite, `round_trips` counts what they would be."""

from __future__ import annotations

import re
from datetime import timedelta

import pytest

from tests.play.makers import WRONG
from tests.support.intake import ADA, FRUIT, NEAR, REPLIED, chat_of
from tests.support.statements import round_trips

# With this many people, one round trip for each of them would exceed the fixed limits below.
PEOPLE = range(1_000, 1_020)


async def _send(harness, text, chat=lambda _: None):
    await harness.take(*(harness.message(id, text, chat(id)) for id in PEOPLE))


async def guess_in_groups(harness):
    await _send(harness, "/new", lambda id: -id)
    return [harness.message(id, f"/guess {NEAR}", -id) for id in PEOPLE]


async def newcomers_guess_in_one_group(harness):
    await harness.group(ADA, "/new")
    return [harness.message(id, f"/guess {NEAR}", FRUIT) for id in PEOPLE]


async def typed_guesses(harness):
    await _send(harness, "/new")
    return [harness.message(id, NEAR) for id in PEOPLE]


async def a_backlog_of_guesses(harness):
    await harness.take(*(harness.message(id, "/new") for id in PEOPLE[:3]))
    return [harness.message(id, guess) for guess in WRONG[:6] for id in PEOPLE[:3]]


async def typed_guesses_in_the_daily(harness):
    await _send(harness, "/daily")
    [daily] = await harness.games()
    return [harness.message(id, daily.secret[::-1]) for id in PEOPLE]


async def typed_guesses_in_a_room(harness):
    await harness.take(*await links_to_one_room(harness))
    await harness.private(ADA, "/new")
    return [harness.message(id, NEAR) for id in PEOPLE]


async def replies_to_a_board(harness):
    await _send(harness, "/start")
    await harness.group(ADA, "/new")
    reply = {
        "reply_to_message": REPLIED | {"chat": chat_of(FRUIT)},
        "message_thread_id": REPLIED["message_id"],
    }
    return [harness.message(id, NEAR, FRUIT, **reply) for id in PEOPLE]


async def guesses_between_chatter(harness):
    await harness.group(ADA, "/new")
    return [harness.message(id, text, FRUIT) for id in PEOPLE for text in ("good luck", NEAR)]


async def guesses_among_words(harness):
    await harness.group(ADA, "/new")
    return [harness.message(id, f"maybe {guess}", FRUIT) for id, guess in zip(PEOPLE, WRONG, strict=False)]


async def taps(harness):
    await _send(harness, "/new")
    return [harness.callback(id, f"g:{(await harness.game(id)).id}:0:-") for id in PEOPLE]


async def submit_taps(harness, chat=lambda _: None):
    await _send(harness, "/new", chat)
    games = {id: (await harness.game(chat(id) or id)).id for id in PEOPLE}
    await harness.take(
        *(harness.callback(id, f"g:{games[id]}:{key}:-", chat(id)) for id in PEOPLE for key in range(6))
    )
    return [harness.callback(id, f"g:{games[id]}:submit:-", chat(id)) for id in PEOPLE]


async def submit_taps_in_groups(harness):
    return await submit_taps(harness, lambda id: -id)


async def daily_in_private(harness):
    await harness.private(ADA, "/daily")
    return [harness.message(id, "/daily") for id in PEOPLE]


async def daily_in_groups(harness):
    await harness.private(ADA, "/daily")
    return [harness.message(id, "/daily", -id) for id in PEOPLE]


async def top_in_one_group(harness):
    await harness.group(ADA, "/new")
    return [harness.message(id, "/top", FRUIT) for id in PEOPLE]


async def links_to_one_room(harness):
    await harness.private(ADA, "/invite")
    payload = re.search(r"start=([\w-]+)", (await harness.notices(ADA))[-1].data)[1]
    return [harness.message(id, f"/start {payload}") for id in PEOPLE]


async def giving_up(harness):
    await _send(harness, "/new")
    return [harness.message(id, "/giveup yes") for id in PEOPLE]


LIMITS = {
    guess_in_groups: 15,
    newcomers_guess_in_one_group: 15,
    typed_guesses: 15,
    a_backlog_of_guesses: 15,
    typed_guesses_in_the_daily: 15,
    typed_guesses_in_a_room: 15,
    replies_to_a_board: 15,
    guesses_between_chatter: 15,
    guesses_among_words: 15,
    taps: 8,
    submit_taps_in_groups: 8,
    submit_taps: 9,  # a private card is redrawn too
    daily_in_private: 12,
    daily_in_groups: 31,
    top_in_one_group: 15,
    # Each of these reads what the previous person's update has written, so they run one after another.
    links_to_one_room: 4 + 14 * len(PEOPLE),
    giving_up: 4 + 19 * len(PEOPLE),
}


@pytest.mark.parametrize("prepare", LIMITS, ids=lambda prepare: prepare.__name__)
async def test_a_batch_stays_within_its_round_trips(harness, prepare):
    batch = await prepare(harness)
    harness.now += timedelta(seconds=1)  # a player who was created at this very moment would count as new

    with round_trips(harness.store) as sizes:
        await harness.take(*batch)

    assert await harness.outcomes(batch) == ["handled"] * len(batch)
    assert len(sizes) <= LIMITS[prepare]
