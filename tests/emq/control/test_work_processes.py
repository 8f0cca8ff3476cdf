"""`emq work --processes`."""

from __future__ import annotations

import asyncio
import json
import os
import signal
import socket
from urllib.request import urlopen

import pytest

import emq
from tests.emq.control.work_command import Running, Work
from tests.emq.core.makers import pairs
from tests.support.processes import alive
from tests.support.waiting import eventually

pytestmark = pytest.mark.slow


LIFESPAN = ("--lifespan", "letters:lifespan")


async def started(running: Running, jobs: int = 0, processes: int = 1) -> list[int]:
    """Wait until the processes have entered their lifespan and the jobs have begun. Return the process ids."""
    lines = [await running.line() for _ in range(processes + jobs)]
    assert lines.count("begun") == jobs
    return [int(line.removeprefix("startup ")) for line in lines if line != "begun"]


@pytest.mark.thorough
async def test_signal_sent_to_every_process_causes_one_graceful_shutdown(work: Work, jobs: emq.Queue) -> None:
    await jobs.enqueue_many(pairs(2))
    flags = ("--processes", "2", "--concurrency", "1", "--grace", "60", "--json", *LIFESPAN)
    running = await work.start("letters:wait_for_file", *flags)
    pids = await started(running, jobs=2, processes=2)

    for pid in (pids[0], running.process.pid, pids[0]):  # systemd signals them all
        os.kill(pid, signal.SIGTERM)
        await asyncio.sleep(0.05)  # signals that arrive together count once
    (work.folder / "go").touch()
    code, lines, _ = await running.ended()

    assert (code, json.loads(lines[-1])["completed"]) == (0, 2)
    assert sorted(lines[:-1]) == sorted(["ended", "ended", *(f"shutdown {pid}" for pid in pids)])


@pytest.mark.thorough
async def test_a_crashed_process_is_restarted_with_backoff_until_it_starts(
    work: Work, jobs: emq.Queue
) -> None:
    running = await work.start("letters:send", "--processes", "1", *LIFESPAN)
    (pid,) = await started(running)
    await running.logged("working on")

    (work.folder / "broken").touch()
    os.kill(pid, signal.SIGKILL)
    crashed, refused = await running.logged("restarting"), await running.logged("restarting")
    (work.folder / "broken").unlink()
    (restarted,) = await started(running)
    await jobs.enqueue(emq.mint("JOB"), "it")

    assert f"{pid} was killed by signal 9" in crashed
    assert "no database" in refused
    assert (crashed.split()[-2], refused.split()[-2]) == ("0.25", "0.5")
    assert await running.line() == "sent it"
    assert (await running.ended(signal.SIGINT))[:2] == (0, [f"shutdown {restarted}"])


@pytest.mark.thorough
async def test_killing_the_supervisor_kills_busy_and_idle_processes(work: Work, jobs: emq.Queue) -> None:
    await jobs.enqueue_many(pairs(1))
    running = await work.start("letters:block", "--processes", "2", *LIFESPAN)
    pids = await started(running, jobs=1, processes=2)

    await running.ended(signal.SIGKILL)

    eventually(lambda: not any(map(alive, pids)))


@pytest.mark.thorough
async def test_a_second_signal_ends_all_processes_at_once(work: Work, jobs: emq.Queue) -> None:
    await jobs.enqueue_many(pairs(1))
    running = await work.start("letters:hang", "--processes", "1", "--grace", "600", *LIFESPAN)
    (pid,) = await started(running, jobs=1)

    code, _, _ = await running.ended_by_repeating(signal.SIGTERM)

    assert code == -signal.SIGTERM
    eventually(lambda: not alive(pid))


ECHO_IN_EACH_PAUSE = """
import os, signal
from emq.cli.runner import shutdown

def pause():
    os.write(1, b"paused %d\\n" % os.getpid())
    signal.raise_signal(signal.SIGTERM)

shutdown.wait_for_echo = pause
"""


@pytest.mark.thorough
@pytest.mark.parametrize(
    "flags", [(), ("--processes", "1"), ("--reload",)], ids=["alone", "processes", "reload"]
)
async def test_an_echo_neither_kills_nor_starts_another_pause(work: Work, jobs: emq.Queue, flags) -> None:
    """No signal kills during a pause, so a pause for each echo would make a held Ctrl-C do nothing."""
    (work.folder / "sitecustomize.py").write_text(ECHO_IN_EACH_PAUSE)
    work.environment["PYTHONPATH"] = str(work.folder)
    await jobs.enqueue_many(pairs(1))
    running = await work.start("letters:wait_for_file", "--grace", "600", *flags)
    assert await running.line() == "begun"

    running.process.send_signal(signal.SIGTERM)
    assert await running.line() == (pause := f"paused {running.process.pid}")
    (work.folder / "go").touch()
    code, lines, _ = await running.ended()

    assert (code, "ended" in lines, lines.count(pause)) == (0, True, 0)


@pytest.mark.thorough
async def test_a_frozen_process_is_killed_after_the_shutdown_deadline(work: Work, jobs: emq.Queue) -> None:
    await jobs.enqueue_many(pairs(1))
    running = await work.start("letters:freeze", "--processes", "1", "--grace", "0")
    assert await running.line() == "begun"

    code, _, log = await running.ended(signal.SIGTERM)

    assert code == 1
    assert "killed by signal 9" in log


async def test_until_empty_adds_up_the_counts_of_all_processes(work: Work, jobs: emq.Queue) -> None:
    await jobs.enqueue_many([(id, "it") for id, _ in pairs(50)])
    code, lines, _ = await work("letters:send", "--processes", "2", "--until-empty", "--json")

    assert (code, json.loads(lines[-1])["completed"], len(lines)) == (0, 50, 51)


@pytest.mark.thorough
async def test_until_empty_fails_if_a_process_crashed(work: Work, jobs: emq.Queue) -> None:
    await jobs.enqueue_many(pairs(1))
    code, _, log = await work("letters:crash", "--processes", "1", "--until-empty")

    assert (code, (await jobs.counts()).active) == (1, 1)
    assert "exited with status 70" in log


def two_adjacent_ports() -> tuple[int, socket.socket]:
    """Return a free port, and a socket that is bound to the next."""
    while True:
        with socket.create_server(("127.0.0.1", 0)) as first:
            port = first.getsockname()[1]
            try:
                return port, socket.create_server(("127.0.0.1", port + 1))
            except (OSError, OverflowError):
                continue


@pytest.mark.thorough
async def test_each_process_has_its_own_metrics_port(work: Work, queue: str) -> None:
    port, second = two_adjacent_ports()
    flags = ("--processes", "2", "--metrics", str(port), *LIFESPAN)
    with second:
        code, lines, log = await work("letters:send", *flags)
    assert (code, [line.split()[0] for line in lines]) == (1, ["startup", "shutdown"])
    assert f"emq: cannot listen on 127.0.0.1:{port + 1}" in log

    await started(await work.start("letters:send", *flags), processes=2)
    for each in (port, port + 1):
        with await asyncio.to_thread(urlopen, f"http://127.0.0.1:{each}/metrics") as page:
            assert f'queue="{queue}"' in page.read().decode()
