"""The only worker of a periodic task is killed, and the console, `emq stats` and `/metrics` all report it."""

from __future__ import annotations

import asyncio
import signal

import emq
from emq import console
from tests.emq.control.command import lines, run_here
from tests.emq.control.console import get, scrape, words
from tests.emq.control.work_command import work_command

REPORTS = """
import emq

app = emq.App()

@app.task(queue={queue!r}, every=86_400)
def report() -> None: ...
"""


async def test_a_killed_worker_is_reported_everywhere(tmp_path, valkey_url, queue):
    async def run(command, *options):
        arguments = (command, queue, *options, "--json", "--url", valkey_url)
        return lines(await asyncio.to_thread(run_here, arguments, "", 0))

    async def until_printed(command, condition):
        async with asyncio.timeout(200):
            while not (found := [row for row in await run(command) if condition(row)]):
                await asyncio.sleep(0.5)
        return found[0]

    (tmp_path / "reports.py").write_text(REPORTS.format(queue=queue))
    alert = f'emq_problems{{kind="no_worker",queue="{queue}"}}'
    async with (
        emq.connect(valkey_url) as conn,
        console.serving(site := console.Site(conn, [queue])) as address,
        work_command(tmp_path, valkey_url, queue) as work,
    ):
        worker = await work.start("reports:app")
        await until_printed("repeats", bool)
        await run("repeats", "--run", "report")
        await until_printed("repeats", lambda repeat: "last_run" in repeat)
        assert [(task["task"], task["runs"]) for task in await run("tasks")] == [("report", 1)]
        assert "All is well" in words(await get(site, "queue"))
        assert f"{alert} 0.0" in (await scrape(address))[1]

        await worker.ended(signal.SIGKILL)
        await run("repeats", "--run", "report")

        no_worker, lost = (await until_printed("stats", lambda stats: len(stats["problems"]) == 2))[
            "problems"
        ]
        page, (_, metrics) = words(await get(site, "queue")), await scrape(address)

    assert (no_worker["kind"], lost["kind"]) == ("no_worker", "lost_worker")
    assert lost["subject"].endswith(f":{worker.process.pid}")
    assert no_worker["message"] in page
    assert lost["message"] in page
    assert f"{alert} 1.0" in metrics
    assert f'emq_workers{{queue="{queue}",state="lost"}} 1.0' in metrics
