"""Warns, when a worker starts, of the commands that its account may not run."""

from __future__ import annotations

import logging

from ...errors import ServerRefused
from ...keys import Keyspace
from ...queue.jobs import Queue
from ...scripts import script

log: logging.Logger = logging.getLogger("emq.worker")


async def refused_commands(queue: Queue) -> list[str]:
    """Return the commands that the queue's scripts need, but may not run.

    Source: lua/permissions.lua
    """
    k = Keyspace(queue.name)
    return sorted(map(bytes.decode, await queue.conn.run(script("permissions"), (k.pending, k.base), ())))


async def warn_of_refused_commands(queue: Queue) -> bool:
    """Log an error if the account lacks a permission. Return whether the server has answered."""
    try:
        commands = await refused_commands(queue)
    except ServerRefused:
        return False
    if commands:
        # The server does not say whether it refuses PUBLISH or its channel.
        channels = [f"&{Keyspace(queue.name).base}*"] if "publish" in commands else []
        log.error(
            "the server account lacks permissions, so queue %s may repeat jobs, exceed its limits or drop events. "
            "Add %s to its ACL",
            queue.name,
            " ".join([*(f"+{name}" for name in commands), *channels]),
            extra={"event_key": "emq.worker.permissions_missing"},
        )
    return True
