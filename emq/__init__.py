"""A job queue on Valkey or Redis with idempotent enqueueing, so that a batch is safe to resend.

Define a task and enqueue a call:

    import emq

    app = emq.App("redis://127.0.0.1:6379")

    @app.task(queue="mail", attempts=3)
    def send(to: str) -> str:
        return f"sent to {to}"

    if __name__ == "__main__":
        handle = send.enqueue("Ada")        # in async code, await send.aenqueue("Ada")
        print(handle.status())              # pending

If that module is ``letters``, ``emq work letters:app`` runs the job. Start with the core API:

- Define tasks: `emq.App`, `emq.HeldJob`, `emq.SyncJob`
- Control retries: `emq.Again`, `emq.Later`, `emq.Dead`, `emq.exponential`
- Wait for a job, or cancel it: `emq.Died`, `emq.Cancelled`, `emq.Gone`, `emq.WrongState`
- Handle errors: `emq.EmqError`, `emq.NotSent`, `emq.Uncertain`, `emq.ServerRefused`, `emq.NotLanded`

The other names are the types that an app returns, and the low-level API for queues, raw payloads and workers.
`emq.errors` has every exception, and `emq.testing` the pytest fixtures.

Pass every duration as a `timedelta`. A plain number means milliseconds in a parameter whose name ends in ``_ms``, and
seconds in an option such as ``timeout``. A positional delay, as in ``Again(30)``, must not be a number other than 0.
"""

from importlib import import_module
from typing import TYPE_CHECKING

from .backoff import Backoff, doubling, exponential, fixed, full_jitter
from .client import connect
from .errors import (
    Cancelled,
    Closed,
    Died,
    EmptyPipeline,
    EmqError,
    Gone,
    HandshakeRefused,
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
    NotLanded,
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
from .queue.connector import Connector
from .queue.events import Event, Events
from .queue.lanes import Lanes
from .queue.queue import Queue
from .queue.resending import send_until_landed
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

if TYPE_CHECKING:
    from . import console as console
    from . import metrics, sync
    from . import sqlalchemy as sqlalchemy  # not in __all__, because it needs an extra
    from .app.app_task import AppTask
    from .app.application import App
    from .app.batch_task import BatchTask
    from .app.buffer.blocks import Buffer, SyncBuffer
    from .app.handles import SyncTaskHandle, TaskHandle
    from .app.job import HeldJob
    from .app.lease import Lease
    from .app.prepared import PreparedCall
    from .app.sync_job import SyncJob
    from .embedded.server import EmbeddedServer
    from .monitoring.metrics import Metric
    from .monitoring.stats import LeaseStats, WorkerStats
    from .queue.admin import Admin
    from .queue.completed_job import CompletedJob
    from .queue.dead_letters import DeadLetters
    from .queue.flows import Child, Flow
    from .queue.repair import Orphan
    from .queue.views import Ages, DeadLetter, Failure, State, Throughput
    from .worker.leasing.lease_keeper import LeaseKeeper
    from .worker.options import WorkerOptions
    from .worker.tasks.app_workload import tasks
    from .worker.worker import Worker

__version__ = "0.13.0"  # the Codemojex game reports this version too

__all__ = [  # noqa: RUF022 (the core API comes first)
    # The core API, as in the docstring
    "App",
    "HeldJob",
    "SyncJob",
    "Again",
    "Later",
    "Dead",
    "exponential",
    "Died",
    "Cancelled",
    "Gone",
    "WrongState",
    "EmqError",
    "NotSent",
    "Uncertain",
    "ServerRefused",
    "NotLanded",
    # Advanced
    "DONE",
    "DUPLICATE",
    "ENQUEUED",
    "Admin",
    "Admission",
    "Ages",
    "AppTask",
    "BatchTask",
    "Backoff",
    "BrandedId",
    "Buffer",
    "Child",
    "Claim",
    "Closed",
    "CompletedJob",
    "Connector",
    "Counts",
    "DeadLetter",
    "DeadLetters",
    "Done",
    "EmbeddedServer",
    "EmptyPipeline",
    "Event",
    "Events",
    "Failure",
    "Flow",
    "HandshakeRefused",
    "Keyspace",
    "Lanes",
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
    "NotActive",
    "Orphan",
    "Outcome",
    "PreparedCall",
    "Queue",
    "Refused",
    "Requeued",
    "Result",
    "Script",
    "Settlement",
    "Stale",
    "State",
    "SyncBuffer",
    "SyncTaskHandle",
    "TaskHandle",
    "Throughput",
    "Unreachable",
    "Verdict",
    "VersionMismatch",
    "Worker",
    "WorkerOptions",
    "WorkerStats",
    "WrongKind",
    "__version__",
    "connect",
    "doubling",
    "encode",
    "fixed",
    "full_jitter",
    "group",
    "group_number",
    "is_valid",
    "metrics",
    "mint",
    "mint_many",
    "parse",
    "send_until_landed",
    "set_node",
    "slot",
    "sync",
    "tasks",
]

# Imported on first use, so that a program loads only the parts that it uses.
_LAZY_IMPORTS = {
    "Admin": "queue.admin",
    "Ages": "queue.views",
    "App": "app.application",
    "AppTask": "app.app_task",
    "BatchTask": "app.batch_task",
    "Buffer": "app.buffer.blocks",
    "Child": "queue.flows",
    "CompletedJob": "queue.completed_job",
    "DeadLetter": "queue.views",
    "DeadLetters": "queue.dead_letters",
    "EmbeddedServer": "embedded.server",
    "Failure": "queue.views",
    "Flow": "queue.flows",
    "HeldJob": "app.job",
    "Lease": "app.lease",
    "LeaseKeeper": "worker.leasing.lease_keeper",
    "LeaseStats": "monitoring.stats",
    "Metric": "monitoring.metrics",
    "Orphan": "queue.repair",
    "PreparedCall": "app.prepared",
    "State": "queue.views",
    "SyncBuffer": "app.buffer.blocks",
    "SyncJob": "app.sync_job",
    "SyncTaskHandle": "app.handles",
    "TaskHandle": "app.handles",
    "Throughput": "queue.views",
    "Worker": "worker.worker",
    "WorkerOptions": "worker.options",
    "WorkerStats": "monitoring.stats",
    "console": "console",
    "metrics": "metrics",
    "sqlalchemy": "sqlalchemy",
    "sync": "sync",
    "tasks": "worker.tasks.app_workload",
}

# What to use instead of a name that a reader may expect.
_ADVICE = {
    "from_thread": "annotate the job of a def task as emq.SyncJob, whose methods block, and call a task's enqueue()",
    "task": "create app = emq.App(), and decorate the function with @app.task",
    "Task": "the class of a task is emq.AppTask",
}

if not TYPE_CHECKING:  # hide `__getattr__`, or type checkers would accept any name imported from emq

    def __getattr__(name: str) -> object:
        if name in _ADVICE:  # the empty name stops Python from suggesting a similar one
            raise AttributeError(f"module {__name__!r} has no attribute {name!r}; {_ADVICE[name]}", name="")
        if name not in _LAZY_IMPORTS:
            raise AttributeError(f"module {__name__!r} has no attribute {name!r}")
        module = import_module(f".{_LAZY_IMPORTS[name]}", __name__)
        return globals().setdefault(name, getattr(module, name, module))


def __dir__() -> list[str]:
    return sorted({*globals(), *__all__})
