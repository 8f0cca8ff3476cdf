"""Traces of jobs, with OpenTelemetry: ``pip install opentelemetry-api``. Nothing else of emq imports this.

A worker tells its spans with ``WorkerOptions(middleware=[trace_jobs])``. A producer that wants them in its own trace
sends ``enveloped(payload)``.
"""

from __future__ import annotations

import asyncio
import json
import time
from collections.abc import Awaitable, Callable, Mapping
from typing import Any

from opentelemetry import propagate, trace
from opentelemetry.context import Context

from .ids import parse
from .queue.validation import encoded
from .results import Again, Dead, Later
from .worker.handlers import HeldJob

_MARK = b"emq:trace "


def enveloped(payload: str | bytes) -> bytes:
    """``payload`` after a line that holds the current trace context; as it is where there is none.

    :func:`trace_jobs` takes that line away. Any other worker, EchoMQ's too, finds it in its payload.

    Raises:
        MalformedPayload: it is no payload.
    """
    carrier: dict[str, str] = {}
    propagate.inject(carrier)
    return (_MARK + json.dumps(carrier).encode() + b"\n" if carrier else b"") + encoded(payload)


async def trace_jobs(given: Any, call_next: Callable[[Any], Awaitable[object]]) -> object:
    """Middleware: a span for each call of the handler, from the enqueue of its job to the end of the call.

    The event ``claimed`` is where the handler begins. One job's span is in the trace of its envelope, if it has one;
    that of a batch begins with its first job, and is linked to all of theirs. A failed attempt is an error, also one
    that took too long; to wait is none.
    """
    jobs = [given] if isinstance(given, HeldJob) else list(given)
    contexts, opened = zip(*map(_open, jobs), strict=True)
    first, many = jobs[0], len(jobs) > 1
    sent = [trace.get_current_span(context).get_span_context() for context in contexts]
    with trace.get_tracer("emq").start_as_current_span(
        f"process {first.queue}",
        context=Context() if many else contexts[0],
        kind=trace.SpanKind.CONSUMER,
        links=[trace.Link(one) for one in sent if many and one.is_valid],
        start_time=min(parse(first.id).unix_ms * 1_000_000, time.time_ns()),
        attributes={
            "messaging.system": "emq",
            "messaging.operation.type": "process",
            "messaging.destination.name": first.queue,
            **({"messaging.batch.message_count": len(jobs)} if many else {"messaging.message.id": first.id}),
            "emq.attempt": first.attempt,
        },
    ) as span:
        span.add_event("claimed")
        try:
            answer = await call_next(opened[0] if isinstance(given, HeldJob) else opened)
        except Later as later:
            answer = later
        except asyncio.CancelledError:
            span.set_status(
                trace.StatusCode.ERROR, "cancelled: its time was up, its lease lost, or its worker stopped"
            )
            raise
        for outcome in answer.values() if isinstance(answer, Mapping) else [answer]:
            if isinstance(outcome, Again | Dead):
                span.set_status(trace.StatusCode.ERROR, outcome.error)
        return answer


def _open(job: HeldJob) -> tuple[Context, HeldJob]:
    """The trace that a job belongs to, and the job as it was before it was enveloped."""
    if not job.payload.startswith(_MARK):
        return Context(), job
    line, _, payload = job.payload.partition(b"\n")
    return propagate.extract(json.loads(line.removeprefix(_MARK)), Context()), job._replace(payload=payload)
