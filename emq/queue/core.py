"""The base class that holds a queue's name, keys and connector for the classes that implement its methods."""

from __future__ import annotations

from collections.abc import Callable, Sequence
from typing import TYPE_CHECKING, TypeVar

from ..connection.resp import Reply, Word
from ..durations import Milliseconds
from ..errors import MalformedArgument
from ..keys import Keyspace
from ..scripts import script
from .batches import CHUNK, MAX_CHUNK, flush_chunks
from .tokens import about, require_job
from .validation import non_negative_ms, require_positive

if TYPE_CHECKING:
    from .connector import Connector

T = TypeVar("T")


MOVE_SLICE = 500
"""The maximum number of jobs that one script call reaps or promotes."""


class QueueCore:
    """Holds a queue's connector, keys and settings. `emq.queue.base.QueueBase` describes the arguments."""

    def __init__(
        self,
        conn: Connector,
        queue: str,
        *,
        chunk: int | None = None,
        remember_ms: Milliseconds | None = None,
    ) -> None:
        self._chunk = CHUNK if chunk is None else require_positive(chunk, "chunk")
        if self._chunk > MAX_CHUNK:
            raise MalformedArgument(f"chunk must be at most {MAX_CHUNK}, not {chunk}")
        self._conn = conn
        self._keys = Keyspace(queue)
        self._remember_ms = non_negative_ms(
            conn.remember_ms if remember_ms is None else remember_ms, "remember_ms"
        )

    def __repr__(self) -> str:
        return f"<{type(self).__name__} of {self.name} on {self.conn.address}>"

    @property
    def name(self) -> str:
        """The queue's name."""
        return self._keys.queue

    @property
    def conn(self) -> Connector:
        """The queue's connector."""
        return self._conn

    @property
    def remember_ms(self) -> int:
        """How long the id of a completed job stays reserved, in milliseconds."""
        return self._remember_ms

    async def _flush(
        self,
        name: str,
        keys: Sequence[str],
        columns: Sequence[Sequence[str] | Sequence[bytes]],
        outcomes: list[T | None],
        read: Callable[[Reply], T],
        payloads: Sequence[bytes] = (),
        leading_args: Sequence[int | str] = (),
    ) -> list[T]:
        """Call :func:`flush_chunks` with this queue's chunk size."""
        return await flush_chunks(
            self._conn, script(name), keys, columns, outcomes, read, self._chunk, payloads, leading_args
        )

    async def _run_on_job(self, name: str, id: str, keys: Sequence[str], args: Sequence[Word]) -> Reply:
        """Run a script on one claimed job. Raise ``Gone`` if it replies 0, and name the job in any error."""
        with about(id):
            return require_job(await self._conn.run(script(name), keys, args))

    async def _move(self, name: str, source: str, limit: int) -> list[int]:
        """Run the reap or promote script once, on at most ``limit`` jobs, and return its reply."""
        keys = (source, self._keys.pending, self._keys.base)
        return [*await self._conn.run(script(name), keys, (min(limit, MOVE_SLICE),))]
