"""Reads the states of jobs."""

from __future__ import annotations

from collections.abc import Iterable

from ..connection.resp import Reply, checked
from ..connection.transport import Transport
from ..keys import Keyspace
from ..scripts import script
from .views import State


async def read_states(conn: Transport, k: Keyspace, ids: Iterable[str], task: str = "") -> list[State]:
    """Return the state of each job. A job is absent if it calls another task than ``task``, unless that is empty."""
    calls = [((k.job(id), k.base), (id, task)) for id in ids]
    replies = await conn.flush(script("state"), calls) if calls else []
    return [_parse_state(checked(reply)) for reply in replies]


def _parse_state(reply: Reply) -> State:
    name = reply.decode()
    return State.PENDING if name == "lane" else State(name)
