"""However requests are divided into batches, they have the same outcome as one at a time.

The clock and the secrets are fixed, and the worker scores nothing until every request is in.
"""

from __future__ import annotations

import asyncio
import random
from collections import Counter, defaultdict
from dataclasses import replace
from datetime import timedelta
from itertools import groupby

import pytest

from codemojex.bot.raw_updates import parse_user
from codemojex.game.refusals import GameRefused, GuessRefused
from codemojex.play.actions.miniapp import games as app_games
from codemojex.play.actions.miniapp.guesses import AppGuess
from codemojex.play.context import Actor
from codemojex.play.rooms.game_options import RequestedOptions
from codemojex.play.rooms.rooms import ChatRef
from codemojex.store import schema
from tests.play.makers import WRONG
from tests.support.intake import ADA, BO, CY, FRUIT, SECRET, person
from tests.support.statements import dump_tables, restore_tables, rows

DI, ED, STRANGER = CY + 1, CY + 2, CY + 3
PEOPLE = (ADA, BO, CY, DI, ED, STRANGER)
GROUPS = (FRUIT, FRUIT - 1)

COMMANDS = (
    "/new",
    "/new",
    "/giveup yes",
    "/stats",
    "/share",
    "/board",
    "/hint",
    "/pin 1 🍎",
    "/unpin",
    "/top",
)
PRIVATE_COMMANDS = (*COMMANDS, "/daily", "/daily", "/leave", "/invite", "/new solo")


class Script:
    """Random requests: updates from Telegram, guesses in the Mini App, and actors who start a game there."""

    def __init__(self, harness, rng, rooms, games):
        self.harness, self.rng = harness, rng
        self.codes = [room.code for room in rooms if room.code]
        rooms_by_id = {room.id: room for room in rooms}
        self.games = [(rooms_by_id[game.room_id], game) for game in games if game.state == "open"]
        # Requests overtake each other only if they meet, so each script favours a few people and one kind of chat.
        self.people = [*PEOPLE, *rng.sample(PEOPLE, 3) * 3]
        self.chats = rng.choice([[None], [None, None, *GROUPS], [None, FRUIT, FRUIT, FRUIT]])

    def requests(self, count):
        steps = {self.type: 8, self.command: 6, self.tap: 5, self.change_rooms: 2, self.use_app: 2}
        requests = []
        while len(requests) < count:
            [step] = self.rng.choices(list(steps), list(steps.values()))
            requests += step(*self._sender())
        return requests

    def type(self, id, chat):
        text = self.rng.choice(["{}", "{}", "{}", "/guess {}", "maybe {}"])
        return [self.harness.message(id, text.format(self._code(self._game(id, chat))), chat)]

    def command(self, id, chat):
        send = self.rng.choice([self.harness.message, self.harness.message, self.harness.callback])
        return [send(id, self.rng.choice(COMMANDS if chat else PRIVATE_COMMANDS), chat)]

    def tap(self, id, chat):
        game = self._game(id, chat)
        guess = ["clear", *map(game.keyboard.index, self._code(game)), "submit"]
        keys = self.rng.choice([guess, guess, guess[:-1], ["submit"], ["last", "submit"], [0]])
        return [self.harness.callback(id, f"g:{game.id}:{key}:-", chat) for key in keys]

    def change_rooms(self, id, _chat):
        return [
            self.harness.message(id, self.rng.choice(["/join {}", "{}"]).format(self.rng.choice(self.codes)))
        ]

    def use_app(self, *_):
        senders = [self._sender() for _ in range(self.rng.randint(2, 5))]
        if self.rng.random() < 0.25:
            return [_in_app(*sender) for sender in senders]
        games = [self._game(*sender) for sender in senders]
        return [
            AppGuess(_in_app(*sender), game.id, f"key-{self.rng.randrange(8)}", tuple(self._code(game)))
            for sender, game in zip(senders, games, strict=True)
        ]

    def _sender(self):
        return self.rng.choice(self.people), self.rng.choice(self.chats)

    def _game(self, id, chat):
        chat_ids = [chat] if chat else [id, None]  # the daily and the friends' rooms have no chat
        return self.rng.choice([game for room, game in self.games if room.chat_id in chat_ids])

    def _code(self, game):
        if self.rng.random() < 0.2:
            return game.secret
        turn = self.rng.randrange(1, len(game.secret))
        return game.secret[turn:] + game.secret[:turn]


def _in_app(id, chat):
    return Actor.for_app(
        parse_user(person(id)), chat and ChatRef(chat, "supergroup", "Fruit"), reachable=True
    )


async def _prepare(harness, rng):
    """Open a game in each chat, in two friends' rooms and in the daily. Return a script for them."""
    harness.limits = replace(harness.limits, alone=4, group=6)
    harness.restart()
    await harness.take(*(harness.message(id, "/new") for id in PEOPLE[:-1]))
    await harness.take(*(harness.message(ADA, "/new", chat) for chat in GROUPS))
    for host, guests in ((ADA, (BO, CY)), (DI, ())):
        await harness.private(host, "/invite")
        code = (await rows(harness.store, schema.rooms, kind="link"))[-1].code
        await harness.take(*(harness.message(id, f"/join {code}") for id in guests))
        await harness.private(host, "/new")
    await harness.take(*(harness.message(id, "/daily") for id in (CY, ED)))
    await harness.group(BO, WRONG[0])
    harness.now += timedelta(seconds=1)
    return Script(harness, rng, await rows(harness.store, schema.rooms), await harness.games())


