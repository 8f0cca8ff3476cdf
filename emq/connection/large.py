"""Sends each large command alone, because a server closes the connection if a command exceeds its size limits.

If a command exceeds ``proto-max-bulk-len``, the server sends a protocol error before it closes the connection, but the
TCP reset often destroys that reply. If a command exceeds ``client-query-buffer-limit``, the server closes the
connection without a reply. Either refusal can therefore look like a network failure, and hosted servers rarely reveal
the two settings. To tell a refusal from a failure, emq sends up to two test requests, called probes, after a large
command's connection has closed.
"""

from __future__ import annotations

import contextlib
from collections.abc import Callable, Iterable, Iterator, Sequence
from typing import TYPE_CHECKING

from ..errors import EmqError, Uncertain, Unreachable
from .delivery import Delivery
from .frames import Frames, LazySequence, max_unanswered
from .pool import Loan
from .resp import Reply, ServerError, pack
from .wire import ConnectionBroken, NoReply

if TYPE_CHECKING:
    from .server import Server

_REFUSAL_WAIT_S = 2.0


class _DroppedForSize(Uncertain):
    """The server is available, but closes every connection that carries a command of this size."""


class SplitDelivery:
    """Sends a batch in order. Each large command goes alone, and consecutive small commands go together.

    Args:
        large_indexes: the positions of the large commands.
        make_delivery: returns a delivery of the given class for some of the commands.
    """

    def __init__(
        self,
        frames: Frames,
        large_indexes: Sequence[int],
        make_delivery: Callable[[type[Delivery], Frames], Delivery],
    ) -> None:
        self._frames = frames
        self._large_indexes = large_indexes
        self._make_delivery = make_delivery

    async def run(self) -> list[Reply]:
        """See `Delivery.run`. The reply to a command above ``proto-max-bulk-len`` is an error with code ``size``."""
        replies: list[Reply] = []
        failure: Uncertain | None = None
        for delivery in self._deliveries():
            try:
                replies += await delivery.run()
            except Uncertain as error:
                replies += error.replies
                failure = error
                if not isinstance(error, _DroppedForSize):
                    # The command was not dropped for its size, so the caller's retry may still deliver it. Stop here,
                    # so that the later commands do not run before it.
                    break
            except EmqError as error:
                if not replies:
                    raise
                failure = Uncertain(f"only the first part of the batch was sent: {error}")
                break
        if failure is not None:
            unsent = [None] * (len(self._frames) - len(replies))
            raise Uncertain(failure.cause, replies=replies + unsent) from failure
        return replies

    def _deliveries(self) -> Iterator[Delivery]:
        start = 0
        for end in (*self._large_indexes, len(self._frames)):
            if start < end:
                yield self._make_delivery(Delivery, self._between(start, end))
            if end < len(self._frames):
                yield self._make_delivery(_LargeDelivery, [self._frames[end]])
            start = end + 1

    def _between(self, start: int, end: int) -> Frames:
        return LazySequence(
            end - start, lambda index: self._frames[start + index], max_unanswered(self._frames)
        )


class _LargeDelivery(Delivery):
    """Sends one command, on a connection that it does not share."""

    may_share = False

    async def _exchange(self, loan: Loan, parts: Iterable[bytes], reply_count: int) -> list[Reply]:
        try:
            replies = await super()._exchange(loan, parts, reply_count)
            if not _has_refusal(replies):
                return replies
        except NoReply:
            raise
        except ConnectionBroken as error:
            if not (_has_refusal(error.replies) or await self._is_refused(loan.server)):
                raise
        # The server closes the connection after a refusal, but this side may not have noticed that yet. Close the
        # connection here too, so that it is not reused.
        loan.wire.abort()
        message = (
            f"a value of {max(_word_sizes(self._frames[0])):,} bytes exceeds the server's proto-max-bulk-len: "
            "raise that setting, or store the data elsewhere"
        )
        return [ServerError("size", message)] * reply_count

    async def _is_refused(self, server: Server) -> bool:
        """Return whether the server refuses the command's size, which proves that the command has not run."""
        _, *sizes = _word_sizes(self._frames[0])
        with contextlib.suppress(Unreachable):
            # The first probe is a harmless command of the same size.
            if replies := await _probe(server, pack(("PING", *map(bytes, sizes))), self._timeout_s):
                return _has_refusal(replies)
            # The first probe got no reply either. The second probe sends only the header that announces the largest
            # argument's size, without the argument. If the server refuses that size, it has no unread data when it
            # closes the connection, so there is no TCP reset to destroy its reply.
            if _has_refusal(
                await _probe(server, b"*2\r\n$4\r\nPING\r\n$%d\r\n" % max(sizes), _REFUSAL_WAIT_S)
            ):
                return True
            raise _DroppedForSize(
                f"the connection was closed twice during a request of {len(self._frames[0]):,} bytes, "
                "which may exceed the server's client-query-buffer-limit or a proxy's limit",
                replies=[None],
            )
        return False


async def _probe(server: Server, data: bytes, timeout_s: float) -> list[Reply]:
    """Send ``data`` on a connection of its own, and return a list with the reply if there is one."""
    wire = await server.open()
    try:
        return await wire.exchange([data], 1, timeout_s)
    except ConnectionBroken as error:
        return error.replies
    finally:
        wire.abort()
        await server.give_back(wire)


def _has_refusal(replies: list[Reply]) -> bool:
    # This error has only the generic code ERR, so it is recognized by its message.
    return ServerError("ERR", "Protocol error: invalid bulk length") in replies


def _word_sizes(frame: bytes) -> Iterator[int]:
    position = frame.index(b"\n") + 1
    while position < len(frame):
        header_end = frame.index(b"\r\n", position)
        yield (size := int(frame[position + 1 : header_end]))
        position = header_end + size + 4
