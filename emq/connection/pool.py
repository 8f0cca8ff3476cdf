"""Lends a connector's connections to its requests.

Concurrent requests share one connection. Each request is sent without waiting for the replies to earlier ones.
"""

from __future__ import annotations

import asyncio
from typing import TYPE_CHECKING

from ..errors import Closed, EmqError

if TYPE_CHECKING:
    from .server import Server
    from .wire import Wire

CLOSED_MESSAGE = "this connector is closed; open another with emq.connect"


class Loan:
    """The use of one connection to ``server`` by one or more requests.

    A loan begins when the first request asks for the connection, and ends when the last request gives it back.

    Attributes:
        wire: the connection, once it is open.
        error: why the connection could not be opened. All the requests that waited for it fail with this error,
            instead of each trying to connect in turn.
    """

    __slots__ = ("error", "is_open", "requests", "server", "settled", "wire")

    wire: Wire

    def __init__(self, server: Server) -> None:
        self.server: Server = server
        self.requests: int = 1
        self.is_open: bool = False
        self.error: EmqError | None = None
        self.settled: asyncio.Event = asyncio.Event()


class Pool:
    """Keeps the number of connections in use within a limit, across all servers.

    Requests to a server normally share one connection. A request takes an additional connection only if it is not
    allowed to share, or if the shared one is congested; see `Wire.has_room`. Once the limit is reached, requests that
    need an additional connection wait for one in order of arrival.

    Attributes:
        waiting: how many loans are waiting for a connection because the limit has been reached.
    """

    def __init__(self, limit: int) -> None:
        self._permits = asyncio.Semaphore(limit)
        self._shared: dict[Server, Loan] = {}
        self._closed = False
        self.waiting: int = 0

    async def borrow(self, server: Server, *, share: bool) -> Loan:
        """Return a loan with an open connection.

        Raises:
            NotSent: no connection could be opened, or the pool was closed during the wait.
            VersionMismatch: the server's queues use another protocol version.
        """
        while share and (loan := self._shared.get(server)):
            if not loan.is_open:
                if await self._join_when_open(loan):
                    return loan
            # Do not join the shared connection while other requests are waiting at the limit. If new requests kept
            # joining it, it would never be given back, and those requests would wait forever.
            elif loan.wire.has_room and not self.waiting:
                loan.requests += 1
                return loan
            else:
                break
        loan = Loan(server)
        if share:
            self._shared[server] = loan
        try:
            loan.wire, loan.is_open = await self._take(server), True
        except BaseException as error:
            loan.error = error if isinstance(error, EmqError) else None
            self._withdraw(loan)
            raise
        finally:
            loan.settled.set()
        return loan

    async def give_back(self, loan: Loan) -> None:
        """End one request's use of a loan."""
        loan.requests -= 1
        if not loan.requests and loan.is_open:
            self._withdraw(loan)
            try:
                await loan.server.give_back(loan.wire)
            finally:
                self._permits.release()

    async def reserve(self) -> bool:
        """Count a connection that is used outside the pool against the limit, until `release` is called.

        If the limit has already been reached, count nothing and return false.
        """
        return not self._permits.locked() and await self._permits.acquire()

    def release(self) -> None:
        """Undo `reserve`."""
        self._permits.release()

    def close(self) -> None:
        """Close the pool. A request that is waiting for a connection fails when its turn comes."""
        self._closed = True

    async def _take(self, server: Server) -> Wire:
        self.waiting += 1
        try:
            await self._permits.acquire()
        finally:
            self.waiting -= 1
        try:
            if self._closed:
                raise Closed(CLOSED_MESSAGE)
            return await server.take()
        except BaseException:
            self._permits.release()
            raise

    async def _join_when_open(self, loan: Loan) -> bool:
        """Wait for the connection that another request is opening, and return whether this request can share it.

        It cannot if the other request was cancelled, or if the connection has no room by the time it is open.
        """
        has_joined = False
        loan.requests += 1
        try:
            await loan.settled.wait()
            if loan.error is not None:
                raise loan.error
            has_joined = loan.is_open and loan.wire.has_room
        finally:
            if not has_joined:
                await self.give_back(loan)
        return has_joined

    def _withdraw(self, loan: Loan) -> None:
        if self._shared.get(loan.server) is loan:
            del self._shared[loan.server]
