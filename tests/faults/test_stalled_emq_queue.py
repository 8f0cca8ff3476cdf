"""In real time, `emq queues --check` reports a worker whose handlers return, but whose jobs never complete."""

from __future__ import annotations

import asyncio
import time

import pytest

import emq
from emq.scripts import folder, script
from tests.emq.control.work_command import work_command
from tests.support.servers import Kind, ServerProcess

pytestmark = [pytest.mark.usefixtures("at_length"), pytest.mark.timeout(600)]


async def test_a_worker_that_may_not_complete_jobs_is_reported_within_six_minutes(tmp_path, short_folder):
    async def check_until(expected_code: int, within_s: float) -> tuple[float, str]:
        """Enqueue a job and run the check every ten seconds. Return the time that it took, and the last output."""
        started_at = time.monotonic()
        while True:
            await conn.queue("mail").enqueue(emq.mint("JOB"), "letter")
            await asyncio.sleep(10)
            command = await work.start_command("queues", "--check", "--url", server.url)
            code, lines, _ = await command.ended()
            elapsed_s, output = time.monotonic() - started_at, " ".join(" ".join(lines).split())
            assert elapsed_s < within_s, output
            if code == expected_code:
                return elapsed_s, output
            assert "All is well" not in output

    server = ServerProcess(Kind.VALKEY, short_folder).start()
    allowed = (
        f"+evalsha|{script(path.stem).sha}" for path in folder().glob("*.lua") if path.stem != "complete"
    )
    server.command("ACL", "SETUSER", "worker", "on", ">pw", "~*", "&*", "+@all", "-evalsha", *allowed)
    try:
        async with (
            emq.connect(server.url) as conn,
            work_command(tmp_path, server.url.replace("://", "://worker:pw@"), "mail") as work,
        ):
            worker = await work.start("letters:send")
            await worker.logged("working on")
            output_read = asyncio.create_task(worker.process.communicate())  # a full pipe would block it

            elapsed_s, output = await check_until(1, within_s=360)
            print(f"reported after {elapsed_s:.0f} s: {output}")
            assert elapsed_s > 240
            assert ("NOPERM" in output, "emq workers mail" in output) == (True, True)

            server.command("ACL", "SETUSER", "worker", "+evalsha")
            elapsed_s, output = await check_until(0, within_s=150)
            print(f"cleared after {elapsed_s:.0f} s: {output}")
            assert (await conn.queue("mail").counts()).completed
            worker.process.terminate()
            await output_read
    finally:
        server.stop()
