"""The tasks of an application that changes with every deploy. Each has a single attempt.

Release N adds the task ``added_N``, and adds an argument to ``changed_N``. Older workers can run neither call.
"""

from __future__ import annotations

import json
from collections.abc import Awaitable, Callable

import emq
from emq.worker.workload import Workload

VARIABLE = "EMQ_TEST_RELEASE"
LAST = 12


def payload(release: int, body: str, *, changed: bool) -> str:
    """Return a call that only workers of ``release`` or later can run."""
    name, more = (f"changed_{release}", {"extra": 1}) if changed else (f"added_{release}", {})
    return json.dumps({"task": name, "arguments": {"body": body, **more}}, separators=(",", ":"))


def needed_for(call: bytes) -> int:
    """Return the oldest release that can run a call."""
    return int(json.loads(call)["task"].rpartition("_")[2])


def workload(release: int, perform: Callable[[emq.HeldJob, str], Awaitable[None]]) -> Workload:
    """Return the tasks of a release. They pass their job and body to ``perform``."""

    async def plain(job: emq.HeldJob, body: str) -> None:
        await perform(job, body)

    async def extended(job: emq.HeldJob, body: str, extra: int) -> None:
        await perform(job, body)

    functions = {f"added_{number}": plain for number in range(release + 1)}
    functions |= {f"changed_{number}": extended if number <= release else plain for number in range(LAST + 1)}
    app = emq.App()
    for name, function in functions.items():
        app.task(name=name, attempts=1)(function)
    return emq.tasks(app)
