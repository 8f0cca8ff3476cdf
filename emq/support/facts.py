"""The members of a task's payload that describe one job rather than its call: ``scheduled``, ``carry`` and ``death``.

They come just before the project's stamp. Each is an object that contains no other object, so a reader can find it at
the end of a payload without parsing the arguments.
"""

from __future__ import annotations

import contextlib
import json
import re
from collections.abc import Mapping
from typing import Any

from .trace_context import TASK_PREFIX, without_envelope

_STRING = rb'"(?:[^"\\]|\\.)*+"'
_OBJECT = rb'\{(?:%b|[^"{}])*+\}' % _STRING

# An argument with the name of a fact never matches, because one more brace follows it.
_match_member = re.compile(rb',"\w+":(%b)(?=(?:,"\w+":(?:%b|%b))*+\}\Z)' % (_OBJECT, _OBJECT, _STRING)).match

_dumps = json.JSONEncoder(ensure_ascii=False, separators=(",", ":")).encode


def fact_member(name: str, fields: Mapping[str, object]) -> str:
    """Return the text of a member, with the comma before it."""
    return f',"{name}":{_dumps(fields)}'


def with_fact(payload: str, name: str, fields: Mapping[str, object]) -> str:
    """Add a member to a task's payload that has no stamp and no trace context yet."""
    return f"{payload[:-1]}{fact_member(name, fields)}}}"


def read_fact(payload: bytes, name: str) -> dict[str, Any]:
    """Return a member of a task's payload. It is empty if there is none, or if it is malformed."""
    payload = without_envelope(payload)
    if b'"%b"' % name.encode() not in payload:
        return {}
    with contextlib.suppress(ValueError, LookupError, TypeError, RecursionError):
        if match := _find(payload, name):
            fields = json.loads(match[1])
        else:  # a middleware may have encoded the call again, with other spacing or in another order
            call = json.loads(payload)
            fields = call[name] if {"task", "arguments"} <= set(call) else None
        if type(fields) is dict:
            return fields
    return {}


def without_facts(payload: bytes) -> bytes:
    """Return the call that a job's payload makes. Any payload that is not a task's is returned unchanged."""
    for name in ("death", "carry", "scheduled"):
        if match := _find(payload, name):
            payload = payload[: match.start()] + payload[match.end() :]
    return payload


def _find(payload: bytes, name: str) -> re.Match[bytes] | None:
    start = payload.rfind(b',"%b":{' % name.encode()) if payload.startswith(TASK_PREFIX) else -1
    return _match_member(payload, start) if start >= 0 else None
