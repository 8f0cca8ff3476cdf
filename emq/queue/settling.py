"""Settle claimed jobs: complete, retry, postpone or release them."""

from __future__ import annotations

from collections.abc import Iterable, Mapping, Sequence
from functools import partial
from typing import Any, Literal, cast

from ..connection.resp import Reply
from ..connection.transport import Transport
from ..durations import Milliseconds, remaining
from ..errors import NotSent, Uncertain
from ..ids import gate
from ..results import Held, Refused, Settlement, details_in
from ..scripts import script
from .batches import read_settlement
from .core import QueueCore
from .dead_letter_log import log_failed_parents
from .tokens import about, format_token, require_job, split_held_jobs
from .validation import encode_payload, non_negative_ms, require_positive

ERROR_LENGTH = 2_000
"""The maximum number of characters of an error message that are stored on a job."""


TRACEBACK_LENGTH = 4_000
"""The maximum number of characters that are stored from the end of a traceback."""

MIN_KEPT_ID_MS = 60_000
"""If a task is limited to one attempt, the id of its completed job stays reserved for at least this long. `enqueue` may
resend the job after a lost reply. The server must recognize that as a duplicate, or the task would run twice.
"""


async def is_lingering(conn: Transport, row: str, linger_ms: bytes | None) -> bool:
    """Return whether a completed job's record is being kept only to reserve its id.

    ``linger_ms`` is the value of the record's ``linger`` field. During the last ``linger_ms`` milliseconds before the
    record expires, the job's result counts as expired, so readers must treat the job as absent.
    """
    return linger_ms is not None and await conn.command("PTTL", row) <= int(linger_ms)


def _read_completion(reply: Reply) -> Any:
    """Return a job's settlement, or ``None`` if the script has left the job to its next call."""
    return None if reply == 2 else read_settlement(reply)


