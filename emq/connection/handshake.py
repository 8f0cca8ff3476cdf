"""Checks that a server's queues use the same protocol version as this client."""

from __future__ import annotations

from collections.abc import Awaitable, Callable, Sequence

from ..errors import HandshakeRefused, VersionMismatch
from ..keys import VERSION, VERSION_KEY
from .resp import Reply, ServerError, pack

_READ = pack(("GET", VERSION_KEY))
_CLAIM = pack(("SET", VERSION_KEY, VERSION, "NX"))


async def check_version(send: Callable[[Sequence[bytes]], Awaitable[list[Reply]]], address: str) -> None:
    """Verify the version key, and create it if it is missing. Skip the check on a cluster node that redirects.

    Args:
        send: sends packed commands and returns their replies.
        address: the server, for error messages.

    Raises:
        HandshakeRefused: the server replied with an error.
        VersionMismatch: the key holds another version.
    """
    (got,) = await send([_READ])
    if got is None:
        claimed, got = await send([_CLAIM, _READ])
        got = claimed if isinstance(claimed, ServerError) else got
    if isinstance(got, ServerError):
        if got.code not in ("MOVED", "ASK"):
            raise HandshakeRefused(got.code, f"{got.message} (reading {VERSION_KEY} at {address})")
    elif got != VERSION.encode():
        raise VersionMismatch(got.decode(errors="replace") if isinstance(got, bytes) else repr(got), VERSION)
