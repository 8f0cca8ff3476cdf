"""Actions refuse values that Telegram's handlers never pass but another front end can, and change nothing."""

from __future__ import annotations

import json
from dataclasses import replace

import pytest

from codemojex.game.refusals import (
    BadMinutes,
    BadOption,
    NoSuchChallenge,
    NoSuchGame,
    NoSuchRoom,
    NothingToReview,
    NothingToShare,
    NotYourGame,
    UnknownArgument,
)
from codemojex.play.actions import (
    challenges,
    chats,
    coach,
    daily,
    friend_rooms,
    games,
    guesses,
    keyboard,
    records,
    sharing,
)
from codemojex.play.actions.games import IfRunning
from codemojex.play.actions.types import RequestedOptions
from codemojex.store import schema
from tests.play.actions.front_end import ADA, BO, GROUP, GUESS, HARD, in_group
from tests.support.statements import rows

INVALID_OPTIONS = [
    (RequestedOptions(theme="cars"), BadOption),
    (RequestedOptions(theme=""), BadOption),
    (RequestedOptions(minutes=0), BadMinutes),
    (RequestedOptions(minutes=1_441), BadMinutes),
]


@pytest.mark.parametrize(
    ("actor", "if_running"),
    [(ADA, IfRunning.GIVE_UP), (ADA, IfRunning.REPLACE_UNPLAYED), (in_group(ADA), IfRunning.QUEUE)],
    ids=["give_up", "replace", "queue"],
)
async def test_invalid_options_leave_the_open_game_as_it_is(runner, actor, if_running):
    await runner.run(actor, games.start, HARD)
    before = await rows(runner.store, schema.games)

    for options, refusal in INVALID_OPTIONS:
        with pytest.raises(refusal):
            await runner.run(actor, games.start, options, if_running)
        with pytest.raises(refusal):
            await runner.run(actor, games.preview, options)

    assert await rows(runner.store, schema.games) == before


async def test_oversized_game_id_is_treated_as_not_found(runner):
    for game_id in (2**63, -(2**63) - 1):
        with pytest.raises(NoSuchGame):
            await runner.run(ADA, guesses.submit, GUESS, game_id)
        with pytest.raises(NothingToReview):
            await runner.run(ADA, coach.review, game_id)
        with pytest.raises(NothingToShare):
            await runner.run(ADA, sharing.share, game_id)
        assert await runner.run(ADA, records.replay, game_id) is None


async def test_code_that_the_database_cannot_store_is_treated_as_unknown(runner):
    for code in ("ABC\x00234", "ABC\ud800234"):
        with pytest.raises(NoSuchRoom):
            await runner.run(ADA, friend_rooms.join, code)
        with pytest.raises(NoSuchChallenge):
            await runner.run(ADA, challenges.accept, code)


async def test_a_page_number_is_clamped_before_it_reaches_the_outbox(runner):
    game = (await runner.run(in_group(ADA), games.start, HARD)).game

    for asked, shown in ((-1, 1), (2, 2), (2**63, keyboard.MAX_PAGE_NUMBER)):
        await runner.run(in_group(ADA), keyboard.turn_page, game.id, asked)

        notices = await rows(runner.store, schema.notices)
        assert json.loads(notices[-1].data)["page"] == shown


async def test_a_minute_outside_the_day_is_refused(runner):
    await runner.run(ADA, daily.start)
    before = await runner.run(ADA, daily.remind_at, 1_439)

    for action in (daily.remind_at, daily.set_clock):
        for minute in (-1, 1_440):
            with pytest.raises(UnknownArgument):
                await runner.run(ADA, action, minute)

    assert await runner.run(ADA, daily.reminder) == before


async def test_a_migration_is_accepted_only_from_one_of_its_two_chats(runner):
    await runner.run(in_group(ADA), games.start, HARD)
    other_group = replace(BO, chat=replace(GROUP, id=-1_002))

    for outsider in (BO, other_group):
        with pytest.raises(NotYourGame):
            await runner.run(outsider, chats.migrate, GROUP.id, -1_003)

    assert [room.chat_id for room in await rows(runner.store, schema.rooms)] == [GROUP.id]


async def test_a_private_chat_is_never_stored_as_a_group(runner):
    assert await runner.run(ADA, chats.bot_in_group, added=True, sees_all=True) is None

    assert await rows(runner.store, schema.chats) == []
