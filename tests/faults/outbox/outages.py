"""Stops the database and the queue server, and makes the queue server lose its data."""

from __future__ import annotations

import random
import re
import shutil
import time
from collections.abc import Callable

from emq.keys import Keyspace
from tests.faults.outbox.journal import Journal
from tests.support.postgres import OwnServer
from tests.support.servers import ServerProcess
from tests.support.topologies import SentinelGroup
from tests.support.waiting import eventually

CRASH_FAILOVER = "failover after a crash, with a lagging replica"
LIVE_FAILOVER = "failover while the master accepts writes"
FAILOVERS = (CRASH_FAILOVER, LIVE_FAILOVER)
EMPTY_RESTART, FLUSH, SNAPSHOT = "restart without persistence", "FLUSHALL", "restart from an old snapshot"
BACKLOG = "restart without persistence, with a long backlog"
LOSSES = (*FAILOVERS, EMPTY_RESTART, FLUSH, SNAPSHOT, BACKLOG)
QUEUE_OUTAGES = ("queue server stopped", "queue server killed", "queue server frozen")
DATABASE_OUTAGES = ("PostgreSQL stopped", "PostgreSQL crashed")


class Outages:
    """Causes one outage at a time. Only `LOSSES` lose data: a killed server has written its append-only file."""

    def __init__(self, group: SentinelGroup, postgres: OwnServer | None, journal: Journal, seed: int) -> None:
        self._group = group
        self._postgres = postgres
        self._journal = journal
        self._rng = random.Random(f"{seed} outages")

    def run(self, until: float, gap_s: float) -> None:
        """Cause outages, on average ``gap_s`` apart, until this time."""
        rng, coming = self._rng, [CRASH_FAILOVER, FLUSH, EMPTY_RESTART]
        kinds = [*LOSSES, *QUEUE_OUTAGES, *(DATABASE_OUTAGES if self._postgres else ())]
        while (due := time.time() + rng.uniform(0.5, 1.5) * gap_s) < until:
            time.sleep(max(0, due - time.time()))
            coming = coming or rng.sample(kinds, len(kinds))
            self._cause(coming.pop(0), rng.uniform(1.5, 4), gap_s)
        time.sleep(max(0, until - time.time()))

    def _cause(self, kind: str, seconds: float, gap_s: float) -> None:
        """Cause an outage. A loss is recorded as beginning with the first write that it may lose."""
        if kind == BACKLOG:
            self._group.master.command("HSET", Keyspace("mail").meta, "paused", 1)
            time.sleep(5 * gap_s)
        master, began = self._group.master, self._wait_for_replica()
        if kind in FAILOVERS:
            self._fail_over(seconds if kind == CRASH_FAILOVER else None)
        elif kind == FLUSH:
            master.command("FLUSHALL")
        elif kind == SNAPSHOT:
            _return_to_snapshot(master, gap_s)
        elif kind in LOSSES:
            master.restart(forget=True)
        else:
            stop, start = self._switches(kind, master)
            stop()
            time.sleep(seconds)
            start()
        self._journal.record("outage", kind=kind, began=began)
        if kind in FAILOVERS:
            self._group.swap_roles()

    def _switches(
        self, kind: str, master: ServerProcess
    ) -> tuple[Callable[[], object], Callable[[], object]]:
        if kind in DATABASE_OUTAGES:
            mode = "fast" if kind == "PostgreSQL stopped" else "immediate"
            return lambda: self._postgres.stop(mode), self._postgres.start
        if kind == "queue server frozen":
            return master.pause, master.resume
        return master.stop if kind == "queue server stopped" else master.kill, master.start

    def _fail_over(self, lag_s: float | None) -> None:
        group = self._group
        if lag_s is not None:
            group.replica.pause()
            group.master.command("CLIENT", "KILL", "TYPE", "replica")  # or the kernel would buffer the writes
            time.sleep(lag_s)
            group.master.kill()
            group.replica.resume()
        group.fail_over()

    def _wait_for_replica(self) -> float:
        """Wait until both servers have complete files, and return a time up to which the replica has every write."""
        master, replica = self._group.master, self._group.replica
        eventually(lambda: _info(replica, "master_link_status") == "up")
        busy = ("aof_rewrite_in_progress", "aof_rewrite_scheduled")
        eventually(lambda: all(_info(server, name) == "0" for server in (master, replica) for name in busy))
        at, offset = time.time(), int(_info(master, "master_repl_offset"))
        eventually(lambda: int(_info(replica, "slave_repl_offset")) >= offset)
        return at


def _return_to_snapshot(server: ServerProcess, age_s: float) -> None:
    files, snapshot = server.folder / "appendonlydir", server.folder / "snapshot"
    server.pause()
    shutil.copytree(files, snapshot)
    server.resume()
    time.sleep(age_s)
    server.kill()
    shutil.rmtree(files)
    snapshot.rename(files)
    server.start()


def _info(server: ServerProcess, name: str) -> str:
    found = re.search(rf"^{name}:(\S+)", server.command("INFO").decode(), re.MULTILINE)
    return found[1] if found else ""
