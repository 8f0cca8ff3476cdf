"""Finds the dead children that a flow's parent is waiting for."""

from __future__ import annotations

from collections.abc import AsyncGenerator

from ..ids import is_valid
from ..keys import Keyspace
from .flows import POLICY_CODES
from .queue import Queue
from .views import State

_SCAN_COUNT = 500


async def dead_children(queue: Queue, parent: str) -> AsyncGenerator[tuple[str, str], None]:
    """Yield the queue name and the id of each dead child that ``parent`` needs before it can run."""
    key, cursor = f"{Keyspace(queue.name).job(parent)}:children", b"0"
    while True:
        cursor, words = await queue.conn.command("HSCAN", key, cursor, "COUNT", _SCAN_COUNT)
        ids_by_queue: dict[str, list[str]] = {}
        texts = [word.decode(errors="replace") for word in words]
        for id, link in zip(texts[::2], texts[1::2], strict=True):
            on_death, _, name = link.partition(" ")
            if on_death == POLICY_CODES["fail"] and is_valid(id):
                ids_by_queue.setdefault(name or queue.name, []).append(id)
        for name, ids in ids_by_queue.items():
            for id, state in zip(ids, await queue.conn.queue(name).admin.states(ids), strict=True):
                if state is State.DEAD:
                    yield name, id
        if cursor == b"0":
            return
