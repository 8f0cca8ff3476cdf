"""Enqueues the hooks of dead jobs. A hook is the task that another task names in its ``on_dead`` option.

A Lua script can dead-letter a job that no worker is running, such as a parent whose child has failed. The script does
not know the task's options, so the job's payload names the hook in its ``on_dead`` member, as a `HookAddress`.
A script that dead-letters a job with that member stores a copy of the payload as a record of the death, and adds the
job's id and error as the member ``died``; see lua/shared/death.lua.
An app's workers read these records later, and enqueue the hooks.
"""

from __future__ import annotations

import json
import logging
from collections.abc import Sequence
from typing import NamedTuple

from ..connection.resp import ServerError
from ..connection.transport import Transport
from ..errors import ServerRefused
from ..ids import created_ms, gate_group, is_valid, mint
from ..keys import Keyspace
from ..results import Death
from ..scripts import script
from ..support.facts import read_fact
from .queue import Queue

BATCH_SIZE = 100
BATCH_BYTES = 1_000_000

log: logging.Logger = logging.getLogger("emq.worker")


class HookAddress(NamedTuple):
    """Everything that a worker needs to enqueue a hook, even if the hook's task is not defined in that worker.

    Attributes:
        lane: the lane in which the hook's jobs wait if the hook has a priority or a limit; otherwise an empty string.
        own_hook: if the hook has an ``on_dead`` option itself, the text of the address that names that second hook.
    """

    queue: str
    lane: str
    task: str
    own_hook: str

    def __str__(self) -> str:
        return f"{self.queue}/{self.lane}/{self.task}\n{self.own_hook}".rstrip("\n")

    @classmethod
    def parse(cls, text: str) -> HookAddress:
        """Parse the text of an address, which is ``queue/lane/task``, followed by any ``own_hook`` on the next lines.

        The task's name may contain a slash, but the queue and the lane cannot. None of the three contains a line break.
        """
        line, _, own_hook = text.partition("\n")
        queue, lane, task = line.split("/", 2)
        return cls(queue, lane, task, own_hook)


class Hook(NamedTuple):
    """The job that runs a hook. Its ``lane`` is an empty string if it has none."""

    queue: str
    id: str
    payload: bytes
    lane: str


async def enqueue_hooks(queue: Queue) -> bool:
    """Enqueue the hook of every recorded death in a queue, and delete the records. Return whether there were any.

    Call this only for an app's queue, because it runs whichever task a payload names.

    Raises:
        EmqError: some hooks could not be enqueued. Their records remain for the next call.
    """
    had_records = False
    while records := await take_deaths(queue):
        hooks = [hook for id, payload in records.items() if (hook := _read_hook(queue.name, id, payload))]
        refusals = await send_batch(queue.conn, hooks)
        if not (finished_ids := records.keys() - refusals.keys()):
            refusal = refusals[hooks[-1].id]
            raise ServerRefused(refusal.code, f"{refusal.message} (queue {hooks[-1].queue})")
        await queue.conn.command("HDEL", Keyspace(queue.name).hooks, *finished_ids)
        had_records = True
    return had_records


async def send_batch(conn: Transport, hooks: Sequence[Hook]) -> dict[str, ServerError]:
    """Enqueue hooks, with one round trip for each of their queues. Return the errors of the refused ones by id.

    Source: lua/enqueue_hook.lua
    """
    refusals: dict[str, ServerError] = {}
    for k in map(Keyspace, {hook.queue for hook in hooks}):
        own = [hook for hook in hooks if hook.queue == k.queue]
        calls = [((k.job(hook.id), k.base), (hook.id, hook.payload, hook.lane)) for hook in own]
        replies = zip(own, await conn.flush(script("enqueue_hook"), calls), strict=True)
        refusals |= {hook.id: reply for hook, reply in replies if isinstance(reply, ServerError)}
    return refusals


async def take_deaths(queue: Queue) -> dict[str, bytes]:
    """Return a batch of death records, as a dict from the job id that a hook must get to the dead job's payload.

    A record keeps that id until it is deleted. If two callers enqueue the same hook, the second is thus a duplicate.

    Source: lua/take_deaths.lua
    """
    k, ids = Keyspace(queue.name), [mint("JOB") for _ in range(BATCH_SIZE)]
    reply = await queue.conn.run(script("take_deaths"), (k.deaths, k.hooks, k.base), (BATCH_BYTES, *ids))
    return dict(zip(map(bytes.decode, reply[::2]), reply[1::2], strict=True))


def read_death(payload: bytes) -> Death | None:
    """Return the death that a hook's payload describes, if any."""
    match read_fact(payload, "death"):
        case {"id": str(id), "queue": str(queue), "error": str(error)}:
            return Death(id, queue, error)
    return None


def _read_hook(queue: str, id: str, payload: bytes) -> Hook | None:
    """Return the job that runs the hook named in a dead job's payload, or ``None`` if that payload is malformed."""
    try:
        call = json.loads(payload)
        address = HookAddress.parse(call["on_dead"])
        Keyspace(address.queue)
        hook: dict[str, object] = {"task": address.task}
        hook |= {"on_dead": address.own_hook} if address.own_hook else {}
        hook |= {name: call[name] for name in ("arguments", "details", "scheduled", "carry") if name in call}
        match call.get("died"):
            case {"id": str(dead_id), "error": str(error_bytes)}:
                reason = error_bytes.encode("latin-1").decode(errors="replace")
                if "scheduled" not in hook and is_valid(dead_id):
                    hook["scheduled"] = {"ms": created_ms(dead_id)}
                hook["death"] = {"id": dead_id, "queue": queue, "error": reason}
        hook |= {name: call[name] for name in ("project", "trace") if name in call}
        text = json.dumps(hook, ensure_ascii=False, separators=(",", ":")).encode()
        return Hook(address.queue, id, text, address.lane and gate_group(address.lane))
    except (ValueError, LookupError, AttributeError, RecursionError) as error:
        log.error(
            "a dead job's payload has a malformed on_dead member, so no hook runs: %.200s",
            error,
            extra={"event_key": "emq.worker.hook_malformed"},
        )
        return None
