"""What a crowd does in the app costs a constant number of statements, and gives each person their own answer."""

from __future__ import annotations

import asyncio
from dataclasses import replace
from datetime import timedelta
from itertools import product
from unittest.mock import Mock

import pytest

from codemojex.concurrency.batcher import Batcher
from codemojex.game.calendar import day_end, local_day
from codemojex.game.refusals import Banned, DayOver, GameRefused
from codemojex.play.actions import daily, friends
from codemojex.play.actions.miniapp import games, reviews, views
from codemojex.play.aids import coaching
from codemojex.play.context import Actor, Context
from codemojex.play.people import access, players
from codemojex.play.people.players import Person
from codemojex.store import schema
from tests.play.actions.front_end import app_actor
from tests.play.actions.miniapp.app import ADA, BO, CY, in_group
from tests.play.makers import NEAR, SECRET, T0
from tests.support.statements import rows, sent_by

MIDNIGHT = day_end(local_day(T0, "UTC"), "UTC")


@pytest.fixture(autouse=True)
def fresh_gate(monkeypatch):
    """Keep the periodic read of the bans out of the counts."""
    monkeypatch.setattr("codemojex.play.actions.runner.GATE_MAX_AGE_S", 3_600)


async def together(app, actors, action, *args):
    return await asyncio.gather(*(app.run(actor, action, *args) for actor in actors), return_exceptions=True)


async def visit(app, actors) -> dict[str, int]:
    """Have new people play the daily together, and return the number of statements of each step."""
    counts = {}

    async def step(name, action, *args):
        with sent_by(app.store) as statements:
            results = await together(app, actors, action, *args)
        assert not [each for each in results if isinstance(each, Exception)]
        counts[name] = len(statements)
        return results

    await step("first session", views.session)
    game_id = (await step("daily", games.daily))[0].game.id
    await step("session in the game", views.session)
    await step("friends in the game", friends.overview)
    secret, _ = await app.codes(game_id)
    for actor in actors:
        await app.submit(actor, game_id, secret)
    await app.work()
    await step("session at the end", views.session)
    await step("friends at the end", friends.overview)
    await step("stats", views.stats)
    await step("game", views.game, game_id)
    await step("review", reviews.request, game_id)
    await step("wait for the review", reviews.result, game_id)
    await step("share", games.share, game_id)
    return counts


def set_time(app, at):
    app.runner.rules = replace(app.runner.rules, clock=lambda: at)


@pytest.mark.parametrize("after_midnight", [False, True])
async def test_a_visit_of_twenty_people_costs_no_more_statements_than_one_of_two(app, after_midnight):
    if after_midnight:  # yesterday's daily is still open, and a crowd comes for the new one
        set_time(app, MIDNIGHT + timedelta(minutes=1))
    await app.daily(ADA)
    few = await visit(app, [app_actor(id) for id in range(1_000, 1_002)])
    many = await visit(app, [app_actor(id) for id in range(2_000, 2_020)])
    assert many == few
    assert few["first session"] <= 3  # with PostgreSQL's BEGIN


async def test_the_sessions_of_a_group_cost_no_more_statements_than_one(app):
    await app.group(ADA)
    counts = []
    for ids in (range(1_000, 1_001), range(2_000, 2_010)):
        with sent_by(app.store) as statements:
            await together(app, [in_group(app_actor(id)) for id in ids], views.session)
        counts.append(len(statements))
    assert counts[0] == counts[1]


@pytest.fixture
async def mixed_crowd(app):
    """People in every state that a batch treats differently. One of them sends two requests."""
    solo, playing, finished, rival, asked, stranger = map(app_actor, range(201, 207))
    await app.room(ADA, [BO])
    await app.group(CY)
    solo_game = await app.solo(solo)
    await app.guess(solo, solo_game, SECRET)
    code = (await app.run(solo, games.share, solo_game)).challenge_code
    await app.guess(rival, (await app.run(rival, games.accept, code)).game.game.id, SECRET)
    await app.guess(solo, await app.solo(solo), NEAR)
    for actor in (playing, finished, asked):
        game_id = await app.daily(actor)
    secret, wrong = await app.codes(game_id)
    await app.guess(playing, game_id, wrong[0])
    await app.guess(finished, game_id, secret)
    request = {"player_id": playing.id, "friend_id": asked.id, "agreed": True, "decided_at": T0}
    await app.store.transact(lambda tx: tx.execute(schema.friendships.insert(), request))
    return [stranger, ADA, finished, in_group(CY), solo, BO, playing, rival, in_group(ADA), asked, finished]


@pytest.mark.slow
async def test_a_batch_answers_each_person_as_if_they_were_alone(app, mixed_crowd):
    def alone(session, actor, action, *args):
        try:
            return action(Context(session, actor), *args)
        except GameRefused as refusal:
            return refusal

    def comparable(outcomes):
        return [type(each) if isinstance(each, Exception) else each for each in outcomes]

    solo_id, daily_id = [
        (await rows(app.store, schema.games, opened_by=player_id))[0].id for player_id in (201, 202)
    ]
    calls = [(views.session,), (friends.overview,), (views.stats,)]
    calls += product([views.game, reviews.request, reviews.result, games.share], [solo_id, daily_id, 999])
    for call in [*calls, (games.daily,), (views.session,)]:
        batched = await together(app, mixed_crowd, *call)
        expected = [await app.batch(alone, actor, *call) for actor in mixed_crowd]
        assert comparable(batched) == comparable(expected), call
    assert len(await rows(app.store, schema.coachings)) == 2


