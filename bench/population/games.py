"""Generate rooms, games, guesses and messages.

Each kind of game first fills the staging table `seats`, which has one row for each player in each game. Guesses,
messages and results are then derived from that table in the same way for every kind.
"""

from __future__ import annotations

import contextlib
import json
from collections.abc import Iterator
from datetime import timedelta
from typing import Any

from sqlalchemy import (
    BigInteger,
    Boolean,
    Column,
    Connection,
    Integer,
    MetaData,
    String,
    Table,
    case,
    cast,
    literal,
)

from bench.population.spec import (
    CODE,
    FIRST_GROUP_ID,
    FIRST_MESSAGE_ID,
    FIRST_PLAYER_ID,
    MEMBERS_PER_GROUP,
    NEAR_MISS,
    PLAYERS_PER_GROUP,
    Population,
    Trait,
)
from bench.population.sql import (
    Sql,
    base62,
    chance,
    draw,
    insert_rows,
    job_id_prefix,
    next_id,
    numbers,
    timestamp,
)
from codemojex.game.calendar import day_end
from codemojex.game.keyboards import DEFAULT_THEME, Level, keyboard
from codemojex.game.modes import MODES, Mode
from codemojex.game.scoring import score
from codemojex.game.secret import commitment
from codemojex.play.rooms.games import EndReason, GameState
from codemojex.play.rooms.rooms import RoomKind
from codemojex.store import schema
from codemojex.store.schema import UtcDateTime

_LEVEL, _NONCE = Level.EASY, "00112233445566778899aabbccddeeff"
_CHARS = keyboard(level=_LEVEL).chars
# Guesses from the best to the worst. A seat's last guess is its best, and all earlier ones are the worst.
_CODES = (
    CODE,
    NEAR_MISS,
    *("".join(_CHARS[i] for i in code) for code in ((0, 1, 3, 4, 5), (0, 2, 3, 5, 6), (7, 6, 5, 0, 1))),
)
_WORST = len(_CODES) - 1
_SCORES = [score(CODE, code) for code in _CODES]
_VALUES = [
    sum(getattr(each, name) * weight for name, weight in MODES[Mode.PEGS].rank.items()) for each in _SCORES
]
# Each seat reserves this many message ids and ordinals: one for its card and one for each guess.
_SLOTS = _LEVEL.guesses + 1
_SHORT_GAME_GUESSES = 2  # the guess limit of finished solo and group games, which keeps the tables small
# Every result notice has this data, so that the rows have a realistic size.
_RESULT_DATA = json.dumps(
    {
        "name": "Player",
        "player_id": FIRST_PLAYER_ID,
        "symbols": list(NEAR_MISS),
        "total": None,
        "percent": None,
    }
    | {"exact": 3, "misplaced": 2, "best": None, "rank": 1, "number": 1, "limit": 10, "hints": 0}
)

seats = Table(
    "seats",
    MetaData(),
    Column("id", BigInteger),
    Column("game_id", BigInteger),
    Column("player_id", BigInteger),
    Column("chat_id", BigInteger),
    Column("position", Integer),  # the order in which the game's players guessed
    Column("guesses", Integer),
    Column("code", Integer),  # the index of the last guess in `_CODES`
    Column("played_at", UtcDateTime),
    Column("day", String),  # the day for which the result counts
    Column("is_daily", Boolean, default=False),
    Column("is_finished", Boolean, default=True),
    Column("is_settled", Boolean, default=True),
    Column("won", Boolean, default=False),
    Column("moved", Integer),  # the rating change
)
SEAT_POINTS = case(dict(enumerate(_VALUES)), value=seats.c.code)
SEAT_CRACKED = seats.c.code == 0


@contextlib.contextmanager
def insert_games(tx: Connection, population: Population) -> Iterator[None]:
    """Insert all games with their guesses and messages. The table `seats` exists until the block ends."""
    seats.create(tx)
    _insert_solo_games(tx, population)
    _insert_group_games(tx, population)
    if population.yesterday_share:
        _insert_yesterdays_daily(tx, population)
    if population.daily_share:
        _insert_todays_daily(tx, population)
    _insert_friends_rooms(tx, population)
    _insert_guesses(tx, population)
    _insert_replies(tx, population)
    _insert_cards(tx)
    _insert_aids(tx, population)
    yield
    seats.drop(tx)


