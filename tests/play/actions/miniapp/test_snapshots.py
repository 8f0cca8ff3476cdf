"""A snapshot shows a player their game, and nothing that they may not see."""

from __future__ import annotations

from dataclasses import replace
from datetime import timedelta
from itertools import pairwise

import pytest

import emq
from codemojex.game.duels import DuelResult, DuelScore
from codemojex.game.keyboards import Level
from codemojex.game.modes import Feedback, Mode
from codemojex.game.notes import Notes
from codemojex.game.par import par_for
from codemojex.game.refusals import NotYourGame
from codemojex.play.actions import chats, settings
from codemojex.play.actions.action import action as as_action
from codemojex.play.actions.miniapp import games, rooms, views
from codemojex.play.actions.miniapp.access import game_snapshots
from codemojex.play.actions.miniapp.games import EntryStatus
from codemojex.play.actions.miniapp.sessions import DailyState
from codemojex.play.context import Actor
from codemojex.play.lifecycle import settlement
from codemojex.play.people.players import Person
from codemojex.play.rooms.games import EndReason
from codemojex.play.views.miniapp import shared
from codemojex.play.views.miniapp.snapshots import Duel, GameKind, Rival, VoteCount
from codemojex.store import schema
from tests.play.actions.front_end import GROUP, HARD
from tests.play.actions.miniapp.app import ADA, BO, CY, in_chat, in_group
from tests.play.makers import FAR, MISS, NEAR, SECRET, T0, WRONG
from tests.support.statements import rows

pytestmark = pytest.mark.slow


@pytest.mark.parametrize(
    ("mode", "while_open", "afterwards"),
    [
        (Mode.PEGS, Feedback(None, 4, 2), Feedback(560, 4, 2)),
        (Mode.CLASSIC, Feedback(560), Feedback(560)),
        (Mode.BLIND, Feedback(), Feedback(560)),
    ],
)
async def test_scores_are_masked_by_the_mode(app, mode, while_open, afterwards):
    game_id = await app.group(options=replace(HARD, mode=mode))
    await app.guess(in_group(ADA), game_id, MISS)

    seen = await app.guess(in_group(BO), game_id, NEAR)
    await app.guess(in_group(CY), game_id, SECRET)
    ended = await app.see(in_group(BO), game_id)

    [own] = [row for row in seen.players if row.you]
    assert seen.guesses[0].score == seen.feed[-1].score == own.score == while_open
    ranking = [("Ada", None), ("Bo", None)] if mode is Mode.BLIND else [("Bo", 1), ("Ada", None)]
    assert [(row.name, row.rank) for row in seen.players] == ranking
    assert (seen.game.secret, seen.ending, seen.guesses[0].pending) == (None, None, False)
    assert ended.guesses[0].score == afterwards
    assert (ended.ending.won, ended.ending.winner, ended.ending.secret) == (False, "Cy", tuple(SECRET))


async def test_a_crack_looks_unscored_until_it_is_settled(app):
    game_id = await app.group()
    await app.guess(in_group(ADA), game_id, FAR)
    await app.submit(in_group(BO), game_id, SECRET)
    await app.submit(in_group(ADA), game_id, NEAR)
    unscored = [await app.see(in_group(each), game_id) for each in (ADA, BO, CY)]

    await app.work(settle=False)
    assert [await app.see(in_group(each), game_id) for each in (ADA, BO, CY)] == unscored

    await app.work()
    assert [(guess.pending, guess.late) for guess in unscored[0].guesses] == [(False, False), (True, False)]
    assert [guess.late for guess in (await app.see(in_group(ADA), game_id)).guesses] == [False, True]


async def test_a_room_shows_progress_and_votes_but_no_symbols_of_others(app):
    game_id = await app.room(ADA, [BO, CY])
    await app.guess(BO, game_id, NEAR)
    await app.run(BO, games.hint, game_id, 1)
    await app.run(BO, games.save_notes, game_id, Notes(("🍎",)))
    await app.guess(CY, game_id, FAR)
    await app.run(BO, games.give_up, game_id)

    seen, voter = await app.see(ADA, game_id), await app.run(BO, games.give_up, game_id)

    assert [(row.name, row.you, row.guesses) for row in seen.players] == [
        ("Bo", False, 1),
        ("Cy", False, 1),
        ("Ada", True, 0),
    ]
    assert (seen.guesses, seen.feed, seen.hints, seen.notes.crossed_out) == ((), (), (), ())
    assert (seen.vote, voter.vote) == (VoteCount(1, 2, False), VoteCount(1, 2, True))
    room = (await app.run(BO, views.session)).room
    assert (room.owner, room.game_id, [each.you for each in room.members]) == (
        False,
        game_id,
        [False, True, False],
    )


