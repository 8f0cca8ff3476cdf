"""A running worker needs no file of its installation, and emq works from a zip file."""

from __future__ import annotations

import shutil
import subprocess
import sys
from pathlib import Path

import pytest

import emq
from emq.keys import Keyspace
from emq.scripts import folder
from tests.emq.control.work_command import Work
from tests.support.waiting import until

pytestmark = pytest.mark.slow

APP = """
import asyncio, contextlib, os, resource
from datetime import timedelta
import emq

app = emq.App()
files = []

@app.task(queue=os.environ["QUEUE"])
def first(uses_up_files: bool) -> str:
    if uses_up_files:
        resource.setrlimit(resource.RLIMIT_NOFILE, (64, 64))
        with contextlib.suppress(OSError):
            while True:
                files.append(os.dup(1))
    return emq.__file__

@app.task(queue=os.environ["QUEUE"], attempts=2, backoff=emq.fixed(0))
async def second(job: emq.HeldJob) -> str:
    if job.attempt == 1:
        raise ConnectionError
    if not await job.restore():
        await job.checkpoint("delayed")
        raise emq.Later(timedelta(milliseconds=1))
    await job.progress("renewing")
    await job.log("renewing")
    await job.children()
    expiry = job.lease.until
    while job.lease.until == expiry:
        await asyncio.sleep(0.01)
    return "renewed"
"""


def install(site: Path) -> Path:
    """Lay emq out as its wheel does."""
    package = shutil.copytree(Path(emq.__file__).parent, site / "emq")
    shutil.copytree(folder(), package / "lua")
    return site


@pytest.mark.parametrize(
    "fault", ["deleted", pytest.param("no file descriptors", marks=pytest.mark.thorough)]
)
async def test_a_worker_that_can_read_no_file_retries_delays_and_renews(
    work: Work, jobs: emq.Queue, queue: str, tmp_path: Path, fault: str
) -> None:
    async def result_of(payload: str) -> bytes:
        await jobs.enqueue(id := emq.mint("JOB"), payload)
        return await jobs.result(id, within_s=30)

    site = install(tmp_path / "site")
    (site / "shop.py").write_text(APP)
    work.environment |= {"PYTHONPATH": str(site), "QUEUE": queue}
    worker = await work.start("shop:app", "--lease", "3")
    assert str(site).encode() in await result_of('{"task":"first","arguments":{"uses_up_files":false}}')
    await until(lambda: jobs.conn.command("EXISTS", Keyspace(queue).journal + "workers"))

    if fault == "deleted":
        shutil.rmtree(site)
    else:
        await result_of('{"task":"first","arguments":{"uses_up_files":true}}')

    assert await result_of('{"task":"second","arguments":{}}') == b'"renewed"'
    code, _, log = await worker.ended(15)
    assert (code, "jobs done: " in log, "retried: 1" in log) == (0, True, True), log


def test_a_producer_in_a_zip_file_reads_only_the_scripts_that_it_uses(
    valkey_url: str, queue: str, tmp_path: Path
) -> None:
    archive = shutil.make_archive(str(tmp_path / "app"), "zip", install(tmp_path / "site"))
    program = f"""
import sys
sys.path.insert(0, {archive!r})
import emq, emq.scripts
with emq.sync.Producer({valkey_url!r}) as producer:
    producer.queue({queue!r}).enqueue(emq.mint("JOB"), "letter")
print(emq.__file__.startswith({archive!r}), emq.scripts.script.cache_info().currsize)
emq.scripts.read_all()
print(emq.scripts.script.cache_info().currsize)
from emq.console.responses import read_static_files
print(*sorted(read_static_files()))
"""
    output = subprocess.run([sys.executable, "-c", program], capture_output=True, text=True, cwd=tmp_path)

    script_count = len([*folder().glob("*.lua")])
    assert output.stdout.split() == [
        *("True", "2", str(script_count)),  # the two lease a node id and enqueue
        *("/clicks.js", "/console.css", "/console.js", "/console.svg", "/patch.js"),
    ], output.stderr
