"""Record which bot owns each queue, and detect the queues of other deployments.

A worker dead-letters every job that is not in its database, so two deployments must never share a queue.
The record is one of the queue's own keys: it is in the queue's cluster slot, the queue's ACL covers it, and
`emq obliterate` deletes it.
"""

from __future__ import annotations

from collections.abc import Iterable

import emq
from codemojex.config.settings import BadSettings, Settings
from codemojex.process.claimant import Claimant
from codemojex.scoring.guess_lanes import shard_names
from emq import Keyspace

# Claims a queue that has no owner, or that was claimed later than `since`. Returns the owner, the time of the owner's
# claim, and whether this call wrote the record.
_CLAIM_SCRIPT = emq.Script.of(
    "claim_queue",
    """
local key, bot, since = KEYS[1], ARGV[1], tonumber(ARGV[2])
local owner = redis.call('HMGET', key, 'bot', 'since')
local owned_since = tonumber(owner[2] or '') or 0
if owner[1] and not (since and since < owned_since) then
  return {owner[1], owned_since, 0}
end
local now = redis.call('TIME')
since = string.format('%.0f', since or now[1] * 1000 + now[2] / 1000)
redis.call('HSET', key, 'bot', bot, 'since', since)
return {bot, since, 1}
""",
)


class ForeignQueue(BadSettings):
    """A queue belongs to another deployment.

    Attributes:
        cause, fix: the two parts of the message.
        owner: the bot that is recorded as the queue's owner, if there is one.
    """

    def __init__(self, settings: Settings, cause: str, owner: int | None = None) -> None:
        self.cause, self.owner = cause, owner
        self.fix = (
            "give this bot its own CODEMOJEX_HOME"
            if settings.redis_url is None
            else "give this bot its own GUESS_QUEUE and NOTIFY_QUEUE, such as test and test.notify, "
            "or another REDIS_URL"
        )
        super().__init__(f"Refusing to use another deployment's queue: {cause}. To fix this, {self.fix}.")


class QueueOwners:
    """Checks and records which bot owns each queue in ``settings``. Every method can raise `emq.EmqError`.

    Attributes:
        names: the guess queue and its shards, the notify queue and the coach queue.
    """

    def __init__(self, conn: emq.Connector, settings: Settings) -> None:
        self._conn = conn
        self._settings = settings
        shards = shard_names(settings.guess_queue, settings.guess_shards)
        self.names = (*shards, settings.notify_queue, settings.coach_queue)
        self._owned_since_ms: dict[str, int] = {}

    async def check(self, claimant: Claimant, names: Iterable[str] | None = None) -> None:
        """Check that the claimant may use ``names``, which default to its own queues. No job is touched.

        Raises:
            ForeignQueue: a queue has another owner, or has none but holds another deployment's jobs.
        """
        for name in self.names if names is None else names:
            owner = await self._conn.command("HGET", _owner_key(name), "bot")
            if owner is not None:
                self._require_owner(name, int(owner), claimant.bot_id)
            elif name in self.names:
                await self._check_unowned(name, claimant)

    async def claim(self, bot_id: int) -> None:
        """Make ``bot_id`` the owner of all its queues. Call it again to restore records that the server has lost.

        The earliest claim wins, so a running bot reclaims its queues from a bot that claimed them after the server lost
        its data.

        Raises:
            ForeignQueue: a queue has another owner. Any queues that this call had claimed are released.
        """
        claimed_queues = []
        try:
            for name in self.names:
                args = (bot_id, self._owned_since_ms.get(name, ""))
                owner, since_ms, was_written = await self._conn.run(_CLAIM_SCRIPT, [_owner_key(name)], args)
                self._require_owner(name, int(owner), bot_id)
                self._owned_since_ms[name] = int(since_ms)
                if was_written:
                    claimed_queues.append(name)
        except ForeignQueue:
            for name in claimed_queues:
                await self._conn.command("DEL", _owner_key(name))
            raise

    def _require_owner(self, name: str, owner: int, bot_id: int | None) -> None:
        if owner != bot_id:
            own_identity = "no bot has used this database" if bot_id is None else f"this is bot {bot_id}"
            raise ForeignQueue(self._settings, f"{name} belongs to bot {owner}, but {own_identity}", owner)

    async def _check_unowned(self, name: str, claimant: Claimant) -> None:
        """Raise `ForeignQueue` if a queue without a recorded owner holds jobs that cannot be the claimant's."""
        if claimant.is_new:
            counts = await self._conn.queue(name).counts()
            if counts.waiting + counts.active + counts.scheduled + counts.dead:
                raise ForeignQueue(self._settings, f"{name} holds jobs that are not in this database")


def _owner_key(queue: str) -> str:
    return f"{Keyspace(queue).base}codemojex.owner"
