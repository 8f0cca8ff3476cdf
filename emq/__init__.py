"""A job queue on Valkey or Redis with idempotent enqueueing, so that a batch is safe to resend.

A producer and a worker:

    import asyncio
    import emq

    async def main() -> None:
        async with emq.connect("redis://127.0.0.1:6379") as conn:
            mail = conn.queue("mail")
            await mail.enqueue(emq.mint("JOB"), "a letter")

            async def send(job: emq.HeldJob) -> None:
                print("sending", job.payload.decode())      # sending a letter
                worker.stop()                               # otherwise it keeps running

            worker = emq.Worker(mail, send)
            await worker.run()

    asyncio.run(main())

``emq.errors`` has every error, ``emq.backoff`` the retry delays, ``emq.ids`` ids and lane groups, and ``emq.results``
and ``emq.queue.views`` the return types. Most of their names can also be imported from ``emq``.
"""

import os
from importlib import import_module
from typing import TYPE_CHECKING

from .backoff import Backoff, doubling, exponential, fixed, full_jitter
from .connection.connector import Connector, connect
from .errors import (
    Closed,
    EmptyPipeline,
    EmqError,
    Gone,
    HandshakeRefused,
    Kind,
    LeaseLost,
    Locked,
    MalformedArgument,
    MalformedId,
    MalformedPayload,
    MalformedQueue,
    MalformedUrl,
    NodeLapsed,
    NoNative,
    NoNode,
    NoServer,
    NotActive,
    NotSent,
    ServerRefused,
    Stale,
    Uncertain,
    Unreachable,
    VersionMismatch,
    WrongKind,
    WrongState,
)
from .ids import BrandedId, Minter, encode, group, group_number, is_valid, mint, mint_many, parse, set_node
from .keys import Keyspace, slot
from .nodes import NodeLease, lease_node
from .queue.events import Event, Events
from .queue.jobs import Jobs, Queue, send_until_landed
from .queue.lanes import Lanes
from .results import (
    DONE,
    DUPLICATE,
    ENQUEUED,
    Admission,
    Again,
    Claim,
    Counts,
    Dead,
    Done,
    Later,
    Outcome,
    Refused,
    Requeued,
    Result,
    Settlement,
    Verdict,
)
from .scripts import Script
from .worker.handlers import HeldJob
from .worker.lease import Lease
from .worker.lease_keeper import LeaseKeeper
from .worker.options import LeaseStats, WorkerOptions, WorkerStats
from .worker.worker import Worker

if TYPE_CHECKING:
    from . import metrics, sync
    from .embedded.server import EmbeddedServer
    from .queue.admin import Admin
    from .queue.dead_letters import DeadLetters
    from .queue.flows import Child, Flow
    from .queue.metrics import Metric
    from .queue.repair import Orphan
    from .queue.views import Ages, DeadLetter, Failure, State, Throughput
    from .worker.tasks import SyncTaskHandle, Task, TaskHandle, from_thread, task, tasks

__version__ = "0.3.0"  # the Codemojex game reports this version too

__path__.append(os.path.join(__path__[0], "compat", "modules"))  # keeps earlier releases' imports working

__all__ = [
    "DONE",
    "DUPLICATE",
    "ENQUEUED",
    "Admin",
    "Admission",
    "Again",
    "Ages",
    "Backoff",
    "BrandedId",
    "Child",
    "Claim",
    "Closed",
    "Connector",
    "Counts",
    "Dead",
    "DeadLetter",
    "DeadLetters",
    "Done",
    "EmbeddedServer",
    "EmptyPipeline",
    "EmqError",
    "Event",
    "Events",
    "Failure",
    "Flow",
    "Gone",
    "HandshakeRefused",
    "HeldJob",
    "Jobs",
    "Keyspace",
    "Kind",
    "Lanes",
    "Later",
    "Lease",
    "LeaseKeeper",
    "LeaseLost",
    "LeaseStats",
    "Locked",
    "MalformedArgument",
    "MalformedId",
    "MalformedPayload",
    "MalformedQueue",
    "MalformedUrl",
    "Metric",
    "Minter",
    "NoNative",
    "NoNode",
    "NoServer",
    "NodeLapsed",
    "NodeLease",
    "NotActive",
    "NotSent",
    "Orphan",
    "Outcome",
    "Queue",
    "Refused",
    "Requeued",
    "Result",
    "Script",
    "ServerRefused",
    "Settlement",
    "Stale",
    "State",
    "SyncTaskHandle",
    "Task",
    "TaskHandle",
    "Throughput",
    "Uncertain",
    "Unreachable",
    "Verdict",
    "VersionMismatch",
    "Worker",
    "WorkerOptions",
    "WorkerStats",
    "WrongKind",
    "WrongState",
    "__version__",
    "connect",
    "doubling",
    "encode",
    "exponential",
    "fixed",
    "from_thread",
    "full_jitter",
    "group",
    "group_number",
    "is_valid",
    "lease_node",
    "metrics",
    "mint",
    "mint_many",
    "parse",
    "send_until_landed",
    "set_node",
    "slot",
    "sync",
    "task",
    "tasks",
]

# Imported on first use, because most producers and workers do not need them.
_LAZY_IMPORTS = {
    "Admin": "queue.admin",
    "Ages": "queue.views",
    "Child": "queue.flows",
    "DeadLetter": "queue.views",
    "DeadLetters": "queue.dead_letters",
    "EmbeddedServer": "embedded.server",
    "Failure": "queue.views",
    "Flow": "queue.flows",
    "Metric": "queue.metrics",
    "Orphan": "queue.repair",
    "State": "queue.views",
    "SyncTaskHandle": "worker.tasks",
    "Task": "worker.tasks",
    "TaskHandle": "worker.tasks",
    "Throughput": "queue.views",
    "from_thread": "worker.tasks",
    "metrics": "metrics",
    "sync": "sync",
    "task": "worker.tasks",
    "tasks": "worker.tasks",
}

if not TYPE_CHECKING:  # hide `__getattr__`, or type checkers would accept any name imported from emq

    def __getattr__(name: str) -> object:
        if name not in _LAZY_IMPORTS:
            raise AttributeError(f"module {__name__!r} has no attribute {name!r}")
        module = import_module(f".{_LAZY_IMPORTS[name]}", __name__)
        return globals().setdefault(name, getattr(module, name, module))


def __dir__() -> list[str]:
    return sorted({*globals(), *__all__})
