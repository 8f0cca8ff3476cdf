"""The console and the `emq` command on oversized values that another client stored."""

from __future__ import annotations

import asyncio
import json
import tracemalloc

import emq
from emq import console
from emq.keys import Keyspace
from tests.emq.control.command import run_here
from tests.emq.control.console import get
from tests.emq.core.makers import Maker
from tests.limits.registry import HUGE_TEXT, Case, exceeds

MARKER = "[truncated from 20,000,000 bytes]"


async def command(case: Case, verb: str, *words: str) -> str:
    done = await asyncio.to_thread(run_here, (verb, case.queue.name, *words, "--url", case.url), "", 0)
    return done.stdout


async def page(case: Case, tab: str, **query: str) -> str:
    shown = await get(console.Site(case.queue.conn), f"queue/{case.queue.name}/{tab}", **query)
    assert shown.status == 200
    return shown.body


async def job_with_a_huge_log_line(queue: emq.Queue) -> str:
    id = await Maker(queue.conn, queue.name).waiting()
    await queue.conn.command("RPUSH", Keyspace(queue.name).logs(id), HUGE_TEXT)
    return id


@exceeds("emq.cli.inspect.rows.FIELD_CHARS")
async def json_field(case: Case) -> None:
    id = await Maker(case.queue.conn, case.queue.name).waiting(b"x" * (case.limit + 1))
    assert json.loads(await command(case, "job", id, "--json"))["payload"] == "x" * case.limit + "…"


@exceeds("emq.monitoring.previews.PAGE_LOG_BYTES")
async def log_page(case: Case) -> None:
    id = await job_with_a_huge_log_line(case.queue)
    assert MARKER in await page(case, "job", id=id)
    assert len(await command(case, "job", id)) < case.limit


@exceeds("emq.monitoring.previews.JSON_LOG_BYTES")
async def json_log(case: Case) -> None:
    id = await job_with_a_huge_log_line(case.queue)
    assert MARKER in await command(case, "job", id, "--json")


@exceeds("emq.monitoring.previews.PREVIEW_BYTES")
async def stored_values(case: Case) -> None:
    make, value = Maker(case.queue.conn, case.queue.name), b"x" * 8_000_000
    id = (await make.dead()).id
    await make.waiting(value)
    await case.queue.repeats.every("report", every_ms=60_000, payload=value)
    await make.conn.command("HSET", make.keys.job(id), "payload", value, "last_error", value)
    await make.conn.command("HSET", make.keys.heard(id, "processed"), emq.mint("JOB"), value)

    tracemalloc.start()
    for tab in ("pending", "dead", "repeats", "job"):
        assert "x…" in await page(case, tab, id=id)
    for words in (["peek"], ["browse"], ["dead"], ["repeats"], ["job", id]):
        assert "x…" in await command(case, *words, "--json")
    _, peak = tracemalloc.get_traced_memory()
    tracemalloc.stop()

    assert peak < len(value), f"{peak:,} bytes: a view read a whole value"


@exceeds("emq.console.history.MAX_QUEUES")
async def discovered_queues(case: Case) -> None:
    conn = case.queue.conn
    for number in range(case.limit + 1):
        await conn.queue(f"mail{number}").enqueue(emq.mint("JOB"), "")
    assert "more queues are not shown" in (await get(console.Site(conn), "queue")).body
