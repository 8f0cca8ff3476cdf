"""Actors and a runner for tests that call actions without Telegram."""

from __future__ import annotations

import random
from dataclasses import dataclass, field, replace

import emq
from codemojex.game.keyboards import Level
from codemojex.play.actions.guesses import TypedText
from codemojex.play.actions.runner import Runner
from codemojex.play.context import Actor, AfterCommit, Rules
from codemojex.play.people.players import Person
from codemojex.play.rooms.game_options import RequestedOptions
from codemojex.play.rooms.games import Limits
from codemojex.play.rooms.rooms import ChatRef
from tests.play.makers import NEAR, T0

ADA, BO = (Actor.in_private(Person(id, name)) for id, name in ((101, "Ada"), (102, "Bo")))
GROUP = ChatRef(-1_001, "supergroup", "Fruit")
HARD = RequestedOptions(Level.HARD)
GUESS = TypedText(NEAR, message_id=1)


@dataclass
class Dispatched:
    """The effects that the runner has passed on."""

    guesses: list = field(default_factory=list)
    notices: list = field(default_factory=list)
    calls: list = field(default_factory=list)


def new_runner(store, dispatched, **rules):
    after = AfterCommit(
        dispatched.guesses.extend,
        dispatched.notices.extend,
        lambda _: None,
        reread=lambda: dispatched.calls.append("reread"),
        requests=lambda: dispatched.calls.append("requests"),
    )
    return Runner(
        store,
        Rules(Limits(per_second=0), emq.mint, random.Random(7), clock=lambda: T0, **{"tz": "UTC"} | rules),
        after,
    )


def in_group(actor, **changes):
    return replace(actor, chat=GROUP, **changes)


def app_actor(player_id):
    return Actor.for_app(Person(player_id, f"Player {player_id}"), reachable=True)
