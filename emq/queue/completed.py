"""Searches and deletes the records of a queue's completed jobs. lua/shared/history.lua describes their keys."""

from __future__ import annotations

import contextlib
import re
from collections.abc import AsyncGenerator, AsyncIterator, Sequence
from operator import attrgetter
from typing import Any

from ..connection.resp import checked, pairs
from ..connection.transport import Transport
from ..errors import MalformedArgument
from ..ids import gate, is_valid
from ..keys import Keyspace
from ..scripts import script
from ..support.digits import read_number
from .completed_job import CompletedJob, decode_record, text_matcher
from .lane_names import Lane, lane_id

STEP_RECORDS = 500

_FIRST_STEP_RECORDS = 50  # a list without a filter needs no more
_match_cursor = re.compile(r"([0-9]{1,15})-(\w+)", re.ASCII).fullmatch


class CompletedJobs:
    """The histories of one queue's tasks. `emq.Admin` documents the arguments of the methods."""

    def __init__(self, conn: Transport, keys: Keyspace) -> None:
        self._conn = conn
        self._keys = keys

    async def coverage(self) -> dict[str, int]:
        """Return when the oldest recorded job of each task finished. A task without records is left out."""
        starts = await self._starts("")
        reads = [
            ("ZRANGE", self._keys.history(task), start_ms, "+inf", "BYSCORE", "LIMIT", 0, 1, "WITHSCORES")
            for task, start_ms in starts.items()
        ]
        replies = map(checked, await self._conn.pipeline(reads) if reads else [])
        return {task: _scored(reply)[0][1] for task, reply in zip(starts, replies, strict=True) if reply}

    async def search(
        self,
        *,
        task: str = "",
        lane: Lane | None = None,
        id: str = "",
        text: str = "",
        limit: int,
        before: str = "",
    ) -> list[CompletedJob]:
        """Return the matching jobs, newest first. A filter reads records until it has found ``limit`` of each task."""
        _require_text(task=task, id=id, text=text)
        end = _parse_cursor(before)
        group, matches = None if lane is None else lane_id(lane), text_matcher(text)
        pattern = id and f"{gate(id)} *"

        async def search_task(name: str, start_ms: int) -> list[CompletedJob]:
            key, found = self._keys.history(name), []
            records = self._scan(key, pattern) if id else self._newest_first(key, start_ms, end)
            async with contextlib.aclosing(records):
                async for record, finished_ms in records:
                    job = (not text or matches(record)) and decode_record(name, record, finished_ms)
                    if not job or finished_ms < start_ms or (end and (finished_ms, job.id) >= end):
                        continue
                    if group is None or (job.lane and lane_id(job.lane) == group):
                        found.append(job)
                    if len(found) == limit and not id:
                        break
            return found

        starts = await self._starts(task)
        jobs = {job.cursor: job for name, start in starts.items() for job in await search_task(name, start)}
        return sorted(jobs.values(), key=attrgetter("finished_ms", "id"), reverse=True)[:limit]

    async def forget(self, *, task: str = "", id: str = "", text: str = "") -> int:
        """Delete the matching records, and return their number. An empty argument matches every record."""
        _require_text(task=task, id=id, text=text)
        pattern, matches, count = f"{gate(id)} *" if id else "*", text_matcher(text, is_whole=True), 0
        for name in await self._starts(task) or filter(None, [task]):
            key = self._keys.history(name)
            async for page in self._scan_pages(key, pattern):
                if records := [record for record, _ in page if matches(record)]:
                    count += await self.delete(name, records)
        return count

    async def delete(self, task: str, records: Sequence[bytes]) -> int:
        """Delete these records of a task with their jobs' results, and return how many records were still there.

        Source: lua/history_forget.lua
        """
        keys = (self._keys.history(task), self._keys.base)
        return int(await self._conn.run(script("history_forget"), keys, (task, *records)))

    async def trim(self) -> bool:
        """Delete some of the records that have expired, and return whether there may be more.

        Source: lua/history_trim.lua
        """
        return bool(await self._conn.run(script("history_trim"), (self._keys.completed, self._keys.base), ()))

    async def _starts(self, task: str) -> dict[str, int]:
        """Return the earliest time of an unexpired record for each task that has a history, or only for ``task``."""
        settings = pairs(await self._conn.command("HGETALL", self._keys.completed))
        now_ms = await self._conn.clock(self._keys.base) if settings else 0
        # The name of a Django task is a dotted path, but people know the task by its function's name.
        paths = [name for name in settings if name.endswith(f".{task}")]
        if task and task not in settings and len(paths) == 1:
            (task,) = paths
        return {
            name: now_ms + 1 - (read_number(b"".join(settings[name].split()[1:2])) or 0)
            for name in sorted(settings)
            if task in ("", name)
        }

    async def _newest_first(
        self, key: str, start_ms: int, end: tuple[int, str] | None
    ) -> AsyncGenerator[tuple[bytes, int], None]:
        """Yield records and their times. Paging by rank would skip records whenever others are added or deleted."""
        newest, size = str(end[0]) if end else "+inf", _FIRST_STEP_RECORDS
        while True:
            page = await self._between(key, newest, start_ms, "LIMIT", 0, size)
            if is_full := len(page) == size:  # the page may end among the records of one millisecond
                last_ms = page[-1][1]
                page = [each for each in page if each[1] > last_ms] + await self._between(
                    key, last_ms, last_ms
                )
            for each in page:
                yield each
            if not is_full:
                return
            newest, size = f"({last_ms}", STEP_RECORDS

    async def _between(
        self, key: str, newest: str | int, oldest: int, *limit: str | int
    ) -> list[tuple[bytes, int]]:
        return _scored(
            await self._conn.command("ZRANGE", key, newest, oldest, "BYSCORE", "REV", *limit, "WITHSCORES")
        )

    async def _scan(self, key: str, pattern: str) -> AsyncGenerator[tuple[bytes, int], None]:
        async for page in self._scan_pages(key, pattern):
            for each in page:
                yield each

    async def _scan_pages(self, key: str, pattern: str) -> AsyncIterator[list[tuple[bytes, int]]]:
        """Yield the records that match a pattern, in no order. The server sends only those."""
        cursor = None
        while cursor != b"0":
            cursor, words = await self._conn.command(
                "ZSCAN", key, cursor or 0, "MATCH", pattern, "COUNT", STEP_RECORDS
            )
            yield _scored(words)


def _require_text(**filters: object) -> None:
    for name, value in filters.items():
        if not isinstance(value, str):
            advice = "; pass the task's name" if name == "task" else ""
            raise MalformedArgument(f"{name} must be a string, not {type(value).__name__}{advice}")


def _parse_cursor(before: str) -> tuple[int, str] | None:
    if not before:
        return None
    if not (isinstance(before, str) and (parts := _match_cursor(before)) and is_valid(parts[2])):
        raise MalformedArgument(
            "before must be the cursor of a completed job, such as 1767225600000-JOB0KHTOWnGLuA, "
            f"not {before!r:.60}"
        )
    return int(parts[1]), parts[2]


def _scored(reply: list[Any]) -> list[tuple[bytes, int]]:
    """Return the members and scores of a ``WITHSCORES`` reply, in RESP2 or RESP3."""
    items = reply if reply and isinstance(reply[0], list) else zip(reply[::2], reply[1::2], strict=True)
    return [(member, int(float(score))) for member, score in items]
