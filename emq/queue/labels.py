"""`Label`: the few fields of a job by which a search selects it."""

from __future__ import annotations

from collections.abc import Sequence
from typing import NamedTuple

from ..connection.transport import Transport
from ..ids import parse
from ..keys import Keyspace
from ..scripts import script
from ..support.digits import read_number
from .dead_letter_log import HEAD_BYTES, task_name
from .lane_names import read_name

NO_TASK = "(no task)"
"""The task name that is shown for a job whose payload does not call a task."""

STEP_JOBS = 250


class Label(NamedTuple):
    """What a search reads about one job: its task, its last error, its state and its lane.

    ``died_ms`` is when the job was dead-lettered, or when it was created if no such time was recorded.
    """

    id: str
    task: str
    reason: str
    died_ms: int
    state: str
    group: str = ""
    lane_name: str = ""


async def read_labels(conn: Transport, keys: Keyspace, ids: Sequence[str]) -> list[Label]:
    """Return the label of each job, in input order.

    Source: lua/labels.lua
    """
    rows: list[list[bytes]] = []
    while (start := len(rows)) < len(ids):
        args: tuple[int | str, ...] = (HEAD_BYTES, *ids[start : start + STEP_JOBS])
        rows += await conn.run(script("labels"), (keys.dead, keys.base), args)
    tasks = {call: task_name(call) or NO_TASK for call in {row[0] for row in rows}}
    return [
        Label(
            id,
            tasks[call],
            _text(reason),
            read_number(died) or parse(id).unix_ms,
            _text(state),
            group := _text(stored_group),
            read_name(group, call),
        )
        for id, (call, reason, died, state, stored_group) in zip(ids, rows, strict=True)
    ]


def _text(value: bytes) -> str:
    return value.decode(errors="replace")
