"""Where a payload holds its producer's trace context. OpenTelemetry is used only if the program has loaded it.

A raw payload may start with an envelope line. A task's payload ends with a ``"trace"`` member instead, which workers
without tracing ignore.
"""

from __future__ import annotations

import json
from sys import modules

ENVELOPE_PREFIX = b"emq:trace "

TASK_PREFIX = b'{"task":"'
"""The prefix of every task's payload."""

_TRACE_MEMBER = ',"trace":'


def with_trace(task_payload: str) -> str:
    """Add the current trace context, if there is one, to a task's payload."""
    # A process has no trace unless it records spans or receives a context. Check both without importing anything.
    if "opentelemetry.sdk.trace" not in modules and "opentelemetry.propagate" not in modules:
        return task_payload
    from opentelemetry import propagate, trace

    carrier: dict[str, str] = {}
    if trace.get_current_span().get_span_context().is_valid:
        propagate.inject(carrier)
    return f"{task_payload[:-1]}{_TRACE_MEMBER}{json.dumps(carrier)}}}" if carrier else task_payload


def without_envelope(payload: bytes) -> bytes:
    """Return the payload that is inside any envelopes."""
    start = 0
    while payload.startswith(ENVELOPE_PREFIX, start):
        start = payload.find(b"\n", start) + 1 or len(payload)
    return payload[start:]


def read_carrier(payload: bytes) -> dict[str, str]:
    """Return the trace context in a payload. It is empty if there is none, or if it is malformed."""
    if payload.startswith(ENVELOPE_PREFIX):
        text = payload.partition(b"\n")[0].removeprefix(ENVELOPE_PREFIX)
    elif payload.startswith(TASK_PREFIX) and (start := payload.rfind(_TRACE_MEMBER.encode())) >= 0:
        text = payload[start + len(_TRACE_MEMBER) : -1]  # an argument of this name leaves unbalanced braces
    else:
        return {}
    try:
        carrier = json.loads(text)
    except (ValueError, RecursionError):
        return {}
    return carrier if type(carrier) is dict and all(type(value) is str for value in carrier.values()) else {}
