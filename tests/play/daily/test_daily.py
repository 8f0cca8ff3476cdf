"""The daily: one game for all players, chosen by each message's local date and closed when the day ends."""

from __future__ import annotations

import asyncio
import itertools
import random
from datetime import UTC, date, datetime, timedelta

import pytest

from codemojex.game.keyboards import THEMES, Level
from codemojex.game.modes import Mode
from codemojex.game.refusals import DayOver
from codemojex.play.admission import routing
from codemojex.play.admission.guesses import Guesses, Source
from codemojex.play.daily import daily
from codemojex.play.lifecycle import scores, settlement
from codemojex.play.people.players import upsert_player
from codemojex.play.rooms import games, members, rooms
from codemojex.play.rooms.games import EndReason
from codemojex.play.rooms.rooms import ChatRef, RoomKind
from codemojex.store import schema
from codemojex.upkeep.queries import sweep
from tests.play.makers import ADA, BO, CY, NO_RATE_LIMIT, NONCE, T0, mint
from tests.support.statements import rows

BERLIN = "Europe/Berlin"
DAY = "2026-12-01"
MIDNIGHT = datetime(2026, 12, 2, tzinfo=UTC)
CLOSING = MIDNIGHT + timedelta(minutes=10)


async def _today(store, person=ADA, at=T0, now=None, tz="UTC", seed=1):
    def ask(tx):
        player = upsert_player(tx, person, T0)
        return daily.get_or_open(tx, at, tz, now or at, random.Random(seed), NONCE, player)

    return await store.transact(ask)


async def _begin(store, person=ADA, day=DAY):
    def begin(tx):
        daily.begin(tx, upsert_player(tx, person, T0), day)

    await store.transact(begin)


_message_ids = itertools.count(1)


async def _guess(store, game, symbols, person=ADA, *, at=T0):
    """Admit and score one guess."""

    def guess(tx):
        player = upsert_player(tx, person, T0)
        source = Source(person.id, next(_message_ids), at)
        receipt = Guesses(tx, at, mint, NO_RATE_LIMIT).submit(game, player, list(symbols), source)
        return scores.score(tx, [receipt.id], at, mint, tz="UTC")

    return await store.transact(guess)


async def _secret(store, game):
    return (await rows(store, schema.games, id=game.id))[0].secret


def _miss(secret):
    """Return the secret reversed, which is a wrong guess."""
    return "".join(reversed(secret))


async def _finish(store, game, person=ADA, *, misses=0, crack=True, at=T0):
    secret = await _secret(store, game)
    for wrong in itertools.islice(itertools.permutations(_miss(secret)), misses):
        await _guess(store, game, "".join(wrong), person, at=at)
    if crack:
        await _guess(store, game, secret, person, at=at)


async def _routed_room(store, person=ADA, at=T0, tz="UTC"):
    def ask(tx):
        own = rooms.enter(tx, ChatRef(person.id, "private", person.first_name), T0)
        return routing.find_room(tx, upsert_player(tx, person, T0).id, own, at, tz)

    return await store.transact(ask)


async def test_all_players_get_the_same_game_on_one_day(store):
    first = await _today(store, ADA)
    second = await _today(store, BO, T0 + timedelta(hours=3), seed=2)

    assert first.id == second.id
    assert (first.mode, first.level, first.guess_limit, first.closes_at) == (Mode.PEGS, Level.EASY, 10, None)
    assert (first.secret, first.theme) == (None, daily.theme_of(DAY))
    [room] = await rows(store, schema.rooms)
    assert (room.kind, room.chat_id, room.day) == ("daily", None, DAY)


async def test_each_day_has_its_own_game(store):
    first = await _today(store)
    second = await _today(store, at=T0 + timedelta(days=1))
    assert first.id != second.id


async def test_themes_rotate(store):
    days = [(date(2026, 1, 1) + timedelta(days=n)).isoformat() for n in range(len(THEMES))]
    assert {daily.theme_of(day) for day in days} == set(THEMES)


async def test_concurrent_first_requests_open_one_game(store):
    asked = await asyncio.gather(*(_today(store, who, seed=n) for n, who in enumerate((ADA, BO, CY) * 2)))
    assert len({game.id for game in asked}) == 1


