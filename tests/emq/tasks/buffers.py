"""An app for the tests of buffers, and ways to read what has reached its server."""

from __future__ import annotations

import json
from collections.abc import Sequence

import emq


class Shop:
    """An app with two tasks in one queue. ``direct_url`` reads the server past a proxy. Use it in a ``with`` block."""

    def __init__(self, url: str, queue: str, direct_url: str | None = None) -> None:
        self.app, self.queue = emq.App(url), queue
        self._reader = emq.sync.Producer(direct_url or url)

        @self.app.task(queue=queue)
        def record(number: int, text: str = "") -> None: ...

        @self.app.task(queue=queue, attempts=1)
        def charge(number: int) -> None: ...

        self.record, self.charge = record, charge

    def __enter__(self) -> Shop:
        return self

    def __exit__(self, *_: object) -> None:
        self.close()

    def close(self) -> None:
        self.app._producer.close()
        self._reader.close()

    def calls(self, count: int) -> list[emq.PreparedCall[None]]:
        return [self.record.prepare(number) for number in range(count)]

    def stored(self, calls: Sequence[emq.PreparedCall[None]], queue: str | None = None) -> set[str]:
        """Return the ids of those calls that the server has."""
        ids = [call.id for call in calls]
        states = self._reader.queue(queue or self.queue).admin.states(ids) if ids else []
        return {id for id, state in zip(ids, states, strict=True) if state != "absent"}

    def number_of(self, id: str) -> int:
        """Return the argument of a stored job."""
        row = emq.Keyspace(self.queue).job(id)
        payload = self._reader.queue(self.queue).call(
            lambda queue: queue.conn.command("HGET", row, "payload")
        )
        return json.loads(payload)["arguments"]["number"]
