"""Actions enforce permissions themselves. Nothing here goes through Telegram or a handler."""

from __future__ import annotations

import asyncio
from dataclasses import replace

import pytest

from codemojex.game.refusals import (
    AdminsOnly,
    Banned,
    NoSuchGame,
    NotAPlayer,
    NotCoached,
    NothingToReview,
    NotYourGame,
    OnlyAdminsStartGames,
    PrivateOnly,
    RoomNotYours,
    TooManyRequests,
    UnderMaintenance,
    WrongLength,
)
from codemojex.play.actions import coach, daily, friend_rooms, games, guesses, keyboard, privacy, settings
from codemojex.play.actions.action import action as as_action
from codemojex.play.actions.guesses import TypedText
from codemojex.play.context import Actor
from codemojex.play.outbox.buttons import ButtonAction, Tap
from codemojex.play.people import access
from codemojex.play.privacy.requests import RequestKind
from codemojex.store import schema
from codemojex.store.deployment import set_maintenance
from codemojex.store.errors import StoreDown
from tests.play.actions.declared import ACTIONS
from tests.play.actions.front_end import ADA, BO, GROUP, GUESS, HARD, in_group, new_runner
from tests.play.makers import T0
from tests.support.statements import rows

pytestmark = pytest.mark.slow


async def ban(runner, actor):
    await runner.store.transact(lambda tx: access.ban(tx, actor.id, runner.rules.hash_id(actor.id), T0))
    await runner.load_gate()


async def test_a_guess_is_admitted_once_and_dispatched_after_the_commit(runner, dispatched):
    started = await runner.run(ADA, games.start, HARD)

    first = await runner.run(ADA, guesses.submit, GUESS, started.game.id)
    again = await runner.run(ADA, guesses.submit, GUESS)

    assert (first.receipt.duplicate, again.receipt.duplicate) == (False, True)
    assert dispatched.guesses == [first.receipt.item]
    assert [notice.chat_id for notice in dispatched.notices] == [ADA.id]  # the card


@as_action()
def _press_key(ctx, tap):
    [refusal] = keyboard.press_keys(ctx.session, [keyboard.KeyPress(ctx, tap)])
    raise refusal


@pytest.mark.parametrize("kind", ["solo", "group", "friends"])
async def test_a_guess_in_someone_elses_game_is_refused(runner, dispatched, kind):
    if kind == "friends":
        await runner.run(ADA, friend_rooms.invite)
    game = (await runner.run(in_group(ADA) if kind == "group" else ADA, games.start, HARD)).game
    other_group = replace(BO, chat=replace(GROUP, id=-1_002))

    for intruder in (BO, other_group, replace(BO, chat=ADA.chat)):
        for action, *args in (
            (guesses.submit, GUESS, game.id),
            (_press_key, Tap(game.id, 0, None)),
            (_press_key, Tap(game.id, ButtonAction.SUBMIT, None)),
            (keyboard.turn_page, game.id, 1),
        ):
            with pytest.raises(NotYourGame):
                await runner.run(intruder, action, *args)

    with pytest.raises(NoSuchGame):
        await runner.run(BO, guesses.submit, GUESS, game.id + 1)
    assert await rows(runner.store, schema.guesses) == dispatched.guesses == []


async def test_a_friend_can_guess_only_while_in_the_room(runner):
    lobby = await runner.run(ADA, friend_rooms.invite)
    await runner.run(BO, friend_rooms.join, lobby.room.code)
    game = (await runner.run(ADA, games.start, HARD)).game
    assert (await runner.run(BO, guesses.submit, GUESS)).receipt.game_id == game.id

    with pytest.raises(RoomNotYours):
        await runner.run(BO, friend_rooms.change_code, remove=ADA.id)
    await runner.run(ADA, friend_rooms.change_code, remove=BO.id)

    with pytest.raises(NotYourGame):
        await runner.run(BO, guesses.submit, replace(GUESS, message_id=2), game.id)


async def test_the_coach_neither_helps_in_the_open_daily_nor_reviews_it(runner, dispatched):
    game = await runner.run(ADA, daily.start)
    await runner.run(
        ADA, guesses.submit, TypedText("".join(game.keyboard.chars[: game.places]), message_id=1)
    )

    with pytest.raises(NotCoached) as refused:
        await runner.run(ADA, coach.ask, agreed=True)
    with pytest.raises(NothingToReview):
        await runner.run(ADA, coach.review, game.id)

    assert refused.value.where == "daily"
    assert await rows(runner.store, schema.coachings) == dispatched.calls == []


