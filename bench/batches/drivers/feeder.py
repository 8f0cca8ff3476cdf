"""The driver that sends a contender's events. `BENCH_APP` names the module that defines its `send`."""

from __future__ import annotations

import importlib
import os
import time

from events import new_event
from protocol import serve_blocking

app = importlib.import_module(os.environ["BENCH_APP"])


def send_backlog(count: int) -> float:
    """Send the events from 0, and return how long that took."""
    started_at = time.monotonic()
    app.send(map(new_event, range(count)))
    return time.monotonic() - started_at


def send_more(count: int) -> float:
    """Send the events that follow a backlog of the same size, and return the monotonic time at which that began."""
    started_at = time.monotonic()
    app.send(map(new_event, range(count, 2 * count)))
    return started_at


if __name__ == "__main__":
    serve_blocking(send_backlog, send_more)
