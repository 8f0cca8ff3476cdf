"""Fair lanes: the jobs of each group wait in their own lane, and lanes are served round-robin."""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from datetime import datetime
from typing import Any, Literal, overload

from ..connection.transport import Transport
from ..durations import Milliseconds, Span, as_ms, one_duration, remaining
from ..errors import EmptyPipeline, Gone, MalformedArgument
from ..ids import surely_valid
from ..keys import Keyspace
from ..results import Admission, Claim, KeyVerdict, Verdict
from ..scripts import script
from ..support.digits import short_repr
from .admission import enqueue_keyed
from .base import QueueBase
from .batches import Progress, Source, claim_from, read_verdict
from .core import MOVE_SLICE
from .lane_index import LaneIndex
from .lane_names import Lane, lane_id, resolve
from .priorities import DJANGO_RANKS
from .recount import recount
from .tokens import about
from .validation import (
    encode_payloads,
    item_shape_error,
    non_negative_ms,
    place_in_lane,
    positive_ms,
    raise_if_refused,
    refuse_invalid_ids,
    require_bool,
    require_non_negative,
    require_positive,
    to_unix_ms,
)

DRAIN_SLICE = 200
"""The maximum number of jobs that one script call removes."""

MAX_WEIGHT = 1_000


_SOURCES: dict[str, Source] = {
    "lanes": "lanes+pending",
    "pending": "pending+lanes",
    "priority": "pending+lanes",
}

Item = tuple[Lane, str, str | bytes]


async def drain(
    conn: Transport,
    keys: Keyspace,
    source: str,
    group: str = "",
    progress: Progress | None = None,
    initial_count: int = 0,
) -> int:
    """Delete the jobs in the set ``source``, and return the number deleted plus ``initial_count``.

    Pass ``group`` if ``source`` is that group's lane.
    """
    removed_count, kept_count = initial_count, 0
    while True:
        args = (group, kept_count, DRAIN_SLICE)
        deleted_count, skipped_count, left_count = await conn.run(script("drain"), (source, keys.base), args)
        removed_count += int(deleted_count)
        kept_count += int(skipped_count)
        if progress is not None:
            progress(removed_count)
        if deleted_count + skipped_count < DRAIN_SLICE and not left_count:
            return removed_count


async def set_rate(
    conn: Transport,
    keys: Keyspace,
    group: str,
    jobs: int,
    per_ms: Milliseconds,
    *,
    keep_claims: bool = False,
    name: str = "",
) -> None:
    """Set the rate limit of a lane, or of the queue if ``group`` is empty."""
    args = (
        group,
        require_non_negative(jobs, "jobs"),
        positive_ms(per_ms, "per_ms"),
        "keep" if keep_claims else "",
        name,
    )
    await conn.run(script("rate"), (keys.meta, keys.grate, keys.base), args)


def _place_items(
    lanes: Sequence[Any], ids: Sequence[str], payloads: Sequence[object]
) -> tuple[Sequence[str], Sequence[object], list[Verdict | None]]:
    """Return each item's group id, its payload with its lane's name, and a refusal if its id or lane is invalid."""
    verdicts = refuse_invalid_ids(ids)
    if surely_valid(lanes):
        return lanes, payloads, verdicts
    groups, named_payloads, refusals = zip(*map(place_in_lane, lanes, payloads), strict=True)
    return (
        groups,
        named_payloads,
        [refusal or verdict for refusal, verdict in zip(refusals, verdicts, strict=True)],
    )


