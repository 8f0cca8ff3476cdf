"""Every command, button and route costs a crowd no more round trips than a few people, or is listed as slow.

Sharing round trips saves waiting, but not work. The steps in `BATCHED` must therefore share their statements too.

After adding one, add a step to `chat_visit` or `app_visit`, or else an entry to `SLOW`.
"""

from __future__ import annotations

import asyncio
import json
import re
from datetime import timedelta
from types import SimpleNamespace
from typing import NamedTuple
from unittest.mock import Mock

import pytest
from telegram import ChatMemberMember, User

from codemojex.bot.handlers import command_table
from codemojex.miniapp.auth import Launch
from codemojex.miniapp.call import Call, Services
from codemojex.miniapp.groups import ActorResolver
from codemojex.miniapp.push import reads
from codemojex.miniapp.router import Router
from codemojex.miniapp.routes import ROUTES
from codemojex.miniapp.stats import MiniAppStats
from codemojex.play.actions.touches import Touches
from codemojex.play.aids import hints
from codemojex.play.context import Actor
from codemojex.play.people.players import Person
from codemojex.play.rooms.group_links import make_token
from codemojex.store import schema
from codemojex.store.engine import open_store
from codemojex.texts.language import language
from tests.bot.entrances import entrances
from tests.play.makers import FAR
from tests.support.intake import ADA, FRUIT, MISS, NEAR, REPLIED, SECRET, AdminBot, IntakeHarness, chat_of
from tests.support.statements import round_trips, rows

BUDGET = 60
SLACK = 3  # a crowd has people whose path is longer, such as those below the top of a leaderboard

SLOW = {
    "Both players' lists of friends are written, and their limits must hold.": (
        "/friends accept", "/friends add", "/friends remove", "/friends rival",
        "POST api/friends", "DELETE api/friends/{code}",
    ),
    "Two rivals who ask at once must get one rematch.": (
        "/rematch", "/rematch {}", "/rivals", "POST api/games/{id}/rematch",
    ),
    "A game that is given up may be a duel, whose result goes to the rival.": (
        "/giveup", "/giveup no", "/giveup yes", "/giveup {}", "POST api/games/{id}/give-up",
    ),
    "A friends' room is shared by people in different chats.": (
        "/invite", "/invite 0", "/invite new", "/invite out", "/invite start", "/invite {}", "/join", "/leave",
        "/leave room", "PUT api/room", "DELETE api/room", "POST api/room/games", "POST api/rooms/{code}/members",
    ),
    "These are rare, and deleting a player changes other people's games.": (
        "/privacy", "/privacy export", "/privacy forget",
    ),
}  # fmt: skip

# Where a step of `chat_visit` happens. A step without a place happens in each person's private chat.
ONE_GROUP, OWN_GROUP, COMMENTS = "one group", "own group", "comments"
WIN = "(everyone cracks their code)"
APP_GUESS = ("POST api/games/{game}/guesses", {"symbols": list(NEAR)})
APP_REMINDER = ("PUT api/reminder", {"enabled": True, "time_zone": "Europe/Paris"})

# The steps whose queries are merged, and the statements that each further person may add to them.
BATCHED = [
    *((f"key {key}", 0) for key in ("0", "del", "clear", "last", "submit")),
    (MISS, 0), ("reply", 0), ((ONE_GROUP, "key 0"), 0), ((ONE_GROUP, "reply"), 0),
    ("GET api/session", 0), ("GET api/events", 0), ("GET api/games/{game}", 0), (APP_GUESS, 0),
    ("POST api/games/{game}/review", 0), ("GET api/stats", 0), ("POST api/games/{daily}/share", 0),
    ("POST api/daily", 19),  # these statements join the group's contest
    ("GET api/friends", 6),  # these read the player's rank in it
    ("PUT api/games/{game}/hints/1", 11), (APP_REMINDER, 3),
]  # fmt: skip


