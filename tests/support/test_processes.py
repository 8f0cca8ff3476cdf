"""The helpers that inspect processes give the same answers with ps, as on macOS, as with /proc."""

from __future__ import annotations

import os
import signal
import subprocess

import pytest

from tests.support import processes
from tests.support.processes import alive, children, stopped
from tests.support.requirements import needs_proc, require_program
from tests.support.waiting import eventually


@pytest.mark.slow
@pytest.mark.parametrize("has_proc", [pytest.param(True, marks=needs_proc), False])
def test_a_child_is_seen_running_stopped_and_ended(monkeypatch, has_proc):
    require_program("ps")
    monkeypatch.setattr(processes, "HAS_PROC", has_proc)
    others = set(children(os.getpid()))

    with subprocess.Popen(["sleep", "100"]) as child:
        try:
            assert set(children(os.getpid())) - others == {child.pid}
            assert (alive(child.pid), stopped(child.pid)) == (True, False)
            child.send_signal(signal.SIGSTOP)
            eventually(lambda: stopped(child.pid))
        finally:
            child.kill()
        eventually(lambda: not alive(child.pid))  # a zombie

    assert (alive(child.pid), stopped(child.pid)) == (False, False)