def _insert_solo_games(tx: Connection, population: Population) -> None:
    n, first_room_id = numbers(0, population.players), next_id(tx, schema.rooms)
    player_id = n + FIRST_PLAYER_ID
    room = {"id": n + first_room_id, "kind": RoomKind.PRIVATE, "chat_id": player_id}
    insert_rows(
        tx, schema.rooms, **room, title="Player " + cast(n, String), created_at=population.yesterday_at
    )
    seat = {"player_id": player_id, "chat_id": player_id, "position": 0}

    for round_number in range(population.games_per_player):
        key = n + round_number * population.players
        game_id, seat_id = n + next_id(tx, schema.games), n + next_id(tx, seats)
        cracked, is_today = chance(key, Trait.OUTCOME, 0.7), key % 2 == 0
        played_at = case((is_today, _today_at(population, key)), else_=timestamp(population.yesterday_at))
        insert_rows(
            tx,
            seats,
            **seat,
            id=seat_id,
            game_id=game_id,
            guesses=_SHORT_GAME_GUESSES,
            code=case((cracked, 0), else_=draw(key, Trait.BEST_GUESS, _WORST) + 1),
            played_at=played_at,
            day=case((is_today, population.today), else_=population.yesterday),
            won=cracked,
            moved=draw(key, Trait.RATING, 401) - 200,
        )
        _insert_game_rows(
            tx,
            id=game_id,
            room_id=room["id"],
            opened_by=player_id,
            opened_at=played_at,
            guess_limit=_SHORT_GAME_GUESSES,
            closed_at=played_at,
            closed_reason=case((cracked, EndReason.CRACKED.value), else_=EndReason.OUT_OF_GUESSES.value),
            winner_id=case((cracked, player_id)),
            winning_guess_id=case((cracked, _guess_id(population, played_at, seat_id, _SHORT_GAME_GUESSES))),
        )

    is_abandoned = chance(n, Trait.ABANDONED_GAME, population.abandoned_share)
    game_id, played_at = n + next_id(tx, schema.games), _today_at(population, n)
    progress = {"guesses": 1, "code": _WORST, "is_finished": False, "is_settled": False}
    ids = {"id": n + next_id(tx, seats), "game_id": game_id}
    insert_rows(tx, seats, is_abandoned, **seat, **ids, **progress, played_at=played_at)
    _insert_game_rows(
        tx, is_abandoned, id=game_id, room_id=room["id"], opened_by=player_id, opened_at=played_at
    )


def _insert_group_games(tx: Connection, population: Population) -> None:
    """Give each group one game, which its last member won."""
    first_room_id, first_game_id = next_id(tx, schema.rooms), next_id(tx, schema.games)
    first_seat_id, played_at = next_id(tx, seats), timestamp(population.earlier_at)
    n = numbers(0, population.groups * MEMBERS_PER_GROUP)
    group, position = n // MEMBERS_PER_GROUP, n % MEMBERS_PER_GROUP
    won = position == MEMBERS_PER_GROUP - 1
    seat = {
        "id": n + first_seat_id,
        "game_id": group + first_game_id,
        "player_id": group * PLAYERS_PER_GROUP + position + FIRST_PLAYER_ID,
        "chat_id": FIRST_GROUP_ID - group,
    }
    progress = {"position": position, "guesses": 1, "code": case((won, 0), else_=_WORST), "won": won}
    insert_rows(tx, seats, **seat, **progress, played_at=played_at, day=population.today)

    room_id = group + first_room_id
    room = {"kind": RoomKind.GROUP, "chat_id": seat["chat_id"], "title": "Group " + cast(group, String)}
    insert_rows(tx, schema.rooms, won, **room, id=room_id, created_at=population.yesterday_at)
    next_post_at = day_end(population.today, population.tz)
    insert_rows(tx, schema.schedules, won, room_id=room_id, kind="daily", due_at=next_post_at)
    _insert_game_rows(
        tx,
        won,
        id=seat["game_id"],
        room_id=room_id,
        opened_by=seat["player_id"],
        opened_at=played_at,
        closed_at=played_at,
        closed_reason=EndReason.CRACKED,
        winner_id=seat["player_id"],
        winning_guess_id=_guess_id(population, played_at, seat["id"], 1),
    )


