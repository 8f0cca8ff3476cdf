"""The made-up incident in the manual's pictures of emq's console."""

from __future__ import annotations

import asyncio
import math
import random

import emq
from emq.keys import Keyspace
from emq.monitoring.journal import HOUR_MS
from tests.emq.control.console import call, fail
from tests.emq.journals import add_last_run, add_runs, add_worker, runs_of

# Each task's queue, runs per hour and median duration in ms.
_TASKS = {
    "send_mail": ("default", 400, 60),
    "charge_card": ("default", 300, 240),
    "resize_image": ("media", 200, 400),
    "export_catalog": ("media", 8, 40_000),
}


async def stage(conn: emq.Connector) -> None:
    """Record a day of runs, 300 dead letters, a lost worker and a missed report. Then run jobs until cancelled."""
    rng, default, reports = random.Random(1), conn.queue("default"), conn.queue("reports")
    for hours_ago in range(24, -1, -1):
        for name in ("default", "media"):
            entries = [_hour_of(task, hours_ago, rng) for task in _TASKS if _TASKS[task][0] == name]
            await add_runs(conn.queue(name), *entries, hours_ago=hours_ago)
    mail, charge = call("send_mail", to="ada@example.org"), call("charge_card", order=1149)
    await fail(default, *[charge] * 150, error="GatewayTimeout: no reply for order 1149")
    await fail(default, *[mail] * 15, error="SMTPRecipientsRefused: 451 try again later")
    await fail(default, *[mail] * 135, error="SMTPServerDisconnected: Connection unexpectedly closed")
    await reports.repeats.every("task:nightly_report", 24 * HOUR_MS, call("nightly_report"))
    await conn.command("ZINCRBY", Keyspace("reports").repeat, -49 * HOUR_MS // 2, "task:nightly_report")
    await conn.command("SADD", Keyspace("reports").declarations, "task:nightly_report")
    await add_last_run(reports, "task:nightly_report", ago_ms=49 * HOUR_MS // 2)
    await add_worker(reports, "batch-1", 4121, silent_ms=HOUR_MS * 3 // 4)
    while True:
        for queue in (default, conn.queue("media")):
            for host in ("web-1", "web-2"):
                await add_worker(queue, host)
            await queue.enqueue_many([(id, mail) for id in emq.mint_many("JOB", rng.randint(1, 9))])
            await queue.complete_many(await queue.claim_batch(rng.randint(1, 10)))
        await asyncio.sleep(1)


def _hour_of(task: str, hours_ago: int, rng: random.Random):
    queue, runs, median_ms = _TASKS[task]
    count = round(runs * (1 + 0.6 * math.cos(hours_ago / 3.8)))
    failures = (rng.randrange(4) if hours_ago else 150) if queue == "default" else 0
    return runs_of(task, [median_ms * rng.lognormvariate(0, 0.4) for _ in range(count)], failures)
