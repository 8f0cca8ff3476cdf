"""`Connector`: a transport that knows the queues on its server."""

from __future__ import annotations

from collections.abc import AsyncIterator

from ..connection.native import scan
from ..connection.transport import Transport
from ..durations import Milliseconds
from ..keys import QUEUE_KEYS_PATTERN, queue_name_from_key
from .queue import Queue


class Connector(Transport):
    """A connection pool for a queue server, created by :func:`emq.connect`. ``conn.queue("mail")`` returns a queue.

    A connector belongs to the event loop on which it was opened.
    """

    def queue(self, name: str, *, chunk: int | None = None, remember_ms: Milliseconds | None = None) -> Queue:
        """Return the queue called ``name``.

        This does not contact the server; a queue is created when its first job is enqueued.

        Args:
            name: 1 to 128 characters from ``A-Za-z0-9._-``. The name ``emq`` is reserved.
            chunk, remember_ms: as for :class:`emq.Queue`.

        Raises:
            MalformedQueue: the name is invalid.
        """
        return Queue(self, name, chunk=chunk, remember_ms=remember_ms)

    async def queues(self) -> AsyncIterator[str]:
        """Yield the name of each queue on the server or cluster, in no particular order.

        A queue exists while it has jobs or counters. This scans all keys, 1,000 at a time, so it does not block other
        clients. You can leave the ``async for`` loop early.

        Raises:
            ServerRefused, NotSent, Uncertain: the server returned an error, or the connection failed.
        """
        self._check_usable()
        if self._topology.clustered:
            # Other commands find out from a redirection that the list of primaries is out of date. A node never
            # redirects SCAN, so refresh the list first, or the scan could miss a primary.
            await self._topology.refresh()
        seen_names: set[str] = set()
        async for keys in scan(self._topology, QUEUE_KEYS_PATTERN):
            for name in {queue_name_from_key(key) for key in keys} - seen_names:
                if name is not None:
                    seen_names.add(name)
                    yield name
