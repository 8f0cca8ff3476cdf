"""Steps and cases that several conformance tests share."""

from __future__ import annotations

import emq
from tests.support.servers import ServerProcess

TABLE = [
    ("active", None),
    ("gone", emq.Gone),
    ("stale", emq.Stale),
    ("reaped", emq.NotActive),
    ("scheduled", emq.NotActive),
    ("dead", emq.NotActive),
]


async def claimed(queue: emq.Queue) -> emq.Claim:
    claim = await queue.claim()
    assert claim is not None
    return claim


async def die(queue: emq.Queue, error: str = "no hope") -> str:
    """Claim the oldest pending job, dead-letter it and return its id."""
    claim = await claimed(queue)
    assert await queue.retry(claim.id, claim.token, max_attempts=1, error=error) == "dead"
    return claim.id


async def login(own_real_server: ServerProcess, without: str) -> emq.Connector:
    """Connect as a user whose ACL denies a single command. Operators often omit one by mistake."""
    own_real_server.command("ACL", "SETUSER", "w", "reset", "on", ">p", "~*", "&*", "+@all", without)
    return await emq.connect(own_real_server.url + "&username=w&password=p")
