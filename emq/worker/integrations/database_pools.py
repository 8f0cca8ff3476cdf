"""Warns if a worker process runs more jobs than a database's pool has connections, so that jobs time out waiting.

It sees Django's pools, the outbox's and Flask-SQLAlchemy's. This module never loads any of those libraries.
"""

from __future__ import annotations

import asyncio
import contextlib
import logging
import sys
from collections import Counter
from collections.abc import Iterator
from typing import TYPE_CHECKING, Any
from weakref import WeakSet

from ...errors import EmqError
from ...support.pools import pool_limit

if TYPE_CHECKING:
    from ...outbox.store import Store
    from ..slots import SlotPool

SAMPLE_INTERVAL_S = 1.0
PATIENCE_SAMPLES = 10
"""The warning needs this many samples after the first that found a pool too small. Both libraries fail a caller that
has waited for 30 seconds.
"""

log: logging.Logger = logging.getLogger("emq.worker")

_slot_pools: set[SlotPool] = set()
"""The slots of every worker in this process, because the workers of all its queues share a database's pool."""

_flask_engines: WeakSet[Any] = WeakSet()
_warned_names: set[str] = set()


class PoolWatcher:
    """Watches the pools for one worker. Create it in the context in which the worker's jobs start."""

    def __init__(self, slots: SlotPool, outbox: Store | None) -> None:
        self._slots = slots
        self._engines: list[Any] = []
        self._streaks: Counter[str] = Counter()
        with contextlib.suppress(EmqError):  # the relay reports it
            self._engines += outbox._engines() if outbox else ()
        # Flask-SQLAlchemy shows its engines only inside an app context, which a middleware may push for each job.
        if "flask_sqlalchemy" in sys.modules:
            # Before Flask 2.3, signals need a package that may be missing.
            with contextlib.suppress(RuntimeError):
                sys.modules["flask"].appcontext_pushed.connect(_note_flask_engines)

    async def watch(self, _connect: object) -> None:
        """Run on the lease keeper's thread until cancelled."""
        _slot_pools.add(self._slots)
        try:
            while True:
                await asyncio.sleep(SAMPLE_INTERVAL_S)
                self.sample(sum(slots.size - slots.free for slots in _slot_pools.copy()))
        finally:
            _slot_pools.discard(self._slots)

    def sample(self, jobs: int) -> None:
        """Look at the pools once, while the process runs this many jobs."""
        full_pools = dict((*self._full_sqlalchemy_pools(), *_full_django_pools())) if jobs > 1 else {}
        self._streaks = Counter(
            {name: self._streaks[name] + 1 for name, limit in full_pools.items() if limit < jobs}
        )
        for name, streak in self._streaks.items():
            if streak > PATIENCE_SAMPLES and name not in _warned_names:
                _warned_names.add(name)
                log.warning(
                    "this process runs %d jobs, but the pool of %s has only %d connections, and has been full for "
                    "%d s. A job that waits too long for a connection fails. Lower --concurrency, which applies to "
                    "each queue, or enlarge the pool",
                    jobs,
                    name,
                    full_pools[name],
                    PATIENCE_SAMPLES * SAMPLE_INTERVAL_S,
                    extra={"event_key": "emq.worker.pool_full"},
                )

    def _full_sqlalchemy_pools(self) -> Iterator[tuple[str, int]]:
        for engine in (*self._engines, *_flask_engines.copy()):
            if (limit := pool_limit(pool := engine.pool)) is not None and pool.checkedout() >= limit:
                yield f"SQLAlchemy's database {engine.url.database!r}", limit


def _full_django_pools() -> Iterator[tuple[str, int]]:
    # Django creates a pool at its first use, so there is none until the driver's pool has been imported.
    connections: Any = getattr(sys.modules.get("django.db"), "connections", None)
    if (
        "psycopg_pool" not in sys.modules
        or not connections
        or not sys.modules["django.conf"].settings.configured
    ):
        return
    for alias, database in connections.settings.copy().items():
        is_pooled = database["OPTIONS"].get("pool") and connections[alias].vendor == "postgresql"
        stats = connections[alias].pool.get_stats() if is_pooled else {}
        if stats.get("requests_waiting") and stats["pool_size"] >= stats["pool_max"]:
            yield f"Django's database {alias!r}", stats["pool_max"]


def _note_flask_engines(app: Any, **_: object) -> None:
    """Remember the engines of the first app context that has any. Later contexts then cost nothing."""
    # The application's context must not fail, whatever extension it calls "sqlalchemy".
    with contextlib.suppress(Exception):
        _flask_engines.update(app.extensions["sqlalchemy"].engines.values())
        sys.modules["flask"].appcontext_pushed.disconnect(_note_flask_engines)