def _insert_yesterdays_daily(tx: Connection, population: Population) -> None:
    """Insert a settled daily that every participant cracked. The first player won it."""
    n, played_at = numbers(0, population.players), timestamp(population.yesterday_at)
    first_seat_id = next_id(tx, seats)
    game_id = _insert_daily(
        tx,
        population.yesterday,
        opened_at=played_at,
        closed_at=population.midnight,
        closed_reason=EndReason.CRACKED,
        winner_id=FIRST_PLAYER_ID,
        winning_guess_id=_guess_id(population, played_at, literal(first_seat_id), _SHORT_GAME_GUESSES),
    )
    insert_rows(
        tx,
        seats,
        (n == 0) | chance(n, Trait.PLAYED_YESTERDAY, population.yesterday_share),
        **_daily_seat(n, first_seat_id, game_id),
        guesses=_SHORT_GAME_GUESSES,
        code=0,
        played_at=played_at,
        day=population.yesterday,
        won=n == 0,
    )


def _insert_todays_daily(tx: Connection, population: Population) -> None:
    n = numbers(0, population.players)
    game_id = _insert_daily(tx, population.today, opened_at=population.midnight)
    plays = chance(n, Trait.PLAYS_TODAY, population.daily_share)
    is_unfinished = chance(n, Trait.OUTCOME, population.unfinished_share)
    has_lost = chance(n, Trait.RATING, 0.04)
    guess_count = draw(n, Trait.GUESS_COUNT, 3) + 1
    insert_rows(
        tx,
        seats,
        plays,
        **_daily_seat(n, next_id(tx, seats), game_id),
        guesses=case((is_unfinished, guess_count), (has_lost, _LEVEL.guesses), else_=guess_count + 1),
        code=case((is_unfinished | has_lost, draw(n, Trait.BEST_GUESS, _WORST) + 1), else_=0),
        played_at=_today_at(population, n),
        day=population.today,
        is_finished=~is_unfinished,
        is_settled=False,
    )
    # Every group has a post about the daily, which lists those of its members who play.
    group, first_card_id = n // PLAYERS_PER_GROUP, next_id(tx, schema.cards)
    has_group, position = group < population.groups, n % PLAYERS_PER_GROUP
    post = {
        "id": group + first_card_id,
        "kind": "post",
        "chat_id": FIRST_GROUP_ID - group,
        "game_id": game_id,
    }
    message = {"message_id": FIRST_MESSAGE_ID, "shown_at": population.recent_at}
    insert_rows(tx, schema.cards, has_group, position == 0, **post, **message)
    entrant = {"card_id": post["id"], "player_id": n + FIRST_PLAYER_ID, "entered_at": population.earlier_at}
    insert_rows(tx, schema.entrants, has_group, position < MEMBERS_PER_GROUP, plays, **entrant)
    # The same players are in the group's contest, and they all won it yesterday.
    cards, rooms, entrants = schema.cards, schema.rooms, schema.entrants
    has_post = (cards.c.game_id == game_id) & (cards.c.chat_id == rooms.c.chat_id) & (cards.c.kind == "post")
    today, yesterday = population.today, population.yesterday
    insert_rows(tx, schema.contests, has_post, room_id=rooms.c.id, posted_day=today, open_day=today)
    is_listed = has_post & (entrants.c.card_id == cards.c.id)
    member = {"room_id": rooms.c.id, "player_id": entrants.c.player_id}
    insert_rows(
        tx, schema.contestants, is_listed, **member, joined_day=yesterday, seen_at=population.earlier_at
    )
    insert_rows(
        tx, schema.contest_wins, is_listed, **member, day=yesterday, guesses=_SHORT_GAME_GUESSES, hints=0
    )


