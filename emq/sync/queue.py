"""The blocking `Queue` and its parts."""

from __future__ import annotations

from typing import Final

from ..queue import admin, dead_letters, flows, lanes, queue, repeats
from ..queue.views import State
from .blocking import Blocking, BlockingEnqueuer, blocking, enqueueing


class Lanes(BlockingEnqueuer[lanes.Lanes, lanes.Item]):
    """The lanes of a queue; see `Queue.lanes`."""

    enqueue: Final = enqueueing(lanes.Lanes.enqueue)
    enqueue_many: Final = blocking(lanes.Lanes.enqueue_many)
    enqueue_in: Final = enqueueing(lanes.Lanes.enqueue_in)
    enqueue_at: Final = enqueueing(lanes.Lanes.enqueue_at)
    pause: Final = blocking(lanes.Lanes.pause)
    resume: Final = blocking(lanes.Lanes.resume)
    limit: Final = blocking(lanes.Lanes.limit)
    unlimit: Final = blocking(lanes.Lanes.unlimit)
    rate: Final = blocking(lanes.Lanes.rate)
    weight: Final = blocking(lanes.Lanes.weight)
    reassign: Final = blocking(lanes.Lanes.reassign)
    drain: Final = blocking(lanes.Lanes.drain)
    recount: Final = blocking(lanes.Lanes.recount)
    depth: Final = blocking(lanes.Lanes.depth)
    depths: Final = blocking(lanes.Lanes.depths)
    parked: Final = blocking(lanes.Lanes.parked)
    groups: Final = blocking(lanes.Lanes.groups)


class Flows(BlockingEnqueuer[flows.Flows, flows.Flow]):
    """The flows of a queue; see `Queue.flows`."""

    enqueue: Final = blocking(flows.Flows.enqueue)
    enqueue_many: Final = blocking(flows.Flows.enqueue_many)


class Repeats(Blocking[repeats.Repeats]):
    """The periodic jobs of a queue; see `Queue.repeats`."""

    every: Final = blocking(repeats.Repeats.every)
    cron: Final = blocking(repeats.Repeats.cron)
    cancel: Final = blocking(repeats.Repeats.cancel)
    run: Final = blocking(repeats.Repeats.run)
    browse: Final = blocking(repeats.Repeats.browse)


class Admin(Blocking[admin.Admin]):
    """Inspects, pauses, drains and repairs a queue; see `Queue.admin`."""

    pause: Final = blocking(admin.Admin.pause)
    resume: Final = blocking(admin.Admin.resume)
    paused: Final = blocking(admin.Admin.paused)
    steering: Final = blocking(admin.Admin.steering)
    rate: Final = blocking(admin.Admin.rate)
    counts: Final = blocking(admin.Admin.counts)
    ages: Final = blocking(admin.Admin.ages)
    throughput: Final = blocking(admin.Admin.throughput)
    browse: Final = blocking(admin.Admin.browse)
    browse_lanes: Final = blocking(admin.Admin.browse_lanes)
    completed: Final = blocking(admin.Admin.completed)
    forget_completed: Final = blocking(admin.Admin.forget_completed)
    job: Final = blocking(admin.Admin.job)
    state: Final = blocking(admin.Admin.state)
    states: Final = blocking(admin.Admin.states)
    logs: Final = blocking(admin.Admin.logs)
    remove: Final = blocking(admin.Admin.remove)
    drain: Final = blocking(admin.Admin.drain)
    obliterate: Final = blocking(admin.Admin.obliterate)
    repair: Final = blocking(admin.Admin.repair)


class DeadLetters(Blocking[dead_letters.DeadLetters]):
    """The dead letters of a queue; see `Queue.dead_letters`."""

    count: Final = blocking(dead_letters.DeadLetters.count)
    ids: Final = blocking(dead_letters.DeadLetters.ids)
    browse: Final = blocking(dead_letters.DeadLetters.browse)
    peek: Final = blocking(dead_letters.DeadLetters.peek)
    requeue: Final = blocking(dead_letters.DeadLetters.requeue)
    requeue_many: Final = blocking(dead_letters.DeadLetters.requeue_many)
    requeue_lane: Final = blocking(dead_letters.DeadLetters.requeue_lane)
    remove: Final = blocking(dead_letters.DeadLetters.remove)
    purge: Final = blocking(dead_letters.DeadLetters.purge)


class Queue(BlockingEnqueuer[queue.Queue, tuple[str, str | bytes]]):
    """A queue whose methods block; see `Producer.queue`."""

    enqueue: Final = enqueueing(queue.Queue.enqueue)
    enqueue_many: Final = blocking(queue.Queue.enqueue_many)
    enqueue_in: Final = enqueueing(queue.Queue.enqueue_in)
    enqueue_at: Final = enqueueing(queue.Queue.enqueue_at)
    result: Final = blocking(queue.Queue.result)
    cancel: Final = blocking(queue.Queue.cancel)
    counts: Final = blocking(queue.Queue.counts)

    def status(self, id: str) -> State:
        """Return the state of a job.

        The state is ``ABSENT`` if the job is unknown or finished more than ``remember_ms`` ago.
        """
        return self.call(lambda jobs: jobs.admin.state(id))

    @property
    def admin(self) -> Admin:
        """Inspect, pause, drain and repair the queue."""
        return Admin(self._producer, self.name, lambda conn: self._resolve(conn).admin)

    @property
    def dead_letters(self) -> DeadLetters:
        """Jobs that failed permanently, with their reasons."""
        return DeadLetters(self._producer, self.name, lambda conn: self._resolve(conn).dead_letters)

    @property
    def lanes(self) -> Lanes:
        """The same queue with a lane for each group."""
        return Lanes(self._producer, self.name, lambda conn: self._resolve(conn).lanes)

    @property
    def flows(self) -> Flows:
        """Jobs that run after their children have finished."""
        return Flows(self._producer, self.name, lambda conn: self._resolve(conn).flows)

    @property
    def repeats(self) -> Repeats:
        """Jobs that are enqueued at an interval or on a cron schedule."""
        return Repeats(self._producer, self.name, lambda conn: self._resolve(conn).repeats)
