"""Sends a batch of jobs, whatever their queues and options, in as few requests as the queues allow."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Hashable, Sequence
from typing import Any, NamedTuple

from ..connection.connector import Connector
from ..errors import NotSent, Uncertain, reason_of
from ..results import KeyVerdict, Verdict
from .flows import Child, Flow
from .jobs import Queue
from .send_options import SendOptions


class Outgoing(NamedTuple):
    """A job that is ready to be sent. If it has children, it is the root of a flow."""

    queue: str
    id: str
    payload: str
    options: SendOptions
    children: Sequence[Child] = ()


async def send_batch(
    conn: Connector, jobs: Sequence[Outgoing], remember_ms: int | None = None
) -> list[KeyVerdict]:
    """Enqueue jobs. Return a verdict for each, in order, with the id of the job that will run.

    ``remember_ms`` is how long the id of a debounced job stays taken, by default the connector's setting.

    Raises:
        NotSent: nothing was sent.
        Uncertain: some of the jobs may have been enqueued.
    """
    indexes_by_kind: dict[Hashable, list[int]] = defaultdict(list)
    for index, job in enumerate(jobs):
        indexes_by_kind[_kind(job)].append(index)
    answers: dict[int, KeyVerdict] = {}
    for indexes in indexes_by_kind.values():
        alike = [jobs[index] for index in indexes]
        try:
            answers.update(
                zip(
                    indexes,
                    await _send_alike(conn.queue(alike[0].queue, remember_ms=remember_ms), alike),
                    strict=True,
                )
            )
        except (NotSent, Uncertain) as error:
            if isinstance(error, NotSent) and not answers:
                raise
            raise Uncertain(f"some of the calls may have been enqueued: {reason_of(error)}") from error
    return [answers[index] for index in range(len(jobs))]


def _kind(job: Outgoing) -> Hashable:
    """Return a value that is equal for the jobs that one request can carry."""
    options = job.options
    if job.children or options.is_delayed:
        return job.queue, bool(job.children)
    return job.queue, options.lane is None, options.key is None, options.ttl_ms, options.debounce_ms


async def _send_alike(queue: Queue, jobs: Sequence[Outgoing]) -> list[KeyVerdict]:
    options, verdicts = jobs[0].options, list[Verdict]()
    if jobs[0].children:
        flows = [Flow((job.id, job.payload), job.children, group=job.options.lane) for job in jobs]
        verdicts = await queue.flows.enqueue_many(flows)
    elif options.is_delayed:
        ids, payloads = [job.id for job in jobs], [job.payload for job in jobs]
        verdicts = await queue._schedule_many(
            ids, payloads, [None] * len(jobs), [_terms(job.options) for job in jobs]
        )
    else:
        target: Any = queue if options.lane is None else queue.lanes
        items = [job[1:3] if options.lane is None else (job.options.lane, *job[1:3]) for job in jobs]
        if options.key is not None:
            keys = [job.options.key for job in jobs]
            keyed: list[KeyVerdict] = await target.enqueue_many(
                items, keys=keys, ttl_ms=options.ttl_ms, debounce_ms=options.debounce_ms
            )
            return keyed
        verdicts = await target.enqueue_many(items)
    return [KeyVerdict(verdict, job.id) for verdict, job in zip(verdicts, jobs, strict=True)]


def _terms(options: SendOptions) -> tuple[str, str, int]:
    if options.at_ms is None:
        return options.lane or "", "in", options.delay_ms or 0
    return options.lane or "", "at", max(0, options.at_ms)