def _divide(requests, rng, cut_chance):
    """Divide requests into batches at random. Chat, the app's guesses and its actions never share one."""
    batches = []
    for _, run in groupby(requests, type):
        batches.append([])
        for request in run:
            if batches[-1] and rng.random() < cut_chance:
                batches.append([])
            batches[-1].append(request)
    return batches


async def _play(harness, batches):
    """Send the batches and then score the guesses. Return the reason for each of the app's refusals, or None."""

    async def call_app(request):
        try:
            if isinstance(request, AppGuess):
                await harness.runner.submit(request)
            else:
                await harness.runner.run(request, app_games.start, RequestedOptions(), not request.private)
        except (GuessRefused, GameRefused) as refusal:
            return refusal.reason

    reasons = []
    for batch in batches:
        if isinstance(batch[0], dict):
            await harness.take(*batch)
        else:
            reasons += await asyncio.gather(*map(call_app, batch))
    await harness.score()
    return reasons


def _names(table, place_of):
    """Name each row by its place and by its position there."""
    names, counts = {}, Counter()
    for row in table:
        counts[place := str(place_of(row))] += 1
        names[row["id"]] = f"{place} #{counts[place]}"
    return names


def _outcome(tables):
    """Return the games, guesses, winners and refusals, without the ids that depend on the order of unrelated chats."""
    members = defaultdict(list)
    for row in tables["members"]:
        members[row["room_id"]].append(row["player_id"])
    rooms = _names(tables["rooms"], lambda row: row["chat_id"] or row["day"] or members[row["id"]])
    games = _names(tables["games"], lambda row: rooms[row["room_id"]])
    guesses = {
        row["id"]: (games[row["game_id"]], row["player_id"], row["number"]) for row in tables["guesses"]
    }
    dailies = {row["id"] for row in tables["rooms"] if row["day"]}
    dailies = {row["id"] for row in tables["games"] if row["room_id"] in dailies}
    return {
        "games and winners": {
            games[row["id"]]: (row["state"], row["secret"], guesses.get(row["winning_guess_id"]))
            for row in tables["games"]
        },
        "guesses": {
            # Nobody wins a daily by being first, so its players' guesses have no order among each other.
            guesses[row["id"]]: (row["symbols"], row["points"], row["game_id"] in dailies or row["ordinal"])
            for row in tables["guesses"]
        },
        "refusals in chat": {row["update_id"]: (row["outcome"], row["reason"]) for row in tables["updates"]},
        "poison": tables["poison"],
    }


@pytest.mark.parametrize(
    "seed",
    [
        pytest.param(0, marks=pytest.mark.slow),
        *(pytest.param(seed, marks=pytest.mark.thorough) for seed in range(1, 40)),
    ],
)
async def test_any_division_into_batches_equals_one_request_at_a_time(harness, seed, monkeypatch):
    monkeypatch.setattr("codemojex.play.actions.runner._BATCH_INTERVAL_S", 0)
    monkeypatch.setattr("codemojex.play.actions.runner._POSTGRES_CONCURRENT_BATCHES", 1)
    rng = random.Random(seed)
    requests = (await _prepare(harness, rng)).requests(100)
    before, queued, outcomes = await dump_tables(harness.store), list(harness.queued), []

    for cut_chance in (1, 0.15, 0):
        await restore_tables(harness.store, before)
        harness.queued[:] = queued
        harness.restart()
        reasons = await _play(harness, _divide(requests, rng, cut_chance))
        await harness.runner.close()
        outcomes.append(_outcome(await dump_tables(harness.store)) | {"refusals in the app": reasons})

    one_at_a_time, *batched = outcomes
    assert len(one_at_a_time["guesses"]) > len(before["guesses"])
    assert one_at_a_time["poison"] == []
    for outcome in batched:
        for name in ("refusals in chat", *one_at_a_time):
            assert outcome[name] == one_at_a_time[name], name


# -- Orders that random scripts seldom reach -------------------------------------------------------


async def _open_room(harness, *guests):
    """Have Ada open a friends' room, and return its code."""
    await harness.private(ADA, "/invite")
    [room] = await rows(harness.store, schema.rooms, kind="link")
    for id in guests:
        await harness.private(id, f"/join {room.code}")
    return room.code


@pytest.mark.parametrize("chat", [None, FRUIT], ids=["room", "group"])
async def test_a_guess_does_not_overtake_a_button_that_ends_its_game(harness, chat):
    await _open_room(harness, BO)
    await harness.take(harness.message(ADA, "/new", chat), harness.message(ADA, SECRET, chat))
    batch = [harness.callback(ADA, "/stats", chat), harness.message(BO, WRONG[0], chat)]

    await harness.take(*batch)

    assert await harness.outcomes(batch) == ["handled", "refused"]


async def test_a_join_that_has_to_wait_is_not_overtaken_by_the_rooms_last_member(harness):
    code = await _open_room(harness)
    batch = [harness.message(BO, text) for text in ("/help", "/help", f"/join {code}")]

    await harness.take(*batch, harness.message(ADA, "/leave"))

    assert await harness.outcomes(batch) == ["handled"] * 3


async def test_a_command_after_a_join_sees_the_unscored_win_in_the_new_room(harness):
    code = await _open_room(harness)
    await harness.private(ADA, "/new", SECRET)

    await harness.private(BO, f"/join {code}", "/new")

    assert [game.state == "open" for game in await harness.games()] == [False, True]
