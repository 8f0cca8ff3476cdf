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

If that module is ``letters``, ``emq work letters:app`` runs the job. An application needs only the core API:

- Define tasks: `emq.App`, `emq.AppTask`, `emq.task`, `emq.Task`, `emq.HeldJob`, `emq.from_thread`
- Control retries: `emq.Again`, `emq.Later`, `emq.Dead`, `emq.exponential`
- Connect: `emq.connect`, `emq.Connector`, `emq.Queue`, `emq.sync`
- Follow a job: `emq.TaskHandle`, `emq.State`
- Enqueue a batch: `emq.mint`, `emq.send_until_landed`, `emq.ENQUEUED`, `emq.DUPLICATE`, `emq.Refused`
- Use lanes and flows: `emq.group`, `emq.Flow`, `emq.Child`
- Run a worker: `emq.tasks`, `emq.Worker`, `emq.WorkerOptions`
- Handle errors: `emq.EmqError`, `emq.NotSent`, `emq.Uncertain`, `emq.ServerRefused`, `emq.Gone`, `emq.LeaseLost`

The other names are for advanced uses, such as claiming jobs without a worker. `emq.errors` has every exception, and
`emq.testing` the pytest fixtures.

Pass every duration as a `timedelta`. A plain number also works. It means milliseconds if the parameter's name ends in
``_ms`` and in a backoff function, and otherwise seconds.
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
    from .app import App, AppTask, SyncTaskHandle, Task, TaskHandle, from_thread, task
    from .embedded.server import EmbeddedServer
    from .queue.admin import Admin
    from .queue.dead_letters import DeadLetters
    from .queue.flows import Child, Flow
    from .queue.metrics import Metric
    from .queue.repair import Orphan
    from .queue.views import Ages, DeadLetter, Failure, State, Throughput
    from .worker.tasks import tasks

__version__ = "0.5.0"  # the Codemojex game reports this version too

__path__.append(os.path.join(__path__[0], "compat", "modules"))  # keeps earlier releases' imports working

__all__ = [  # noqa: RUF022 (the API reference follows this order)
    # The core API, as in the docstring
    "App",
    "AppTask",
    "task",
    "Task",
    "HeldJob",
    "from_thread",
    "Again",
    "Later",
    "Dead",
    "exponential",
    "connect",
    "Connector",
    "Queue",
    "sync",
    "TaskHandle",
    "State",
    "mint",
    "send_until_landed",
    "ENQUEUED",
    "DUPLICATE",
    "Refused",
    "group",
    "Flow",
    "Child",
    "tasks",
    "Worker",
    "WorkerOptions",
    "EmqError",
    "NotSent",
    "Uncertain",
    "ServerRefused",
    "Gone",
    "LeaseLost",
    # Advanced
    "DONE",
    "Admin",
    "Admission",
    "Ages",
    "Backoff",
    "BrandedId",
    "Claim",
    "Closed",
    "Counts",
    "DeadLetter",
    "DeadLetters",
    "Done",
    "EmbeddedServer",
    "EmptyPipeline",
    "Event",
    "Events",
    "Failure",
    "HandshakeRefused",
    "Jobs",
    "Keyspace",
    "Kind",
    "Lanes",
    "Lease",
    "LeaseKeeper",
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
    "Orphan",
    "Outcome",
    "Requeued",
    "Result",
    "Script",
    "Settlement",
    "Stale",
    "SyncTaskHandle",
    "Throughput",
    "Unreachable",
    "Verdict",
    "VersionMismatch",
    "WorkerStats",
    "WrongKind",
    "WrongState",
    "__version__",
    "doubling",
    "encode",
    "fixed",
    "full_jitter",
    "group_number",
    "is_valid",
    "lease_node",
    "metrics",
    "mint_many",
    "parse",
    "set_node",
    "slot",
]

# Imported on first use, because most producers and workers do not need them.
_LAZY_IMPORTS = {
    "Admin": "queue.admin",
    "Ages": "queue.views",
    "App": "app",
    "AppTask": "app",
    "Child": "queue.flows",
    "DeadLetter": "queue.views",
    "DeadLetters": "queue.dead_letters",
    "EmbeddedServer": "embedded.server",
    "Failure": "queue.views",
    "Flow": "queue.flows",
    "Metric": "queue.metrics",
    "Orphan": "queue.repair",
    "State": "queue.views",
    "SyncTaskHandle": "app",
    "Task": "app",
    "TaskHandle": "app",
    "Throughput": "queue.views",
    "from_thread": "app",
    "metrics": "metrics",
    "sync": "sync",
    "task": "app",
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
