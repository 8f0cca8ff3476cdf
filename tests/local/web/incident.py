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
    """Record a day of runs, 300 dead letters, a lost worker and a missed report. Then run and hang until cancelled."""
    rng, (default, media, reports) = random.Random(1), map(conn.queue, ("default", "media", "reports"))
    for hours_ago in range(24, -1, -1):
        for name in ("default", "media"):
            entries = [_hour_of(task, hours_ago, rng) for task in _TASKS if _TASKS[task][0] == name]
            await add_runs(conn.queue(name), *entries, hours_ago=hours_ago)
    mail, charge = call("send_mail", to="ada@example.org"), call("charge_card", order=1149)
    await fail(default, *[charge] * 150, error="GatewayTimeout: no reply for order 1149")
    await fail(default, *[mail] * 15, error="SMTPRecipientsRefused: 451 try again later")
    await fail(default, *[mail] * 135, error="SMTPServerDisconnected: Connection unexpectedly closed")
    await reports.repeats.every("task:nightly_report", every_ms=24 * HOUR_MS, payload=call("nightly_report"))
    await conn.command("ZINCRBY", Keyspace("reports").repeat, -49 * HOUR_MS // 2, "task:nightly_report")
    await add_last_run(reports, "task:nightly_report", ago_ms=49 * HOUR_MS // 2)
    await add_worker(reports, "batch-1", 4121, silent_ms=HOUR_MS // 6)
    await add_runs(default, ("jobs", "send_mail", "0 150 150", "150 150"))
    await media.enqueue_many([(id, call("export_catalog")) for id in emq.mint_many("JOB", 16)])
    hung = [(job.id, "export_catalog", 420_000) for job in await media.claim_batch(16, lease_ms=HOUR_MS)]
    while True:
        await add_worker(media, "web-1", busy=16, running=hung)
        await add_runs(default, runs_of("send_mail", [60], 1, "failed"))
        for host in ("web-1", "web-2"):
            await add_worker(default, host)
        for queue, most in ((default, 9), (media, 2)):
            await queue.enqueue_many([(id, mail) for id in emq.mint_many("JOB", rng.randint(1, most))])
        await default.complete_many(await default.claim_batch(rng.randint(1, 10)))
        await asyncio.sleep(1)


def _hour_of(task: str, hours_ago: int, rng: random.Random):
    queue, runs, median_ms = _TASKS[task]
    count = round(runs * (1 + 0.6 * math.cos(hours_ago / 3.8)))
    failures = (rng.randrange(4) if hours_ago else 150) if queue == "default" else 0
    return runs_of(task, [median_ms * rng.lognormvariate(0, 0.4) for _ in range(count)], failures)