def chat_visit():
    """Return the steps of a first visit, which goes on to try everything. Some type a command, and some press it."""
    keys = [f"key {key}" for key in ("0", "del", "clear", "last", "page", "hint", "0", "submit")]
    return [
        "/start", "/start play", "reply", *keys, MISS, f"/guess {FAR}", "/hint", "/board", "/pin 1 🍎", "/unpin",
        "/skip", "/coach", "/coach no", "/coach yes", "/help", "/help rules", "/rules", "/rules fruit", "/ping",
        WIN, "/coach {game}", "/share", "/share {game}", "/verify", "/stats game {game}", "/start c_{challenge}",
        WIN, "/new ?", "/new", "/new easy", "/new solo", "/start game_{game}", "/start new",
        *((OWN_GROUP, step) for step in ("added", "/start", "/daily post", "/daily play join", "/settings more")),
        *((OWN_GROUP, step) for step in ("/settings daily 09:00", "/new", "key hint", "/board", "/top")),
        *((ONE_GROUP, step) for step in ("/daily post", "/daily play join", "/daily", "/daily play")),
        *((ONE_GROUP, step) for step in ("/daily leave", "/daily join", "key 0", "reply")),
        (COMMENTS, "/daily play join"),
        "/start daily_{friend}", "/start daily", "/start daily_g_join_{group}", "/daily", "key hint",
        WIN, "/daily", "/share {day}", "inline", "/daily remind usual", "/daily remind", "/daily zone Berlin",
        "write access", "/friends", "/friends invite", "/friends edit", "/start groups", "/daily leave",
        "/stats", "/stats games", "/stats easy", "/top", "/top shown", "/top hidden", "/top month", "/top all",
        "/settings", "/settings language", "/settings language ru",
    ]  # fmt: skip


def app_visit():
    """Return the requests of a first visit from a group's post, with their bodies."""
    return [
        "GET api/session", ("POST api/games", {}), "GET api/events", "GET api/games/{game}",
        APP_GUESS, ("PUT api/games/{game}/notes", {"crossed_out": ["🍎"]}), "PUT api/games/{game}/hints/1",
        WIN, "POST api/games/{game}/review", "POST api/games/{game}/share", "POST api/challenges/{challenge}",
        "GET api/friend-links/{friend}", "POST api/daily", "PUT api/games/{game}/hints/1",
        WIN, "GET api/friends", "GET api/stats", "POST api/games/{daily}/share",
        APP_REMINDER, "GET api/leaderboard", "GET api/settings", ("PUT api/settings", {"named": True}),
        "PUT api/friend-link", "POST api/friend-link",
    ]  # fmt: skip


def covered(found):
    """Return the entrances that the steps use."""
    names = set()
    for step in chat_visit():
        name = " ".join((step if isinstance(step, str) else step[1]).split()[:2])
        names |= {name if name in found else f"{name.split()[0]} {{}}", name.split()[0]}
    router = Router(ROUTES)
    for step in app_visit():
        if step != WIN:
            names.add(router.resolve(*(step if isinstance(step, str) else step[0]).split())[0].name)
    return names


def test_every_entrance_is_counted_or_listed_as_slow():
    found, slow = entrances(), {name for names in SLOW.values() for name in names}

    assert {"/daily post", "/start play", "key hint", "POST api/daily"} <= found
    uncounted = found - covered(found)
    assert not uncounted - slow, (
        f"No step counts the round trips of {sorted(uncounted - slow)}. In tests/bot/test_round_trips.py, add a "
        "command or a button to the list in chat_visit(), and a route to the list in app_visit(). If it changes "
        "other people's rows (Touches.OTHERS), add it to SLOW with the reason instead."
    )
    assert not slow - uncounted, (
        f"Remove {sorted(slow - uncounted)} from SLOW in tests/bot/test_round_trips.py. "
        "Each of them has a step, or no longer exists."
    )
    assert [step for step, _ in BATCHED if step not in [*chat_visit(), *app_visit()]] == []
    for command, *arguments in (name.split() for name in slow if name.startswith("/")):
        assert command_table().find(command[1:]).touches_with(arguments) is Touches.OTHERS, (
            f"{command} touches no other person's rows. In tests/bot/test_round_trips.py, "
            "move it from SLOW to the list in chat_visit()."
        )


class Cost(NamedTuple):
    """What one step cost a whole crowd."""

    round_trips: int
    statements: int