async def test_message_from_yesterday_plays_yesterdays_daily_within_the_grace_period(store):
    game = await _today(store, at=MIDNIGHT - timedelta(seconds=1), now=MIDNIGHT + timedelta(minutes=9))
    [room] = await rows(store, schema.rooms, id=game.room_id)
    assert room.day == DAY


async def test_daily_is_not_opened_after_its_grace_period(store):
    with pytest.raises(DayOver) as refused:
        await _today(store, at=MIDNIGHT - timedelta(seconds=1), now=MIDNIGHT + timedelta(minutes=10))
    assert refused.value.day == DAY
    assert await rows(store, schema.rooms) == []


# ---- closing


async def _due(store, now, tz="UTC"):
    return await store.read(lambda tx: sweep.games_to_settle(tx, now, tz))


async def test_daily_is_due_for_settlement_after_its_grace_period_until_settled(store):
    game = await _today(store)
    await _today(store, at=MIDNIGHT)
    due = MIDNIGHT + daily.GRACE_PERIOD

    assert await _due(store, due - timedelta(seconds=1)) == []
    assert await _due(store, due) == [game.id]

    settled = await store.transact(lambda tx: settlement.settle(tx, game.id, due, mint, tz="UTC"))
    assert settled.cause is EndReason.DAY_OVER
    assert await _due(store, due) == []


@pytest.mark.parametrize(
    ("day", "ends"),
    [("2026-03-29", "2026-03-29T22:00:00+00:00"), ("2026-10-25", "2026-10-25T23:00:00+00:00")],
)
async def test_daily_closes_at_local_midnight_on_daylight_saving_days(store, day, ends):
    ends = datetime.fromisoformat(ends)
    game = await _today(store, at=ends - timedelta(hours=22, minutes=59), tz=BERLIN)
    [room] = await rows(store, schema.rooms)
    assert room.day == day
    assert await _due(store, ends + timedelta(minutes=9, seconds=59), BERLIN) == []
    assert await _due(store, ends + timedelta(minutes=10), BERLIN) == [game.id]


async def test_crack_does_not_end_the_daily_for_others(store):
    game = await _today(store)
    await _finish(store, game)
    later = T0 + timedelta(hours=1)
    assert await store.read(lambda tx: sweep.games_to_settle(tx, later, tz="UTC")) == []
    assert (await rows(store, schema.games))[0].state == "open"


async def test_the_earliest_crack_wins_when_the_day_is_over(store):
    # Bo cracks the code after Ada, with fewer guesses.
    game = await _today(store)
    await _finish(store, game, ADA, misses=2)
    await _finish(store, game, BO)

    due = MIDNIGHT + daily.GRACE_PERIOD
    await store.transact(lambda tx: settlement.settle(tx, game.id, due, mint, tz="UTC"))

    [row] = await rows(store, schema.games)
    assert (row.winner_id, row.closed_reason) == (ADA.id, "cracked")
    assert {guess.late for guess in await rows(store, schema.guesses)} == {False}
    assert "ended" not in {notice.kind for notice in await rows(store, schema.notices)}


# ---- routing


async def test_guesses_are_routed_to_the_daily_only_after_it_is_started(store):
    game = await _today(store)
    assert (await _routed_room(store)).kind is RoomKind.PRIVATE
    await _begin(store)
    room = await _routed_room(store)
    assert (room.kind, room.id, room.day) == (RoomKind.DAILY, game.room_id, DAY)


async def test_guesses_after_the_grace_period_are_routed_to_the_private_room(store):
    await _today(store)
    await _begin(store)
    assert (await _routed_room(store, at=CLOSING - timedelta(seconds=1))).kind is RoomKind.DAILY
    assert (await _routed_room(store, at=CLOSING)).kind is RoomKind.PRIVATE


async def test_leaving_the_daily_routes_guesses_to_the_private_room(store):
    await _today(store)
    await _begin(store)
    await store.transact(lambda tx: daily.end(tx, ADA.id))
    assert (await _routed_room(store)).kind is RoomKind.PRIVATE


