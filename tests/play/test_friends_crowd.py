"""A friend link that reaches a crowd: requests cost the same at any size, and races keep the limit."""

from __future__ import annotations

import asyncio
import itertools
import math
from collections.abc import Iterator
from contextlib import aclosing, contextmanager
from dataclasses import dataclass
from datetime import timedelta

import pytest
from sqlalchemy import delete, func, literal, select, text
from sqlalchemy.util import await_only
from telegram import User

from bench.population.sql import base62, insert_rows, numbers, timestamp
from codemojex.bot.intake import Intake
from codemojex.play.actions import friends
from codemojex.play.actions.miniapp import games as app_games
from codemojex.play.friends import comparison, friendships, news
from codemojex.play.friends.friendships import MAX_FRIENDS, AddOutcome
from codemojex.play.people.players import Player
from codemojex.play.privacy.forget import forget
from codemojex.store import postgres, schema
from codemojex.store.engine import open_store
from tests.play.actions.front_end import Dispatched, app_actor, new_runner
from tests.play.makers import T0, mint
from tests.support.clients import plain_http_bot
from tests.support.servers import in_matrix
from tests.support.statements import rows, sent_by
from tests.support.timers import NEVER_S

SENDER_ID, FIRST_CROWD_ID, FIRST_VISITOR_ID = 500, 1_000_000, 2_000_000
TODAY, YESTERDAY = "2026-12-01", "2026-11-30"
# The crowd is never smaller than a full list, so that both sizes give the same answers.
SMALL_CROWD, LARGE_CROWD = MAX_FRIENDS + 10, 10_000
_ROWS_READ = (
    "SELECT sum(pg_stat_get_xact_tuples_returned(oid)) FROM pg_class "
    "WHERE relnamespace = 'public'::regnamespace"
)


class FrontEnds:
    """The chat's intake and the app's runner on one store, without Telegram, HTTP or a queue."""

    def __init__(self, store):
        self.store, self.runner = store, new_runner(store, Dispatched())
        bot = plain_http_bot("7000000001:noTokenOfAnyBotInTheWorld0000000000", "http://telegram.invalid/bot")
        bot._bot_user = User(7_000_000_001, "codemojex", True, username="codemojex_bot")
        self._intake, self._numbers = Intake(self.runner, bot, lambda _: False), itertools.count(1)

    async def say(self, player_id, command):
        number, sender = next(self._numbers), {"id": player_id, "first_name": f"Player {player_id}"}
        message = {
            "message_id": number,
            "date": int(T0.timestamp()),
            "chat": {**sender, "type": "private"},
            "from": {**sender, "is_bot": False, "language_code": "en"},
            "text": command,
            "entities": [{"type": "bot_command", "offset": 0, "length": len(command.split()[0])}],
        }
        await self._intake.handle([{"update_id": player_id * 1_000 + number, "message": message}])

    async def run(self, player_id, action, *args):
        await self.runner.load_gate()  # otherwise it is reloaded on a timer, in the middle of a measurement
        return await self.runner.run(app_actor(player_id), action, *args)

    async def register(self, player_id):
        """Start a player's daily, and return the token of their link."""
        await self.run(player_id, app_games.daily)
        return await self.run(player_id, friends.link_token)


@dataclass
class Cost:
    """``work`` counts SQLite's virtual machine steps, or the rows and index entries that PostgreSQL read."""

    statements: int = 0
    work: int = 0

    def exceeds(self, other):
        """Allow a little more work, because the planner may read a few rows in another way."""
        return self.statements > other.statements or self.work > 1.2 * other.work + 100


@contextmanager
def measured(store) -> Iterator[Cost]:
    """Measure the transactions in the block."""
    cost, commit = Cost(), store._commit

    def count_step():
        cost.work += 1

    def measured_commit(fn, tx, *args):
        def work(tx):
            if store.kind == "PostgreSQL":
                rows_before = tx.scalar(text(_ROWS_READ))
                result = fn(tx)
                cost.work += int(tx.scalar(text(_ROWS_READ)) - rows_before)
                return result
            connection = tx.connection.driver_connection
            connection.set_progress_handler(count_step, 1)
            try:
                return fn(tx)
            finally:
                connection.set_progress_handler(None, 0)

        return commit(work, tx, *args)

    with pytest.MonkeyPatch.context() as patch, sent_by(store) as sent:
        patch.setattr(store, "_commit", measured_commit)
        yield cost
    cost.statements = sum(statement != _ROWS_READ for statement, _ in sent)