@pytest.mark.parametrize("action", [views.session, games.daily, friends.overview, views.stats])
async def test_a_banned_person_in_a_batch_is_refused_alone(app, action):
    await app.solo(BO)
    await app.store.transact(lambda tx: access.ban(tx, BO.id, app.runner.rules.hash_id(BO.id), T0))
    await app.runner.load_gate()
    results = await together(app, [ADA, BO, CY], action)
    assert [isinstance(each, Exception) for each in results] == [False, True, False]
    assert isinstance(results[1], Banned)


async def people_before_midnight(app, first_id):
    """Return people in each state that matters for opening the daily, as they will ask for it."""
    actors = [app_actor(id) for id in range(first_id, first_id + 9)]
    _new, _new_without_messages, known_without_messages, blocked, unblocked, renamed, *begun = actors
    for actor in (known_without_messages, blocked, unblocked, renamed):
        await app.solo(actor)
    for actor in (blocked, unblocked):
        await app.store.transact(lambda tx, id=actor.id: players.mark_unreachable(tx, id, T0))
    _only_looked, playing, finished = begun
    for actor in begun:
        game_id = await app.daily(actor)
    secret, wrong = await app.codes(game_id)
    await app.guess(playing, game_id, wrong[0])
    await app.guess(finished, game_id, secret)
    await app.solo(finished)  # their guesses no longer go to the daily
    actors[1:4] = [replace(actor, reachable=False) for actor in actors[1:4]]
    actors[5] = Actor.for_app(Person(renamed.id, "Renamed"), reachable=True)
    return actors


async def stored_state(app, actor):
    [player] = await rows(app.store, schema.players, id=actor.id)
    [room] = await rows(app.store, schema.rooms, chat_id=actor.id)
    cards = await rows(app.store, schema.cards, player_id=actor.id)
    daily_ids = {game.id for game in await rows(app.store, schema.games) if game.opened_by != actor.id}
    return (
        (player.daily, player.unreachable_at, player.created_at, player.seen_at),
        (room.kind, room.title == player.first_name == actor.person.first_name),
        [(card.kind, card.game_id, card.message_id) for card in cards if card.game_id in daily_ids],
    )


@pytest.mark.parametrize("minutes", [-1, 1, 11])
async def test_a_batch_opens_the_daily_as_the_chat_does(app, minutes):
    await app.daily(ADA)
    batched, alone = await people_before_midnight(app, 1_000), await people_before_midnight(app, 2_000)
    set_time(app, MIDNIGHT + timedelta(minutes=minutes))

    snapshots = (await together(app, [ADA, *batched], games.daily))[1:]
    results = [await app.run(actor, daily.start) for actor in alone]

    assert [each.game.id for each in snapshots] == [getattr(each, "game", each).id for each in results]
    assert [await stored_state(app, each) for each in batched] == [
        await stored_state(app, each) for each in alone
    ]


@pytest.mark.parametrize("minutes", [-1, 1, 11])
async def test_a_session_names_the_game_and_the_day_that_the_chat_would_use(app, minutes):
    def as_in_chat(session, actor):
        ctx = Context(session, actor)
        game = ctx.running(ctx.watched_room())
        return ctx.daily_day(), game and game.id

    actors = await people_before_midnight(app, 1_000)
    game_id = await app.daily(ADA)
    await app.guess(ADA, game_id, (await app.codes(game_id))[0])
    set_time(app, MIDNIGHT + timedelta(minutes=minutes))
    sessions = await together(app, [*actors, ADA], views.session)
    assert [(each.day, each.game and each.game.game.id) for each in sessions] == [
        await app.batch(as_in_chat, actor) for actor in [*actors, ADA]
    ]


async def test_a_daily_that_was_closed_early_is_neither_shown_nor_opened(app):
    game_id = await app.daily(ADA)
    closed = schema.games.update().where(schema.games.c.id == game_id).values(state="closed", closed_at=T0)
    await app.store.transact(lambda tx: tx.execute(closed))
    assert (await app.run(ADA, views.session)).game is None
    assert [type(each) for each in await together(app, [ADA, BO], games.daily)] == [DayOver] * 2
    with pytest.raises(DayOver):
        await app.batch(lambda session: games.daily(Context(session, CY)))


async def test_the_runner_reports_the_longest_wait_of_its_batchers(app, monkeypatch):
    await app.daily(ADA)
    batchers = [each for queue in app.runner._queues() for each in getattr(queue, "_batchers", [queue])]
    assert {app.runner._computations, *app.runner._crowds[games.daily.apply]._batchers} < set(batchers)
    for slow in batchers:
        monkeypatch.setattr(Batcher, "waited_s", property(lambda self, slow=slow: 2.0 * (self is slow)))
        assert app.runner.waited_s == 2


async def test_a_review_that_is_requested_twice_in_a_batch_is_queued_once(app, monkeypatch):
    game_id = await app.solo(ADA)
    await app.guess(ADA, game_id, SECRET)
    ask = Mock(wraps=coaching.ask)
    monkeypatch.setattr(coaching, "ask", ask)
    assert await together(app, [ADA, ADA], reviews.request, game_id) == [None, None]
    assert ask.call_count == 1
