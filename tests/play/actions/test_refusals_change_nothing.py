"""A refused request leaves every room, membership and open game as it was.

The requests are derived from the code: every `Action` with sample values for its parameters, and every command with
sample arguments. Each runs in a savepoint, so all of them meet the same scene.
"""

from __future__ import annotations

import inspect
import itertools
from collections import Counter
from dataclasses import dataclass, replace
from datetime import timedelta
from functools import partial

import pytest
from sqlalchemy import select

from codemojex.bot.batch import Batch
from codemojex.bot.handlers import command_table
from codemojex.bot.router import Router, UpdateOutcome
from codemojex.game.keyboards import Level
from codemojex.game.notes import Notes
from codemojex.game.refusals import GameRefused, GuessRefused
from codemojex.game.words import Vocabulary
from codemojex.play.actions.challenges import Postponed, RematchPending
from codemojex.play.actions.coach import NeedsConsent
from codemojex.play.actions.endings import GiveUp
from codemojex.play.actions.games import IfRunning
from codemojex.play.actions.guesses import NotAGuess, TypedText
from codemojex.play.actions.miniapp.games import Entered, EntryStatus
from codemojex.play.context import Actor, Context, Effects
from codemojex.play.people.players import Person
from codemojex.play.people.sightings import Presence
from codemojex.play.privacy.requests import RequestKind
from codemojex.play.rooms.game_options import RequestedOptions
from codemojex.play.rooms.rooms import ChatRef
from codemojex.play.views.leaderboards import Period
from codemojex.store import schema
from tests.play.actions.declared import ACTIONS
from tests.support.duels import challenge_code, finish_duel, room_code
from tests.support.intake import ADA, BO, CY, FRUIT, MISS, NEAR, SECRET, T0, IntakeHarness

pytestmark = pytest.mark.thorough

DI, ED = CY + 1, CY + 2
IN_CHAT = Actor.in_private(Person(ADA, "Ada", language="en"))
IN_APP = Actor.for_app(IN_CHAT.person, reachable=True)
IN_GROUP = replace(IN_CHAT, chat=ChatRef(FRUIT, "supergroup", "Fruit"))

# The optional parameters that are tried with their samples. All others keep their defaults.
VARIED_OPTIONS = {
    "game_id",
    "game",
    "confirmed_race",
    "requested_options",
    "if_running",
    "remove",
    "solo",
    "in_group",
    "confirmed",
    "agreed",
    "room_only",
}


@dataclass
class Scene:
    """What Ada's requests can name: codes of rooms and challenges, and ids of games."""

    codes: list[str]
    game_ids: list[int]

    def samples(self):
        """Return the values to try for each parameter, by its name. Some are valid, and some are not."""
        return {
            "code": [*self.codes, "NOSUCH"],
            "game_id": [*self.game_ids, 999],
            "game": [None, *self.game_ids],
            "confirmed_race": [None, *self.game_ids[-2:]],
            "requested_options": [
                RequestedOptions(),
                RequestedOptions(Level.EASY),
                RequestedOptions(minutes=0),
            ],
            "if_running": list(IfRunning.__members__.values()),
            "message": [TypedText(text, 1) for text in (NEAR, "🍎", "hello")],
            "friends": [1, 2, 3],
            "remove": [None, BO],
            "number": [1, 2, 9],
            **dict.fromkeys(("solo", "in_group", "confirmed", "agreed", "room_only"), (False, True)),
            **dict.fromkeys(("reachable", "added", "sees_all", "enabled"), (True,)),
            **dict.fromkeys(("payload", "token", "key", "launch_digest", "value"), ("nonsense",)),
            **dict.fromkeys(("chat_id", "group_id", "old_id"), (FRUIT,)),
            **dict.fromkeys(("message_id", "page"), (1,)),
            "new_id": [FRUIT - 1],
            "symbols": [tuple(NEAR), ("?",)],
            "position": ["1", "9"],
            "symbol": ["🍎", "?"],
            "vocabulary": [Vocabulary({})],
            "name": ["mode"],
            "subject": ["edited"],
            "values": [{"mode": "nonsense"}],
            "presence": list(Presence),
            "day": ["2026-11-29"],
            "sent_at": [T0],
            "minute": [-1],
            "zone": ["Nowhere"],
            "notes": [Notes(("?",), ())],
            "shown_count": [0],
            "period": [Period.ALL],
            "kind": [RequestKind.EXPORT],
        }


