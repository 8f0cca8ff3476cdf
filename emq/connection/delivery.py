"""Sends encoded commands to the server that holds their slot, following redirections.

Only this module decides what is resent: commands that the server answered *without executing them* (``NOSCRIPT``,
``MOVED``, ``ASK``, ``TRYAGAIN``, ``CLUSTERDOWN``). A command whose reply was lost is repeated only if it is a read.
"""

from __future__ import annotations

import asyncio
import contextlib
import time
from collections import deque
from collections.abc import Awaitable, Iterable, Sequence
from dataclasses import dataclass
from typing import TYPE_CHECKING

from ..errors import NotSent, Uncertain, Unreachable
from .frames import Frames, chunk_frames, max_unanswered
from .pool import Loan, Pool
from .resp import Reply, ServerError, pack
from .wire import ConnectionBroken

if TYPE_CHECKING:
    from .server import Server
    from .topology import Topology

_ASKING_COMMAND = pack(("ASKING",))
# After NOSCRIPT replies and redirections, a command is resent at most this many times in a row. The limit ends a loop
# in which nodes keep redirecting to each other.
_MAX_RESENDS = 60
# After this many resends, each further one pauses first, to give the nodes time to agree on the slot's owner.
_IMMEDIATE_RESENDS = 4
# If no node serves a slot, a command waits this long for one before it fails.
_UNAVAILABLE_WAIT_S = 2.0
_PAUSE_STEP_S = 0.02
_MAX_PAUSE_S = 0.2
_UNAVAILABLE_CODES = ("TRYAGAIN", "CLUSTERDOWN")
# These errors suggest that the server is a replica. A replica sends MASTERDOWN or LOADING while it has not yet
# synchronized with its primary.
_REPLICA_CODES = ("READONLY", "MASTERDOWN", "LOADING")


@dataclass(frozen=True, slots=True)
class _Attempt:
    """A subset of a batch's commands, to be sent to one server in one exchange.

    Attributes:
        resends: the number of consecutive NOSCRIPT replies and redirections that these commands have received.
        cause: the error code that caused the resend, or ``held`` if these commands were the ``held_indexes`` of an
            earlier attempt. It is empty for the first attempt.
        server: the server to send the commands to. By default, this is the owner of the slot.
        held_indexes: the commands to send once those in ``indexes`` have been answered. While a slot is migrating,
            only one command is retried, and the others wait here.
    """

    indexes: Sequence[int]
    resends: int = 0
    cause: str = ""
    server: Server | None = None
    held_indexes: Sequence[int] = ()