async def test_daily_takes_precedence_over_a_friends_room(store):
    def enter(tx):
        return members.get_or_create_room(tx, upsert_player(tx, ADA, T0), T0, random.Random(1))

    link = await store.transact(enter)
    await _today(store)

    assert (await _routed_room(store)).id == link.id
    await _begin(store)
    assert (await _routed_room(store)).kind is RoomKind.DAILY
    assert (await _routed_room(store, at=CLOSING)).id == link.id


@pytest.mark.parametrize("how", ["cracked", "all used"])
async def test_finishing_the_daily_routes_guesses_to_the_private_room(store, how):
    game = await _today(store)
    await _begin(store)
    await _finish(store, game, misses=10 if how == "all used" else 3, crack=how == "cracked")
    assert (await _routed_room(store)).kind is RoomKind.PRIVATE


async def test_guess_for_a_closed_daily_raises_day_over_and_is_not_rerouted(store):
    game = await _today(store)
    await _begin(store)
    await store.transact(
        lambda tx: settlement.settle(tx, game.id, MIDNIGHT + daily.GRACE_PERIOD, mint, tz="UTC")
    )

    # A message from that day arrives hours later.
    with pytest.raises(DayOver):
        await _routed_room(store, at=MIDNIGHT - timedelta(seconds=1))
    with pytest.raises(DayOver):
        await _today(store, at=MIDNIGHT - timedelta(seconds=1), now=MIDNIGHT + timedelta(hours=3))


# ---- sharing


async def _shared(store, person=ADA, day=DAY):
    return await store.read(lambda tx: daily.shareable_result(tx, person.id, day))


async def test_shared_result_has_marks_but_no_symbols(store):
    game = await _today(store)
    await _finish(store, game, misses=2)

    shared = await _shared(store)

    assert (shared.day, shared.limit, shared.cracked) == (DAY, 10, True)
    assert shared.guesses == ((1, 4), (1, 4), (5, 0))
    assert (shared.streak, shared.best_streak) == (1, 1)
    assert not any(symbol in repr(shared) for symbol in game.keyboard.chars)


async def test_using_every_guess_finishes_the_daily(store):
    game = await _today(store)
    await _finish(store, game, misses=10, crack=False)
    shared = await _shared(store)
    assert (shared.cracked, len(shared.guesses), shared.streak) == (False, 10, 1)


async def test_unfinished_daily_has_no_shared_result(store):
    assert await _shared(store) is None
    game = await _today(store)
    assert await _shared(store) is None
    await _finish(store, game, misses=9, crack=False)
    assert await _shared(store) is None


async def test_daily_has_no_shared_result_while_a_guess_is_unscored(store):
    # Nine guesses are scored, and the tenth is only admitted.
    game = await _today(store)
    await _finish(store, game, misses=9, crack=False)
    secret = await _secret(store, game)

    def admit(tx):
        source = Source(ADA.id, next(_message_ids), T0)
        admission = Guesses(tx, T0, mint, NO_RATE_LIMIT)
        return admission.submit(game, upsert_player(tx, ADA, T0), _miss(secret)[::-1], source)

    receipt = await store.transact(admit)

    assert await _shared(store) is None
    await store.transact(lambda tx: scores.score(tx, [receipt.id], T0, mint, tz="UTC"))
    assert (await _shared(store)).streak == 1


async def test_shared_result_has_the_streak_as_of_its_day(store):
    for n in range(2):
        at = T0 + timedelta(days=n)
        await _finish(store, await _today(store, at=at), at=at)

    assert (await _shared(store, day="2026-12-02")).streak == 2
    assert (await _shared(store, day=DAY)).streak == 1


async def test_secret_is_revealed_only_when_the_day_is_over(store):
    game = await _today(store)
    await _finish(store, game)
    assert (await store.read(lambda tx: games.game(tx, game.id))).secret is None
    await store.transact(
        lambda tx: settlement.settle(tx, game.id, MIDNIGHT + daily.GRACE_PERIOD, mint, tz="UTC")
    )
    assert (await store.read(lambda tx: games.game(tx, game.id))).secret is not None
