"""The supervisor restarts failed parts, stops parts in order, and stops them all on a fatal error."""

from __future__ import annotations

import asyncio
import importlib
import os
import signal

import pytest
from structlog.testing import capture_logs

from codemojex.concurrency.part import Part
from codemojex.concurrency.retry import sleep_unless_stopped
from codemojex.monitoring.metrics import PART_LABELS
from codemojex.process import server_guard, supervisor
from codemojex.process.supervisor import Supervisor
from codemojex.scoring.worker import RestartableWorker
from emq import EmbeddedServer
from emq.errors import NoServer
from tests.support.waiting import until


class FakePart(Part):
    """A fake part that fails ``failures`` times, then runs until it is stopped and records its shutdown."""

    def __init__(
        self, name: str, events: list[str], *, failures: int = 0, error: Exception | None = None
    ) -> None:
        super().__init__()
        self._name = name
        self.said = events
        self.failures = failures
        self.error = error or RuntimeError(name)
        self.started = asyncio.Event()

    @property
    def name(self) -> str:
        return self._name

    async def run(self) -> None:
        if self.failures:
            self.failures -= 1
            raise self.error
        self.started.set()
        await self._stop.wait()
        self.said.append(f"{self.name} ended")

    def stop(self) -> None:
        self.said.append(f"{self.name} asked to stop")
        super().stop()


@pytest.fixture(autouse=True)
def _shorten_delays(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(supervisor, "_INITIAL_BACKOFF_S", 0.01)


async def test_failed_part_is_restarted_without_affecting_the_others():
    events: list[str] = []
    flaky, healthy = FakePart("flaky", events, failures=3), FakePart("healthy", events)
    supervisor = Supervisor([flaky, healthy])

    with capture_logs() as logged:
        running = asyncio.create_task(supervisor.run())
        await asyncio.wait_for(flaky.started.wait(), 60)

    # Failures are logged with decreasing frequency, so the third is not.
    assert [line["times"] for line in logged] == [1, 2]
    assert healthy.started.is_set()
    assert events == []
    assert supervisor.restarts == {"flaky": 3, "healthy": 0}
    supervisor.stop()
    await running


async def test_parts_are_stopped_one_at_a_time_in_order():
    events: list[str] = []
    parts = [FakePart(name, events) for name in ("intake", "bursts", "notifier")]
    supervisor = Supervisor(parts)
    running = asyncio.create_task(supervisor.run())
    for fake in parts:
        await fake.started.wait()

    supervisor.stop()
    await running

    assert events == [
        f"{name} {what}" for name in ("intake", "bursts", "notifier") for what in ("asked to stop", "ended")
    ]


async def test_fatal_error_stops_the_other_parts_cleanly_and_is_raised():
    events: list[str] = []
    doomed = FakePart("doomed", events, failures=1, error=PermissionError("token refused"))
    healthy = FakePart("healthy", events)
    supervisor = Supervisor([doomed, healthy], fatal=(PermissionError,))

    with pytest.raises(PermissionError, match="token refused"):
        await supervisor.run()

    assert "healthy ended" in events


async def test_part_that_does_not_stop_is_cancelled_after_the_grace_period():
    events: list[str] = []
    stubborn, healthy = FakePart("stubborn", events), FakePart("healthy", events)
    stubborn.stop = lambda: None
    supervisor = Supervisor([stubborn, healthy], grace_s=0.2)
    running = asyncio.create_task(supervisor.run())
    await stubborn.started.wait()

    supervisor.stop()
    await asyncio.wait_for(running, 60)

    assert events == ["healthy asked to stop", "healthy ended"]


def test_restarts_of_every_part_keep_their_metric_label():
    for module in ("run", "bot", "miniapp"):
        importlib.import_module(f"codemojex.process.{module}")
    classes = [*Part.__subclasses__(), *RestartableWorker.__subclasses__()]

    assert PART_LABELS.keys() <= {each.__name__ for each in classes}


async def test_server_guard_retries_until_the_queue_server_starts(monkeypatch):
    monkeypatch.setattr(server_guard, "_MAX_BACKOFF_S", 0.01)
    tries = [NoServer("no room"), NoServer("no room"), None]
    found = asyncio.Event()

    class Server:
        async def wait_for_exit(self) -> None:
            """The server has exited already."""

        async def ensure(self) -> None:
            if error := tries.pop(0):
                raise error
            guard.stop()
            found.set()

    guard = server_guard.ServerGuard(Server(), interval_s=0.01)

    await asyncio.wait_for(guard.run(), 60)

    assert found.is_set()


async def test_cancellation_is_not_lost_when_it_coincides_with_the_stop_event():
    """`asyncio.wait_for` can swallow a cancellation that coincides with the end of the wait."""
    stop = asyncio.Event()

    async def work() -> None:
        await sleep_unless_stopped(stop, 60)
        await asyncio.Event().wait()

    working = asyncio.create_task(work())
    for _ in range(3):
        await asyncio.sleep(0)

    stop.set()
    await asyncio.sleep(0)
    working.cancel()

    done, _ = await asyncio.wait([working], timeout=60)
    assert done
    assert working.cancelled()


@pytest.mark.slow
async def test_server_guard_learns_of_an_exit_without_polling(tmp_path, monkeypatch):
    monkeypatch.setattr(server_guard, "_CHECK_INTERVAL_S", 3_600)
    server = await EmbeddedServer.start(tmp_path, persist=False)
    first_pid, guard = server.pid, server_guard.ServerGuard(server, interval_s=0.01)
    running = asyncio.create_task(guard.run())
    try:
        done, _ = await asyncio.wait([exit_wait := asyncio.create_task(server.wait_for_exit())], timeout=0.1)
        assert not done
        os.kill(first_pid, signal.SIGKILL)
        async with asyncio.timeout(60):
            await exit_wait
            await until(lambda: server.pid != first_pid)
    finally:
        guard.stop()
        await running
        await server.stop()