async def test_a_large_group_shows_its_leaders_the_player_and_the_latest_guesses(app, monkeypatch):
    monkeypatch.setattr(shared, "MAX_PLAYERS", 1)
    game_id = await app.group()
    await app.guess(in_group(ADA), game_id, NEAR)
    await app.guess(in_group(BO), game_id, FAR)

    seen = await app.guess(in_group(CY), game_id, *WRONG[: shared.MAX_FEED_GUESSES])

    assert [row.name for row in seen.players] == ["Ada", "Cy"]
    assert ["".join(each.symbols) for each in seen.feed] == list(WRONG[: shared.MAX_FEED_GUESSES])


async def test_only_a_games_own_players_can_use_it(app):
    solo, group = await app.solo(CY), await app.group(CY)
    room = await app.room(ADA, [BO])
    await app.guess(BO, room, NEAR)
    await app.run(BO, rooms.leave)
    elsewhere = replace(BO, chat=replace(GROUP, id=-1_002))
    calls = [(views.game,), (games.hint, 1), (games.save_notes, Notes()), (games.give_up,), (games.share,)]

    for actor, game_id in ((BO, solo), (in_group(BO), solo), (BO, group), (elsewhere, group), (BO, room)):
        for action, *args in calls:
            with pytest.raises(NotYourGame):
                await app.run(actor, action, game_id, *args)

    await app.guess(ADA, room, SECRET)
    assert (await app.see(BO, room)).ending.winner == "Ada"  # he left, but he played it
    assert (await app.see(in_group(CY), solo)).kind is GameKind.SOLO
    with pytest.raises(NotYourGame):
        await app.see(CY, room)


async def test_the_daily_ends_for_each_player_when_they_finish_it(app):
    [game_id] = {await app.daily(actor) for actor in (ADA, BO, CY)}
    secret, wrong = await app.codes(game_id)

    lost = await app.guess(BO, game_id, *wrong)
    won = await app.guess(ADA, game_id, secret)
    playing = await app.guess(CY, game_id, wrong[0])

    assert (playing.playing, playing.ending, playing.game.secret, playing.players) == (True, None, None, ())
    assert (lost.playing, lost.ending.reason, lost.ending.daily.rank) == (
        False,
        EndReason.OUT_OF_GUESSES,
        None,
    )
    assert (won.ending.secret, won.ending.daily.rank, won.ending.daily.players) == (tuple(secret), 1, 2)
    assert await app.run(ADA, games.daily) == won
    states = [(await app.run(each, views.session)).daily for each in (ADA, CY)]
    assert states == [DailyState.FINISHED, DailyState.PLAYING]
    stats = await app.run(ADA, views.stats)
    assert (stats.games, stats.streak, stats.distribution) == (1, 1, [(1, 1)])

    await app.store.transact(
        lambda tx: settlement.settle(tx, game_id, T0 + timedelta(days=2), emq.mint, tz="UTC")
    )
    finished, unfinished = (await app.see(ADA, game_id)).ending, (await app.see(CY, game_id)).ending
    assert (finished.won, finished.rating) == (True, None)
    assert (unfinished.reason, unfinished.winner, unfinished.can_share) == (EndReason.DAY_OVER, None, False)


async def test_an_ending_has_par_and_the_next_level_after_each_solo_win_within_par(app):
    game_ids = []
    for _ in range(2):
        game_ids.append(await app.solo(ADA))
        await app.guess(ADA, game_ids[-1], SECRET)

    first, second = [await app.see(ADA, game_id) for game_id in game_ids]

    assert first.ending.par == par_for(first.game.level, first.game.mode) is not None
    assert first.ending.rating.change > 0
    assert (first.ending.next_level, second.ending.next_level) == (Level.EXPERT, Level.EXPERT)


