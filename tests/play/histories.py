"""Seeded random game histories, played through admission, scoring and settlement."""

from __future__ import annotations

import itertools
import random
from datetime import datetime, timedelta

from sqlalchemy import Connection, select, update

from codemojex.game.calendar import local_day
from codemojex.game.keyboards import DEFAULT_THEME, Level, keyboard
from codemojex.game.modes import Mode
from codemojex.play.admission.guesses import Guesses, Source
from codemojex.play.aids import hints
from codemojex.play.daily import daily
from codemojex.play.lifecycle import scores, settlement
from codemojex.play.outbox import outbox
from codemojex.play.people import players
from codemojex.play.rooms import games, members, rooms
from codemojex.play.rooms.games import EndReason, GameOptions
from codemojex.play.rooms.rooms import ChatRef
from codemojex.store import schema
from tests.play.makers import ADA, BO, CY, GROUP, NO_RATE_LIMIT, NONCE, T0, mint

PEOPLE = (ADA, BO, CY)
TZ = "Pacific/Auckland"  # half of all times fall on another date than in UTC
_messages = itertools.count(1)


def play_history(tx: Connection, seed: int, count: int) -> datetime:
    """Play ``count`` games of every room kind, mode and ending, about one a day, and return when the last ended."""
    rng, now = random.Random(seed), T0
    everyone = [players.upsert_player(tx, person, now) for person in PEOPLE]
    friends = members.get_or_create_room(tx, everyone[0], now, rng)
    for player in everyone[1:]:
        members.join(tx, player, friends.code, now)
    for _ in range(count):
        now += timedelta(hours=rng.randint(25, 40))
        playing, ending = rng.sample(everyone, rng.randint(1, 3)), EndReason.CLOCK
        match rng.choice(["solo", "solo", "solo", "group", "friends", "daily"]):
            case "solo":
                playing, ending = rng.choices(everyone, [6, 1, 1]), EndReason.GAVE_UP
                room = rooms.enter(tx, ChatRef(playing[0].id, "private", ""), now)
            case "group":
                room = rooms.enter(tx, ChatRef(GROUP, "supergroup", "Fruit"), now)
            case "friends":
                room = friends
            case _:
                day = local_day(now, TZ)
                tx.execute(schema.rooms.insert().values(kind="daily", title=day, day=day, created_at=now))
                room, ending = daily.room_of(tx, day), EndReason.DAY_OVER
        _play_game(tx, rng, room, playing, ending, now)
    return now


def _play_game(tx, rng, room, playing, ending, now):
    level, mode = rng.choice(list(Level)), Mode.PEGS if room.kind == "daily" else rng.choice(list(Mode))
    codes = list(
        itertools.islice(itertools.permutations(keyboard(DEFAULT_THEME, level).chars, level.places), 200)
    )
    secret, *wrong = rng.sample(codes, 3)
    game = games.open_game(
        tx, room, playing[0], GameOptions(level, mode, fixed_secret=secret), now, rng, NONCE, NO_RATE_LIMIT
    )
    if room.alone and rng.random() < 0.2:
        hints.ask(tx, game, playing[0], now)
    admission = Guesses(tx, now, mint, NO_RATE_LIMIT, tz=TZ)
    ids = [
        admission.submit(game, player, list(code), Source(room.chat_id or player.id, next(_messages), now)).id
        for player in playing
        for code in wrong[: rng.randint(0, 2)] + [secret] * (rng.random() < 0.7)
    ]
    scores.score(tx, ids, now, mint, TZ)
    settlement.settle(tx, game.id, now, mint, ending, tz=TZ)
    outbox.mark_delivered(
        tx, list(tx.execute(select(schema.notices.c.id).where(outbox.PENDING)).scalars()), 5, now
    )
    tx.execute(update(schema.guesses).filter_by(game_id=game.id).values(enqueued_at=now))
