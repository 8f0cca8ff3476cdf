"""PostgreSQL is switched over under emq's outbox. The worker is never restarted, and has its default timeouts."""

from __future__ import annotations

import asyncio
import os
import time
from pathlib import Path

import pytest

from tests.support.forks import Program
from tests.support.switchover import Fate, Route, query, replicated
from tests.support.waiting import until

pytestmark = [pytest.mark.usefixtures("at_length"), pytest.mark.timeout(300)]

# What the manual says to add to a URL with two hosts.
TWO_HOSTS_OPTIONS = "&target_session_attrs=read-write&connect_timeout=5"
SHOPS = {
    "SQLAlchemy": ("with_sqlalchemy", {}),
    "async SQLAlchemy": ("with_sqlalchemy", {"ASYNC": "1"}),
    "Django": ("with_django", {}),
}


@pytest.mark.parametrize("fate", Fate)
# The application's driver chooses the host, and cannot tell which of two poolers leads to the primary.
@pytest.mark.parametrize("route", [route for route in Route if route is not Route.TWO_POOLERS])
@pytest.mark.parametrize("shop", SHOPS)
async def test_relay_resumes_and_every_committed_job_runs(short_folder, valkey_url, queue, shop, route, fate):
    (module, worker_settings), programs = SHOPS[shop], []

    def start(command, **settings):
        environment = {
            "PATH": os.environ["PATH"],
            "PYTHONPATH": str(Path(__file__).parents[2]),
            "DATABASE_URL": pair.url + (TWO_HOSTS_OPTIONS if route is Route.TWO_HOSTS else ""),
            "REDIS_URL": valkey_url,
            "QUEUE": queue,
        }
        words, log = (
            [f"tests.faults.switchover_shop.{module}", command],
            short_folder / f"{len(programs)}.log",
        )
        programs.append(Program.start(command, words, environment | settings, short_folder, log))
        return programs[-1]

    def labels(event):
        return set(file.read_text().split()) if (file := short_folder / event).exists() else set()

    async with replicated(route, short_folder) as pair:
        try:
            assert await asyncio.to_thread(start("setup").wait) == 0
            worker, seller = start("work", **worker_settings), start("sell")
            await until(lambda: len(labels("ran")) > 20)

            reachable_at = await pair.switch_over(fate)

            seller.kill()  # an application's own connections are not the outbox's concern
            before = labels("committed")
            while not labels("committed") - before:
                assert time.monotonic() - reachable_at < 60
                seller = start("sell")
                await until(lambda seller=seller: seller.code is not None or labels("committed") - before)
            await until(lambda: labels("ran") & labels("committed") - before, "a new job has run")
            print(f"{shop}, {route}, {fate}: resumed after {time.monotonic() - reachable_at:.1f} s")
            seller.kill()
            await until(lambda: not query(pair.new, "SELECT 1 FROM emq_outbox"), "every row is deleted")
            assert labels("committed") <= {label for (label,) in query(pair.new, "SELECT * FROM orders")}
            assert {label for (label,) in query(pair.new, "SELECT * FROM orders")} <= labels("ran")
            assert worker.code is None
        finally:
            for program in programs:
                program.kill()
                print(f"--- {program.name}\n{program.output[-1500:]}")