async def test_the_coach_helps_in_a_solo_game_only_with_consent(runner, dispatched):
    game = (await runner.run(ADA, games.start, HARD)).game

    assert await runner.run(ADA, coach.ask) == coach.NeedsConsent(game)
    assert dispatched.calls == []
    assert await runner.run(ADA, coach.ask, agreed=True) == coach.QuestionAccepted(reachable=True)
    assert dispatched.calls == ["requests"]


async def test_a_banned_player_is_refused_every_action_except_privacy_requests(runner):
    await runner.run(ADA, games.start, HARD)
    await ban(runner, ADA)
    announced = []

    for name in ACTIONS.keys() - {"privacy.request", "privacy.registered_at", "privacy.is_being_deleted"}:
        with pytest.raises(Banned) as refused:
            await runner.run(ADA, ACTIONS[name])  # without arguments: the function must not be reached
        announced.append(refused.value.tell)
    await runner.run(ADA, privacy.request, RequestKind.EXPORT)

    assert {"guesses.submit", "miniapp.guesses.submit"} <= ACTIONS.keys()
    assert announced == [True] + [False] * (len(ACTIONS) - 4)
    assert [row.player_id for row in await rows(runner.store, schema.requests)] == [ADA.id]


async def test_a_new_runner_loads_the_bans_before_its_first_action(runner, dispatched):
    await runner.run(ADA, games.start, HARD)
    await ban(runner, ADA)

    with pytest.raises(Banned):
        await new_runner(runner.store, dispatched).run(ADA, guesses.submit, GUESS)


async def test_maintenance_refuses_every_action(runner):
    await runner.store.transact(lambda tx: set_maintenance(tx, T0))

    for action in ACTIONS.values():
        with pytest.raises(UnderMaintenance):
            await runner.run(ADA, action)

    assert await rows(runner.store, schema.players) == []


async def test_only_admins_change_a_group_and_start_its_games_when_restricted(runner):
    admin, member = in_group(ADA, admin=True), in_group(BO)

    with pytest.raises(AdminsOnly):
        await runner.run(member, settings.change, "start", "admins")
    await runner.run(admin, settings.change, "start", "admins")

    with pytest.raises(OnlyAdminsStartGames):
        await runner.run(member, games.start, HARD)
    assert (await runner.run(admin, games.start, HARD)).game.opened_by == ADA.id


async def test_anonymous_sender_can_view_a_game_but_not_play(runner):
    game = (await runner.run(in_group(ADA), games.start, HARD)).game
    anonymous = Actor(GROUP.id, GROUP, admin=True)

    assert await runner.run(anonymous, games.current) == game
    with pytest.raises(NotAPlayer):
        await runner.run(anonymous, guesses.submit, GUESS)


async def test_the_daily_is_not_played_in_a_group(runner):
    with pytest.raises(PrivateOnly):
        await runner.run(in_group(ADA), daily.start)


async def test_concurrent_requests_share_one_rate_limit(store, dispatched):
    runner = new_runner(store, dispatched, acts_per_second=1.0)

    results = await asyncio.gather(
        *(runner.run(ADA, games.current) for _ in range(13)), return_exceptions=True
    )

    assert results[:10] == [None] * 10
    assert [(type(each), each.tell) for each in results[10:]] == [
        (TooManyRequests, True),
        (TooManyRequests, False),
        (TooManyRequests, False),
    ]


async def test_invalid_guesses_count_against_the_rate_limit_for_mistakes(store, dispatched):
    runner = new_runner(store, dispatched, acts_per_second=1.0)
    await runner.run(ADA, games.start, HARD)

    for refusal in [WrongLength] * 10 + [TooManyRequests]:
        with pytest.raises(refusal):
            await runner.run(ADA, guesses.submit, TypedText("🍎", message_id=1))


async def test_lost_commit_acknowledgement_triggers_a_reread(runner, dispatched, monkeypatch):
    await runner.run(ADA, games.start, HARD)
    transact = runner.store.transact

    async def commit_and_fail(work):
        await transact(work)
        raise StoreDown("connection lost")

    with monkeypatch.context() as patch:
        patch.setattr(runner.store, "transact", commit_and_fail)
        with pytest.raises(StoreDown):
            await runner.run(ADA, guesses.submit, GUESS)
    assert dispatched.calls == ["reread"]
    resent = await runner.run(ADA, guesses.submit, GUESS)

    assert resent.receipt.duplicate
    # Once more, because the commit may still have been in progress the first time.
    assert (dispatched.guesses, dispatched.calls) == ([], ["reread", "reread"])
