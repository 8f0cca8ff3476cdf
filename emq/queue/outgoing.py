"""Sends the jobs of tasks, singly or in batches, and resends them once after a lost reply."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Awaitable, Callable, Hashable, Iterable, Sequence
from typing import Any, NamedTuple, TypeAlias

from ..clock import now
from ..connection.connector import Connector
from ..errors import EmqError, NotSent, Uncertain, reason_of
from ..ids import mint
from ..results import DUPLICATE, ENQUEUED, Refused, Verdict
from .flows import Child, Flow
from .jobs import Queue
from .send_options import SendOptions
from .settling import MIN_KEPT_ID_MS
from .validation import raise_if_refused

RESEND_WITHIN_S = MIN_KEPT_ID_MS / 2_000
"""A later resend of a task with a single attempt might arrive after the job has run and its id has expired."""

Answer: TypeAlias = tuple[Verdict, str]
"""A verdict, and the id of the job that will run."""


class Outgoing(NamedTuple):
    """A job that is ready to be sent. If it has children, it is the root of a flow."""

    queue: str
    id: str
    payload: str
    options: SendOptions
    children: Sequence[Child] = ()


async def send_one(
    queue: Queue, payload: str, options: SendOptions, *, resends: bool = False, attempts: int | None = None
) -> tuple[str, bool]:
    """Enqueue a payload. Return the id of the job that will run, and whether that job already existed.

    Args:
        resends: use `resending`, for a task with this limit of ``attempts``.
    """
    jobs = [job := Outgoing(queue.name, options.id or mint("JOB"), payload, options)]
    try:
        ((verdict, holder),) = await (
            resending(lambda: _send_alike(queue, jobs), jobs, lambda: attempts == 1)
            if resends
            else _send_alike(queue, jobs)
        )
    except Uncertain as error:
        error.add_note(f"To retry without creating a second job, enqueue with .using(id={job.id!r}).")
        raise
    return holder, raise_if_refused(job.id, verdict) is DUPLICATE


async def send_batch(
    conn: Connector, jobs: Sequence[Outgoing], remember_ms: int | None = None
) -> list[Answer]:
    """Enqueue jobs, whatever their queues and options, in as few requests as possible. Answer each, in order.

    ``remember_ms`` is how long the id of a debounced job stays taken, by default the connector's setting.

    Raises:
        NotSent: nothing was sent.
        Uncertain: some of the jobs may have been enqueued.
    """
    answers: dict[int, Answer] = {}
    for indexes in _group_alike(jobs):
        alike = jobs if len(indexes) == len(jobs) else [jobs[index] for index in indexes]
        try:
            part = await _send_alike(conn.queue(alike[0].queue, remember_ms=remember_ms), alike)
        except (NotSent, Uncertain) as error:
            if isinstance(error, NotSent) and not answers:
                raise
            raise Uncertain(f"some of the calls may have been enqueued: {reason_of(error)}") from error
        if alike is jobs:
            return part
        answers.update(zip(indexes, part, strict=True))
    return [answers[index] for index in range(len(jobs))]


async def resending(
    send: Callable[[], Awaitable[list[Answer]]],
    jobs: Sequence[Outgoing],
    has_single_attempt: Callable[[], bool],
) -> list[Answer]:
    """Send jobs, and once more if a reply is lost. Raise the first error if that fails, or could run a job twice."""
    sent_at = now()
    try:
        return await send()
    except Uncertain as first_error:
        if now() - sent_at >= RESEND_WITHIN_S and has_single_attempt():
            raise
        try:
            answers = await send()
        except EmqError as error:
            first_error.add_note(f"Resending failed: {error}")
            raise first_error from error
        # A refusal, as from a server that has become a replica, says nothing about the first send.
        for verdict, _ in answers:
            if isinstance(verdict, Refused) and (verdict.transient or len(jobs) == 1):
                first_error.add_note(f"Resending failed: {verdict.code} {verdict.message}")
                raise
    # A job is no duplicate of its own first send.
    return [
        (ENQUEUED, job.id) if answer == (DUPLICATE, job.id) else answer
        for job, answer in zip(jobs, answers, strict=True)
    ]


def _group_alike(jobs: Sequence[Outgoing]) -> Iterable[list[int]]:
    """Return the indexes of the jobs, in groups that one request can carry."""
    groups: dict[Hashable, list[int]] = defaultdict(list)
    last: Any = None
    for index, job in enumerate(jobs):
        if not (
            last and job.options is last.options and job.queue is last.queue and job.children is last.children
        ):
            last, group = job, groups[_kind(job)]
        group.append(index)
    return groups.values()


def _kind(job: Outgoing) -> Hashable:
    options = job.options
    if job.children or options.is_delayed:
        return job.queue, bool(job.children)
    return job.queue, options.lane is None, options.key is None, options.ttl_ms, options.debounce_ms


async def _send_alike(queue: Queue, jobs: Sequence[Outgoing]) -> list[Answer]:
    """Choose the request for jobs of one kind. Every job of a task is sent here."""
    options, ids, payloads = jobs[0].options, [job.id for job in jobs], [job.payload for job in jobs]
    if jobs[0].children:
        flows = [Flow((job.id, job.payload), job.children, group=job.options.lane) for job in jobs]
        verdicts = await queue.flows.enqueue_many(flows)
    elif options.is_delayed:
        terms = [_terms(job.options) for job in jobs]
        verdicts = await queue._schedule_many(ids, payloads, [None] * len(jobs), terms)
    elif options.key is not None:
        keys, lanes = [job.options.key for job in jobs], [job.options.lane or "" for job in jobs]
        ttl_ms, debounce_ms = options.ttl_ms, options.debounce_ms
        return [
            *await queue._enqueue_keyed(ids, payloads, [None] * len(jobs), keys, ttl_ms, debounce_ms, lanes)
        ]
    elif options.lane is not None:
        verdicts = await queue.lanes.enqueue_many(
            (job.options.lane or "", job.id, job.payload) for job in jobs
        )
    elif len(jobs) == 1:
        verdicts = [await queue._enqueue_one(ids[0], payloads[0])]
    else:
        verdicts = await queue.enqueue_many(zip(ids, payloads, strict=True))
    return list(zip(verdicts, ids, strict=True))


def _terms(options: SendOptions) -> tuple[str, str, int]:
    if options.at_ms is None:
        return options.lane or "", "in", options.delay_ms or 0
    return options.lane or "", "at", max(0, options.at_ms)
