"""Inspect and control one queue and its jobs."""

from __future__ import annotations

import asyncio
from collections.abc import Iterable
from dataclasses import replace
from functools import partial
from typing import Literal

from ..connection.resp import Reply, checked, pairs, parse_scores
from ..connection.transport import Transport
from ..durations import Duration, Milliseconds, as_ms, as_seconds
from ..errors import Gone, MalformedArgument
from ..ids import gate, is_valid
from ..keys import Keyspace
from ..limits import note
from ..results import Counts
from ..scripts import script
from ..support.digits import short_repr
from .batches import Progress
from .census import Census
from .completed import CompletedJobs
from .completed_job import CompletedJob
from .events import Events
from .flow_signals import deliver_signals
from .lane_index import LaneIndex
from .lane_names import Lane
from .lane_report import LaneReport
from .lanes import drain, set_rate
from .removal import remove_job
from .repair import Orphan, repair_lanes, repair_orphans
from .states import read_states
from .tokens import require_row
from .validation import encode_payload, require_non_negative, require_positive
from .views import JOB_ROW_FIELDS, Ages, JobRow, LaneRow, Rate, State, Throughput, job_row, rate_of

LOG_LINE_LIMIT = 1_000
"""The default number of lines kept in a job's log."""

MAX_PAGE_SIZE = 1_000

# Each step of `obliterate` scans this many keys.
_SCAN_COUNT = 1_000