def _insert_daily(tx: Connection, day: str, **columns: Any) -> int:
    """Insert a daily's room and game, and return the game's id."""
    room_id, game_id = next_id(tx, schema.rooms), next_id(tx, schema.games)
    room = {"id": room_id, "kind": RoomKind.DAILY, "title": day, "day": day}
    insert_rows(
        tx, schema.rooms, **room, created_at=columns["opened_at"], results_at=columns.get("closed_at")
    )
    _insert_game_rows(tx, id=game_id, room_id=room_id, opened_by=FIRST_PLAYER_ID, **columns)
    return game_id


def _daily_seat(n: Sql, first_seat_id: int, game_id: int) -> dict[str, Any]:
    player_id = n + FIRST_PLAYER_ID
    seat = {"id": n + first_seat_id, "game_id": game_id, "player_id": player_id, "chat_id": player_id}
    return {**seat, "position": n, "is_daily": True}


def _insert_friends_rooms(tx: Connection, population: Population) -> None:
    """Insert as many friends' rooms as there are groups. Their two members have left."""
    n, at = numbers(0, population.groups), population.yesterday_at
    room_id = n + next_id(tx, schema.rooms)
    room = {"id": room_id, "kind": RoomKind.LINK, "title": "Friends", "code": "room000" + base62(n, 5)}
    insert_rows(tx, schema.rooms, **room, created_at=at)
    for position in (1, 2):
        player_id = (n + 1) * PLAYERS_PER_GROUP - position + FIRST_PLAYER_ID
        insert_rows(tx, schema.members, room_id=room_id, player_id=player_id, joined_at=at, left_at=at)


def _insert_game_rows(tx: Connection, *conditions: Sql, **columns: Any) -> None:
    defaults = {
        "mode": Mode.PEGS,
        "level": _LEVEL,
        "theme": DEFAULT_THEME,
        "keyboard": "".join(_CHARS),
        "secret": CODE,
        "nonce": _NONCE,
        "commitment": commitment(CODE, _NONCE),
        "guess_limit": _LEVEL.guesses,
        "state": GameState.CLOSED if "closed_at" in columns else GameState.OPEN,
    }
    insert_rows(tx, schema.games, *conditions, **(defaults | columns))


def _insert_guesses(tx: Connection, population: Population) -> None:
    seat, number = seats.c, numbers(1, _SLOTS)
    code = case((number == seat.guesses, seat.code), else_=_WORST)
    message_id = seat.id * _SLOTS + number + FIRST_MESSAGE_ID
    is_guess, is_recent = number <= seat.guesses, seat.played_at == population.recent_at
    guess_id = _guess_id(population, seat.played_at, seat.id, number)
    owner = {"game_id": seat.game_id, "player_id": seat.player_id, "chat_id": seat.chat_id}

    def by_code(values: Any) -> Sql:
        return case(dict(enumerate(values)), value=code)

    insert_rows(
        tx,
        schema.guesses,
        is_guess,
        **owner,
        id=guess_id,
        message_id=message_id,
        update_id=case((is_recent, message_id)),
        ordinal=seat.position * _SLOTS + number,
        number=number,
        symbols=by_code(_CODES),
        points=by_code(each.total for each in _SCORES),
        exact=by_code(each.exact for each in _SCORES),
        misplaced=by_code(each.misplaced for each in _SCORES),
        **dict.fromkeys(("admitted_at", "enqueued_at", "scored_at", "told_at"), seat.played_at),
    )
    # Updates are read in ranges of time, and only those of one batch have the same time.
    moments = {n: timestamp(population.recent_at + timedelta(milliseconds=n)) for n in range(200)}
    seen_at = case(moments, value=seat.id % len(moments))
    update = {"update_id": message_id, "kind": "message", "chat_id": seat.chat_id, "message_id": message_id}
    insert_rows(tx, schema.updates, is_guess, is_recent, **update, outcome="handled", seen_at=seen_at)
    insert_rows(
        tx,
        schema.notices,
        is_guess,
        is_recent,
        **owner,
        id=guess_id,
        kind="result",
        guess_id=guess_id,
        reply_to=message_id,
        data=_RESULT_DATA,
        created_at=seat.played_at,
        sends=1,
        sent_at=seat.played_at,
        message_id=seat.id * _SLOTS + FIRST_MESSAGE_ID,
    )


