"""Sends the jobs of tasks, singly or in batches, and resends them once after a lost reply."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Awaitable, Callable, Hashable, Sequence
from functools import partial
from typing import NamedTuple, TypeAlias

from ..errors import EmqError, NotSent, ServerRefused, Uncertain, reason_of
from ..ids import mint
from ..results import DUPLICATE, ENQUEUED, Refused, Verdict
from ..support.clock import now
from .admission import enqueue_keyed, schedule_many
from .connector import Connector
from .enqueueing import enqueue_one
from .flows import Child, Flow
from .queue import Queue
from .send_options import SendOptions
from .settling import MIN_KEPT_ID_MS
from .validation import raise_if_refused, refuse_invalid_ids

RESEND_WITHIN_S = MIN_KEPT_ID_MS / 2_000
"""A task with a single attempt is resent only within this time of its first send. A later resend might arrive after
the job has run and the server has forgotten its id, and would then run the task a second time.
"""

Answers: TypeAlias = tuple[Sequence[Verdict], Sequence[str]]
"""Two parallel sequences: the verdict of each job that was sent, and the id of the job that will run. That id is the
sent job's own, unless another job already holds its deduplication key.
"""


class Outgoing(NamedTuple):
    """A job that is ready to be sent. If it has children, it is the root of a flow."""

    queue: str
    id: str
    payload: str
    options: SendOptions
    children: Sequence[Child] = ()


class Batch(NamedTuple):
    """The fields of several `Outgoing` jobs, stored as columns.

    Columns are used because creating an `Outgoing` object for each job would take a fifth more CPU time.
    """

    queues: Sequence[str]
    ids: Sequence[str]
    payloads: Sequence[str]
    options: Sequence[SendOptions]
    children: Sequence[Sequence[Child]]


async def send_one(
    queue: Queue, payload: str, options: SendOptions, *, attempts: int | None
) -> tuple[str, bool]:
    """Enqueue a payload. Return the id of the job that will run, and whether that job already existed.

    If the reply is lost, send the job once more; see `resend`.

    Args:
        attempts: the task's attempt limit, which decides whether a late resend is safe.
    """
    await queue.conn.link.require_no_eviction()
    id, sent_at = options.id or mint("JOB"), now()
    try:
        try:
            (verdict,), (holder,) = await _send_alike(queue, (id,), (payload,), (options,), ((),))
        except Uncertain as error:
            send = partial(_send_alike, queue, (id,), (payload,), (options,), ((),))
            (verdict,), (holder,) = await resend(send, [id], error, sent_at, has_single_attempt=attempts == 1)
    except Uncertain as error:
        error.add_note(f"To retry without creating a second job, enqueue with .using(id={id!r}).")
        raise
    return holder, verdict is not ENQUEUED and raise_if_refused(id, verdict) is DUPLICATE


async def send_calls(conn: Connector, batch: Batch, has_single_attempt: Callable[[], bool]) -> Answers:
    """Enqueue prepared calls. If a reply is lost, send them once more; see `resend`."""
    await conn.link.require_no_eviction()
    send, sent_at = partial(send_batch, conn, batch), now()
    try:
        try:
            return await send()
        except Uncertain as error:
            return await resend(send, batch.ids, error, sent_at, has_single_attempt=has_single_attempt())
    except Uncertain as error:
        error.add_note("Enqueueing the same prepared calls again adds only the missing jobs.")
        raise


def batch_refusal(ids: Sequence[str], verdicts: Sequence[Verdict]) -> ServerRefused:
    """Return the error for prepared calls of which at least one was refused. It has the code of the first such call."""
    refusals = [
        (id, verdict) for id, verdict in zip(ids, verdicts, strict=True) if isinstance(verdict, Refused)
    ]
    id, first = refusals[0]
    error = ServerRefused(first.code, f"{id}: {first.message}")
    if len(ids) > 1:
        error.add_note(
            f"{len(refusals):,} of {len(ids):,} calls were refused, and all the others were enqueued. This error's "
            "`handles` has a handle for each call. Correct the cause, and then enqueue the calls again whose handle "
            "has `refused` set."
        )
    return error


async def send_batch(conn: Connector, batch: Batch, remember_ms: int | None = None) -> Answers:
    """Enqueue jobs of any queues and options in as few requests as possible, and return their answers in order.

    If debouncing passes a job's payload to another job, the first job's id stays reserved for ``remember_ms``. The
    default is the connector's setting.

    Raises:
        NotSent: nothing was sent.
        Uncertain: some of the jobs may have been enqueued.
    """
    answers: dict[int, tuple[Verdict, str]] = {}
    for indexes in (groups := _group_alike(batch)):
        alike = (
            batch
            if len(groups) == 1
            else Batch._make([column[index] for index in indexes] for column in batch)
        )
        try:
            part = await _send_alike(conn.queue(alike.queues[0], remember_ms=remember_ms), *alike[1:])
        except (NotSent, Uncertain) as error:
            if isinstance(error, NotSent) and not answers:
                raise
            raise Uncertain(f"some of the calls may have been enqueued: {reason_of(error)}") from error
        if alike is batch:
            return part
        answers.update(zip(indexes, zip(*part, strict=True), strict=True))
    verdicts, holders = zip(*(answers[index] for index in range(len(answers))), strict=True)
    return verdicts, holders


async def resend(
    send: Callable[[], Awaitable[Answers]],
    ids: Sequence[str],
    first_error: Uncertain,
    sent_at: float,
    *,
    has_single_attempt: bool,
) -> Answers:
    """Send jobs once more, because the reply to the send at ``sent_at`` was lost.

    If the resend fails too, ``first_error`` is raised. That error is also raised, without a resend, if a job is limited
    to one attempt and `RESEND_WITHIN_S` has passed, because a resend could then run the job twice.
    """
    if has_single_attempt and now() - sent_at >= RESEND_WITHIN_S:
        raise first_error
    try:
        verdicts, holders = await send()
    except EmqError as error:
        first_error.add_note(f"Resending failed: {error}")
        raise first_error from error
    # If the resend is refused, for example by a server that has become a replica, the first send may still have
    # succeeded. The outcome therefore remains uncertain.
    for verdict in verdicts:
        if isinstance(verdict, Refused) and (verdict.transient or len(ids) == 1):
            first_error.add_note(f"Resending failed: {verdict.code} {verdict.message}")
            raise first_error
    # The resend reports a job as a duplicate if the first send enqueued it. The caller made only one call, so report
    # that job as enqueued.
    answers = zip(verdicts, holders, ids, strict=True)
    return [
        ENQUEUED if (verdict, holder) == (DUPLICATE, id) else verdict for verdict, holder, id in answers
    ], holders


def _group_alike(batch: Batch) -> Sequence[Sequence[int]]:
    """Return the indexes of the jobs, in groups that one request can carry."""
    queues, ids, _, options, children = batch
    if not any(children) and len(set(queues)) == 1 and options.count(options[0]) == len(ids):
        return [range(len(ids))]
    groups: dict[Hashable, list[int]] = defaultdict(list)
    for index, kind in enumerate(map(_kind, queues, options, children)):
        groups[kind].append(index)
    return list(groups.values())


def _kind(queue: str, options: SendOptions, children: Sequence[Child]) -> Hashable:
    if options.key is not None:
        # Neither a delay nor a lane separates these jobs, so that the first call with a key is also sent first.
        return queue, "keyed", options.ttl_ms, options.debounce_ms
    if children or options.is_delayed:
        return queue, "flow" if children else "delayed"
    return queue, "plain" if options.lane is None else "in a lane"


async def _send_alike(
    queue: Queue,
    ids: Sequence[str],
    payloads: Sequence[str],
    options: Sequence[SendOptions],
    children: Sequence[Sequence[Child]],
) -> Answers:
    """Send jobs that one request can carry, choosing the request that fits their options.

    Every job of a task is sent through this function.
    """
    first = options[0]
    if first.is_plain and not children[0]:
        if len(ids) == 1:
            return [await enqueue_one(queue, ids[0], payloads[0])], ids
        return await queue.enqueue_many(zip(ids, payloads, strict=True)), ids
    if children[0]:
        jobs = zip(ids, payloads, children, _lanes(options), strict=True)
        flows = [Flow((id, payload), steps, group=lane or None) for id, payload, steps, lane in jobs]
        return await queue.flows.enqueue_many(flows), ids
    if first.key is not None:
        keys, ttl_ms, debounce_ms = [each.key for each in options], first.ttl_ms, first.debounce_ms
        verdicts, times = refuse_invalid_ids(ids), [*map(_due_time, options)]
        keyed = await enqueue_keyed(
            queue, ids, payloads, verdicts, keys, ttl_ms, debounce_ms, _lanes(options), times
        )
        return [answer.verdict for answer in keyed], [answer.holder for answer in keyed]
    if first.is_delayed:
        terms = [(each.lane or "", *_due_time(each)) for each in options]
        return await schedule_many(queue, ids, payloads, refuse_invalid_ids(ids), terms), ids
    return await queue.lanes.enqueue_many(zip(_lanes(options), ids, payloads, strict=True)), ids


def _lanes(options: Sequence[SendOptions]) -> list[str]:
    return [each.lane or "" for each in options]


def _due_time(options: SendOptions) -> tuple[str, int]:
    return ("in", options.delay_ms or 0) if options.at_ms is None else ("at", max(0, options.at_ms))