class Delivery:
    """Sends one batch of encoded commands for a single hash slot, and collects the replies.

    Args:
        topology: finds the server for each slot.
        slot: the slot of every command's keys.
        frames: the packed commands.
        load_command: if the commands call a script, the packed SCRIPT LOAD command to send after a NOSCRIPT reply.
        timeout_s: a request fails if no data arrives for this many seconds.
        migration_timeout_s: how many seconds to keep retrying while the slot migrates to another node. After that, the
            server's TRYAGAIN error is returned as the command's reply.
        pool: lends a connection for each exchange. No connection is held during the pauses between exchanges. By
            default, the number of connections is not limited.
        share: whether other requests may use the connection at the same time. If so, the commands must not block.
        is_read: whether the commands change nothing. If so, they are repeated once if their connection breaks.

    Attributes:
        server: the server of the current or last exchange.
    """

    may_share = True

    def __init__(
        self,
        topology: Topology,
        slot: int,
        frames: Frames,
        load_command: bytes | None,
        timeout_s: float,
        migration_timeout_s: float = _UNAVAILABLE_WAIT_S,
        pool: Pool | None = None,
        share: bool = False,
        is_read: bool = False,
    ) -> None:
        self._topology = topology
        self._slot = slot
        self._frames = frames
        self._load_command = load_command
        self._timeout_s = timeout_s
        self._migration_timeout_s = migration_timeout_s
        self._pool = pool or Pool(1)
        self._share = share and self.may_share
        self._may_repeat = is_read
        self._replies: list[Reply] = [None] * len(frames)
        self._started_at = time.monotonic()
        self._was_sent = False
        self.server: Server | None = None

    async def run(self) -> list[Reply]:
        """Return the replies in the order of the commands. Error replies are returned as values.

        Raises:
            NotSent: nothing was sent.
            Uncertain: the connection failed after sending; ``.replies`` has ``None`` for each unknown outcome.
        """
        attempts, pause_s = deque([_Attempt(range(len(self._frames)))]), 0.0
        while attempts:
            attempt = attempts.popleft()
            if attempt.cause in _UNAVAILABLE_CODES or attempt.resends > _IMMEDIATE_RESENDS:
                pause_s = min(pause_s + _PAUSE_STEP_S, _MAX_PAUSE_S)
                await asyncio.sleep(pause_s if attempt.cause in _UNAVAILABLE_CODES else _PAUSE_STEP_S)
            try:
                attempts.extend(await self._send(attempt))
            except NotSent as error:
                if not self._was_sent:
                    raise
                raise self._uncertain_error(error) from error
        return self._replies

    async def connect(self) -> None:
        """Get a connection as :meth:`run` does, but send nothing."""
        await self._pool.give_back(await self._borrow(_Attempt(())))

    async def _send(self, attempt: _Attempt) -> list[_Attempt]:
        loan = await self._borrow(attempt)
        server = self.server = loan.server
        self._was_sent = True
        try:
            replies = await self._exchange(loan, *self._pack_attempt(attempt))
        except ConnectionBroken as error:
            self._store_replies(attempt, error.replies)
            # Whatever broke this connection, such as a firewall timeout, may have broken the others.
            await server.retire_connections()
            if self._may_repeat:
                self._may_repeat = False
                return [attempt]
            raise self._uncertain_error(error) from error
        finally:
            await self._pool.give_back(loan)
        to_resend = self._store_replies(attempt, replies)
        # If the server answers as a replica, there has been a failover, so look for the new primary. Skip that if the
        # connection is already retired: it takes no more requests, so later ones connect afresh anyway.
        if any(map(_is_from_replica, replies)) and not loan.wire.is_retired:
            with contextlib.suppress(NotSent):
                await self._topology.refresh()
        if attempt.held_indexes and not to_resend:
            return [_Attempt(attempt.held_indexes, cause="held")]
        return [
            await self._next_attempt(attempt, server, error, indexes) for error, indexes in to_resend.items()
        ]

    def _exchange(self, loan: Loan, parts: Iterable[bytes], reply_count: int) -> Awaitable[list[Reply]]:
        return loan.wire.exchange(parts, reply_count, self._timeout_s, max_unanswered(self._frames))

    async def _borrow(self, attempt: _Attempt) -> Loan:
        server = attempt.server or await self._topology.server(self._slot)
        # After an ASK redirection, the connection cannot be shared, because ASKING applies to whichever command comes
        # next on it.
        share = self._share and attempt.cause != "ASK"
        try:
            return await self._pool.borrow(server, share=share)
        except Unreachable:
            if not self._topology.clustered:
                raise
        # A cluster may have promoted another node; nothing was sent yet, so it is safe to try again.
        await self._topology.refresh()
        return await self._pool.borrow(await self._topology.server(self._slot), share=share)

    def _pack_attempt(self, attempt: _Attempt) -> tuple[Iterable[bytes], int]:
        if not attempt.cause:
            return chunk_frames(self._frames), len(self._frames)
        commands = [self._frames[index] for index in attempt.indexes]
        if attempt.cause == "ASK":
            commands = [command for frame in commands for command in (_ASKING_COMMAND, frame)]
        elif attempt.cause == "NOSCRIPT" and self._load_command:
            commands = [self._load_command, *commands]
        return commands if max_unanswered(self._frames) else [b"".join(commands)], len(commands)

    def _store_replies(self, attempt: _Attempt, replies: list[Reply]) -> dict[ServerError, list[int]]:
        """Store the final replies, and return the indexes to resend, grouped by error."""
        if attempt.cause == "ASK":
            replies = replies[1::2]
        elif attempt.cause == "NOSCRIPT":
            load_reply, *replies = replies or [None]
            if isinstance(load_reply, ServerError):
                replies = [load_reply] * len(replies)
        if not attempt.cause and len(replies) == len(self._frames) and ServerError not in map(type, replies):
            self._replies = replies
            return {}
        to_resend: dict[ServerError, list[int]] = {}
        for index, reply in zip(attempt.indexes, replies, strict=False):
            if type(reply) is ServerError and attempt.resends < _MAX_RESENDS and self._is_retryable(reply):
                to_resend.setdefault(reply, []).append(index)
            else:
                self._replies[index] = self._with_advice(reply) if type(reply) is ServerError else reply
        return to_resend

    def _with_advice(self, error: ServerError) -> ServerError:
        """Add the cause and the fix to a cluster error that reaches the caller."""
        if error.code == "TRYAGAIN":
            return ServerError(
                error.code,
                f"slot {self._slot} is migrating to another cluster node. Retry later. If the reshard was "
                "interrupted, follow docs/contributing/emq/resharding.md; `--cluster fix` can delete jobs",
            )
        if error.code in ("MOVED", "ASK") and not self._topology.clustered:
            return ServerError(
                error.code,
                f"{error.message} (this server is a cluster node: use redis+cluster://, or rediss+cluster:// for TLS)",
            )
        return error

    def _is_retryable(self, error: ServerError) -> bool:
        if error.code == "NOSCRIPT":
            return self._load_command is not None
        # TRYAGAIN is retried even if the URL is not a cluster URL, because a proxy in front of a cluster forwards that
        # error. CLUSTERDOWN, MOVED and ASK are retried only with a cluster URL, because handling them requires knowing
        # the cluster's nodes.
        if error.code == "TRYAGAIN":
            return time.monotonic() < self._started_at + self._migration_timeout_s
        if error.code == "CLUSTERDOWN" and self._topology.clustered:
            return time.monotonic() < self._started_at + _UNAVAILABLE_WAIT_S
        return self._topology.clustered and error.code in ("MOVED", "ASK")

    async def _next_attempt(
        self, attempt: _Attempt, redirecting_server: Server, error: ServerError, indexes: list[int]
    ) -> _Attempt:
        if error.code == "TRYAGAIN":
            # The new attempt names no server, so it goes to the slot's owner, even if ASK had redirected this attempt
            # elsewhere. The migration may finish or be cancelled before the retry, so that redirection may no longer
            # hold.
            return _Attempt(indexes[:1], cause=error.code, held_indexes=attempt.held_indexes or indexes[1:])
        server = redirecting_server
        if error.code in ("MOVED", "ASK"):
            server = self._topology.at(error.message.split()[1], redirecting_server)
            if error.code == "MOVED":
                self._topology.moved(self._slot, server)
        elif error.code == "CLUSTERDOWN":
            with contextlib.suppress(NotSent):
                await self._topology.refresh()
                server = await self._topology.server(self._slot)
        return _Attempt(indexes, attempt.resends + 1, error.code, server, attempt.held_indexes)

    def _uncertain_error(self, error: Exception) -> Uncertain:
        return Uncertain(f"the connection failed after the command was sent: {error}", replies=self._replies)


def _is_from_replica(reply: Reply) -> bool:
    """Return whether this reply, or any reply nested in it, suggests that the server is no longer the primary."""
    if type(reply) is list:
        return ServerError in map(type, reply) and any(map(_is_from_replica, reply))
    return type(reply) is ServerError and reply.code in _REPLICA_CODES


def has_error(reply: Reply) -> bool:
    """Return whether this reply, or any reply nested in it, is an error."""
    return any(map(has_error, reply)) if type(reply) is list else type(reply) is ServerError