async def set_scene(harness, *, has_solo_guess, is_in_daily):
    """Put Ada in a race in which she has guessed, beside a solo game and two duels whose rematches are pending."""
    duel_with_di = await finish_duel(harness, DI, ADA)
    await harness.private(ADA, f"/rematch {duel_with_di}", SECRET)
    await harness.score()
    duel_with_ed = await finish_duel(harness, ADA, ED)
    played_code = await challenge_code(harness, ADA)
    await harness.private(ED, f"/rematch {duel_with_ed}", SECRET)
    await harness.score()
    await harness.private(CY, "/new", SECRET)
    codes = [played_code, await challenge_code(harness, CY), await room_code(harness, CY)]
    await harness.group(BO, "/new")
    await harness.private(ADA, "/new", *[MISS] * has_solo_guess)
    await harness.private(ADA, f"/join {await room_code(harness, BO)}", "/new", NEAR)
    await harness.private(ADA, *["/daily"] * is_in_daily)
    await harness.score()
    harness.now += timedelta(minutes=1)
    open_ids = [game.id for game in await harness.games(state="open")]
    return Scene(codes, [duel_with_di, duel_with_ed, *open_ids])


def whereabouts(tx):
    """Return what decides where each player's guesses go, and the moves that they have made there."""
    tables = schema.games, schema.members, schema.guesses, schema.hints, schema.votes, schema.pins
    queries = [
        *map(select, tables),
        select(schema.rooms).where(schema.rooms.c.kind == "link"),
        select(schema.players.c.id, schema.players.c.daily),
    ]
    return [set(tx.execute(query)) for query in queries]


def is_declined(result):
    """Return whether an action has refused by returning a result, instead of by raising."""
    match result:
        case Postponed() | RematchPending() | NeedsConsent() | NotAGuess():
            return True
        case Entered(status=status):
            return status in (EntryStatus.STILL_PLAYING, EntryStatus.PENDING)
    return result is GiveUp.NEEDS_CONFIRMATION


def action_requests(scene):
    samples = scene.samples()
    for name, action in ACTIONS.items():
        _, *parameters = inspect.signature(action.apply).parameters.values()
        needed = [
            each.name for each in parameters if each.default is each.empty or each.name in VARIED_OPTIONS
        ]
        assert set(needed) <= samples.keys(), f"add samples for the parameters of {name}: {needed}"
        actors = (
            [IN_APP, replace(IN_APP, chat=IN_GROUP.chat)]
            if name.startswith("miniapp.")
            else [IN_CHAT, IN_GROUP]
        )
        for actor, *values in itertools.product(actors, *map(samples.get, needed)):
            arguments = dict(zip(needed, values, strict=True))
            yield name, (actor, arguments), partial(is_action_refused, action, actor, arguments)


def is_action_refused(action, actor, arguments, session):
    try:
        with Context(session, actor, effects=Effects()) as ctx:
            return is_declined(action(ctx, **arguments))
    except (GameRefused, GuessRefused):
        return True


def command_requests(harness, scene):
    router = Router(harness.bot)
    arguments = ["", "nonsense", "solo easy", "instead 0", "out 1", "new", *scene.codes]
    for command in command_table():
        for text in (f"/{command.name} {argument}".strip() for argument in arguments):
            yield f"/{command.name}", text, partial(is_update_refused, router, harness.message(ADA, text))


def is_update_refused(router, raw, session):
    batch = Batch(session, router, {}, [raw], is_paused=lambda _: False)
    batch.run()
    assert batch.results[0][0] is not UpdateOutcome.POISON
    return batch.results[0][0] is UpdateOutcome.REFUSED


def try_each(requests, session):
    """Return how often each request was refused, and the refused ones that changed something."""
    before, refusal_counts, changed = whereabouts(session.tx), Counter(), []
    for name, details, is_refused in requests:
        with session.tx.begin_nested() as savepoint:
            if is_refused(session):
                refusal_counts[name] += 1
                changed += [(name, details)] * (whereabouts(session.tx) != before)
            savepoint.rollback()
        session.cache.clear()
    return refusal_counts, changed


@pytest.mark.parametrize("database_url", ["sqlite"], indirect=True)
@pytest.mark.parametrize(("has_solo_guess", "is_in_daily"), [(True, False), (False, False), (True, True)])
async def test_a_refusal_leaves_rooms_and_open_games_as_they_were(store, has_solo_guess, is_in_daily):
    harness = IntakeHarness(store)
    scene = await set_scene(harness, has_solo_guess=has_solo_guess, is_in_daily=is_in_daily)
    requests = [*action_requests(scene), *command_requests(harness, scene)]

    refusal_counts, changed = await harness.runner.transact(
        partial(try_each, requests), await harness.runner.load_gate()
    )

    assert changed == []
    assert {"games.start", "miniapp.games.accept", "miniapp.games.rematch", "/new"} <= refusal_counts.keys()
