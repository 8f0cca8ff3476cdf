"""Keeps the module paths of earlier releases importable, such as ``emq.jobs`` for today's ``emq.queue.jobs``."""

from __future__ import annotations

from collections.abc import Mapping
from importlib import import_module
from importlib.machinery import ModuleSpec
from types import ModuleType

from ..queue import batches

Aliases = Mapping[str, Mapping[str, str]]
"""For each earlier module, the modules that have its names today, each with the names as ``import`` would list them."""

ALIASES: Aliases = {
    # Early 0.1.0
    "emq.admin": {"emq": "Admin"},
    "emq.connector": {"emq": "Connector, connect"},
    "emq.dead": {"emq": "DeadLetters"},
    "emq.events": {"emq": "Event, Events"},
    "emq.groups": {"emq": "group, group_number"},
    "emq.handlers": {"emq.worker.handlers": "BatchHandler, EachHandler, HeldJob"},
    "emq.jobs": {"emq": "Jobs", "emq.queue.core": "MOVE_SLICE", __name__: "CLAIM_SLICE"},
    "emq.keyspace": {"emq": "Keyspace, slot"},
    "emq.lanes": {"emq": "Lanes"},
    "emq.lease": {"emq": "Lease", "emq.support.clock": "now"},
    "emq.leases": {"emq": "Lease, LeaseKeeper"},
    "emq.minting": {"emq.ids": "Minter, mint, mint_many, process_minter, set_node"},
    "emq.options": {"emq": "LeaseStats, WorkerOptions, WorkerStats"},
    "emq.outcomes": {"emq": "DONE, Again, Dead, Done, Later, Outcome"},
    "emq.verdicts": {
        "emq": "DUPLICATE, ENQUEUED, Admission, Claim, Counts, Refused, Requeued, Settlement, Verdict"
    },
    "emq.views": {"emq": "Ages, DeadLetter, Failure, State, Throughput"},
    # 0.2.0 to 0.5.0
    "emq.worker.lease": {"emq": "Lease"},
    "emq.worker.lease_keeper": {"emq": "Lease, LeaseKeeper"},
    "emq.worker.tasks": {"emq": "App, AppTask, SyncTaskHandle, Task, TaskHandle, from_thread, task, tasks"},
    "emq.worker.tasks.app": {"emq": "App, AppTask"},
    # A running worker of those releases imports this in each new process for `process=True`, even after an upgrade.
    "emq.worker.tasks.child": {"emq.app.running.child": "main"},
    "emq.worker.tasks.decorator": {"emq": "task"},
    "emq.worker.tasks.definition": {"emq": "Task"},
    "emq.worker.tasks.handler": {"emq": "tasks"},
    "emq.worker.tasks.handles": {"emq": "SyncTaskHandle, TaskHandle"},
    "emq.worker.tasks.threads": {"emq": "from_thread"},
}

CLAIM_SLICE: int = batches.CLAIM_SLICE["pending"]


class AliasImporter:
    """An entry for ``sys.meta_path`` that builds the modules in ``aliases`` on import, and ignores all other imports.

    It must be the first entry. A checkout that had one of these modules as a package may still have its folder, for
    the sake of ``__pycache__``, and Python's own finder would import that folder as an empty package.
    """

    def __init__(self, aliases: Aliases) -> None:
        self._aliases = aliases

    def find_spec(self, name: str, path: object = None, target: object = None) -> ModuleSpec | None:
        if name not in self._aliases:
            return None
        is_package = any(other.startswith(f"{name}.") for other in self._aliases)
        return ModuleSpec(name, self, is_package=is_package)  # type: ignore[arg-type]  # importlib.abc loads slowly

    def create_module(self, spec: ModuleSpec) -> None:
        """Return None, which asks Python for an ordinary empty module."""

    def exec_module(self, module: ModuleType) -> None:
        values = {}
        for source, entries in self._aliases[module.__name__].items():
            for entry in entries.split(", "):
                name, _, earlier_name = entry.partition(" as ")
                values[earlier_name or name] = getattr(import_module(source), name)
        vars(module).update(values, __all__=list(values))
