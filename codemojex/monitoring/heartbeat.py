"""Write this process's heartbeats to the database."""

from __future__ import annotations

import asyncio
import contextlib
import os
import socket
import time
import uuid
from collections.abc import Callable, Iterable, Mapping
from functools import partial

import structlog
from sqlalchemy import Connection

import emq
from codemojex.concurrency.outages import OutageLog
from codemojex.concurrency.part import Part
from codemojex.monitoring.readiness import PartState
from codemojex.store import heartbeats
from codemojex.store.clock import database_time
from codemojex.store.engine import Store
from codemojex.store.errors import StoreError
from codemojex.store.heartbeats import Heartbeat, ProcessState, Role
from codemojex.telemetry.redaction import redact_secrets

log = structlog.get_logger(__name__)

HEARTBEAT_INTERVAL_S = 10.0
_CHECK_INTERVAL_S = 1.0
_STEADY_CHECK_FACTOR = 5  # check this many times less often while every role works
_STEADY_STATES = frozenset({ProcessState.RUNNING, ProcessState.STANDBY})
_SHUTDOWN_TIMEOUT_S = 1.0
_NOT_READY_STATES = {"starting": ProcessState.STARTING, "standing by": ProcessState.STANDBY}

_Reports = Mapping[Role, tuple[ProcessState, str]]


class HeartbeatWriter(Part):
    """Writes each role's state to the database every `HEARTBEAT_INTERVAL_S`, on each change, and at shutdown.

    It runs on the event loop, so a blocked loop stops the heartbeats too.

    Args:
        readiness: returns the current readiness of each role of this process.
        secrets: values to redact from the explanations that are stored with the heartbeats.
    """

    def __init__(
        self, store: Store, readiness: Callable[[], Mapping[Role, PartState]], secrets: Iterable[str] = ()
    ) -> None:
        super().__init__()
        self._store = store
        self._readiness = readiness
        self._secrets = tuple(secrets)
        self._id = uuid.uuid4().hex
        self._outages = OutageLog(
            "cannot write heartbeat; retrying",
            event_key="heartbeat.write_failed",
            log=log,
            errors=StoreError,
            count_field="tries",
        )

    async def run(self) -> None:
        """Write heartbeats until `stop`, retrying while the database is unavailable."""
        written_states: dict[Role, ProcessState] = {}
        next_write_at = 0.0
        while not self._stop.is_set():
            reports = self._reports()
            states = {role: state for role, (state, _) in reports.items()}
            if (states != written_states or time.monotonic() >= next_write_at) and await self._write(reports):
                written_states, next_write_at = states, time.monotonic() + HEARTBEAT_INTERVAL_S
            is_steady = states == written_states and _STEADY_STATES.issuperset(states.values())
            wait_s = _CHECK_INTERVAL_S
            if is_steady:
                wait_s = min(_STEADY_CHECK_FACTOR * wait_s, next_write_at - time.monotonic())
            await self._sleep(max(wait_s, _CHECK_INTERVAL_S))
        # A role that never became ready stays "starting", so that failed starts do not count as restarts.
        started_roles = [
            role for role, (state, _) in self._reports().items() if state is not ProcessState.STARTING
        ]
        with contextlib.suppress(TimeoutError):
            async with asyncio.timeout(_SHUTDOWN_TIMEOUT_S):
                await self._write(dict.fromkeys(started_roles, (ProcessState.STOPPED, "")))

    def _reports(self) -> _Reports:
        return {role: self._report(part) for role, part in self._readiness().items()}

    def _report(self, part: PartState) -> tuple[ProcessState, str]:
        if part.ready:
            return ProcessState.RUNNING, part.warning
        return _NOT_READY_STATES.get(part.state, ProcessState.STALLED), redact_secrets(
            part.reason, self._secrets
        )

    async def _write(self, reports: _Reports) -> bool:
        with self._outages:
            await self._store.transact(partial(self._record, reports), durable=False)
            return True
        return False

    def _record(self, reports: _Reports, tx: Connection) -> None:
        now, host, pid = database_time(tx), socket.gethostname(), os.getpid()
        rows = [
            Heartbeat(self._id, role, host, pid, emq.__version__, state, reason, started_at=now, seen_at=now)
            for role, (state, reason) in reports.items()
        ]
        heartbeats.record(tx, rows)
