"""Jobs with ``on_dead``. Their hooks collect in a queue that no worker serves, where a round counts them."""

from __future__ import annotations

import json
import os
from collections import Counter
from typing import Any

import emq
from emq.queue import deaths
from emq.worker.claiming import isolation
from tests.faults.workers.journal import is_first_time

_PREFIX = b'{"task":"marked",'


def hook_queue(queue: str) -> str:
    return f"{queue}.hooks"


def payload(queue: str, body: str) -> str:
    """Return a marked call with this body, as an app's task encodes it."""
    app = emq.App()

    def run(body: str) -> None: ...

    return app.task(name="marked", on_dead=app.task(name="hook", queue=hook_queue(queue))(run))(run).payload(
        body
    )


def unwrap(job_payload: bytes) -> bytes:
    """Return the body of a marked call. Return any other payload unchanged."""
    is_marked = job_payload.startswith(_PREFIX)
    return json.loads(job_payload)["arguments"]["body"].encode() if is_marked else job_payload


def crash_while_enqueueing(exit_code: int) -> None:
    """Make the fleet's processes crash once before they enqueue a hook, and once before they delete its record."""
    send_batch = deaths.send_batch

    def crash_once(moment: str) -> None:
        # A job that runs alone would be blamed for the crash.
        if not isolation.in_progress() and is_first_time(f"crash {moment} a hook"):
            os._exit(exit_code)

    async def send_between_crashes(*args: Any) -> Any:
        crash_once("before")
        answers = await send_batch(*args)
        crash_once("after")
        return answers

    deaths.send_batch = send_between_crashes


async def has_records(conn: emq.Connector, queues: list[str]) -> bool:
    """Return whether any death is waiting for its hook."""
    keys = map(emq.Keyspace, queues)
    return any([await conn.command("EXISTS", each.deaths, each.hooks) for each in keys])


async def count_hooks(conn: emq.Connector, queues: list[str]) -> Counter[int]:
    """Claim the hooks that have been enqueued, and count them by the serial number of their job."""
    serials = Counter[int]()
    for queue in map(hook_queue, queues):
        while claims := await conn.queue(queue).claim_batch(1_000, lease_ms=3_600_000):
            serials.update(int(json.loads(claim.payload)["arguments"]["body"].split()[2]) for claim in claims)
    return serials
