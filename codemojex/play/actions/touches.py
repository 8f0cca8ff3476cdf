"""What a request writes, which decides whether a crowd's requests can share their round trips to PostgreSQL.

Requests that share their round trips take turns in one transaction, so row locks do not keep them apart; see
`store.pipelining`. Every command, and every action that the Mini App runs, therefore says whose rows it writes.
"""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Callable, Hashable, Sequence
from enum import Enum, auto
from functools import partial
from typing import Any, NamedTuple

from codemojex.play.context import Actor, Session
from codemojex.play.rooms import members
from codemojex.store.locks import lock_players_and_groups, lock_shared_rooms
from codemojex.store.pipelining import run_both, run_pipelined, run_together


class Touches(Enum):
    """Whose rows a request writes."""

    PLAYER = auto()
    """The actor's own, and shared rows only if the order of the writes does not matter, as when joining a contest."""
    CHAT = auto()
    """Also those of the actor's chat or friends' room, such as its game. Requests from one of these run in order."""
    OTHERS = auto()
    """Also those of other people, such as a friend's or a rival's. Each request pays for its own round trips."""


class Call(NamedTuple):
    """An actor's request, which touches their own rows or their chat's."""

    actor: Actor
    touches: Touches
    work: Callable[[Session], Any]


def run_in_rounds(session: Session, calls: Sequence[Call]) -> list[Any]:
    """Return the result of each call. Calls run together, unless one must follow an earlier one."""
    tx = session.tx
    actor_and_chat_ids = {id for call in calls for id in (call.actor.id, call.actor.chat.id)}
    movers = [call.actor for call in calls if call.touches is Touches.CHAT]
    locks = [
        partial(lock_shared_rooms, tx, {id for actor in movers for id in (actor.id, actor.chat.id)}),
        partial(lock_players_and_groups, tx, actor_and_chat_ids),
    ]
    find_rooms = partial(members.joined_room_ids, tx, {actor.id for actor in movers})
    _, room_ids = run_both(tx, partial(run_pipelined, tx, locks), find_rooms)
    rounds: defaultdict[int, list[int]] = defaultdict(list)
    last_rounds: dict[Hashable, int] = {}
    for index, (actor, touches, _) in enumerate(calls):
        keys: list[Hashable] = [actor.id]
        if touches is Touches.CHAT:
            keys += [actor.chat.id, ("room", room_ids[actor.id])] if actor.id in room_ids else [actor.chat.id]
        number = 1 + max(last_rounds.get(key, 0) for key in keys)
        last_rounds |= dict.fromkeys(keys, number)
        rounds[number].append(index)
    results: dict[int, Any] = {}
    for indexes in rounds.values():
        work = [partial(calls[index].work, session) for index in indexes]
        results.update(zip(indexes, run_together(tx, work), strict=True))
    return [results[index] for index in range(len(calls))]
