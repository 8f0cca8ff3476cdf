"""Stores events with emq's buffer and a batch task."""

from __future__ import annotations

from collections.abc import Iterable
from typing import Any

from events import BATCH_SIZE, store

import emq

app = emq.App()


@app.batch(size=BATCH_SIZE)
def record(events: list[dict[str, Any]]) -> None:
    store(events)


def send(events: Iterable[dict[str, Any]]) -> None:
    with app.buffer() as buffer:
        for event in events:
            buffer.add(record.prepare(event))
