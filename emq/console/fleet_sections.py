"""Reads the data for ``/tasks``, ``/workers`` and ``/metrics``, which cover all queues."""

from __future__ import annotations

import asyncio
from collections.abc import Sequence
from itertools import groupby
from operator import itemgetter

from ..ids import is_valid
from ..monitoring.fleet import ranked_tasks, ranked_workers
from ..monitoring.journal import read_last_runs
from ..monitoring.metrics import Metric, fleet_metrics, of_queue
from ..monitoring.previews import Previews
from ..monitoring.work_names import work_name
from ..queue.queue import Queue
from ..queue.search import extract_job_id
from . import pages
from .history import History
from .markup import Html, join
from .paging import Pager
from .routing import Page, Request, redirect


async def workers(history: History, request: Request) -> Page:
    """Return the page of workers."""
    return Page(
        "Workers", pages.workers.workers(await ranked_workers(await history.queues()), Pager(request.query))
    )


async def tasks(history: History, request: Request) -> Page:
    """Return the page of tasks. It also lists the repeats, because a task that missed its day has no runs to show."""
    if is_valid(id := extract_job_id(request.query.get("name", "")), "JOB"):
        return redirect(f"/queue?id={id}")
    queues, search = await history.queues(), request.query.get("name", "").strip().lower()
    rows = [task for task in await ranked_tasks(queues) if search in work_name(task.queue, task.name).lower()]
    if (field := request.query.get("sort", "")) in pages.tasks.ORDERS.values():
        rows.sort(key=lambda task: -getattr(task.total, field))
    repeats = await _repeats(queues, search, Pager(request.query, "repeats"))
    return Page(
        "Tasks",
        join(pages.tasks.heading(search), pages.tasks.tasks(rows, Pager(request.query), search), repeats),
    )


async def _repeats(queues: Sequence[Queue], search: str, pager: Pager) -> Html:
    entries = [
        (queue, entry)
        for queue in queues
        for entry in sorted(await queue.repeats.schedule())
        if search in entry[0].decode(errors="replace").lower()
    ]
    rows = []
    for queue, group in groupby(pager.rows(entries), itemgetter(0)):
        repeats = [repeat async for repeat in Previews(queue).repeats([entry for _, entry in group])]
        runs = await read_last_runs(queue, [repeat.name for repeat in repeats])
        rows += [(queue.name, repeat, runs.get(repeat.name)) for repeat in repeats]
    return join(pages.scheduling.all_repeats(rows), pager.links(len(entries)))


async def metrics(history: History) -> list[Metric]:
    """Return the metrics of every queue that can be read, and of its workers."""
    queues = await history.queues()
    groups = await asyncio.gather(*(of_queue(queue) for queue in queues), *map(fleet_metrics, queues))
    return [metric for group in groups for metric in group]