class Crowd:
    """People who take each step together. Ada has played before, and has shared her links."""

    def __init__(self, harness, ids, links):
        self.harness, self.ids, self.links = harness, ids, links
        self.services = Services(
            harness.runner, harness.bot, ActorResolver(harness.runner, harness.bot), None, MiniAppStats()
        )

    async def count(self, steps, take):
        counts = {}
        for number, step in enumerate(steps):
            self.harness.now += timedelta(seconds=1)
            games = await self._games()
            if step == WIN:
                await self.harness.take(*(self.harness.message(id, games[id].secret) for id in self.ids))
                await self.harness.score()
                self.harness.queued.clear()
                continue
            with round_trips(self.harness.store) as sizes:
                batch = await take(self, step, games)
            counts[number] = Cost(len(sizes), sum(sizes))
            # The draft is incomplete for ✅, which `test_batched_taps` counts with a whole one.
            expected = "refused" if step == "key submit" else "handled"
            assert set(await self.harness.outcomes(batch)) <= {expected}, step
        return counts

    async def _games(self):
        """Return the latest game of each chat. In a private chat, that is the daily once it has been opened."""
        store = self.harness.store
        rooms = {row.id: row.chat_id or row.day for row in await rows(store, schema.rooms)}
        games = {rooms[row.room_id]: row for row in await self.harness.games()}
        return games | {row.id: games[row.daily] for row in await rows(store, schema.players) if row.daily}

    async def in_chat(self, step, games):
        place, action = (None, step) if isinstance(step, str) else step
        batch = [self._update(id, place, action, games) for id in self.ids]
        await self.harness.take(*batch)
        return batch

    def _update(self, id, place, action, games):
        harness = self.harness
        chat = {OWN_GROUP: -id, ONE_GROUP: FRUIT, COMMENTS: FRUIT}.get(place)
        game = games.get(chat or id)
        if action == "reply":
            parent = REPLIED | {"chat": chat_of(chat or id)}
            thread = {"message_thread_id": parent["message_id"]} if chat else {}
            return harness.message(id, NEAR, chat, reply_to_message=parent, **thread)
        if action == "added":
            harness.admins[chat] = [id]
            return harness.member(chat, id, "left", "member")
        if action == "write access":
            raw = harness.message(id, "", write_access_allowed={"from_request": True})
            del raw["message"]["text"]
            return raw
        if action == "inline":
            raw = harness.message(id, "")
            query = {"id": str(id), "from": raw.pop("message")["from"], "query": "", "offset": ""}
            return raw | {"inline_query": query}
        if action.startswith("key "):
            return harness.callback(id, f"g:{game.id}:{action[4:]}:-", chat)
        text = action.format(game=game and game.id, **self.links)
        is_typed = (
            id % 2 == 1 and place not in (ONE_GROUP, COMMENTS) and text != "/new easy" and " play" not in text
        )
        if (
            is_typed or text == "/coach" or not text.startswith("/")
        ):  # the button with "/coach" asks for a review
            return harness.message(id, text, chat)
        raw = harness.callback(id, text, chat)
        if place == COMMENTS:
            post = REPLIED | {"is_automatic_forward": True}
            raw["callback_query"]["message"] |= {"message_thread_id": 7, "reply_to_message": post}
        return raw

    async def in_app(self, step, games):
        request, body = (step, None) if isinstance(step, str) else step
        if request == "GET api/events":  # the hub reads the first snapshots of all new streams together
            watches = [reads.Watch(Actor.for_app(Person(id, "P")), games[id].id) for id in self.ids]
            await self.harness.runner.read(lambda session: reads.snapshots(session, watches))
        else:
            await asyncio.gather(*(self._request(id, request, body, games.get(id)) for id in self.ids))
        return []

    async def _request(self, id, request, body, game):
        request = request.format(game=game and game.id, daily=game and game.id, **self.links)
        route, params = Router(ROUTES).resolve(*request.split())
        person = Person(id, f"P{id}", language="en")
        launch = Launch(person, f"daily_g_join_{self.links['group']}", True, self.harness.now, digest=str(id))
        http = SimpleNamespace(query={}, headers={"Idempotency-Key": f"key-of-{id}"})
        actor, content = await self.services.groups.actor(launch), json.dumps(body).encode()
        await route.handler(Call(self.services, http, launch, actor, language("en"), params, content))