class Admin:
    """Inspect, pause, drain, repair and delete a queue.

    Every method except ``remove`` and ``add_log`` is safe to repeat. The methods raise ``MalformedId`` for an invalid
    id, ``ServerRefused`` for a server error, and ``NotSent`` or ``Uncertain`` if the connection fails.

    Args:
        conn: an open connector.
        queue: the queue's name, 1 to 128 characters from ``A-Za-z0-9._-``. The name ``emq`` is reserved.
    """

    def __init__(self, conn: Transport, queue: str) -> None:
        self._conn = conn
        self._keys = Keyspace(queue)
        self._census = Census(conn, queue)
        self._events = Events(conn, queue)
        self._index = LaneIndex(conn, self._keys)

    def __repr__(self) -> str:
        return f"<Admin of {self._keys.queue} on {self._conn.address}>"

    async def pause(self) -> None:
        """Stop claims until :meth:`resume`. Jobs can still be enqueued, extended and settled.

        Source: lua/pause.lua
        """
        await self._conn.run(script("pause"), (self._keys.meta, self._keys.base), ())

    async def resume(self) -> None:
        """Allow claims again, and wake a worker if jobs are waiting.

        Source: lua/resume.lua
        """
        k = self._keys
        await self._conn.run(script("resume"), (k.meta, k.pending, k.base), ())

    async def paused(self) -> bool:
        """Return whether the queue is paused."""
        return await self._conn.command("HGET", self._keys.meta, "paused") is not None

    async def steering(self) -> tuple[bool, Rate | None]:
        """Return whether the queue is paused, and its rate limit."""
        paused_flag, rate = await self._conn.command("HMGET", self._keys.meta, "paused", "rate")
        return paused_flag is not None, rate_of(rate)

    async def rate(self, jobs: int, *, per_ms: Milliseconds = 1_000) -> None:
        """Allow at most ``jobs`` claims in any ``per_ms`` milliseconds; 0 removes the limit.

        Each retry counts as another claim. Setting the same rate again keeps the count, and a different rate starts a
        new one. The limiter may delay a job by up to 2% of the period longer than necessary.

        Args:
            jobs: the limit for the whole queue, including its lanes.
            per_ms: the period, at most one day.

        Raises:
            MalformedArgument: a number is invalid; nothing was sent.
            ServerRefused: the period is too long (error code ``EMQARG``).

        Source: lua/rate.lua
        """
        await set_rate(self._conn, self._keys, "", jobs, as_ms(per_ms, "per_ms"))

    async def counts(self) -> Counts:
        """Return the number of jobs in each state, including lanes, as one snapshot.

        If there are more than 1,000 lanes, the jobs in lanes are counted separately, after the snapshot.

        Source: lua/counts.lua
        """
        counts = await self._census.counts()
        if counts.in_lanes < 0:
            return replace(counts, in_lanes=sum((await self._index.depths()).values()))
        return counts

    async def ages(self) -> Ages:
        """Return the age of the oldest job in each state."""
        return await self._census.ages()

    async def browse(
        self,
        state: Literal["pending", "active", "scheduled", "dead", "parents"] = "pending",
        limit: int = 50,
        *,
        before: str = "",
    ) -> list[JobRow]:
        """Return a page of the jobs in one state, newest id first.

        Scheduled jobs are ordered by due time and active jobs by lease deadline, latest first.

        Args:
            state: ``pending`` includes jobs in lanes. ``parents`` selects jobs that are waiting for their children.
            limit: the page size, at most 1,000. A page with fewer jobs than this is the last page.
            before: the last id of the previous page.

        Raises:
            MalformedArgument, MalformedId: an argument is invalid; nothing was sent.
            Gone: the job named by ``before`` is no longer scheduled or active. Start again from the first page.
        """
        page = await self.browse_ids(state, limit, before=before)
        rows = await self._pipeline(*(("HMGET", self._keys.job(id), *JOB_ROW_FIELDS) for id in page))
        return [job_row(id, row, index) for (id, index), row in zip(page.items(), rows, strict=True)]

    async def browse_ids(
        self,
        state: Literal["pending", "active", "scheduled", "dead", "parents"] = "pending",
        limit: int = 50,
        *,
        before: str = "",
    ) -> dict[str, int | None]:
        """Return the id and ``due_ms`` of each job that :meth:`browse` would return, without reading any payload."""
        k = self._keys
        _require_page_size(limit)
        if state not in ("pending", "active", "scheduled", "dead", "parents"):
            raise MalformedArgument(
                f"state must be 'pending', 'active', 'scheduled', 'dead' or 'parents', not {state!r:.40}"
            )
        start = f"({gate(before)}" if before else "+"
        due_times: dict[bytes, int] = {}
        if state in ("scheduled", "active"):
            due_times = await self._page_by_score(
                k.active if state == "active" else k.schedule, limit, before
            )
            ids = list(due_times)
        elif state != "pending":
            source = k.dead if state == "dead" else k.parents
            ids = await self._conn.command("ZREVRANGEBYLEX", source, start, "-", "LIMIT", 0, limit)
        else:
            ids = await self._newest_pending(limit, start)
        return {id.decode(): due_times.get(id) for id in ids if is_valid(id.decode(errors="replace"))}

    async def completed(
        self,
        *,
        text: str = "",
        task: str = "",
        lane: Lane | None = None,
        id: str = "",
        limit: int = 50,
        before: str = "",
    ) -> list[CompletedJob]:
        """Return a page of the completed jobs of the tasks that have the ``history`` option, newest first.

        A job that is not listed may still have completed: its task may keep no history, or its record may have
        expired or made room for newer ones. A search by text or lane may read the whole history, in small steps.

        Args:
            text: occurs in the job's arguments, result, log or lane, in any case.
            task, lane, id: the job's task name, lane or id.
            limit: the page size, at most 1,000. A page with fewer jobs than this is the last page.
            before: the ``cursor`` of the previous page's last job.

        Raises:
            MalformedArgument, MalformedId: an argument is invalid; nothing was sent.
        """
        history, limit = CompletedJobs(self._conn, self._keys), _require_page_size(limit)
        return await history.search(task=task, lane=lane, id=id, text=text, limit=limit, before=before)

    async def forget_completed(
        self, *, text: str | None = None, task: str | None = None, id: str | None = None
    ) -> int:
        """Delete the records that match every given filter of :meth:`completed`, and return their number.

        Here, ``text`` does not match part of a longer word, number or email address, which may be someone else's.
        The results of those jobs are deleted too. Unfinished jobs and dead letters are not changed, and a job that
        completes later leaves a new record.

        Raises:
            MalformedArgument, MalformedId: no filter is given, or one is empty or invalid; nothing was sent.

        Source: lua/history_forget.lua
        """
        given = {
            name: value for name, value in (("text", text), ("task", task), ("id", id)) if value is not None
        }
        if not given:
            raise MalformedArgument("forget_completed must be given text, task or id")
        for name, value in given.items():
            if isinstance(value, str) and not value.strip():
                raise MalformedArgument(f"{name} must not be empty, because it would match every record")
        return await CompletedJobs(self._conn, self._keys).forget(**given)

    async def browse_lanes(self, limit: int = 50, *, offset: int = 0) -> list[LaneRow]:
        """Return the lanes that have jobs, have a limit or are paused, largest backlog first, skipping ``offset``."""
        k, depths = self._keys, await self._index.depths()
        groups = set(depths)
        if len(groups) < require_non_negative(offset, "offset") + require_positive(limit, "limit"):
            for scan in (("SSCAN", k.paused), ("HSCAN", k.glimit), ("HSCAN", k.gactive)):
                groups |= await self._index.members(*scan)
        return await LaneReport(self._conn, k.queue).rows(groups, depths, limit, offset)

    async def throughput(self, seconds: Duration = 1.0) -> Throughput:
        """Return the jobs completed and dead-lettered per second, measured over ``seconds``."""
        seconds = as_seconds(seconds)
        if not 0 < seconds <= 3_600:
            raise MalformedArgument(f"seconds must be above 0 and at most 3,600, not {short_repr(seconds)}")
        counts_before, started_at = await self.counts(), asyncio.get_running_loop().time()
        await asyncio.sleep(seconds)
        counts_after, elapsed_s = await self.counts(), asyncio.get_running_loop().time() - started_at
        elapsed_s = elapsed_s or seconds  # on Windows, the loop's clock may advance only every 16 ms
        completed_count = counts_after.completed - counts_before.completed
        failed_count = counts_after.failed - counts_before.failed
        return Throughput(completed_count / elapsed_s, failed_count / elapsed_s, elapsed_s)

    async def drain(
        self, *, scheduled: bool = False, lanes: bool = False, progress: Progress | None = None
    ) -> int:
        """Delete the pending jobs, except children of flows, and return the number deleted.

        Jobs are deleted in steps of 200, so jobs that are enqueued during the call may also be deleted.

        Args:
            scheduled: delete scheduled jobs too.
            lanes: delete jobs waiting in lanes too.
            progress: called after each step with the number deleted so far.

        Source: lua/drain.lua
        """
        k = self._keys
        sources = [(k.pending, ""), *([(k.schedule, "")] if scheduled else [])]
        if lanes:
            sources += [(k.lane(group), group) for group in await self._index.known()]
        removed_count = 0
        for source, group in sources:
            removed_count = await drain(self._conn, k, source, group, progress, removed_count)
        return removed_count

    async def obliterate(
        self, *, force: bool = False, budget: int | None = None, progress: Progress | None = None
    ) -> bool:
        """Delete a paused queue entirely: its jobs, lanes and counters, and finally its paused flag.

        This method scans the server's keys, 1,000 keys per step. Call it again if it stops early because of an error or
        the ``budget`` limit. Jobs that are enqueued during the call may also be deleted. If a deleted job has a parent
        in another queue, the job's ``on_death`` policy is applied to that parent. If the parent's queue is unavailable,
        the error is raised, and a later ``flows.deliver()`` notifies the parent.

        Args:
            force: delete active jobs too. Their workers then find that the jobs no longer exist.
            budget: stop after deleting about this many keys.
            progress: called after each step with the number of keys deleted so far.

        Returns:
            Whether the queue has been deleted completely.

        Raises:
            WrongState: the queue is not paused, or it has active jobs and ``force`` is false. Nothing was deleted.

        Source: lua/obliterate.lua
        """
        k = self._keys
        args = (_SCAN_COUNT, "force" if force else "")
        steps = self._conn.scan_with(script("obliterate"), (k.meta, k.active, k.base), args)
        removed_count = 0
        while budget is None or removed_count < budget:
            cursor, deleted_count, outboxes = await anext(steps)
            removed_count += int(deleted_count)
            if progress is not None:
                progress(removed_count)
            if cursor == b"0":
                if outboxes:
                    await deliver_signals(self._conn, k.queue)
                    await self._conn.command("DEL", k.poison)
                return True
        return False

    async def repair(self, *, apply: bool = False, progress: Progress | None = None) -> list[Orphan]:
        """Return the orphaned jobs: those that are stored but are not in any state's set.

        The queue lists the ids of each state's jobs in a sorted set, so no worker ever finds an orphan. This method is
        safe to run on a live queue.

        Args:
            apply: also put the orphans back in the queue, and call :meth:`emq.Lanes.recount`. Dead jobs stay dead.
                Scheduled jobs become pending immediately, because their due time was lost. The default is a dry run.
            progress: called after each step with the number of orphans so far.

        Source: lua/repair.lua
        """
        if apply:
            await repair_lanes(self._conn, self._keys, apply)
        return await repair_orphans(self._conn, self._keys, apply, progress)

    async def job(self, id: str) -> dict[str, bytes] | None:
        """Return the stored fields of a job, or ``None`` if there is no such job."""
        return pairs(await self._conn.command("HGETALL", self._keys.job(id))) or None

    async def state(self, id: str) -> State:
        """Return the state of a job, based on which of the queue's sets contains the job.

        Source: lua/state.lua
        """
        (state,) = await self.states([id])
        return state

    async def states(self, ids: Iterable[str]) -> list[State]:
        """Return the states of several jobs in one round trip, in input order. The result is not an atomic snapshot.

        Source: lua/state.lua
        """
        return await read_states(self._conn, self._keys, ids)

    async def update_data(self, id: str, payload: str | bytes) -> None:
        """Replace a job's payload. A worker that already holds the job keeps the old payload.

        Raises:
            Gone: there is no such job.
            MalformedPayload: the payload is invalid; nothing was sent.

        Source: lua/update_data.lua
        """
        keys = (self._keys.job(id), self._keys.base)
        require_row(await self._conn.run(script("update_data"), keys, (encode_payload(payload),)), id)

    async def update_progress(self, id: str, progress: str | bytes) -> None:
        """Store a job's progress, truncated at 1 MiB, and publish it as an event.

        Raises:
            Gone: there is no such job.

        Source: lua/update_progress.lua
        """
        keys = (self._keys.job(id), self._keys.base)
        value = note(progress)
        require_row(await self._conn.run(script("update_progress"), keys, (value,)), id)
        await self._events.publish("progress", id, {"progress": value.decode(errors="replace")})

    async def add_log(self, id: str, line: str | bytes, *, keep: int = LOG_LINE_LIMIT) -> int:
        """Append a line to a job's log, and return the number of lines in the log.

        Only the last ``keep`` lines are kept; ``keep`` can be at most 10,000. Each line is truncated at 1 MiB. The log
        is deleted with the job.

        Raises:
            Gone: there is no such job.
            MalformedArgument: ``keep`` is out of range; nothing was sent.

        Source: lua/add_log.lua
        """
        k = self._keys
        args = (note(line), require_positive(keep, "keep"))
        reply = await self._conn.run(script("add_log"), (k.job(id), k.logs(id), k.base), args)
        require_row(reply, id)
        return int(reply[0])

    async def logs(self, id: str, last: int = LOG_LINE_LIMIT) -> list[str]:
        """Return the last lines of a job's log, oldest first.

        Raises:
            Gone: there is no such job.
        """
        k = self._keys
        exists, lines = await self._pipeline(
            ("HEXISTS", k.job(id), "payload"), ("LRANGE", k.logs(id), -require_positive(last, "last"), -1)
        )
        require_row(exists, id)
        return [line.decode(errors="replace") for line in lines]

    async def remove(self, id: str, *, dedup_id: str | None = None) -> None:
        """Delete a job in any state, and free its id for reuse.

        A worker that holds the job finds that it no longer exists. The job's parent continues as if it never had this
        child, regardless of ``on_death``, and the job's own children run without a parent. To stop a whole flow, use
        :meth:`emq.Queue.cancel` instead.

        Args:
            id: the job id. The id of a recently completed or cancelled job is freed too.
            dedup_id: a deduplication key to delete, if this job still holds it.

        Raises:
            Gone: there is no such job.
            Locked: an EchoMQ worker holds the job's lock.

        Source: lua/remove.lua
        """
        await remove_job(self._conn, self._keys.queue, id, dedup_id or "")

    async def dedup_owner(self, dedup_id: str) -> str | None:
        """Return the id of the job that holds a deduplication key, or ``None`` if the key is free.

        The server stores a task's key as ``task:NAME:KEY``. Pass that form, which the console shows too.
        """
        owner = await self._conn.command("GET", self._keys.dedup(dedup_id))
        return None if owner is None else bytes(owner).decode(errors="replace")

    async def _newest_pending(self, limit: int, start: str) -> list[bytes]:
        """Return the ids of the newest pending jobs, including those in lanes."""
        groups, read = ["", *await self._index.waiting()], partial(self._index.on_each, "ZREVRANGEBYLEX")
        # First read only the newest id of each set, and rank the sets by that id. The page has at most `limit` jobs, so
        # only the first `limit` sets can contribute to it.
        heads = zip(await read(groups, start, "-", "LIMIT", 0, 1), groups, strict=True)
        newest = sorted(((ids[0], group) for ids, group in heads if ids), reverse=True)[:limit]
        id_lists = await read([group for _, group in newest], start, "-", "LIMIT", 0, limit)
        return sorted((id for ids in id_lists for id in ids), reverse=True)[:limit]

    async def _page_by_score(self, source: str, limit: int, before: str) -> dict[bytes, int]:
        """Return a page of a sorted set's ids and scores, highest score first, starting after the id ``before``."""
        first_rank = 0
        if before:
            rank = await self._conn.command("ZREVRANK", source, before)
            if rank is None:
                raise Gone(f"{before} is no longer in this state: start again from the first page")
            first_rank = int(rank) + 1
        request = ("ZREVRANGE", source, first_rank, first_rank + limit - 1, "WITHSCORES")
        return parse_scores(await self._conn.command(*request))

    async def _pipeline(self, *commands: tuple[str | int, ...]) -> list[Reply]:
        return [checked(reply) for reply in await self._conn.pipeline(commands)] if commands else []


def _require_page_size(limit: int) -> int:
    if require_positive(limit, "limit") > MAX_PAGE_SIZE:
        raise MalformedArgument(f"limit must be at most {MAX_PAGE_SIZE:,}, not {limit}")
    return limit
