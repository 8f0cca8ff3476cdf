"""The system calls of a bot on SQLite: an update is written, then synced, then acknowledged."""

from __future__ import annotations

import contextlib
import os
import re
import shutil
import signal
import subprocess
import sys

import pytest

from tests.support.requirements import missing
from tests.support.waiting import until
from tests.system.deployment import on_sqlite, with_webhook

UPDATES = 10
ACKNOWLEDGEMENT = {"polling": r"offset=\d+", "webhook": r'"HTTP/1.1 200'}


@contextlib.contextmanager
def traced_bot(deployment, trace):
    """Run a bot without a notifier, whose own syncs could hide a missing one."""
    calls = "trace=pwrite64,fdatasync,write,writev,sendto,sendmsg"
    strace = ["strace", "--seccomp-bpf", "-f", "-y", "-s", "4096", "-e", calls, "-o", str(trace)]
    if not shutil.which("strace") or subprocess.run([*strace, "true"], check=False).returncode:
        missing("a working strace")
    command = [*strace, sys.executable, "-m", "codemojex", "bot", "--no-notifier"]
    environment = deployment.environment | {"SWEEP_SECONDS": "60"}
    with subprocess.Popen(command, env=environment, cwd=deployment.folder, start_new_session=True) as bot:
        try:
            yield
        finally:
            os.killpg(bot.pid, signal.SIGKILL)


def calls_before_acknowledgement(trace, name, acknowledgement):
    """Return the calls from the first write of ``name`` to the next acknowledgement, if both have happened."""
    calls = trace.read_text().splitlines()
    start = next((n for n, call in enumerate(calls) if "-wal>" in call and name in call), len(calls))
    end = next((n for n in range(start, len(calls)) if re.search(acknowledgement, calls[n])), start)
    return calls[start:end]


def threads_that_synced_the_log(calls):
    """Return the threads that both began and finished a sync. strace splits a call that others interrupt."""
    began, finished = set(), set()
    for line in calls:
        thread, call = line.split(maxsplit=1)
        if re.match(r"fdatasync\(\d+<.*-wal>", call):
            began.add(thread)
        if thread in began and re.match(r"(<\.\.\. )?fdatasync.*= 0$", call):
            finished.add(thread)
    return finished


@on_sqlite
@pytest.mark.parametrize("intake", ACKNOWLEDGEMENT)
async def test_each_update_is_synced_off_the_event_loop_before_it_is_acknowledged(deployment, intake):
    if intake == "webhook":
        with_webhook(deployment)
    trace = deployment.folder / "trace"

    with traced_bot(deployment, trace):
        for number in range(UPDATES):
            name = f"Traced{number}"
            await (await deployment.person(name)).send("/new")

            async def acknowledged(name=name):
                if await deployment.pending():
                    return []
                return calls_before_acknowledgement(trace, name, ACKNOWLEDGEMENT[intake])

            await until(acknowledged, "the update is acknowledged")
            calls = await acknowledged()
            event_loop = calls[0].split()[0]
            assert threads_that_synced_the_log(calls) - {event_loop}
