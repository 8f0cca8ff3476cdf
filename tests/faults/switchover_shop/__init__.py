"""One shop, written with SQLAlchemy and with Django, for `tests.faults.test_outbox_switchover`.

``python -m MODULE setup | sell | work`` creates the tables, commits orders with their jobs, or runs a worker.
"""

from __future__ import annotations

import sys
import time
import uuid
from collections.abc import Callable

CREATE_ORDERS = "CREATE TABLE orders (label text PRIMARY KEY)"


def record(event: str, label: str) -> None:
    """Append a line to the file ``committed`` or ``ran``."""
    with open(event, "a") as file:
        file.write(f"{label}\n")


def main(setup: Callable[[], object], order: Callable[[str], object], work: Callable[[], object]) -> None:
    def sell() -> None:
        while True:
            order(label := uuid.uuid4().hex)
            record("committed", label)
            time.sleep(0.02)

    {"setup": setup, "sell": sell, "work": work}[sys.argv[1]]()
