"""`App.buffer` in whole programs: their imports, forks, signals and exits, and under gevent."""

from __future__ import annotations

import subprocess
import sys

import pytest

from tests.support.ports import held
from tests.support.waiting import WITHIN_S

pytestmark = pytest.mark.slow

PRELUDE = """
import logging, os, signal, sys, threading, emq
logging.basicConfig(level="ERROR", format="%(event_key)s %(args)s", stream=sys.stdout)
app = emq.App(sys.argv[1])

@app.task(queue=sys.argv[2])
def record(number: int) -> None: ...
"""

SHORT_WAIT = "import emq.app.buffer.pending as pending; pending.INTERRUPTED_WAIT_S = 0.02\n"
NEVER_LEFT = (
    "buffer = app.buffer(timeout=None).__enter__()\nfor n in range(3): buffer.add(record.prepare(n))\n"
)


def run(program: str, url: str, queue: str, first_line: str = "") -> list[str]:
    command = [sys.executable, "-c", first_line + PRELUDE + program, url, queue]
    process = subprocess.run(command, capture_output=True, text=True, check=False, timeout=WITHIN_S)
    assert (process.returncode, process.stderr) == (0, "")
    return process.stdout.splitlines()


async def test_the_buffer_is_loaded_on_first_use_and_sends_at_exit(valkey_url, jobs):
    program = f"""
record.enqueue(0)
print([name for name in sys.modules if "emq.app.buffer" in name or "emq.queue.ordering" in name])
import emq.app.buffer.pending as pending; pending.INTERRUPTED_WAIT_S = {WITHIN_S}
{NEVER_LEFT}
print([name for name in sys.modules if name.startswith("emq.worker")])
"""

    assert run(program, valkey_url, jobs.name) == ["[]", "[]"]
    assert await jobs.pending_size() == 4


def test_each_open_buffer_logs_its_remaining_calls_at_exit():
    with held() as port:
        lines = run(SHORT_WAIT + NEVER_LEFT * 2, f"redis://127.0.0.1:{port}", "default")

    assert [line.partition(",")[0] for line in lines] == ["emq.buffer.not_landed (3"] * 2


def test_ctrl_c_ends_the_wait_at_the_end_of_the_block():
    program = """
signal.signal(signal.SIGALRM, signal.default_int_handler)
try:
    with app.buffer(timeout=None) as buffer:
        buffer.add(record.prepare(1))
        signal.setitimer(signal.ITIMER_REAL, 0.05)
except KeyboardInterrupt:
    print("interrupted")
"""
    with held() as port:
        lines = run(SHORT_WAIT + program, f"redis://127.0.0.1:{port}", "default")

    assert sorted(line.partition(",")[0] for line in lines) == ["emq.buffer.not_landed (1", "interrupted"]


async def test_a_forked_child_cannot_use_its_parent_s_buffer_but_can_open_its_own(valkey_url, jobs):
    program = """
import warnings; warnings.simplefilter("ignore", DeprecationWarning)
with app.buffer() as buffer:
    buffer.add(record.prepare(1))
    buffer.flush()
    if child := os.fork():
        assert os.waitpid(child, 0)[1] == 0
        buffer.add(record.prepare(2))
    else:
        for use in (lambda: buffer.add(record.prepare(3)), buffer.flush):
            try:
                use()
            except emq.Closed:
                print("refused")
        with app.buffer() as own:
            own.add(record.prepare(4))
"""

    assert run(program, valkey_url, jobs.name) == ["refused"] * 2
    assert await jobs.pending_size() == 3


async def test_greenlets_share_a_buffer_and_its_waits_block_no_other_greenlet(valkey_url, jobs):
    pytest.importorskip("gevent")
    program = """
import gevent, emq.app.buffer.pending as pending
pending.MAX_CALLS, order = 1, []

def produce(name):
    for number in range(50):
        buffer.add(record.prepare(number))
        order.append(name)

with app.buffer() as buffer:
    gevent.joinall([gevent.spawn(produce, name) for name in "ab"], raise_error=True)
print(order != sorted(order))
"""

    assert run(program, valkey_url, jobs.name, "import gevent.monkey; gevent.monkey.patch_all()") == ["True"]
    assert await jobs.pending_size() == 100
