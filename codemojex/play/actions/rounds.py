"""Divide a batch into rounds, so that its requests run together and still have the same outcome as one at a time.

A round has three steps. Its guesses run first, together. Then its taps run together with the requests that touch a
player or a chat. Last, each request that touches other people runs alone.

Requests that run together take turns in one transaction, so row locks do not keep them apart; see `store.pipelining`.
A request therefore waits for the next round if it could overtake an earlier request of its player or place.
"""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Callable, Collection, Hashable, Sequence
from functools import partial
from typing import Any, Generic, NamedTuple, TypeVar

from sqlalchemy import Connection

from codemojex.play.actions.touches import Touches
from codemojex.play.context import Actor, Session
from codemojex.play.rooms import members
from codemojex.store.locks import lock_players_and_groups, lock_shared_rooms
from codemojex.store.pipelining import run_pipelined, run_together

T = TypeVar("T")

# The earlier requests of its player that a request may share a round with. Each of them either runs in an earlier step,
# or is kept in order by its step: `Guesses.submit` admits guesses in order, and `press_keys` applies taps in order.
_GUESSES_AND_TAPS = {Touches.GUESS, Touches.DRAFT, Touches.TAPPED_GUESS}
_MAY_FOLLOW = {
    Touches.GUESS: {Touches.GUESS},
    Touches.DRAFT: _GUESSES_AND_TAPS,
    Touches.TAPPED_GUESS: _GUESSES_AND_TAPS,
    Touches.PLAYER: {Touches.GUESS},
    Touches.CHAT: {Touches.GUESS},
    Touches.OTHERS: set(Touches),
}
# Other people in the same place are less of an obstacle. Their drafts and their own rows affect nobody else.
_MAY_FOLLOW_IN_PLACE = _MAY_FOLLOW | {
    Touches.GUESS: {Touches.GUESS, Touches.DRAFT},
    Touches.PLAYER: {Touches.GUESS, Touches.PLAYER},
}


class Request(NamedTuple, Generic[T]):
    """What `plan_round` needs to know about an update or a call from the Mini App.

    Attributes:
        places: whatever it shares with other people, such as its group, its friends' room or its game.
        ends_turn: its player's later requests must wait for the next round, whatever they touch.
    """

    item: T
    touches: Touches
    player_ids: Collection[int]
    places: Collection[Hashable]
    ends_turn: bool = False


def plan_round(requests: Sequence[Request[T]]) -> tuple[list[Request[T]], list[Request[T]]]:
    """Return the requests that can run in this round and those that must wait, both in their order of arrival."""
    # What the earlier requests of each player and place touch. Nothing may follow None, which means "wait".
    by_player: defaultdict[int, set[Touches | None]] = defaultdict(set)
    by_place: defaultdict[Hashable, set[Touches | None]] = defaultdict(set)
    ready: list[Request[T]] = []
    waiting: list[Request[T]] = []
    for request in requests:
        _, touches, player_ids, places, ends_turn = request
        own = set[Touches | None]().union(*(by_player[id] for id in player_ids))
        nearby = set[Touches | None]().union(*(by_place[place] for place in places))
        if touches in (Touches.PLAYER, Touches.CHAT) and Touches.OTHERS in own | nearby:
            touches = Touches.OTHERS  # running alone in the last step is cheaper than another round
        if own <= _MAY_FOLLOW[touches] and nearby <= _MAY_FOLLOW_IN_PLACE[touches]:
            ready.append(request._replace(touches=touches))
            state: Touches | None = touches
        else:
            waiting.append(request)
            state = None
        for id in player_ids:
            by_player[id].add(None if ends_turn else state)
        for place in places:
            by_place[place].add(state)
    return ready, waiting


def run_in_rounds(tx: Connection, requests: Sequence[Request[partial[T]]]) -> list[T]:
    """Call the item of each request, and return the results in order. All requests must belong to the same step."""
    results: dict[object, T] = {}
    waiting = requests
    while waiting:
        ready, waiting = plan_round(waiting)
        calls = [request.item for request in ready]
        results.update(zip(calls, run_together(tx, calls), strict=True))
    return [results[request.item] for request in requests]


class Call(NamedTuple):
    """An actor's call of an action."""

    actor: Actor
    touches: Touches
    work: Callable[[Session], Any]


def run_calls(session: Session, calls: Sequence[Call]) -> list[Any]:
    """Lock the rows of calls that touch a player or a chat, run the calls in rounds, and return their results."""
    tx = session.tx
    movers = [call.actor for call in calls if call.touches is Touches.CHAT]
    _, _, room_ids = run_pipelined(
        tx,
        partial(lock_shared_rooms, tx, {id for actor in movers for id in (actor.id, actor.chat.id)}),
        partial(lock_players_and_groups, tx, {id for actor, *_ in calls for id in (actor.id, actor.chat.id)}),
        partial(members.joined_room_ids, tx, {actor.id for actor in movers}),
    )
    requests = []
    for actor, touches, work in calls:
        rooms = [("room", room_ids[actor.id])] if actor.id in room_ids else []
        places = [actor.chat.id, *rooms] if touches is Touches.CHAT else []
        requests.append(Request(partial(work, session), touches, [actor.id], places))
    return run_in_rounds(tx, requests)
