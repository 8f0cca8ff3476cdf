"""A player leaves a race in which they have guessed only after confirming it, and never for a refused request."""

from __future__ import annotations

import json
from datetime import timedelta

import pytest

from codemojex.store import schema
from tests.support.duels import challenge_code, finish_duel, room_code
from tests.support.intake import ADA, BO, CY, FORWARDED, MISS, NEAR, SECRET
from tests.support.statements import rows
from tests.support.wording import has_message


async def challenge(harness):
    await harness.private(CY, "/new", SECRET)
    return f"/start c_{await challenge_code(harness, CY)}"


async def rematch(harness):
    return f"/rematch {await finish_duel(harness, CY, ADA)}"


async def link_to_a_room(harness):
    return f"/start r_{await room_code(harness, CY)}"


async def pasted_room_code(harness):
    return (await room_code(harness, CY)).lower()


async def leave(harness):
    return "/leave"


WAYS_OUT = [challenge, rematch, link_to_a_room, pasted_room_code, leave]


async def race(harness, *guesses):
    """Start a race in Bo's room, in which Ada makes these guesses. Return the game."""
    await harness.private(ADA, f"/join {await room_code(harness, BO)}", "/new", *guesses)
    return (await harness.games())[-1]


async def is_in(harness, game):
    return [
        row.left_at for row in await rows(harness.store, schema.members, room_id=game.room_id, player_id=ADA)
    ] == [None]


async def last_buttons(harness):
    notice = [each for each in await harness.notices(ADA) if each.kind == "text"][-1]
    return [
        each["callback_data"] for row in json.loads(notice.data)["markup"]["inline_keyboard"] for each in row
    ]


@pytest.mark.parametrize("way_out", WAYS_OUT)
async def test_leaving_after_a_guess_takes_a_confirmation(harness, way_out):
    request = await way_out(harness)
    game = await race(harness, NEAR)

    await harness.private(ADA, request)

    assert await is_in(harness, game)
    assert has_message(await harness.last_reply(ADA), "refused-leaves-race")
    yes, no = await last_buttons(harness)
    await harness.tap(ADA, no)
    await harness.private(ADA, yes, **FORWARDED)
    assert await is_in(harness, game)
    await harness.tap(ADA, yes)
    assert not await is_in(harness, game)


@pytest.mark.parametrize("way_out", [challenge, link_to_a_room, leave])
@pytest.mark.parametrize(
    ("guesses", "minutes"), [([], 0), ([SECRET], 0), ([NEAR], 16)], ids=["unplayed", "won", "expired"]
)
async def test_leaving_takes_no_confirmation_if_nothing_is_at_stake(harness, way_out, guesses, minutes):
    request = await way_out(harness)
    game = await race(harness, *guesses)
    await harness.private(BO, MISS)
    harness.now += timedelta(minutes=minutes)

    await harness.private(ADA, request)

    assert not await is_in(harness, game)


async def test_the_rooms_own_link_and_an_unknown_code_ask_nothing(harness):
    game = await race(harness, NEAR)

    await harness.private(ADA, f"/start r_{await room_code(harness, BO)}", "/join ZZZ999")

    assert await is_in(harness, game)
    assert not any(has_message(reply, "refused-leaves-race") for reply in await harness.replies(ADA))


async def test_a_confirmation_does_not_apply_to_the_next_race(harness):
    game = await race(harness, NEAR)
    await harness.private(ADA, "/leave")
    yes, _ = await last_buttons(harness)
    await harness.private(ADA, SECRET, "/new", NEAR)

    await harness.tap(ADA, yes)

    assert await is_in(harness, game)


@pytest.mark.parametrize("way_out", [challenge, rematch])
async def test_a_postponed_challenge_leaves_the_player_in_the_room(harness, way_out):
    request = await way_out(harness)
    await harness.private(ADA, "/new", MISS)
    solo, game = await harness.game(ADA), await race(harness)

    await harness.private(ADA, request)

    assert has_message(
        await harness.last_reply(ADA), "challenge-waits"
    )  # no card follows that takes no guesses
    await harness.private(ADA, NEAR)
    resume, _ = await last_buttons(harness)
    await harness.tap(ADA, resume)
    await harness.private(ADA, NEAR)
    assert [job.game_id for job in harness.queued[-2:]] == [game.id, solo.id]
    assert await is_in(harness, game)


async def test_a_refused_solo_game_leaves_the_room_active_and_its_button_replaces_the_solo_game(harness):
    await harness.private(ADA, "/new", MISS)
    game = await race(harness)

    await harness.private(ADA, "/new solo easy")
    await harness.private(ADA, NEAR)

    assert harness.queued[-1].game_id == game.id
    await harness.tap(ADA, (await last_buttons(harness))[-1])
    assert (await harness.game(ADA)).level == "easy"
