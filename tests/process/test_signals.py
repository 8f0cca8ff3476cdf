"""The signals that stop the game's processes."""

from __future__ import annotations

import asyncio
import signal

import pytest

from codemojex.process import run


@pytest.fixture
async def stopping(request, monkeypatch):
    """The event of a process that started with the given handler for SIGHUP."""
    monkeypatch.setattr(run, "_start_exit_timer", lambda: None)
    previous = {each: signal.getsignal(each) for each in (signal.SIGHUP, signal.SIGINT, signal.SIGTERM)}
    signal.signal(signal.SIGHUP, request.param)
    run._stop_on_signals(event := asyncio.Event())
    yield event
    for signum, handler in previous.items():
        asyncio.get_running_loop().remove_signal_handler(signum)
        signal.signal(signum, handler)


@pytest.mark.parametrize("stopping", [signal.SIG_DFL], indirect=True)
async def test_a_hangup_stops_the_process_gracefully_however_often_it_comes(stopping):
    for signum in (signal.SIGHUP, signal.SIGHUP, signal.SIGTERM, signal.SIGHUP):
        stopping.clear()
        assert callable(signal.getsignal(signum))
        signal.raise_signal(signum)
        await stopping.wait()

    assert signal.getsignal(signal.SIGTERM) is signal.SIG_DFL


@pytest.mark.parametrize("stopping", [signal.SIG_IGN], indirect=True)
async def test_a_hangup_stays_ignored_under_nohup(stopping):
    assert signal.getsignal(signal.SIGHUP) is signal.SIG_IGN
