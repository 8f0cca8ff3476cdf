"""Finds out whether a server can run emq's scripts.

It tries the commands that the scripts need, instead of checking the server's version, because compatible servers such
as Kvrocks report an old version number.
"""

from __future__ import annotations

import contextlib
import re

from ..errors import EmqError
from ..keys import Keyspace
from ..scripts import Script
from .advice import script_advice
from .resp import ServerError
from .transport import Transport

_RUN_COMMAND = Script.of("run_command", "return redis.call(unpack(ARGV))")


async def find_limitation(conn: Transport, queue: str) -> str | None:
    """If the queue's server lacks something that scripts need, return a message with the cause and the fix.

    A missing permission is not reported here, because it is a limit of the account and not of the server.

    Raises:
        NotSent, Uncertain: the connection failed.
    """
    k = Keyspace(queue)
    # These reads are cheap, because `k.base` is only the prefix of the queue's keys, and nothing is stored under that
    # name.
    probes = {
        "SMISMEMBER": ("SMISMEMBER", k.base, "0"),
        "ZMSCORE": ("ZMSCORE", k.base, "0"),
        "HRANDFIELD": ("HRANDFIELD", k.base),
        "TIME": ("TIME",),
        "undeclared keys": ("EXISTS", k.active),
    }
    replies = await conn.flush(_RUN_COMMAND, [((k.pending, k.base), words) for words in probes.values()])
    cures = {
        name: cure
        for name, reply in zip(probes, replies, strict=True)
        if isinstance(reply, ServerError) and (cure := script_advice(reply.message))
    }
    if not cures:
        return None
    server = f"the queue server at {conn.address} ({await _read_version(conn)})"
    return (
        f"{server} does not support {', '.join(cures)} in scripts. {'. '.join(dict.fromkeys(cures.values()))}"
    )


async def _read_version(conn: Transport) -> str:
    with contextlib.suppress(EmqError):
        info = str(await conn.command("INFO", "server"))
        # Look for Valkey's version first, because Valkey also reports a fixed redis_version for compatibility.
        for product in ("Valkey", "Redis"):
            if match := re.search(rf"{product.lower()}_version:([\d.]+)", info):
                return f"{product} {match[1]}"
    return "version unknown"
