"""Keeps a queue's repeats in step with the tasks that declare a ``cron`` option.

A worker cannot tell whether its code is older or newer than another's. So workers keep renewing a declaration for each
of their schedules, and a schedule is cancelled only when its declaration has expired.
"""

from __future__ import annotations

import contextlib
import logging
import threading
from collections.abc import Iterator, Sequence

from django.conf import settings

from .. import sync
from ..errors import EmqError, MalformedArgument
from ..keys import Keyspace
from ..queue.jobs import Queue
from .calls import Call
from .declarations import check_arguments, discover, options_of
from .handler import adapt

SYNC_INTERVAL_S = 15.0
DECLARATION_TTL_S = 60

log: logging.Logger = logging.getLogger("emq.repeats")


class Schedules:
    """The schedules that this version of the project declares for one backend and queue.

    Raises:
        MalformedArgument: a scheduled task requires arguments.
    """

    def __init__(self, queue: sync.Queue, backend_alias: str) -> None:
        self.queue = queue
        self._prefix = f"django:{backend_alias}:"
        self._has_synced = False
        self._declared: dict[str, tuple[str, str, str | None]] = {}
        for path, task in discover().items():
            cron = options_of(task).cron
            if cron is None or (task.backend, task.queue_name) != (backend_alias, queue.name):
                continue
            try:
                check_arguments(task, (), {})
            except TypeError as error:
                raise MalformedArgument(
                    f"a task with a cron schedule must not require arguments; {error}"
                ) from None
            call = Call.of(task, backend_alias, [], {})
            self._declared[self._prefix + path] = (cron, adapt(task).payload(call), call.lane)

    def sync(self) -> None:
        """Register and renew these schedules, and cancel those that no running worker declares."""
        self.queue.call(self._register_declared)
        self._has_synced = True
        self.queue.call(self._cancel_undeclared)

    async def _register_declared(self, queue: Queue) -> None:
        for name, (cron, payload, lane) in self._declared.items():
            key, schedule = self._declaration_key(name), f"{cron} {settings.TIME_ZONE}"
            # If two versions disagree, the last to start wins. Taking turns would keep resetting the next due time.
            if self._has_synced and await queue.conn.command("GET", key) not in (None, schedule.encode()):
                continue
            await queue.conn.command("SET", key, schedule, "EX", DECLARATION_TTL_S)
            if await queue.repeats.cron(name, cron, payload, tz=settings.TIME_ZONE, group=lane):
                log.info(
                    "scheduled %s in queue %s at %s",
                    name,
                    queue.name,
                    schedule,
                    extra={"event_key": "emq.django.schedule_registered"},
                )

    async def _cancel_undeclared(self, queue: Queue) -> None:
        names = {name.decode(errors="replace") for name, _ in await queue.repeats.schedule()}
        for name in names - self._declared.keys():
            if (
                name.startswith(self._prefix)
                and not await queue.conn.command("EXISTS", self._declaration_key(name))
                and await queue.repeats.cancel(name)
            ):
                log.warning(
                    "cancelled the schedule %s in queue %s, because no running worker declares it",
                    name,
                    queue.name,
                    extra={"event_key": "emq.django.schedule_cancelled"},
                )

    def _declaration_key(self, name: str) -> str:
        return f"{Keyspace(self.queue.name).base}declared:{name}"


@contextlib.contextmanager
def keeping_schedules(url: str, queue_names: Sequence[str], backend_alias: str) -> Iterator[None]:
    """Wait for the server and sync the queues' schedules. Keep syncing them from a thread until the block ends."""
    stopped = threading.Event()

    def sync_all() -> None:
        for schedules in all_schedules:
            try:
                schedules.sync()
            except MalformedArgument:
                raise
            except (EmqError, OSError) as error:  # a full server must not keep a worker from draining it
                if not stopped.is_set():
                    log.warning(
                        "cannot update the schedules of %s; retrying in %g s: %s",
                        schedules.queue.name,
                        SYNC_INTERVAL_S,
                        error,
                        extra={"event_key": "emq.django.schedule_sync_failed"},
                    )

    def keep_syncing() -> None:
        while not stopped.wait(SYNC_INTERVAL_S):
            sync_all()

    with sync.Producer(url, within_s=None) as producer:
        all_schedules = [Schedules(producer.queue(name), backend_alias) for name in queue_names]
        sync_all()
        threading.Thread(target=keep_syncing, name="emq-schedules", daemon=True).start()
        try:
            yield
        finally:
            stopped.set()