class Settling(QueueCore):
    """The methods that end a claim. Each requires the claim's fencing token."""

    async def complete(self, id: str, token: int, result: str | bytes = b"") -> None:
        """Complete a claimed job. The job leaves the queue, and its id stays reserved for ``remember_ms``.

        If the reply is lost, it is safe to retry. The second call raises :class:`Gone` if the first call succeeded.

        Args:
            result: a value for :meth:`emq.Queue.result` and for the job's parent, kept for ``remember_ms``.

        Raises:
            Gone: the job was completed or removed.
            Stale: ``token`` is out of date, or the job was already settled.
            MalformedId, MalformedPayload: an argument is invalid; nothing was sent.
            ServerRefused, NotSent, Uncertain: the server returned an error, or the connection failed.

        Source: lua/complete.lua
        """
        k = self._keys
        args = (self._remember_ms, gate(id), _with_result(format_token(token), encode_payload(result)), "")
        with about(id):
            (settlement,) = await self._conn.run(script("complete"), (k.active, k.base), args)
            require_job(settlement)

    async def complete_many(
        self, held: Iterable[tuple[str, int] | Held], results: Mapping[str, str | bytes] | None = None
    ) -> list[Settlement | Refused]:
        """Complete several jobs, up to 200 per round trip. A stale or missing job does not affect the others.

        Args:
            held: claims, or (job id, fencing token) pairs.
            results: maps job ids to their results, for the jobs that have one.

        Returns:
            For each job, in input order: ``COMPLETED``, ``GONE``, ``STALE``, or :class:`Refused` for an error.

        Raises:
            EmptyPipeline: ``held`` is empty.
            NotSent: nothing was sent.
            Uncertain: some replies were lost; ``.settlements`` contains ``None`` for the affected jobs. It is safe to
                retry the call.

        Source: lua/complete.lua
        """
        return await self._complete_many(held, results, self._remember_ms, self._remember_ms)

    async def _complete_many(
        self,
        held: Iterable[tuple[str, int] | Held],
        results: Mapping[str, str | bytes] | None,
        result_ms: int,
        id_ms: int,
        tasks: Sequence[bytes] = (),
        records: Sequence[bytes] = (),
    ) -> list[Settlement | Refused]:
        """Like `complete_many`, but keep the results for ``result_ms``, and the ids for ``id_ms``, which is no less.

        Args:
            tasks: the name of each job's task, which its marker keeps. It is empty for a job that calls no task.
            records: each job's record for its task's history, which is empty if it has none.
        """
        ids, tokens, outcomes = split_held_jobs(held, "complete")
        lifetime = f"{id_ms} {id_ms - result_ms}" if id_ms > result_ms else id_ms
        if records:
            lifetime = f"history {lifetime}"
            tasks = [b"%b\n%b" % pair if pair[1] else pair[0] for pair in zip(tasks, records, strict=True)]
        words: list[bytes] = []
        names = tasks if any(tasks) else [""] * len(ids)  # a call that has only text is encoded faster
        if results:
            bodies = [encode_payload(results.get(id, b"")) for id in ids]
            words = list(map(_with_result, tokens, bodies))
        keys, columns = (
            (self._keys.active, self._keys.base),
            (ids, words or tokens, names),
        )
        send = partial(self._flush, "complete", keys, columns, outcomes, _read_completion, words, (lifetime,))
        outcomes[:] = await send()
        try:
            while None in outcomes:
                await send()
        except NotSent as error:
            raise Uncertain(str(error), verdicts=outcomes) from error
        return cast("list[Settlement | Refused]", outcomes)

    async def retry(
        self,
        id: str,
        token: int,
        *,
        delay_ms: Milliseconds = 1_000,
        max_attempts: int = 20,
        error: str = "",
        traceback: str = "",
    ) -> Literal["scheduled", "dead"]:
        """Record a failed attempt: schedule the job again, or dead-letter it if it has no attempts left.

        Args:
            id: the job id.
            token: its fencing token.
            delay_ms: milliseconds until the retry is due. A negative delay counts as 0.
            max_attempts: the number of attempts after which the job is dead-lettered. Delays do not count as attempts.
            error: the error message. Its first 2,000 characters are stored, and the failure is added to the job's
                history.
            traceback: the traceback of the failure. The last 4,000 characters are kept until the next failure.

        Raises:
            Gone, Stale, ServerRefused, MalformedId, NotSent, Uncertain: as for :meth:`complete`.
            MalformedArgument: a number is out of range; nothing was sent.

        Source: lua/retry.lua
        """
        delay_ms = non_negative_ms(remaining(delay_ms), "delay_ms")
        require_positive(max_attempts, "max_attempts")
        k = self._keys
        text = error[:ERROR_LENGTH].encode(errors="replace")
        trace = traceback[-TRACEBACK_LENGTH:].encode(errors="replace")
        args = (id, format_token(token), delay_ms, max_attempts, text, trace, self._conn.link.database)
        reply = await self._run_on_job("retry", id, (k.active, k.schedule, k.dead, k.job(id), k.base), args)
        if isinstance(reply, list):
            log_failed_parents(self.name, reply)
        return "scheduled" if reply == b"scheduled" else "dead"

    async def delay(self, id: str, token: int, *, delay_ms: Milliseconds) -> None:
        """Postpone a claimed job by ``delay_ms`` milliseconds, without using up an attempt.

        The job's token becomes stale, and the job no longer counts against its lane's limit.

        Raises:
            Gone, Stale, ServerRefused, MalformedId, NotSent, Uncertain: as for :meth:`complete`.
            MalformedArgument: ``delay_ms`` is out of range; nothing was sent.

        Source: lua/delay.lua
        """
        delay_ms = non_negative_ms(remaining(delay_ms), "delay_ms")
        await self._delay(id, token, delay_ms, 1, "", b"")

    async def defer(
        self,
        id: str,
        token: int,
        *,
        delay_ms: Milliseconds,
        wait_ms: Milliseconds | None = None,
        reason: str = "",
    ) -> bool:
        """Like :meth:`delay`, but for a job that has not started. Its claim no longer counts against the rate limit.

        Args:
            wait_ms: how long the job may be deferred in total, over all calls. If this is given, the delays grow
                beyond ``delay_ms`` as the job is deferred again and again, up to five minutes each.
            reason: a text that is stored as the job's last error, if ``wait_ms`` is given.

        Returns:
            Whether the job was deferred. If it has already waited for ``wait_ms``, it is not, and stays claimed.

        Source: lua/delay.lua
        """
        patience = "" if wait_ms is None else non_negative_ms(wait_ms, "wait_ms")
        text = reason[:ERROR_LENGTH].encode(errors="replace")
        return await self._delay(
            id, token, non_negative_ms(remaining(delay_ms), "delay_ms"), 0, patience, text
        )

    async def vacate(self, held: Iterable[tuple[str, int, str]], *, after_ms: Milliseconds = 0) -> None:
        """Free the places that cancelled or removed jobs still occupy in their lanes.

        A job that occupies a place counts against its lane's concurrency limit. A cancelled or removed job keeps its
        place only if it was claimed with the ``vacates`` option of :meth:`emq.Lanes.claim_any_and_look`.

        Args:
            held: (job id, fencing token, group) triples. A job that kept no place is ignored.
            after_ms: if above 0, keep the places for this many more milliseconds, unless a later call frees them.

        Raises:
            ServerRefused, NotSent, Uncertain: the call failed. It is safe to retry the call.

        Source: lua/vacate.lua
        """
        after_ms = non_negative_ms(after_ms, "after_ms")
        places = [f"{id} {token} {group}" for id, token, group in held]
        keys = (self._keys.stopping, self._keys.base)
        for start in range(0, len(places), self._chunk):
            await self._conn.run(script("vacate"), keys, (after_ms, *places[start : start + self._chunk]))

    async def release_many(
        self, held: Iterable[tuple[str, int] | Held], *, started: bool = False
    ) -> list[Settlement | Refused]:
        """Return claimed jobs to their original places in the queue or their lanes, without using up an attempt.

        Each job's token is invalidated, so the caller can no longer settle or extend that job.

        Args:
            held: claims, or (job id, fencing token) pairs.
            started: whether work on the jobs has begun. If false, their claims no longer count against the rate limit.

        Returns:
            For each job, in input order: ``RELEASED``, ``GONE``, ``STALE``, or :class:`Refused` for a server error.

        Raises:
            EmptyPipeline, NotSent, Uncertain: as for :meth:`complete_many`. It is safe to retry the call.

        Source: lua/release.lua
        """
        ids, tokens, outcomes = split_held_jobs(held, "release")
        keys, leading_args = (self._keys.active, self._keys.pending, self._keys.base), (int(bool(started)),)
        return await self._flush(
            "release", keys, (ids, tokens), outcomes, _read_release, leading_args=leading_args
        )

    async def _delay(
        self, id: str, token: int, delay_ms: int, started: int, patience: int | str, reason: bytes
    ) -> bool:
        k = self._keys
        args = (id, format_token(token), delay_ms, started, patience, reason)
        reply: int = await self._run_on_job("delay", id, (k.active, k.schedule, k.job(id), k.base), args)
        return reply == 1


def _read_release(reply: Reply) -> Settlement | Refused:
    return Settlement.RELEASED if reply == 1 else read_settlement(reply)


def _with_result(token: str, result: bytes) -> bytes:
    """Return the token, followed by a space and the result if there is one. See lua/complete.lua for details."""
    if details := details_in(result):
        return b"%b+%d %b%b" % (token.encode(), len(details), details, result)
    return b"%b %b" % (token.encode(), result) if result else token.encode()