async def test_a_duel_and_its_rematch_show_the_rival_and_the_score(app):
    first = await app.solo(BO)
    await app.guess(BO, first, NEAR, SECRET)
    code = (await app.run(BO, games.share, first)).challenge_code

    accepted, resumed = [await app.run(ADA, games.accept, code) for _ in range(2)]
    duel = accepted.game.game.id
    ended = await app.guess(ADA, duel, SECRET)
    rematch, again = [await app.run(ADA, games.rematch, duel) for _ in range(2)]
    assert (again.status, again.game) == (EntryStatus.RESUMED, rematch.game)
    await app.guess(ADA, rematch.game.game.id, SECRET)
    pending = await app.run(ADA, games.rematch, duel)

    statuses = [each.status for each in (accepted, resumed, rematch, pending)]
    assert statuses == [EntryStatus.ACCEPTED, EntryStatus.RESUMED, EntryStatus.STARTED, EntryStatus.PENDING]
    assert (accepted.game.rival, rematch.game.rival) == (Rival("Bo", DuelResult(True, 2)), Rival("Bo", None))
    assert ended.ending.duel == Duel(DuelResult(True, 1), DuelResult(True, 2), DuelScore(won=1))
    assert (ended.ending.can_rematch, ended.ending.rating, pending.game) == (True, None, None)


async def test_reading_a_session_stores_nothing(app):
    russian = replace(BO, person=replace(BO.person, language="ru-RU"))

    new = await app.run(russian, views.session)
    await app.run(russian, views.stats)
    await app.run(russian, rooms.leave)

    assert (new.language, new.learning, new.game, new.room) == ("ru", True, None, None)
    assert (new.daily, new.level, new.mode) == (DailyState.NEW, Level.FIRST, Mode.PEGS)
    assert await rows(app.store, schema.players) == await rows(app.store, schema.rooms) == []


async def test_session_reflects_settings_and_earlier_games(app):
    await app.run(in_chat(ADA), as_action()(chats.register))
    await app.run(in_chat(ADA), settings.change, "language", "ru")
    await app.run(in_chat(ADA), settings.change, "mode", "classic")
    await app.guess(ADA, await app.solo(), SECRET)
    group = await app.group(BO)
    await app.guess(in_group(BO), group, SECRET)

    alone, together = await app.run(ADA, views.session), await app.run(in_group(ADA), views.session)

    assert (alone.language, alone.learning, alone.game) == ("ru", False, None)
    assert (alone.level, alone.mode, together.mode) == (Level.HARD, Mode.CLASSIC, Mode.PEGS)
    assert together.game.game.id == group


async def test_snapshots_take_a_constant_number_of_statements(app, statements):
    watched = []
    for actor in (Actor.for_app(Person(id, "Player")) for id in range(1, 4)):
        solo, daily = await app.solo(actor), await app.daily(actor)
        await app.guess(actor, solo, SECRET)
        await app.guess(actor, daily, (await app.codes(daily))[0])
        watched += [(actor, solo), (actor, daily), (actor, await app.room(actor, []))]
        watched.append((in_group(actor), await app.group(actor)))

    async def count(function, pairs):
        with statements(app.store) as sent:
            await app.runner.read(lambda session: function(session, pairs))
        return sum(statement.startswith("SELECT") for statement in sent)

    await app.runner.load_gate()
    assert await count(game_snapshots, watched[:4]) == await count(game_snapshots, watched) == 10
    assert await count(game_snapshots, [(ADA, await app.solo())]) == 3
    assert await count(views.versions, watched) == 2
    assert await app.batch(game_snapshots, watched) == [await app.see(*pair) for pair in watched]


async def test_version_changes_with_the_snapshot_but_not_when_others_play_the_daily(app):
    room, daily = await app.room(ADA, [BO]), await app.daily(ADA)
    code = (await app.run(ADA, rooms.enter)).code
    secret, _ = await app.codes(daily)
    steps = [
        lambda: app.submit(BO, room, NEAR),
        app.work,
        lambda: app.run(BO, games.hint, room, 1),
        lambda: app.run(CY, rooms.join, code),
        lambda: app.guess(ADA, room, FAR),
        lambda: app.run(ADA, games.save_notes, room, Notes(("🍎",))),
        lambda: app.run(BO, games.give_up, room),
        lambda: app.run(CY, rooms.leave),
        lambda: app.run(ADA, games.give_up, room),
    ]
    watched = [(ADA, room), (ADA, daily), (Actor.for_app(Person(999, "Stranger")), None)]
    seen = [await app.batch(views.versions, watched)]

    await app.guess(BO, daily, secret)
    for step in steps:
        await step()
        seen.append(await app.batch(views.versions, watched))

    in_room, in_daily, stranger = zip(*seen, strict=True)
    assert all(before != after for before, after in pairwise(in_room))
    assert len(set(in_daily)) == 1
    assert (in_room[0].registered, stranger[0].registered) == (True, False)
