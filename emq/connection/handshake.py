"""Checks that a server's queues use the same protocol version as this client."""

from __future__ import annotations

from collections.abc import Awaitable, Callable, Sequence

from ..errors import HandshakeRefused, VersionMismatch
from ..keys import PROTOCOL_VERSION, VERSION_KEY
from .advice import handshake_advice, with_advice
from .resp import Reply, ServerError, pack

_GET_VERSION = pack(("GET", VERSION_KEY))
_SET_VERSION_IF_MISSING = pack(("SET", VERSION_KEY, PROTOCOL_VERSION, "NX"))


async def check_version(send: Callable[[Sequence[bytes]], Awaitable[list[Reply]]], address: str) -> None:
    """Check the protocol version that the server stores in `VERSION_KEY`, and create that key if it is missing.

    The check is skipped if the server is a cluster node that redirects the request to another node.

    Args:
        send: sends packed commands and returns their replies.
        address: the server, for error messages.

    Raises:
        HandshakeRefused: the server replied with an error.
        VersionMismatch: the key holds another version.
    """
    (stored_version,) = await send([_GET_VERSION])
    if stored_version is None:
        set_reply, stored_version = await send([_SET_VERSION_IF_MISSING, _GET_VERSION])
        stored_version = set_reply if isinstance(set_reply, ServerError) else stored_version
    if isinstance(stored_version, ServerError):
        if stored_version.code not in ("MOVED", "ASK"):
            advice = handshake_advice(f"{stored_version.code} {stored_version.message}")
            message = f"{stored_version.message} (reading {VERSION_KEY} at {address})"
            raise HandshakeRefused(stored_version.code, with_advice(message, advice))
    elif stored_version != PROTOCOL_VERSION.encode():
        is_text = isinstance(stored_version, bytes)
        found = stored_version.decode(errors="replace") if is_text else repr(stored_version)
        raise VersionMismatch(found, PROTOCOL_VERSION)
