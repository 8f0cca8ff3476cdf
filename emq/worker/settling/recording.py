"""Builds the record that a completed job leaves in its task's history."""

from __future__ import annotations

import json
import time
from typing import Any

from ...app.arguments import parse_payload
from ...app.job import HeldJob
from ...app.lease import HistoryOptions
from ...queue.completed_job import encode_record
from ...queue.lane_names import read_name
from ...results import Dead


def record_of(job: HeldJob, history: HistoryOptions, result: bytes) -> bytes:
    """Return a job's record, preceded by its history's limits, as lua/complete.lua expects it.

    Args:
        job: the job as it was claimed. A middleware that decrypts a payload passes on a copy, so this has the stored
            payload.
        result: the result that the server will store, or empty.
    """
    run_s = time.monotonic() - history.started_at
    try:
        arguments: Any = parse_payload(job.payload)[1]
    except Dead:  # only a middleware can read this payload
        arguments = None
    arguments, value = history.extract(arguments, _read_result(result) if result else None)
    lane = job.group and (read_name(job.group, job.payload) or job.group)
    started_ms, run_ms = round((time.time() - run_s) * 1_000), round(run_s * 1_000)
    record = encode_record(job.id, job.attempt, started_ms, run_ms, lane, arguments, value)
    return b"%d %d %b" % (history.keep_ms, history.max_bytes, record)


def _read_result(result: bytes) -> object:
    text = result.decode(errors="replace")
    try:
        return json.loads(text)
    except (ValueError, RecursionError):  # an `emq.Result` may hold anything
        return text