@pytest.fixture
async def crowds(postgres_url, monkeypatch):
    async def is_member(_bot, _chat_id, user_id):
        return ChatMemberMember(User(user_id, "P", False))

    async def prepare(*_, **__):
        return SimpleNamespace(id="prepared")

    monkeypatch.setattr(AdminBot, "get_chat_member", is_member)
    monkeypatch.setattr(AdminBot, "save_prepared_inline_message", prepare)
    monkeypatch.setattr("codemojex.play.actions.runner.GATE_MAX_AGE_S", 3_600)
    monkeypatch.setattr("codemojex.miniapp.routes.reviews._POLL_DELAYS_S", [0])
    harness = IntakeHarness(store := open_store(postgres_url), app_url="https://game.example/")
    await harness.private(ADA, "/new", SECRET)
    await harness.score()
    await harness.private(ADA, "/share", "/friends invite")
    await harness.group(ADA, "/new", "/daily")
    await harness.runner.load_gate()
    shared = "\n".join(row.data for row in await harness.notices(ADA))
    links = {
        "challenge": re.search(r"start=c_(\w+)", shared)[1],
        "friend": re.search(r"daily_(\w+)", shared)[1],
        "group": make_token(harness.rules.key, FRUIT),
        "day": harness.now.date().isoformat(),
    }
    yield Crowd(harness, range(10, 15), links), Crowd(harness, range(100, 150), links)
    await store.aclose()


@pytest.mark.matrix
@pytest.mark.parametrize(
    ("steps", "take"),
    [pytest.param(chat_visit, Crowd.in_chat, id="chat"), pytest.param(app_visit, Crowd.in_app, id="app")],
)
async def test_fifty_people_cost_no_more_round_trips_or_batched_statements_than_five(crowds, steps, take):
    few, many = [await crowd.count(steps(), take) for crowd in crowds]

    further_people, too_costly = len(crowds[1].ids) - len(crowds[0].ids), []
    for number, cost in many.items():
        step, base = steps()[number], few[number]
        print(*(f"{count:5}" for count in (*base, *cost)), step)
        limits = [base.statements + SLACK + count * further_people for each, count in BATCHED if each == step]
        if cost.round_trips > min(base.round_trips + SLACK, BUDGET) or any(
            cost.statements > n for n in limits
        ):
            too_costly.append((step, base, cost))
    assert too_costly == []


@pytest.mark.matrix
async def test_a_hundred_people_ask_for_the_daily_in_few_round_trips(crowds):
    harness = crowds[0].harness

    async def count(*, in_groups):
        harness.now += timedelta(seconds=1)
        batch = [harness.message(id, "/daily", -id if in_groups else None) for id in range(1_000, 1_100)]
        with round_trips(harness.store) as sizes:
            await harness.take(*batch)
        assert set(await harness.outcomes(batch)) == {"handled"}
        return len(sizes)

    assert await count(in_groups=True) <= 31
    assert await count(in_groups=False) <= 13  # registering newcomers takes one more
    assert await count(in_groups=False) <= 12


@pytest.mark.matrix
async def test_a_hundred_hints_wait_for_one_thread(crowds, monkeypatch):
    crowd = Crowd(crowds[0].harness, range(1_000, 1_100), crowds[0].links)
    await crowd.count(["/daily"], Crowd.in_chat)
    monkeypatch.setattr(hints, "choose_position", lambda _, __, earlier_hints, *___: len(earlier_hints) + 1)
    monkeypatch.setattr(asyncio, "to_thread", to_thread := Mock(wraps=asyncio.to_thread))

    await crowd.count(["PUT api/games/{game}/hints/1"], Crowd.in_app)
    assert to_thread.call_count == 1
    await crowd.count(["/hint"], Crowd.in_chat)
    assert to_thread.call_count == 2
    assert len(await rows(crowd.harness.store, schema.hints)) == 200
