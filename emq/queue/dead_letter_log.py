"""Writes the log record of a new dead letter."""

from __future__ import annotations

import contextlib
import json
import logging
import re
from collections.abc import Iterable, Sequence

from ..support.escaping import sanitize_record

log: logging.Logger = logging.getLogger("emq.worker")
# Log records must be sanitized, because the reason for a job's failure often quotes its payload, which is untrusted.
log.addFilter(sanitize_record)

HEAD_BYTES = 2_000
"""How much of a payload is searched for the name of its task. The name is not always at the very start, because a
line of trace context may come first.
"""

_TASK_MEMBER = rb'^\{\s*"task"\s*:\s*"((?:[^"\\]|\\.)*)"'
_find_task = re.compile(_TASK_MEMBER, re.MULTILINE).search
_find_call = re.compile(_TASK_MEMBER + rb'[^{}]*?"arguments"\s*:\s*\{', re.MULTILINE).search


def task_name(payload: bytes, *, strict: bool = False) -> str | None:
    """Return the name of the task that a payload calls, if any.

    Args:
        strict: also require the payload to have an ``arguments`` member, as every task call does. Use this wherever
            names are counted or exported, because the payload of a plain handler may happen to have a ``task`` member
            with arbitrary text.
    """
    if (match := (_find_call if strict else _find_task)(payload, 0, HEAD_BYTES)) is None:
        return None
    name = match[1].decode(errors="replace")
    if "\\" in name:
        with contextlib.suppress(ValueError):
            return str(json.loads(f'"{name}"')).encode(errors="replace").decode()
    return name


def describe_job(id: str, payload: bytes) -> str:
    """Return a job's id, followed by the name of its task if it has one."""
    name = task_name(payload)
    return id if name is None else f"{id} (task {name})"


def log_dead_letter(
    queue: str, id: str, payload: bytes, reason: str, cause: BaseException | None = None
) -> None:
    """Log one error with the job's id, queue, task (if any) and reason, and with the traceback of ``cause``."""
    task = task_name(payload, strict=True)
    log.error(
        "dead-lettered %s in queue %s: %s",
        describe_job(id, payload),
        queue,
        reason,
        exc_info=cause,
        extra={"event_key": "emq.worker.dead_lettered", "job_id": id, "job_task": task},
    )


def log_failed_parents(queue: str, parents: Iterable[Sequence[bytes]]) -> None:
    """Log the parents that a script has dead-lettered.

    Each parent is an id, a reason and a payload, as lua/shared/failed_parents.lua returns them.
    """
    for id, reason, payload in parents:
        log_dead_letter(queue, id.decode(), payload, reason.decode(errors="replace"))
