"""OpenTelemetry tracing for jobs. Needs ``opentelemetry-api``.

Add ``WorkerOptions(middleware=[trace_jobs])`` to record a span per handler call. A task's span joins the
trace in which the task was enqueued. For a raw job, enqueue ``enveloped(payload)``.
"""

from __future__ import annotations

import asyncio
import json
import time
from collections.abc import Awaitable, Callable, Mapping
from typing import Any

from opentelemetry import propagate, trace
from opentelemetry.context import Context

from .app.job import HeldJob
from .ids import parse
from .queue.dead_letter_log import task_name
from .queue.validation import encode_payload
from .results import Again, Dead, Later
from .support.trace_context import ENVELOPE_PREFIX, read_carrier, without_envelope


def enveloped(payload: str | bytes) -> bytes:
    """Return ``payload`` prefixed with a line that holds the current trace context, if there is one.

    :func:`trace_jobs` and ``emq.tasks`` remove that line. Any other handler, including EchoMQ's, sees it.

    Raises:
        MalformedPayload: the payload is not text or bytes.
    """
    carrier: dict[str, str] = {}
    propagate.inject(carrier)
    envelope = ENVELOPE_PREFIX + json.dumps(carrier).encode() + b"\n" if carrier else b""
    return envelope + encode_payload(payload)


async def trace_jobs(given: Any, call_next: Callable[[Any], Awaitable[object]]) -> object:
    """Middleware that records a span for each handler call, from the job's enqueue to the end of the call.

    The ``claimed`` event marks the start of the handler. A single job's span joins the trace in its payload, if any.
    A batch's span starts at its first job and links to every job's trace. A failed or timed-out attempt sets the error
    status; postponing a job does not.
    """
    jobs = [given] if isinstance(given, HeldJob) else list(given)
    contexts, unwrapped_jobs = zip(*map(_open_envelope, jobs), strict=True)
    first, is_batch = jobs[0], len(jobs) > 1
    task = None if is_batch else task_name(first.payload, strict=True)
    producer_spans = [trace.get_current_span(context).get_span_context() for context in contexts]
    subject: dict[str, Any]
    subject = {"messaging.batch.message_count": len(jobs)} if is_batch else {"messaging.message.id": first.id}
    with trace.get_tracer("emq").start_as_current_span(
        f"process {task or first.queue}",
        context=Context() if is_batch else contexts[0],
        kind=trace.SpanKind.CONSUMER,
        links=[trace.Link(span) for span in producer_spans if is_batch and span.is_valid],
        start_time=min(parse(first.id).unix_ms * 1_000_000, time.time_ns()),
        attributes={
            "messaging.system": "emq",
            "messaging.operation.type": "process",
            "messaging.destination.name": first.queue,
            **subject,
            "emq.attempt": first.attempt,
            **({"emq.task": task} if task else {}),
        },
    ) as span:
        span.add_event("claimed")
        try:
            answer = await call_next(unwrapped_jobs[0] if isinstance(given, HeldJob) else unwrapped_jobs)
        except Later as later:
            answer = later
        except asyncio.CancelledError:
            span.set_status(trace.StatusCode.ERROR, "cancelled by a timeout, a lost lease or worker shutdown")
            raise
        for outcome in answer.values() if isinstance(answer, Mapping) else [answer]:
            if isinstance(outcome, Again | Dead):
                span.set_status(trace.StatusCode.ERROR, outcome.error)
        return answer


def _open_envelope(job: HeldJob) -> tuple[Context, HeldJob]:
    """Return a job's trace context, and the job with its original payload."""
    context = propagate.extract(read_carrier(job.payload), Context())
    return context, job._replace(payload=without_envelope(job.payload))
