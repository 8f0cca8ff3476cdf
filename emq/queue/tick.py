"""Asks the server, in one command, which maintenance a queue needs. A worker does this at intervals, called ticks."""

from __future__ import annotations

from typing import Any, NamedTuple

from ..keys import Keyspace
from ..scripts import script
from .queue import Queue


class Needs(NamedTuple):
    """The maintenance that a queue needs, as reported by lua/tick.lua, which describes the fields.

    A worker uses the defaults if the server refuses the script. They make it run every maintenance step. It then also
    looks for hooks, although ``deaths`` reports none.
    """

    claim: int = 1
    reap: int = 1
    signals: int = 1
    sweeps: int = 1
    due_ms: int = 0
    repeats: Any = 0
    deaths: int = 0

    @property
    def next_repeat_ms(self) -> bytes:
        """The due time of the soonest repeat as the server wrote it, or empty if no repeat is listed."""
        return min((times[1] for times in self.repeats or ()), key=float, default=b"")


async def read_needs(
    queue: Queue, *, waits: bool, copies: bool, awaited_ms: bytes = b"", trims: bool = False
) -> Needs:
    """Return the maintenance that the queue needs.

    Args:
        waits: whether the caller is idle and waiting to be woken. If so, and the queue has jobs to claim, the script
            wakes a worker. This is needed because EchoMQ's producers do not wake workers.
        copies: whether to list the names and due times of all the repeats that the caller keeps copies of, so that it
            can see whether they have changed. Otherwise, only the soonest repeats are listed.
        awaited_ms: the `Needs.next_repeat_ms` of an earlier tick, if the caller has set a timer for it. While that is
            still the next due time, the script does not read the clock, which saves a command.
        trims: whether `Needs.sweeps` also counts the histories of completed jobs, which may have expired records.

    Source: lua/tick.lua
    """
    k, args = Keyspace(queue.name), (int(waits), int(copies), awaited_ms, int(trims))
    return Needs(*await queue.conn.run(script("tick"), (k.pending, k.base), args))
