"""Leave jobs in every state that a release offers, and write down their ids.

Usage: jobs.py REDIS_URL REPORT_FILE

Each feature has a queue of its own. The report maps queue -> job name -> job id; a job's payload is its name.
"""

from __future__ import annotations

import asyncio
import json
import sys
from collections import defaultdict
from datetime import date
from pathlib import Path

import emq

MINUTE_MS = 60_000
DAY_MS = 86_400_000
BINARY = bytes(range(256))
LIMITED, PAUSED, WEIGHTED = (emq.group("CUS", number) for number in (1, -2, 3))


class Ids(dict[str, str]):
    """The ids of one queue's jobs, by name."""

    def job(self, name: str) -> tuple[str, str]:
        """Return the id and payload of a new job."""
        self[name] = str(emq.mint("JOB"))
        return self[name], name


async def states(conn: emq.Connector, ids: Ids) -> None:
    queue, admin = emq.Jobs(conn, "states"), emq.Admin(conn, "states")
    await queue.enqueue_many(
        [ids.job(name) for name in ("completed", "dead", "retried", "abandoned", "held")]
    )
    completed, dead, retried, _, held = await queue.claim_batch(5, lease_ms=MINUTE_MS)
    await queue.complete(completed.id, completed.token)
    await queue.retry(dead.id, dead.token, max_attempts=1, error="out of paper")
    await queue.retry(retried.id, retried.token, delay_ms=MINUTE_MS, error="try later")
    await queue.extend_lock(held.id, held.token, DAY_MS)
    await admin.add_log(dead.id, "printing")
    await queue.enqueue(*ids.job("pending"))
    await queue.enqueue(ids.job("binary")[0], BINARY)
    await queue.enqueue_in(*ids.job("due"), MINUTE_MS)
    await queue.enqueue_in(*ids.job("tomorrow"), DAY_MS)


async def paused(conn: emq.Connector, ids: Ids) -> None:
    await emq.Jobs(conn, "paused").enqueue(*ids.job("pending"))
    await emq.Admin(conn, "paused").pause()


async def lanes(conn: emq.Connector, ids: Ids) -> None:
    queue = emq.Lanes(conn, "lanes")
    await queue.limit(LIMITED, 1)
    await queue.enqueue_many([(LIMITED, *ids.job(f"limited {n}")) for n in range(3)])
    await queue.claim(lease_ms=MINUTE_MS)
    await queue.enqueue(PAUSED, *ids.job("paused"))
    await queue.pause(PAUSED)
    await queue.weight(WEIGHTED, 2)
    await queue.enqueue_many([(WEIGHTED, *ids.job(f"weighted {n}")) for n in range(3)])
    await queue.enqueue_in(WEIGHTED, *ids.job("due"), MINUTE_MS)


async def results(conn: emq.Connector, ids: Ids) -> None:
    queue = conn.queue("results", remember_ms=DAY_MS)
    await queue.enqueue_many([ids.job(name) for name in ("completed", "checkpointed", "cancelled")])
    completed, checkpointed = await queue.claim_batch(2)
    await queue.complete(completed.id, completed.token, BINARY)
    await queue.checkpoint(checkpointed.id, checkpointed.token, "page 7", MINUTE_MS)
    await queue.cancel(ids["cancelled"])


async def keys(conn: emq.Connector, ids: Ids) -> None:
    queue = conn.queue("keys")
    await queue.enqueue(*ids.job("unique"), key="unique")
    await queue.enqueue(*ids.job("throttled"), key="throttled", ttl_ms=DAY_MS)
    await queue.enqueue(*ids.job("debounced"), key="debounced", debounce_ms=MINUTE_MS)


async def rates(conn: emq.Connector, ids: Ids) -> None:
    queue = conn.queue("rates")
    await queue.admin.rate(3, per_ms=DAY_MS)
    await queue.lanes.rate(LIMITED, 1, per_ms=DAY_MS)
    await queue.enqueue_many([ids.job(f"plain {n}") for n in range(3)])
    await queue.lanes.enqueue_many([(LIMITED, *ids.job(f"lane {n}")) for n in range(2)])


async def flows(conn: emq.Connector, ids: Ids) -> None:
    queue, other = conn.queue("flows"), conn.queue("flows.other")
    children = [ids.job("completed"), ids.job("pending"), emq.Child(ids.job("remote"), queue=other.name)]
    await queue.flows.enqueue_many([emq.Flow(ids.job("parent"), children)])
    for each in (queue, other):  # the remote child's result stays undelivered
        [child] = await each.claim_batch(1)
        await each.complete(child.id, child.token, child.payload)


async def repeats(conn: emq.Connector, ids: Ids) -> None:
    queue = conn.queue("repeats")
    await queue.repeats.every("interval", 40 * MINUTE_MS, "interval")
    await queue.repeats.cron("cron", "0 9 * * 1-5", "cron", tz="Europe/Berlin")


async def tasks(conn: emq.Connector, ids: Ids) -> None:
    @emq.task
    async def send_letter(to: str, on: date, copies: int = 1) -> None: ...

    id, payload = send_letter.job("Вера", date(2026, 5, 14), copies=2)
    ids["call"] = str(id)
    await conn.queue("tasks").enqueue(id, payload)


async def main(redis_url: str, report_file: str) -> None:
    features = [states, paused, lanes]
    if hasattr(emq, "Queue"):  # since 2272a5b
        features += [results, keys, rates, flows, repeats, tasks]
    report: dict[str, Ids] = defaultdict(Ids)
    async with await emq.connect(redis_url) as conn:
        for feature in features:
            await feature(conn, report[feature.__name__])
    Path(report_file).write_text(json.dumps(report, indent=1) + "\n", "utf-8")


if __name__ == "__main__":
    asyncio.run(main(*sys.argv[1:]))