class Lanes(QueueBase):
    """The lanes of one queue. Lanes take turns, so a backlog in one lane delays any other lane by at most one turn.

    A lane exists while it has jobs. Claimed jobs are settled and extended with the same methods as on
    :class:`emq.Queue`.

    Each ``group`` is a lane's name, as for `emq.AppTask.using`, or a group id. The name ``"acme"`` stands for the id
    ``emq.group("LAN", "acme")``. It is added to the payload of a task's call, and any other payload stays unchanged.

    Args:
        conn: an open connector.
        queue: the queue's name, 1 to 128 characters from ``A-Za-z0-9._-``. The name ``emq`` is reserved.
        chunk: the number of items per script call, at most 1,000. The chunk size does not affect the verdicts.

    Raises:
        MalformedQueue: the name is invalid.
    """

    @overload
    async def enqueue(self, group: Lane, id: str, payload: str | bytes) -> Admission: ...

    @overload
    async def enqueue(
        self,
        group: Lane,
        id: str,
        payload: str | bytes,
        /,
        *,
        key: str,
        ttl_ms: Milliseconds | None = None,
        debounce_ms: Milliseconds | None = None,
    ) -> KeyVerdict: ...

    async def enqueue(
        self,
        group: Lane,
        id: str,
        payload: str | bytes,
        *,
        key: str | None = None,
        ttl_ms: Milliseconds | None = None,
        debounce_ms: Milliseconds | None = None,
    ) -> Admission | KeyVerdict:
        """Enqueue one job in a lane.

        This is idempotent: enqueueing an existing id changes nothing and is reported as a duplicate.

        Args:
            key, ttl_ms, debounce_ms: as for :meth:`emq.Queue.enqueue`. Deduplication keys are shared by all lanes of a
                queue.

        Raises:
            ServerRefused: the job was refused; ``code`` is one of the :class:`emq.Refused` codes.
            MalformedArgument: an argument is invalid; nothing was sent.
            NotSent, Uncertain: the connection failed. Retry with the same id.

        Source: lua/lane_enqueue.lua
        Source: lua/key_enqueue.lua, with a key
        """
        if key is None and ttl_ms is None and debounce_ms is None:
            (verdict,) = await self.enqueue_many([(group, id, payload)])
            return raise_if_refused(id, verdict)
        groups, payloads, verdicts = _place_items([group], [id], [payload])
        (answer,) = await enqueue_keyed(self, [id], payloads, verdicts, [key], ttl_ms, debounce_ms, groups)
        raise_if_refused(id, answer.verdict)
        return answer

    @overload
    async def enqueue_many(self, items: Iterable[Item]) -> list[Verdict]: ...

    @overload
    async def enqueue_many(
        self,
        items: Iterable[Item],
        /,
        *,
        keys: Sequence[str],
        ttl_ms: Milliseconds | None = None,
        debounce_ms: Milliseconds | None = None,
    ) -> list[KeyVerdict]: ...

    async def enqueue_many(
        self,
        items: Iterable[Item],
        *,
        keys: Sequence[str] | None = None,
        ttl_ms: Milliseconds | None = None,
        debounce_ms: Milliseconds | None = None,
    ) -> list[Verdict] | list[KeyVerdict]:
        """Enqueue jobs in their lanes, up to 200 per round trip. This is idempotent, so it is safe to resend a batch.

        The batch is not a transaction: a refused item does not affect the others. An existing id is reported as a
        duplicate, and that job stays in its current lane.

        Args:
            items: any number of (group, JOB id, payload) triples.
            keys, ttl_ms, debounce_ms: as for :meth:`emq.Queue.enqueue_many`.

        Returns:
            A verdict per item, in input order, as for :meth:`emq.Queue.enqueue_many`. The verdict for an item with an
                invalid group is ``refused:kind``.

        Raises:
            EmptyPipeline: ``items`` is empty.
            MalformedArgument: an item is not a triple, or the number of ``keys`` differs from the number of items;
                nothing was sent.
            NotSent: nothing was sent. Retry with the same ids.
            Uncertain: some replies were lost; ``.verdicts`` contains ``None`` for the affected items. Retry with the
                same ids; jobs that were already enqueued are then reported as ``DUPLICATE``.

        Source: lua/lane_enqueue.lua
        Source: lua/key_enqueue.lua, with keys
        """
        lanes: list[Lane] = []
        ids: list[str] = []
        given_payloads: list[object] = []
        for item in items:
            try:
                group, id, payload = item
            except (TypeError, ValueError) as error:
                raise item_shape_error(item, "a triple of group, JOB id and payload") from error
            lanes.append(group)
            ids.append(id)
            given_payloads.append(payload)
        if not ids:
            raise EmptyPipeline("there is nothing to enqueue")
        groups, payloads, verdicts = _place_items(lanes, ids, given_payloads)
        if not (keys is None and ttl_ms is None and debounce_ms is None):
            return await enqueue_keyed(self, ids, payloads, verdicts, keys, ttl_ms, debounce_ms, groups)
        bodies = encode_payloads(payloads, verdicts)
        keys, columns = (self._keys.ring, self._keys.base), (groups, ids, bodies)
        return await self._flush("lane_enqueue", keys, columns, verdicts, read_verdict, bodies)

    async def enqueue_at(
        self, group: Lane, id: str, payload: str | bytes, at_ms: int | datetime
    ) -> Admission:
        """Schedule a job for ``at_ms``, given as Unix milliseconds or a datetime.

        If that time is in the past, the job is due immediately.

        Once the job is due, :meth:`promote` moves it to its lane. Workers call that method automatically.

        Raises:
            ServerRefused: the job was refused; ``code`` is one of the :class:`emq.Refused` codes.
            MalformedArgument: an argument is invalid; nothing was sent.
            NotSent, Uncertain: the connection failed. Retry with the same id.

        Source: lua/schedule.lua
        """
        return await self._schedule(id, payload, "at", to_unix_ms(at_ms), group)

    async def enqueue_in(
        self,
        group: Lane,
        id: str,
        payload: str | bytes,
        delay: Span | None = None,
        *,
        delay_ms: Milliseconds | None = None,
    ) -> Admission:
        """Schedule a job to enter its lane after ``delay`` or ``delay_ms``. See :meth:`enqueue_at` for details."""
        delay_ms = one_duration(delay, delay_ms, "enqueue_in", "delay_ms")
        return await self._schedule(id, payload, "in", as_ms(remaining(delay_ms), "delay_ms"), group)

    async def claim(self, *, lease_ms: Milliseconds = 30_000) -> Claim | None:
        """Claim the oldest job of the lane whose turn it is.

        Return ``None`` if no lane can be served or the queue is paused. A lane with weight *n* is served for *n*
        consecutive claims.

        Raises:
            MalformedArgument: a number is out of range; nothing was sent.
            ServerRefused, NotSent: nothing was claimed.
            Uncertain: the reply was lost. Any jobs that were claimed return to the queue when their leases expire.

        Source: lua/claim.lua
        """
        claims = await self.claim_batch(1, lease_ms=lease_ms)
        return claims[0] if claims else None

    async def claim_batch(self, size: int, *, lease_ms: Milliseconds = 30_000) -> list[Claim]:
        """Claim up to ``size`` jobs from the lanes in turn, oldest first within each.

        In each turn, a lane supplies as many jobs as its weight (one by default). If ``size`` cuts a turn short, the
        turn continues in the next claim. Each script call claims at most 100 jobs. If a later call fails, this method
        returns the jobs claimed so far.

        Raises:
            MalformedArgument: a number is out of range; nothing was sent.
            ServerRefused, NotSent: nothing was claimed.
            Uncertain: the reply was lost. Any jobs that were claimed return to the queue when their leases expire.

        Source: lua/claim.lua
        """
        return await self._claim("lanes", size, lease_ms)

    async def claim_turn(self, *, lease_ms: Milliseconds = 30_000) -> list[Claim]:
        """Claim one full turn from the next lane, that is, as many jobs as the lane's weight.

        This raises the same exceptions as :meth:`claim`.

        Source: lua/claim.lua
        """
        return await self._claim("turn", MAX_WEIGHT, lease_ms)

    async def claim_any(
        self, size: int, *, lease_ms: Milliseconds = 30_000, first: Literal["lanes", "pending"] = "lanes"
    ) -> list[Claim]:
        """Claim up to ``size`` jobs, half from lanes and half from the pending jobs that have no lane.

        If one source has too few jobs, the rest are claimed from the other.

        Args:
            size: the maximum number of jobs to claim. Each script call claims at most 200 jobs.
            lease_ms: milliseconds until the leases expire.
            first: the source that supplies the extra job when ``size`` is odd. If you always claim a single job,
                alternate between the two values so that neither source is starved.

        Raises:
            MalformedArgument: a number is out of range; nothing was sent.
            ServerRefused, NotSent: nothing was claimed.
            Uncertain: the reply was lost. Any jobs that were claimed return to the queue when their leases expire.

        Source: lua/claim.lua
        """
        claims, _ = await self.claim_any_and_look(size, lease_ms=lease_ms, first=first)
        return claims

    async def claim_any_and_look(
        self,
        size: int,
        *,
        lease_ms: Milliseconds = 30_000,
        first: Literal["lanes", "pending", "priority"] = "lanes",
        review: bool = False,
        max_bytes: int | None = None,
        vacates: bool = False,
        marks: bool = False,
        ranks: str = "",
        _generation: str = "",
        _fill_ms: Milliseconds = 0,
    ) -> tuple[list[Claim], int | None]:
        """Like :meth:`claim_any`, but also return the milliseconds until a rate limit allows a claim, or ``None``.

        Args:
            first: ``priority`` is short for ``first="pending", ranks="PRI"``.
            review: count an expired lease as an attempt only if the job ran alone in its process, because otherwise
                another job may have crashed the worker. A job whose earlier lease expired is returned as a
                :class:`emq.results.Suspect`. The caller must pass each suspect to :meth:`isolate` and run it alone;
                otherwise, a job that crashes its workers is retried forever.
            max_bytes: take at most this many bytes of payload from lanes, and as many from the other jobs. The first
                job of each kind is claimed whatever its size.
            vacates: if a job in a lane is cancelled while it is claimed, keep counting it against the lane's limit,
                because its handler may still be running. It stops counting when the caller calls :meth:`vacate` or
                the lease expires. This implies ``review``.
            marks: the caller promises to call :meth:`mark_started` before it runs a job that is limited to one attempt.
                If such a job's lease expires before that call, the job cannot have run, so it is not dead-lettered.
                This implies ``vacates``.
            ranks: the namespace of the lanes that represent priorities. The jobs of the lane ``emq.group(ranks, n)``
                are claimed before those of any lower n, where n runs from 100 to -100. All other jobs rank as 0.
            _generation: used only by emq's own worker. The claim is refused if the server has lost the limits that
                the worker declared; see `emq.queue.declarations.Declarations`.
            _fill_ms: used only by emq's own worker. Nothing is claimed until ``size`` jobs are waiting, or some have
                waited for this long.

        Source: lua/claim.lua
        """
        if first not in tuple(_SOURCES):
            raise MalformedArgument(
                f"first must be 'lanes' or 'pending', or else 'priority', not {first!r:.40}"
            )
        return await claim_from(
            self._conn,
            self._keys,
            _SOURCES[first],
            size,
            positive_ms(lease_ms, "lease_ms"),
            review or vacates or marks,
            max_bytes,
            vacates or marks,
            marks,
            DJANGO_RANKS if first == "priority" else ranks,
            _generation,
            non_negative_ms(_fill_ms, "_fill_ms"),
        )

    async def pause(self, group: Lane) -> bool:
        """Pause a lane, so that workers claim none of its jobs. Return false if it was already paused.

        Active jobs keep running.

        Source: lua/lane_pause.lua
        """
        return await self._change_lane("lane_pause", (self._keys.paused, self._keys.ring), *resolve(group))

    async def resume(self, group: Lane) -> bool:
        """Allow claims from a paused lane again, and wake a worker. Return false if it was not paused.

        Source: lua/lane_resume.lua
        """
        group = lane_id(group)
        return await self._change_lane("lane_resume", (self._keys.paused, self._keys.lane(group)), group)

    async def limit(self, group: Lane, at_most: int, *, ordered: bool = False) -> None:
        """Limit how many jobs of a lane may be in flight. Jobs that are already in flight continue.

        Args:
            group: the lane.
            at_most: the limit. With a limit of 1, the lane's jobs run one at a time, but later jobs can overtake a job
                that is waiting for a retry.
            ordered: keep strict id order: later jobs also wait for an earlier job's retries and delays. This option
                requires a limit of 1. Calling the method again without ``ordered`` turns strict ordering off.

        Source: lua/lane_limit.lua
        """
        group, name = resolve(group)
        args = (
            group,
            require_positive(at_most, "a limit"),
            int(require_bool(ordered, "ordered")),
            name,
        )
        if ordered and at_most != 1:
            raise MalformedArgument(f"an ordered lane must have a limit of 1, not {at_most}")
        await self._change_lane("lane_limit", (self._keys.glimit, self._keys.ring), *args)

    async def unlimit(self, group: Lane) -> bool:
        """Remove a lane's concurrency limit and strict ordering. Return whether the lane had a limit.

        Source: lua/lane_unlimit.lua
        """
        group = lane_id(group)
        return await self._change_lane("lane_unlimit", (self._keys.glimit, self._keys.lane(group)), group)

    async def rate(self, group: Lane, jobs: int, *, per_ms: Milliseconds = 1_000) -> None:
        """Allow at most ``jobs`` claims from a lane in any ``per_ms`` milliseconds; 0 removes the limit.

        The limit works like `emq.Admin.rate`, and does not slow the other lanes.

        Source: lua/rate.lua
        """
        group, name = resolve(group)
        await set_rate(self._conn, self._keys, group, jobs, per_ms, name=name)

    async def weight(self, group: Lane, jobs_a_turn: int) -> None:
        """Set how many jobs are claimed from a lane in each turn, from 1 (the default) to 1,000.

        If payloads are so large that they fill a worker's claim, every lane is still served, but the shares are
        approximate.

        Source: lua/lane_weight.lua
        """
        if type(jobs_a_turn) is not int or not 1 <= jobs_a_turn <= MAX_WEIGHT:
            raise MalformedArgument(
                f"a weight must be an integer from 1 to {MAX_WEIGHT:,}, not {short_repr(jobs_a_turn)}"
            )
        group, name = resolve(group)
        await self._change_lane("lane_weight", (self._keys.gweight,), group, jobs_a_turn, name)

    async def reassign(self, id: str, group: Lane) -> bool:
        """Move a waiting, scheduled or dead job to another lane, where it takes its place in id order.

        Return false if the job was already in that lane.

        Raises:
            Gone: there is no such job.
            WrongState: the job is active.

        Source: lua/lane_reassign.lua
        """
        k, group = self._keys, lane_id(group)
        keys = (k.job(id), k.lane(group), k.base)
        with about(id):
            reply = await self._conn.run(script("lane_reassign"), keys, (id, group))
        if reply == -1:
            raise Gone(f"{id} has no row: it was completed or removed")
        return bool(reply == 1)

    async def drain(self, group: Lane, *, progress: Progress | None = None) -> int:
        """Delete the jobs waiting in a lane, except children of flows, and return the number deleted.

        Jobs are deleted in steps of 200, so jobs that are enqueued during the call may also be deleted. ``progress`` is
        called after each step with the number of jobs deleted so far.

        Source: lua/drain.lua
        """
        group = lane_id(group)
        return await drain(self._conn, self._keys, self._keys.lane(group), group, progress)

    async def reap_group(self, group: Lane, limit: int = 100) -> int:
        """Requeue up to ``limit`` of one lane's jobs whose leases have expired, and return the number requeued.

        Source: lua/lane_reap.lua
        """
        k, group = self._keys, lane_id(group)
        remaining, offset = require_positive(limit, "limit"), 0
        while remaining > 0:
            args = (group, offset, min(remaining, MOVE_SLICE))
            moved_count, examined_count = await self._conn.run(
                script("lane_reap"), (k.active, k.lane(group), k.base), args
            )
            remaining -= int(moved_count)
            offset += int(examined_count - moved_count)
            if examined_count < args[-1]:
                break
        return limit - remaining

    async def recount(self, *, apply: bool = True) -> int:
        """Rebuild the queue's bookkeeping from the stored jobs.

        That bookkeeping is the ring (the list of lanes that take turns), each lane's count of jobs in flight, and the
        list of parents that wait for their children. Use this method after another client or an operator has changed
        the queue's keys. It scans the server's keys, 1,000 keys per step.

        Args:
            apply: correct the problems. If false, only count them.

        Returns:
            The number of problems: lanes missing from the ring, wrong in-flight counts, parents that are listed as
            waiting but no longer wait, and children that ended without notifying their parent.

        Raises:
            WrongState: more than 10,000 jobs are in flight; nothing was done.

        Source: lua/recount.lua
        Source: lua/lane_scan.lua
        Source: lua/flow_sweep.lua
        """
        return await recount(self._conn, self._keys, apply=apply)

    async def restore_to_ring(self, groups: Iterable[Lane]) -> int:
        """Return these lanes to the ring if they have jobs but are missing from it, and return their number.

        Unlike `recount`, this makes one script call and scans no keys. In a long ring, the script checks only the first
        few lanes, so pass the most urgent ones first.

        Source: lua/recount.lua
        """
        if isinstance(groups, str):
            raise MalformedArgument(f"groups must be a list of lanes, not {groups!r:.60}")
        from .repair import restore_lanes  # deferred: producers do not need it

        return await restore_lanes(self._conn, self._keys, [lane_id(group) for group in groups])

    async def depth(self, group: Lane) -> int:
        """Return the number of jobs waiting in a lane."""
        return int(await self._conn.command("ZCARD", self._keys.lane(lane_id(group))))

    async def depths(self, groups: Iterable[Lane] | None = None) -> dict[str, int]:
        """Return the number of waiting jobs in each of ``groups``, or in every non-empty lane by its group id.

        Each round trip reads up to 500 lanes, so the result is not an atomic snapshot.
        """
        if groups is None:
            return await self._index.depths()
        if isinstance(groups, str):
            raise MalformedArgument(
                f"groups must be a list of lanes, not {groups!r:.60}; for one lane, use depth"
            )
        wanted = {name or group: group for group, name in map(resolve, groups)}
        return dict(zip(wanted, await self._index.on_each("ZCARD", [*wanted.values()]), strict=True))

    async def parked(self) -> list[str]:
        """Return the paused groups in sorted order, including those with no jobs."""
        return sorted(await self._index.members("SSCAN", self._keys.paused))

    async def groups(self) -> list[str]:
        """Return every group that may have a waiting job. Those that can be served come first, in order of turn."""
        return await self._index.known()

    @property
    def _index(self) -> LaneIndex:
        return LaneIndex(self._conn, self._keys)

    async def _change_lane(self, name: str, keys: Sequence[str], *args: str | int) -> bool:
        """Run the script that changes a setting of a lane, and return its reply."""
        return bool(await self._conn.run(script(name), (*keys, self._keys.base), args))
