"""A file to which all processes append their events. Times are Unix seconds, as in the outbox and the server."""

from __future__ import annotations

import json
import os
import time
from collections import defaultdict
from pathlib import Path
from types import SimpleNamespace as Event

VARIABLE = "EMQ_TEST_JOURNAL"


class Journal:
    def __init__(self, path: Path | str) -> None:
        self.path = Path(path)
        self.path.touch()

    def record(self, event: str, **fields: object) -> None:
        """Append an event. One unbuffered write is atomic and survives SIGKILL."""
        line = json.dumps({"event": event, "at": time.time(), "pid": os.getpid(), **fields})
        with self.path.open("ab", buffering=0) as file:
            file.write(f"{line}\n".encode())

    def read(self) -> defaultdict[str, list[Event]]:
        """Return the events by name, in the order in which they were written."""
        events = defaultdict(list)
        for line in self.path.read_text().split("\n")[:-1]:  # the last line may be unfinished
            event = Event(**json.loads(line))
            events[event.event].append(event)
        return events
