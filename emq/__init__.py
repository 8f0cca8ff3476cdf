"""A job queue on Valkey or Redis where a re-sent burst converges.

A producer and a worker:

    import asyncio
    import emq

    async def main() -> None:
        async with emq.connect("redis://127.0.0.1:6379") as conn:
            mail = conn.queue("mail")
            await mail.enqueue(emq.mint("JOB"), "a letter")

            async def send(job: emq.HeldJob) -> None:
                print("sending", job.payload.decode())      # sending a letter
                worker.stop()                               # without this it works on

            worker = emq.Worker(mail, send)
            await worker.run()

    asyncio.run(main())

The names here are what producers and workers need. The others live in modules: ``emq.errors`` has every error,
``emq.backoff`` the waits between attempts, ``emq.ids`` what ids and groups say, ``emq.results`` and
``emq.queue.views`` what verbs answer, ``emq.embedded.server`` a server of the program's own.
"""

from importlib import import_module
from typing import TYPE_CHECKING

from .connection.connector import Connector, connect
from .errors import EmptyPipeline, EmqError, Gone, NotActive, NotSent, ServerRefused, Stale, Uncertain
from .ids import group, mint, mint_many, parse
from .queue.jobs import Jobs, Queue, send_until_landed
from .queue.lanes import Lanes
from .results import (
    DONE,
    DUPLICATE,
    ENQUEUED,
    Again,
    Claim,
    Dead,
    Later,
    Outcome,
    Refused,
    Result,
    Settlement,
    Verdict,
)
from .worker.handlers import HeldJob
from .worker.options import WorkerOptions
from .worker.worker import Worker

if TYPE_CHECKING:
    from . import sync
    from .queue import metrics
    from .queue.flows import Child, Flow
    from .worker.tasks import task, tasks

__version__ = "0.2.0"  # also the version of the game

__all__ = [
    "DONE",
    "DUPLICATE",
    "ENQUEUED",
    "Again",
    "Child",
    "Claim",
    "Connector",
    "Dead",
    "EmptyPipeline",
    "EmqError",
    "Flow",
    "Gone",
    "HeldJob",
    "Jobs",
    "Lanes",
    "Later",
    "NotActive",
    "NotSent",
    "Outcome",
    "Queue",
    "Refused",
    "Result",
    "ServerRefused",
    "Settlement",
    "Stale",
    "Uncertain",
    "Verdict",
    "Worker",
    "WorkerOptions",
    "__version__",
    "connect",
    "group",
    "metrics",
    "mint",
    "mint_many",
    "parse",
    "send_until_landed",
    "sync",
    "task",
    "tasks",
]

# What many producers and workers do without is imported when it is first asked for.
_LATER = {
    "Child": "queue.flows",
    "Flow": "queue.flows",
    "metrics": "queue.metrics",
    "sync": "sync",
    "task": "worker.tasks",
    "tasks": "worker.tasks",
}

if not TYPE_CHECKING:  # for type checkers there is only what stands above

    def __getattr__(name: str) -> object:
        if name not in _LATER:
            return import_module(".deprecated", __name__).moved(name)
        module = import_module(f".{_LATER[name]}", __name__)
        return globals().setdefault(name, getattr(module, name, module))


def __dir__() -> list[str]:
    return sorted({*globals(), *__all__})
