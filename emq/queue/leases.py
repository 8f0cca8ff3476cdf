"""Leases: claim jobs, extend their leases, and requeue the jobs whose leases have expired."""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Sequence
from itertools import compress
from typing import NamedTuple

from ..connection.resp import Call, Reply, checked
from ..durations import Milliseconds
from ..ids import gate, surely_valid
from ..results import Claim, Held
from ..scripts import script
from .batches import Source, claim_from, extend_all
from .core import MOVE_SLICE, QueueCore
from .tokens import about, format_token, format_tokens, id_token_pairs, require_job, split_held_jobs
from .validation import encode_payload, positive_ms, require_positive

_CHECKPOINT_SLICE = 100
_CHECKPOINT_SLICE_BYTES = 100_000


class Checkpoint(NamedTuple):
    """One job's arguments of lua/checkpoint.lua."""

    id: str
    token: str
    data: bytes

    @classmethod
    def of(cls, id: str, token: int, data: str | bytes) -> Checkpoint:
        """Validate and encode the arguments."""
        return cls(gate(id), format_token(token), encode_payload(data))


class Leases(QueueCore):
    """The methods that take, keep and reap leases."""

    async def extend_locks(self, held: Iterable[tuple[str, int] | Held], lease_ms: Milliseconds) -> list[str]:
        """Extend the leases of several jobs to one deadline, and return the ids that were not extended.

        Args:
            held: any number of claims, or (job id, fencing token) pairs. They are sent in calls of up to 350 leases,
                or up to 1,000 if the server has emq's native commands.
            lease_ms: the new deadline, in milliseconds from now; at least 1.

        Returns:
            The ids of the jobs that no longer exist, are no longer active, or were given with an outdated token. The
                ids are in input order, including duplicates. A job whose key has the wrong type counts as missing.

        Raises:
            MalformedId, MalformedArgument: an argument is invalid; nothing was sent.
            ServerRefused, NotSent, Uncertain: the call failed. It is safe to retry the call.

        Source: lua/extend_locks.lua, natively EMQ.EXTENDS of native/emq.c
        """
        pairs = id_token_pairs(held)
        ids, tokens = [id for id, _ in pairs], format_tokens(pairs)
        if not surely_valid(ids):
            ids = list(map(gate, ids))
        return await extend_all(self._conn, self._keys, (ids, tokens), positive_ms(lease_ms, "lease_ms"))

    async def extend_lock(self, id: str, token: int, lease_ms: Milliseconds) -> None:
        """Extend one job's lease to ``lease_ms`` milliseconds from now, by the server's clock.

        Raises:
            Gone: the job was completed or removed.
            Stale: ``token`` is out of date.
            NotActive: the job's expired lease was reaped, or the job is scheduled or dead.
            MalformedId, MalformedArgument: an argument is invalid; nothing was sent.
            ServerRefused, NotSent, Uncertain: the server returned an error, or the connection failed.

        Source: lua/extend_lock.lua, natively EMQ.EXTEND of native/emq.c
        """
        k = self._keys
        args = (id, format_token(token), positive_ms(lease_ms, "lease_ms"))
        with about(id):
            require_job(await self._conn.run(script("extend_lock"), (k.active, k.job(id)), args), missing=-1)

    async def checkpoint(self, id: str, token: int, data: str | bytes, lease_ms: Milliseconds) -> None:
        """Store a job's checkpoint and extend its lease to ``lease_ms`` milliseconds from now, atomically.

        Args:
            data: the checkpoint, which the next attempt reads with :meth:`restore`. It replaces the previous
                checkpoint.

        Raises:
            Gone, Stale, NotActive, MalformedId, MalformedArgument, ServerRefused, NotSent, Uncertain: as for
                :meth:`extend_lock`. It is safe to retry the call.
            MalformedPayload: ``data`` is invalid; nothing was sent.

        Source: lua/checkpoint.lua
        """
        (reply,) = await self._store_checkpoints([Checkpoint.of(id, token, data)], lease_ms)
        require_checkpoint(id, reply)

    async def _store_checkpoints(
        self, checkpoints: Sequence[Checkpoint], lease_ms: Milliseconds, marks: bool = False
    ) -> list[Reply]:
        """Store checkpoints with few calls of the script, and return a reply for each; see `require_checkpoint`."""
        keys, head = (self._keys.active, self._keys.base), (positive_ms(lease_ms, "lease_ms"), int(marks))
        slices = list(_sliced(checkpoints))
        calls: list[Call] = [
            (keys, (*head, *(word for checkpoint in each for word in checkpoint))) for each in slices
        ]
        replies = await self._conn.flush(script("checkpoint"), calls)
        return [
            verdict
            for each, reply in zip(slices, replies, strict=True)
            for verdict in (reply if isinstance(reply, list) else [reply] * len(each))
        ]

    async def restore(self, id: str) -> bytes | None:
        """Return a job's last checkpoint, or ``None`` if it has none or is gone.

        Raises:
            MalformedId, ServerRefused, NotSent, Uncertain: the id is invalid, or the call failed.
        """
        checkpoint: bytes | None = await self._conn.command("HGET", self._keys.job(id), "checkpoint")
        return checkpoint

    async def mark_started(self, held: Iterable[tuple[str, int] | Held]) -> list[str]:
        """Record that claimed jobs are about to run. Return the ids of those that the caller still holds.

        Use this for jobs that were claimed with the ``marks`` option of :meth:`emq.Lanes.claim_any_and_look`.

        Raises:
            EmptyPipeline, ServerRefused, NotSent, Uncertain: the call failed. It is safe to retry the call.

        Source: lua/start.lua
        """
        ids, tokens, _ = split_held_jobs(held, "start")
        keys = (self._keys.active, self._keys.base)
        answers: list[int] = await self._flush("start", keys, (ids, tokens), [None] * len(ids), checked)
        return list(compress(ids, answers))

    async def isolate(self, id: str, token: int) -> None:
        """Record that a claimed job will run alone in its process.

        If the lease then expires, no other job can have crashed the worker, so the expiry counts as a failed attempt.

        Raises:
            Gone, Stale, NotActive, MalformedId, ServerRefused, NotSent, Uncertain: as for :meth:`extend_lock`.
                It is safe to retry the call.

        Source: lua/isolate.lua
        """
        k = self._keys
        await self._run_on_job("isolate", id, (k.active, k.job(id), k.base), (id, format_token(token)))

    async def reap(self, limit: int = 100) -> int:
        """Requeue up to ``limit`` jobs whose leases have expired, and return the number requeued.

        Each expiry is counted in the job's ``lapses`` field. The worker that held the job can no longer extend the
        lease, but it can still settle the job with its token until the job is claimed again.

        Raises:
            MalformedArgument: ``limit`` is invalid; nothing was sent.
            ServerRefused, NotSent, Uncertain: the call failed. It is safe to retry the call.

        Source: lua/reap.lua
        """
        remaining, total = require_positive(limit, "limit"), 0
        while remaining > 0:
            moved_count, dropped_count = await self._move("reap", self._keys.active, remaining)
            total, remaining = total + moved_count, remaining - moved_count - dropped_count
            if moved_count + dropped_count < MOVE_SLICE:
                break
        return total

    async def _claim(self, source: Source, size: int, lease_ms: Milliseconds) -> list[Claim]:
        claims, _ = await claim_from(self._conn, self._keys, source, size, positive_ms(lease_ms, "lease_ms"))
        return claims


def _sliced(checkpoints: Sequence[Checkpoint]) -> Iterator[list[Checkpoint]]:
    """Divide checkpoints into calls. A large one gets its own, so that a server which refuses it stores the others."""
    current, size = list[Checkpoint](), 0
    for checkpoint in checkpoints:
        size += len(checkpoint.data)
        if current and (size > _CHECKPOINT_SLICE_BYTES or len(current) == _CHECKPOINT_SLICE):
            yield current
            current, size = [], len(checkpoint.data)
        current.append(checkpoint)
    yield current


def require_checkpoint(id: str, reply: Reply) -> None:
    """Raise the error, if any, in a reply of lua/checkpoint.lua."""
    with about(id):
        require_job(reply)
