"""The libraries that are measured, their settings and their guarantees."""

from __future__ import annotations

from dataclasses import dataclass
from typing import NamedTuple


class Guarantees(NamedTuple):
    """What a library guarantees, according to the source of its pinned version.

    Attributes:
        verdict: whether a bulk call returns a result for each item.
        duplicate: what happens to a job whose id already exists.
        recovery: how the job of a dead worker returns to the queue.
        fencing: whether a worker that has lost a job is prevented from settling it.
    """

    verdict: str
    duplicate: str
    recovery: str
    fencing: str = "no"


@dataclass(frozen=True, slots=True)
class Peer:
    """A job queue to measure.

    Attributes:
        name: its label in the tables.
        pins: its section in pins.toml, and the directory that it is installed in.
        driver: its file in drivers/.
        enqueue, worker: descriptions of the driver's enqueue method and worker settings.
        tasks: whether it is a task framework, which calls functions with arguments instead of passing payloads.
    """

    name: str
    pins: str
    driver: str
    enqueue: str
    worker: str
    guarantees: Guarantees
    tasks: bool = True


_BULLMQ_GUARANTEES = Guarantees("no", "ignored silently", "a lock with a TTL per job", "by lock token")
_STREAM_IDLE_TIME = "idle time of a stream entry"

EMQ = Peer(
    "emq",
    "emq-dependencies",
    "drive_emq.py",
    "`enqueue_many`, 1,000 per call",
    "defaults",
    Guarantees("yes", "ignored and reported", "a lease per job, extended in batches", "by fencing token"),
)

PEERS = (
    Peer(
        "ArdiQ",
        "ardiq",
        "drive_ardiq.py",
        "`enqueue_many`, 1,000 per call",
        "concurrency 500, prefetch 1,000",
        Guarantees("no", "ignored", _STREAM_IDLE_TIME),
    ),
    Peer(
        "BullMQ for Node",
        "bullmq-node",
        "drive_bullmq.cjs",
        "`addBulk`, 1,000 per call",
        "concurrency 100",
        _BULLMQ_GUARANTEES,
        tasks=False,
    ),
    Peer(
        "BullMQ for Python",
        "bullmq-python",
        "drive_bullmq.py",
        "`addBulk`, 1,000 per call",
        "concurrency 100",
        _BULLMQ_GUARANTEES,
        tasks=False,
    ),
    Peer(
        "BlitzQ",
        "blitzq",
        "drive_blitzq.py",
        "`enqueue_many`, 1,000 per call",
        "reliable mode, concurrency 500",
        Guarantees("no", "not detected", f"{_STREAM_IDLE_TIME}, renewed by its owner"),
    ),
    Peer(
        "bee-queue",
        "bee-queue",
        "drive_bee.cjs",
        "`saveAll`, 1,000 per call",
        "concurrency 100",
        Guarantees("errors only", "the job's id becomes null", "a stall check per queue"),
        tasks=False,
    ),
    Peer(
        "pydocket",
        "pydocket",
        "drive_pydocket.py",
        "`add_many`, 1,000 per pipeline",
        "concurrency 100",
        Guarantees("yes", "ignored and reported", f"{_STREAM_IDLE_TIME}, renewed"),
    ),
    Peer(
        "streaq",
        "streaq",
        "drive_streaq.py",
        "`enqueue_many`, 1,000 per call",
        "concurrency 100",
        Guarantees("no", "ignored silently", f"{_STREAM_IDLE_TIME}, renewed"),
    ),
    Peer(
        "rq",
        "rq",
        "drive_rq.py",
        "`enqueue_many`, 1,000 per call",
        "`SimpleWorker`, one job at a time",
        Guarantees(
            "no",
            "overwritten and queued twice; `unique` rejects single jobs",
            "a heartbeat per job; it fails unless it has retries left",
        ),
    ),
    Peer(
        "saq",
        "saq",
        "drive_saq.py",
        "100 concurrent `enqueue` calls",
        "concurrency 100",
        Guarantees("no bulk call", "ignored and reported", "a heartbeat per job, sent by updating it"),
    ),
    Peer(
        "arq",
        "arq",
        "drive_arq.py",
        "100 concurrent `enqueue_job` calls",
        "concurrency 100",
        Guarantees("no bulk call", "ignored and reported", "a key with a TTL, not extended"),
    ),
    Peer(
        "taskiq (Redis streams)",
        "taskiq",
        "drive_taskiq.py",
        "100 concurrent `kiq` calls",
        "concurrency 100",
        Guarantees("no bulk call", "not detected", f"{_STREAM_IDLE_TIME}, not renewed"),
    ),
    Peer(
        "dramatiq",
        "dramatiq",
        "drive_dramatiq.py",
        "sequential `send` calls",
        "8 threads",
        Guarantees("no bulk call", "not detected", "a heartbeat per worker"),
    ),
    Peer(
        "huey",
        "huey",
        "drive_huey.py",
        "sequential calls",
        "4 threads",
        Guarantees("no bulk call", "not detected", "none: the job is lost"),
    ),
    Peer(
        "Celery",
        "celery",
        "drive_celery.py",
        "sequential `apply_async` calls",
        "8 threads",
        Guarantees("no bulk call", "not detected", "a visibility timeout of one hour, not extended"),
    ),
)

HEADLINE_PEERS = tuple(
    peer
    for peer in PEERS
    if peer.pins in ("ardiq", "blitzq", "bee-queue", "bullmq-node", "pydocket", "celery")
)
"""The peers on the main page: the fastest ones, and Celery as the best known."""