def add_crowd(tx, first, end):
    """Add players who have asked the sender to compare. Each has a link, a hint, a guess and two days of results."""
    n, now = numbers(FIRST_CROWD_ID + first, FIRST_CROWD_ID + end), timestamp(T0 - timedelta(minutes=1))
    game = literal(tx.scalar(select(func.max(schema.games.c.id))))
    if tx.dialect.name == "postgresql":
        tx.execute(text("SET LOCAL session_replication_role = replica"))  # skips the slow foreign key checks
    one, symbol = literal(1), literal("🍎")
    insert_rows(tx, schema.players, id=n, first_name=literal("Fan"), created_at=now, seen_at=now)
    request = {"player_id": n, "friend_id": literal(SENDER_ID), "agreed": literal(True)}
    insert_rows(tx, schema.friendships, **request, decided_at=now)
    insert_rows(tx, schema.friend_links, token="link000" + base62(n, 5), player_id=n, created_at=now)
    insert_rows(tx, schema.hints, game_id=game, player_id=n, number=one, symbol=symbol, asked_at=now)
    guess = {
        "id": "JOB000000" + base62(n, 5),
        "game_id": game,
        "player_id": n,
        "chat_id": n,
        "message_id": one,
        "ordinal": n,
    }
    score = {"points": one, "exact": literal(0), "misplaced": one}
    times = dict.fromkeys(("admitted_at", "enqueued_at", "scored_at", "told_at"), now)
    insert_rows(tx, schema.guesses, **guess, **score, **times, number=one, symbols=symbol)
    for day in (YESTERDAY, TODAY):
        insert_rows(
            tx, schema.days, player_id=n, day=literal(day), guesses=n % 9, streak=one, finished_at=now
        )


def disable_autovacuum(tx):
    """Let only the test decide when PostgreSQL gathers statistics."""
    if tx.dialect.name == "postgresql":
        for table in schema.metadata.tables:
            tx.exec_driver_sql(f"ALTER TABLE {table} SET (autovacuum_enabled = false)")


def accept_requests(tx, count):
    for player_id in range(FIRST_CROWD_ID, FIRST_CROWD_ID + count):
        friendships.add(tx, SENDER_ID, player_id, T0)


async def request_costs(front_ends, token, first_visitor_id):
    """Return the cost of each request. The sender has room for two friends, before and after."""
    store, say, run, costs = front_ends.store, front_ends.say, front_ends.run, {}

    async def measure(name, request):
        with measured(store) as costs[name]:
            return await request

    for index, outcome in enumerate((AddOutcome.FRIENDS, AddOutcome.OTHER_LIST_FULL)):
        in_chat, in_app = first_visitor_id + 2 * index, first_visitor_id + 2 * index + 1
        await measure(f"/start, {outcome}", say(in_chat, f"/start daily_{token}"))
        await measure(f"/friends accept, {outcome}", say(in_chat, f"/friends accept {token}"))
        await measure(f"/friends, {outcome}", say(in_chat, "/friends"))
        await measure(f"app daily, {outcome}", run(in_app, app_games.daily))
        assert (await measure(f"app inviter, {outcome}", run(in_app, friends.inspect_link, token))).sender
        addition = await measure(f"app accept, {outcome}", run(in_app, friends.accept_link, token))
        assert addition.outcome is outcome
        await measure(f"app overview, {outcome}", run(in_app, friends.overview))

    await measure("sender's /friends", say(SENDER_ID, "/friends"))
    await measure("sender's link", run(SENDER_ID, friends.link_token))
    view = await measure("sender's overview", run(SENDER_ID, friends.overview))
    assert (len(view.friends), len(view.received)) == (MAX_FRIENDS, friendships.MAX_LISTED_REQUESTS)
    assert sum(row.hints for row in view.results) == MAX_FRIENDS - 2
    await measure("compare", store.read(lambda tx: comparison.compare(tx, SENDER_ID, TODAY)))
    await measure("result", store.read(lambda tx: news._result_news(tx, SENDER_ID, TODAY, T0, T0)))
    await measure("reminder", store.read(lambda tx: news._reminder_news(tx, SENDER_ID, TODAY)))
    await measure("decline", run(SENDER_ID, friends.remove, view.keys[view.received[0].player_id]))
    for player_id in (first_visitor_id, first_visitor_id + 1):
        assert await measure("remove", run(SENDER_ID, friends.remove, view.keys[player_id]))
    return costs


@pytest.mark.slow
@pytest.mark.parametrize(
    ("own_database_url", "is_analyzed_early"),
    [("sqlite", False), in_matrix("own_postgres", False), in_matrix("own_postgres", True)],
    indirect=["own_database_url"],
)
async def test_requests_cost_the_same_with_a_crowd_of_ten_thousand(
    own_database_url, is_analyzed_early, monkeypatch
):
    """SQLite has no statistics. PostgreSQL's may be missing, or date from before the crowd came."""
    monkeypatch.setattr(postgres, "PLAN_MAX_AGE_S", math.inf)  # no timer may add a statement
    monkeypatch.setattr("codemojex.play.actions.runner.GATE_MAX_AGE_S", NEVER_S)
    async with aclosing(open_store(own_database_url, connections=1)) as store:
        await store.transact(disable_autovacuum)
        front_ends = FrontEnds(store)
        token = await front_ends.register(SENDER_ID)
        await front_ends.say(SENDER_ID, "/start")

        async def costs_after(change, first_visitor_id):
            await store.transact(change, long=True)
            await store.aclose()  # discards the cached plans, as the store does every few seconds
            return await request_costs(front_ends, token, first_visitor_id)

        def add_small_crowd(tx):
            add_crowd(tx, 0, SMALL_CROWD)
            accept_requests(tx, MAX_FRIENDS - 2)
            if is_analyzed_early:
                tx.execute(text("ANALYZE"))

        small = await costs_after(add_small_crowd, FIRST_VISITOR_ID)
        large = await costs_after(lambda tx: add_crowd(tx, SMALL_CROWD, LARGE_CROWD), FIRST_VISITOR_ID + 10)
        analyzed = await costs_after(lambda tx: tx.execute(text("ANALYZE")), FIRST_VISITOR_ID + 20)
        sender_notices = await rows(store, schema.notices, chat_id=SENDER_ID)

    for costs in (large, analyzed):
        assert all(cost.work for cost in costs.values())
        assert [(name, small[name], cost) for name, cost in costs.items() if cost.exceeds(small[name])] == []
    assert len(sender_notices) == 4  # the replies to their own four commands


