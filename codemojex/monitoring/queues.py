"""The game's queues, and emq's verdict on them as findings."""

from __future__ import annotations

import contextlib
from collections.abc import Iterable
from dataclasses import replace

import emq
from codemojex.config.settings import Settings
from codemojex.monitoring.findings import Finding, Level
from codemojex.scoring.guess_lanes import GuessLanes, shard_names
from codemojex.store.heartbeats import Role
from emq.monitoring.findings import Kind
from emq.monitoring.status import Status
from emq.monitoring.work_names import naming_work

_ROLE_BY_WORK = {"scoring": Role.WORKER, "notifications": Role.NOTIFIER, "coaching": Role.WORKER}
_REFUSAL_FIX = "restore the queue server; guesses are saved, and scored afterwards"


def work_by_queue(settings: Settings) -> dict[str, str]:
    """Return the names of the configured queues, each with what its jobs do."""
    shards = dict.fromkeys(shard_names(settings.guess_queue, settings.guess_shards), "scoring")
    return shards | {settings.coach_queue: "coaching", settings.notify_queue: "notifications"}


async def read_status(conn: emq.Connector, settings: Settings) -> Status:
    """Examine the game's queues, including the shards that only other processes are configured with."""
    lanes = GuessLanes(conn, settings.guess_queue, settings.guess_shards)
    with contextlib.suppress(emq.ServerRefused):  # the account may have no access to the list of shards
        await lanes.discover_shards()
    others = map(conn.queue, (settings.notify_queue, settings.coach_queue))
    with naming_work({}):  # a finding's name already says what the work is
        return await Status.read([*lanes.queues, *others])


def work_findings(status: Status, settings: Settings, roles: Iterable[Finding]) -> list[Finding]:
    """Return a failure for each problem, most urgent first, and a pass for each kind of work that has none.

    Args:
        roles: includes the findings about the roles. A role that is not running already explains a missing worker.
    """
    work_of, running = work_by_queue(settings), {each.what for each in roles if each.level is Level.OK}
    findings, healthy = [], dict.fromkeys(_ROLE_BY_WORK if status.is_complete else ())
    for problem in (notice for notice in status.notices if notice.urgent):
        work = work_of.get(problem.queue, "scoring")
        healthy.pop(work, None)
        if problem.kind is Kind.REFUSING_SERVER:
            findings.append(Finding("queue", Level.FAILED, problem.message, _REFUSAL_FIX))
        elif problem.kind not in (Kind.NO_WORKER, Kind.LOST_WORKER) or _ROLE_BY_WORK[work] in running:
            command = replace(problem, task="").command("codemojex queue")  # the game has no tasks to select
            findings.append(Finding(work, Level.FAILED, problem.message, f"run `{command}`"))
    return findings + [Finding(work, Level.OK, "no problems") for work in healthy]
