"""Enqueues delayed jobs and jobs with deduplication keys, for a queue, for its lanes and for tasks."""

from __future__ import annotations

from collections.abc import Sequence

from ..connection.resp import pack_script
from ..durations import Milliseconds, remaining
from ..errors import MalformedArgument
from ..keys import keys_of
from ..results import KeyVerdict, Verdict
from ..scripts import script
from .batches import flush_each, read_key_verdict, read_verdict
from .core import QueueCore
from .validation import (
    encode_payload,
    encode_payloads,
    non_negative_ms,
    positive_ms,
    require_keys,
)


async def schedule_many(
    queue: QueueCore,
    ids: Sequence[str],
    payloads: Sequence[object],
    verdicts: list[Verdict | None],
    terms: Sequence[Sequence[str | int]],
) -> list[Verdict]:
    """Schedule jobs, skipping each one whose entry in ``verdicts`` is already a refusal.

    ``terms`` has three values for each job: its group or "", the mode ("at" or "in"), and the time or delay in
    milliseconds.
    """
    bodies = encode_payloads(payloads, verdicts)
    k, lua_script = keys_of(queue.name), script("schedule")

    def build_frame(index: int) -> bytes:
        args = (ids[index], bodies[index], *terms[index])
        return pack_script(lua_script.sha, (k.row + ids[index], k.schedule, k.base), args)

    sizes = list(map(len, bodies))
    return await flush_each(queue.conn, lua_script, k.base, build_frame, verdicts, read_verdict, sizes)


async def enqueue_keyed(
    queue: QueueCore,
    ids: Sequence[str],
    payloads: Sequence[object],
    verdicts: list[Verdict | None],
    keys: Sequence[str | None] | None,
    ttl_ms: Milliseconds | None,
    debounce_ms: Milliseconds | None,
    groups: Sequence[str] = (),
    due_times: Sequence[tuple[str, int]] = (),
) -> list[KeyVerdict]:
    """Enqueue jobs with deduplication keys in one round trip, skipping those already refused in ``verdicts``.

    ``due_times`` has a mode and a number of milliseconds for each job, as in `schedule_many`. Without it, the jobs are
    due at once.
    """
    if keys is None or isinstance(keys, str) or len(keys) != len(ids):
        raise MalformedArgument(
            f"keys must have one string for each of the {len(ids)} jobs, not {keys!r:.60}"
        )
    require_keys(keys, ttl_ms, debounce_ms)
    ttl = 0 if ttl_ms is None else positive_ms(ttl_ms, "ttl_ms")
    debounce = "" if debounce_ms is None else non_negative_ms(remaining(debounce_ms), "debounce_ms")
    bodies, names = encode_payloads(payloads, verdicts), list(map(encode_payload, keys))
    k, lua_script, lanes = keys_of(queue.name), script("key_enqueue"), groups or [""] * len(ids)
    times = due_times or [("in", 0)] * len(ids)

    def build_frame(index: int) -> bytes:
        args = (ids[index], bodies[index], names[index], ttl, debounce, queue.remember_ms, lanes[index])
        script_keys = (k.row + ids[index], k.pending, k.schedule, k.base)
        return pack_script(lua_script.sha, script_keys, args + times[index])

    answers = [None if verdict is None else KeyVerdict(verdict, "") for verdict in verdicts]
    sizes = [len(body) + len(name) for body, name in zip(bodies, names, strict=True)]
    return await flush_each(queue.conn, lua_script, k.base, build_frame, answers, read_key_verdict, sizes)