@pytest.fixture
async def processes(own_postgres_url):
    """Six front ends with their own connections, as in separate processes."""
    stores = [open_store(own_postgres_url, connections=2) for _ in range(6)]
    name = stores[0].url.database
    await stores[0].transact(
        lambda tx: tx.execute(text(f'ALTER DATABASE "{name}" SET deadlock_timeout = 20'))
    )
    await stores[0].aclose()
    yield [FrontEnds(store) for store in stores]
    for store in stores:
        await store.aclose()


async def friend_ids(store, player_id):
    return {each.player_id for each in await store.read(lambda tx: friendships.friends_of(tx, player_id))}


@pytest.mark.matrix
async def test_concurrent_additions_never_exceed_the_limit(processes):
    """The sender accepts others' links while visitors accept the sender's. All compete for the last place."""
    first = processes[0]
    token = await first.register(SENDER_ID)
    await first.store.transact(lambda tx: add_crowd(tx, 0, MAX_FRIENDS - 1))
    await first.store.transact(lambda tx: accept_requests(tx, MAX_FRIENDS - 1))
    tokens = {
        id: await first.register(id) for id in range(FIRST_VISITOR_ID, FIRST_VISITOR_ID + len(processes))
    }
    of_visitors = schema.friendships.c.player_id.in_(tokens) | schema.friendships.c.friend_id.in_(tokens)

    for own_count in (0, 0, 1, 2, 3, 6):
        requests = [(SENDER_ID, each) for each in tokens.values()][:own_count]
        requests += [(id, token) for id in tokens][own_count:]
        additions = await asyncio.gather(
            *(
                each.run(id, friends.accept_link, link)
                for each, (id, link) in zip(processes, requests, strict=True)
            )
        )

        assert [each.outcome for each in additions].count(AddOutcome.FRIENDS) == 1
        assert len(await friend_ids(first.store, SENDER_ID)) == MAX_FRIENDS
        await first.store.transact(lambda tx: tx.execute(delete(schema.friendships).where(of_visitors)))


def pause_first_additions(monkeypatch, pause):
    """Make the first attempt of each player's addition await ``pause()``, with the player's own row locked."""
    add, player_ids = friendships.add, set()

    def paused_add(tx, player_id, *args, **kwargs):
        if player_id not in player_ids:
            player_ids.add(player_id)
            await_only(pause())
        return add(tx, player_id, *args, **kwargs)

    monkeypatch.setattr(friendships, "add", paused_add)


@pytest.mark.matrix
@pytest.mark.parametrize("front_end", ["chat", "app"])
async def test_players_who_accept_each_others_links_at_once_become_friends(processes, monkeypatch, front_end):
    one, other, *_ = processes
    tokens = [await one.register(id) for id in (1, 2)]
    pause_first_additions(monkeypatch, asyncio.Barrier(2).wait)

    def accept(process, player_id, token):
        if front_end == "chat":
            return process.say(player_id, f"/friends accept {token}")
        return process.run(player_id, friends.accept_link, token)

    await asyncio.gather(accept(one, 1, tokens[1]), accept(other, 2, tokens[0]))

    assert [await friend_ids(one.store, id) for id in (1, 2)] == [{2}, {1}]
    assert one.store.counts.repeated + other.store.counts.repeated == 1  # the deadlock
    assert await rows(one.store, schema.poison) == []
    replies = [row.data for row in await rows(one.store, schema.notices) if row.kind == "text"]
    assert len(replies) == (2 if front_end == "chat" else 0)


@pytest.mark.matrix
async def test_a_link_is_unavailable_if_its_sender_is_forgotten_while_it_is_accepted(processes, monkeypatch):
    one, other, *_ = processes
    token, _ = [await one.register(id) for id in (1, 2)]
    sender = Player(1, "Player 1", None, None, "en", T0, T0)
    pause_first_additions(
        monkeypatch, lambda: other.store.transact(lambda tx: forget(tx, sender, "mark", T0, mint, tz="UTC"))
    )

    assert await one.run(2, friends.accept_link, token) is None
    assert await rows(one.store, schema.friendships) == []
