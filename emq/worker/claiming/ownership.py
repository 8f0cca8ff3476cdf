"""Leaves the jobs of another project in the queue, for that project's workers.

A Django project's stamp says reliably whose job it is. An app's stamp does not, because a stub, a script or a renamed
package has another stamp than the worker that must run its jobs. So the workers of apps record in the queue that they
serve it, and an app's job is foreign only while there is such a record of its stamp.
"""

from __future__ import annotations

import asyncio
import contextlib
import json
import logging
import math
import time
from collections.abc import Callable, Sequence

from ...connection.resp import checked, parse_scores
from ...errors import EmqError, NotSent, ServerRefused, Uncertain
from ...ids import created_ms, is_valid
from ...keys import Keyspace
from ...queue.dead_letter_log import task_name
from ...queue.projects import ANY_PROJECT_VARIABLE, Project
from ...queue.queue import Queue
from ...results import Claim, Unrunnable
from ...support.background import call_on, wait_at_most
from ...support.stamps import is_conclusive, read_stamp, stamped_end
from ..helper import Helper
from ..options import MAX_DELAY_MS
from ..retries import Retries
from ..settling.completer import Completer
from ..settling.endings import Ending, Postponed

SERVED_MS = 50 * 60_000
"""How long a record counts. A left job returns at least every five minutes, so it is adopted within an hour."""

RECORD_INTERVAL_S = 300.0

RETRY_INTERVAL_S = 5.0
"""How soon a record is written again if the server could not be reached."""

READ_INTERVAL_S = 1.0
"""While jobs with other stamps arrive, the records are read at most this often."""

UNKNOWN_PROJECT_INTERVAL_S = 5.0

_MAX_LOGGED_STAMPS = 100

log: logging.Logger = logging.getLogger("emq.worker")


class Ownership(Helper):
    """Sorts one worker's claims. A foreign job reaches no middleware or handler, and never uses up an attempt.

    Args:
        on_left: is told each job that was left, so that the health check can report one that stays.
    """

    def __init__(
        self,
        queue: Queue,
        project: Project | None,
        retries: Retries,
        completer: Completer,
        on_left: Callable[[Claim], None],
    ) -> None:
        self._conn, self._keys = queue.conn, Keyspace(queue.name)
        self._project = project
        self._retries = retries
        self._completer = completer
        self._on_left = on_left
        self._served: dict[str, dict[str, int]] = {}
        self._now_ms, self._read_at = 0, -math.inf
        self._known_failures = 0
        self._is_record_due = asyncio.Event()
        self._loop: asyncio.AbstractEventLoop | None = None
        self._logged_stamps: set[str] = set()

    async def run(self) -> None:
        """Keep recording that this worker's apps serve the queue, until cancelled."""
        if (project := self._project) is None:
            return
        while not project.stamps():  # noqa: ASYNC110 (each call tries again to find out)
            await asyncio.sleep(UNKNOWN_PROJECT_INTERVAL_S)
        records = [json.dumps([stamp, *sorted(tasks)]) for stamp, tasks in project.apps.items()]
        self._loop = asyncio.get_running_loop()
        while records:
            self._is_record_due.clear()
            interval_s = RECORD_INTERVAL_S
            try:
                await self._exchange(records)
            except (NotSent, Uncertain, OSError):  # the worker's other requests report outages
                interval_s = RETRY_INTERVAL_S
            except EmqError:
                pass  # a refusal may last, so asking again sooner would not help
            await wait_at_most(interval_s, self._is_record_due)

    def note_loss(self) -> None:
        """Write the records again at once, because the server may have lost them. Thread-safe."""
        if self._loop is not None:
            call_on(self._loop, self._is_record_due.set)

    async def own_among(self, claims: Sequence[Claim]) -> Sequence[Claim]:
        """Return the jobs that this worker may run, and give the others back to the queue."""
        if (project := self._project) is None:
            return claims
        if self._known_failures != self._retries.connection_failures:  # the server may have restarted empty
            self._known_failures = self._retries.connection_failures
            self._is_record_due.set()
        own_ends = tuple(map(stamped_end, project.stamps()))
        if not [
            claim for claim in claims if not claim.payload.endswith(own_ends)
        ]:  # the usual case must be fast
            return claims
        stamps = [read_stamp(claim.payload) for claim in claims]
        if not (others := {stamp for stamp in set(stamps) if not project.owns(stamp)}):
            return claims
        is_informed = all(map(is_conclusive, others)) or await self._read_records()
        own = []
        for claim, stamp in zip(claims, stamps, strict=True):
            if stamp in others and not is_informed:
                self._completer.settle([Ending.of(claim, Postponed(delay_ms=round(READ_INTERVAL_S * 1_000)))])
            elif stamp in others and (is_conclusive(stamp) or self._is_served(claim, stamp)):
                self._leave(claim, stamp)
            else:
                own.append(claim)
        return own

    def _is_served(self, claim: Claim, stamp: str) -> bool:
        """Return whether a worker of the job's own app can be expected to run it.

        If that app's workers lack the task, the task has either moved to another service or is about to be deployed.
        Such a job is therefore foreign only while it is recent.
        """
        served_ms, since_ms = self._served.get(stamp, {}), self._now_ms - SERVED_MS
        if served_ms.get(task_name(claim.payload) or "", 0) > since_ms:
            return True
        is_recent = is_valid(claim.id) and created_ms(claim.id) > since_ms
        return is_recent and max(served_ms.values(), default=0) > since_ms

    def _leave(self, claim: Claim, stamp: str) -> None:
        reason = f"the job belongs to another project ({stamp})"
        self._completer.settle([Ending.of(claim, Unrunnable(reason, MAX_DELAY_MS))])
        self._on_left(claim)
        if stamp not in self._logged_stamps and len(self._logged_stamps) < _MAX_LOGGED_STAMPS:
            self._logged_stamps.add(stamp)
            log.error(
                "queue %s has jobs of another project (%r), which this worker leaves for that project's workers. Give "
                "each project its own database number. If the jobs are yours, as after a site has moved its database "
                "or renamed its package, start this worker with %s=1 until they have run",
                self._keys.queue,
                stamp,
                ANY_PROJECT_VARIABLE,
                extra={"event_key": "emq.worker.foreign_jobs"},
            )

    async def _read_records(self) -> bool:
        """Read the records, unless that has just been done. Return false if the server cannot be reached."""
        if time.monotonic() - self._read_at < READ_INTERVAL_S:
            return True
        try:
            await self._exchange(())
        except ServerRefused:
            pass  # a refusal may last, and must not hold back the jobs of a stub
        except (EmqError, OSError):
            return False
        self._read_at = time.monotonic()
        return True

    async def _exchange(self, own_records: Sequence[str]) -> None:
        """Store these records, and read all of them. Those that the server has lost since are remembered."""
        key, now_ms = self._keys.projects, await self._conn.clock(self._keys.base)
        writes = [("ZADD", key, now_ms, record) for record in own_records]
        expiry = [("ZREMRANGEBYSCORE", key, "-inf", now_ms - SERVED_MS), ("PEXPIRE", key, SERVED_MS)]
        *_, reply = await self._conn.pipeline(
            [*writes, *(expiry if writes else ()), ("ZRANGE", key, 0, -1, "WITHSCORES")]
        )
        self._now_ms = now_ms
        for record, served_ms in parse_scores(checked(reply)).items():
            with contextlib.suppress(ValueError, TypeError):  # another client may have written anything
                stamp, *tasks = json.loads(record)
                known = self._served.setdefault(stamp, {})
                known |= {task: max(served_ms, known.get(task, 0)) for task in tasks}
