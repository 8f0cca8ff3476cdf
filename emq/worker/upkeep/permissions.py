"""Checks, when a worker starts, that its account may run the commands that it needs, and that its server has them."""

from __future__ import annotations

import asyncio
import logging
from collections.abc import Iterable

from ...connection.capabilities import find_limitation
from ...errors import Closed, EmqError, ServerRefused
from ...keys import Keyspace
from ...queue.queue import Queue
from ...scripts import script
from ..helper import Connect, Helper

RETRY_AFTER_S = 1.0

OPTIONAL_COMMANDS = frozenset(
    {"hkeys", "hscan", "publish", "scan", "smembers", "sscan", "unlink", "zrangebylex", "zremrangebyscore"}
)
"""The commands that no job's outcome depends on. Scripts use them for events, counts, repairs and the deletion of
old data. Without any other command of lua/permissions.lua, a job could be lost, repeated or left waiting.
"""

log: logging.Logger = logging.getLogger("emq.worker")


async def refused_commands(queue: Queue) -> list[str]:
    """Return the commands that the queue's scripts use, but may not run.

    Source: lua/permissions.lua
    """
    k = Keyspace(queue.name)
    return sorted(map(bytes.decode, await queue.conn.run(script("permissions"), (k.pending, k.base), ())))


async def require_permissions(queue: Queue) -> None:
    """Raise ``ServerRefused`` if the account lacks a permission that a worker needs. Ask the server only once."""
    try:
        commands = await refused_commands(queue)
    except EmqError:
        return  # each worker asks again, until the server answers
    _require_needed(queue, commands)


class PermissionCheck(Helper):
    """Keeps a worker from touching any job until the server has said what the worker's account may run.

    Args:
        changed: an event that the check sets together with ``answered``, to wake the worker.

    Attributes:
        answered: set once the worker may begin.
    """

    def __init__(self, queue: Queue, changed: asyncio.Event) -> None:
        self._queue = queue
        self._changed = changed
        self.answered: asyncio.Event = asyncio.Event()

    async def run(self) -> None:
        """Ask until the server has answered. Raise ``ServerRefused`` if the account lacks a needed permission."""
        commands = await self._ask()
        _require_needed(self._queue, commands)
        if commands:
            log.warning(
                "the server account lacks permissions, so the events, counts or upkeep of queue %s may fail. "
                "Add %s to its ACL",
                self._queue.name,
                _acl_rules(self._queue, commands),
                extra={"event_key": "emq.worker.permissions_missing"},
            )
        self._let_begin()

    async def watch(self, connect: Connect) -> None:
        """Log what the server lacks, if anything. Ask until it has answered."""
        while True:
            try:
                limitation = await find_limitation((await connect()).conn, self._queue.name)
                break
            except (EmqError, OSError):
                await asyncio.sleep(RETRY_AFTER_S)
        if limitation:
            log.warning(
                "queue %s may stop, because %s",
                self._queue.name,
                limitation,
                extra={"event_key": "emq.server.unsupported"},
            )

    async def _ask(self) -> list[str]:
        while True:
            try:
                return await refused_commands(self._queue)
            except (ServerRefused, Closed):
                # Such an error stops every script, as when the account has no access to this queue. A claim can then do
                # no harm, and its error reaches the log and the health check.
                self._let_begin()
            except (EmqError, OSError):
                pass  # the lease gate reports the outage
            await asyncio.sleep(RETRY_AFTER_S)

    def _let_begin(self) -> None:
        if not self.answered.is_set():
            self.answered.set()
            self._changed.set()


def _require_needed(queue: Queue, commands: Iterable[str]) -> None:
    if needed := [name for name in commands if name not in OPTIONAL_COMMANDS]:
        raise ServerRefused(
            "NOPERM",
            f"the server account lacks permissions that a worker of queue {queue.name} needs, so it would lose or "
            f"repeat jobs. Add {_acl_rules(queue, needed)} to its ACL",
        )


def _acl_rules(queue: Queue, commands: list[str]) -> str:
    # The server does not say whether it refuses PUBLISH or its channel.
    channels = [f"&{Keyspace(queue.name).base}*"] if "publish" in commands else []
    return " ".join([*(f"+{name}" for name in commands), *channels])
