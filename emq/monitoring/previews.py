"""Read jobs for display in bounded memory.

A stored value can be as large as the server allows, whichever client wrote it. The console and the `emq` command
therefore have the server send only the beginning of each value. The server must still copy the whole value to cut that
part out, so viewing a value of many megabytes briefly delays its other clients, as claiming that job does.
"""

from __future__ import annotations

from collections.abc import AsyncIterator, Mapping, Sequence
from dataclasses import dataclass
from typing import Literal, Self

from ..connection.resp import Reply, Word, checked, is_error
from ..keys import Keyspace
from ..limits import KIB, MIB, original_size, truncate_bytes
from ..queue.flows import CHILD_OUTCOMES, read_children
from ..queue.queue import Queue
from ..queue.repeats import REPEAT_FIELDS, Repeat, read_repeat
from ..queue.views import DEAD_FIELDS, JOB_ROW_FIELDS, DeadLetter, JobRow, dead_letter, job_row
from ..results import Children
from ..scripts import script

PREVIEW_BYTES = 64 * KIB
"""The maximum number of bytes that are read from a stored value."""

LINE_BYTES = 2 * KIB
"""The maximum number of bytes per log line, when a page of lines exceeds its size budget."""

PAGE_LOG_BYTES = 256 * KIB
JSON_LOG_BYTES = 8 * MIB
"""The size budgets for a page of log lines: the first for display, the second for JSON output."""

_BATCH_SIZE = 100  # rows per flush, and values per script call
_MAX_CALLS_IN_FLIGHT = 4  # kept low, because the server may run all of them before it serves another client


class Excerpt(bytes):
    """A stored value, or its beginning followed by a truncation marker. ``size`` is the stored length."""

    size: int

    @classmethod
    def of(cls, head: bytes, size: int, tail: bytes = b"") -> Self:
        """Return the excerpt of a value of ``size`` bytes that begins with ``head`` and ends with ``tail``."""
        excerpt = cls(truncate_bytes(head, len(head), original_size(size, tail)))
        excerpt.size = size
        return excerpt


@dataclass(frozen=True, slots=True)
class LogPage:
    """Consecutive lines of a job's log, oldest first, and the number of lines in the whole log."""

    lines: list[str]
    total: int


class Previews:
    """Reads excerpts of one queue's jobs, logs and repeats."""

    def __init__(self, queue: Queue) -> None:
        self._conn = queue.conn
        self._keys = Keyspace(queue.name)

    async def job(self, id: str) -> dict[str, Excerpt]:
        """Return an excerpt of each stored field of a job, or an empty dict if the job does not exist."""
        key = self._keys.job(id)
        return await self._fields(key, await self._conn.command("HKEYS", key))

    async def jobs(self, due_ms: Mapping[str, int | None]) -> AsyncIterator[JobRow]:
        """Yield a summary of each job, given its id and due time."""
        ids = list(due_ms)
        async for index, values in self._rows([self._keys.job(id) for id in ids], JOB_ROW_FIELDS):
            yield job_row(ids[index], values, due_ms[ids[index]])

    async def dead_letters(self, ids: Sequence[str]) -> AsyncIterator[DeadLetter]:
        """Yield the dead letters with these ids."""
        async for index, values in self._rows([self._keys.job(id) for id in ids], DEAD_FIELDS):
            yield dead_letter(ids[index], _by_name(DEAD_FIELDS, values))

    async def repeats(self, schedule: Sequence[tuple[bytes, int]]) -> AsyncIterator[Repeat]:
        """Yield the repeats for a slice of ``Repeats.schedule()``, skipping cancelled and unreadable ones."""
        keys = [self._keys.record(name.decode(errors="replace")) for name, _ in schedule]
        async for index, record in self._rows(keys, REPEAT_FIELDS, skip_wrong_type=True):
            if any(record):
                yield read_repeat(*schedule[index], record)

    async def log(self, id: str, offset: int, limit: int, budget: int) -> LogPage:
        """Return up to ``limit`` lines, skipping the newest ``offset``.

        Lines are returned in full if their total size fits in ``budget`` bytes. Otherwise each is cut to `LINE_BYTES`.
        """
        key = self._keys.logs(id)
        total = await self._conn.command("LLEN", key)
        indexes = range(max(0, total - offset - limit), total - offset)
        lines = await self.values(key, "list", indexes, LINE_BYTES)
        sizes = [line.size for line in lines if line is not None]
        if max(sizes, default=0) > LINE_BYTES and sum(sizes) <= budget:
            lines = await self.values(key, "list", indexes, max(sizes))
        return LogPage([line.decode(errors="replace") for line in lines if line is not None], total)

    async def children(self, id: str, offset: int, limit: int) -> tuple[Children, int]:
        """Return a page of a parent's finished children in id order, and their total number."""
        keys = [self._keys.heard(id, outcome) for outcome in CHILD_OUTCOMES]
        replies = await self._conn.pipeline([("HKEYS", key) for key in keys])
        ids = sorted({child for reply in replies for child in checked(reply)})
        outcomes = [await self._fields(key, ids[offset : offset + limit]) for key in keys]
        return read_children(*outcomes), len(ids)

    async def values(
        self, key: str, kind: Literal["hash", "list"], items: Sequence[Word], width: int = PREVIEW_BYTES
    ) -> list[Excerpt | None]:
        """Return up to ``width`` bytes of some hash fields or list elements, with ``None`` for a missing one.

        Source: lua/preview.lua
        """
        excerpts: list[Excerpt | None] = []
        while (start := len(excerpts)) < len(items):
            args = (kind, width, *items[start : start + _BATCH_SIZE])
            excerpts += _read_excerpts(await self._conn.run(script("preview"), (key, self._keys.base), args))
        return excerpts

    async def _fields(self, key: str, names: Sequence[bytes]) -> dict[str, Excerpt]:
        return _by_name(
            [name.decode(errors="replace") for name in names], await self.values(key, "hash", names)
        )

    async def _rows(
        self, keys: Sequence[str], fields: Sequence[str], *, skip_wrong_type: bool = False
    ) -> AsyncIterator[tuple[int, list[Excerpt | None]]]:
        """Yield the index of each hash and the excerpts of its ``fields``."""
        args: Sequence[Word] = ("hash", PREVIEW_BYTES, *fields)
        for start in range(0, len(keys), _BATCH_SIZE):
            calls = [((key, self._keys.base), args) for key in keys[start : start + _BATCH_SIZE]]
            replies = await self._conn.flush(script("preview"), calls, _MAX_CALLS_IN_FLIGHT)
            for index, reply in enumerate(replies, start):
                if skip_wrong_type and is_error(reply, "WRONGTYPE"):
                    continue
                excerpts = _read_excerpts(reply)
                yield index, excerpts + await self.values(keys[index], "hash", fields[len(excerpts) :])


def _read_excerpts(reply: Reply) -> list[Excerpt | None]:
    return [Excerpt.of(*value) if value else None for value in checked(reply)]


def _by_name(names: Sequence[str], values: Sequence[Excerpt | None]) -> dict[str, Excerpt]:
    return {name: value for name, value in zip(names, values, strict=True) if value is not None}