def _insert_replies(tx: Connection, population: Population) -> None:
    """Give each recent game a message that is not about a guess. PostgreSQL's plans depend on their share."""
    seat = seats.c
    insert_rows(
        tx,
        schema.notices,
        seat.played_at == population.recent_at,
        id=_guess_id(population, seat.played_at, seat.id, 0),
        chat_id=seat.chat_id,
        player_id=seat.player_id,
        kind="safe",
        data="{}",
        created_at=seat.played_at,
        sends=1,
        sent_at=seat.played_at,
        message_id=seat.id * _SLOTS + FIRST_MESSAGE_ID - 1,
    )


def _insert_cards(tx: Connection) -> None:
    seat, is_private = seats.c, seats.c.chat_id > 0
    insert_rows(
        tx,
        schema.cards,
        is_private | seat.won,
        id=seat.id + next_id(tx, schema.cards),
        kind=case((is_private, "composer"), else_="board"),
        chat_id=seat.chat_id,
        game_id=seat.game_id,
        player_id=case((is_private, seat.player_id)),
        message_id=seat.id * _SLOTS + FIRST_MESSAGE_ID,
        shown_at=seat.played_at,
    )


def _insert_aids(tx: Connection, population: Population) -> None:
    """Give some unfinished games a draft, a pin, a hint and notes, and some won games a review and a challenge."""
    seat = seats.c
    owner, uses_aids = (
        {"game_id": seat.game_id, "player_id": seat.player_id},
        chance(seat.id, Trait.USES_AIDS, 0.2),
    )
    is_playing = uses_aids, ~seat.is_finished
    first_symbol = {"position": 1, "symbol": CODE[0]}
    insert_rows(tx, schema.drafts, *is_playing, **owner, changed_at=seat.played_at)
    insert_rows(tx, schema.pins, *is_playing, **owner, **first_symbol, pinned_at=seat.played_at)
    insert_rows(tx, schema.hints, *is_playing, **owner, **first_symbol, number=1, asked_at=seat.played_at)
    insert_rows(tx, schema.notes, *is_playing, **owner, crossed_out=_CHARS[-1], locked="_" * len(CODE))
    has_won_alone = uses_aids, seat.won, seat.moved.is_not(None)
    job_id = job_id_prefix(population.earlier_at) + base62(seat.id * _SLOTS, 5)
    request = {"job_id": job_id, "helped": False, "thread_id": 0, "asked_at": seat.played_at}
    insert_rows(tx, schema.coachings, *has_won_alone, **owner, **request, answered_at=seat.played_at)
    challenge = {
        "code": "game000" + base62(seat.id, 5),
        "root_id": seat.game_id,
        "created_at": seat.played_at,
    }
    insert_rows(tx, schema.challenges, *has_won_alone, **owner, **challenge)


def _today_at(population: Population, n: Sql) -> Sql:
    is_recent = chance(n, Trait.IS_RECENT, 0.1)
    return case((is_recent, timestamp(population.recent_at)), else_=timestamp(population.earlier_at))


def _guess_id(population: Population, played_at: Sql, seat_id: Sql, number: Sql | int) -> Sql:
    """Return a guess's id, which sorts by the time of the guess, as a minted id does."""
    times = population.yesterday_at, population.earlier_at, population.recent_at
    prefix = case(*((played_at == timestamp(at), job_id_prefix(at)) for at in times))
    return prefix + base62(seat_id * _SLOTS + number, 5)
