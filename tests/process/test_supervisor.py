"""The supervisor restarts failed parts, stops parts in order, and stops them all on a fatal error."""

from __future__ import annotations

import asyncio

import pytest
from structlog.testing import capture_logs

from codemojex.concurrency.retry import rest
from codemojex.process import server_guard, supervisor
from codemojex.process.supervisor import Part, Supervisor
from emq.errors import NoServer


class Actor:
    """A fake part that fails ``failures`` times, then runs until it is stopped and records its shutdown."""

    def __init__(
        self, name: str, said: list[str], *, failures: int = 0, error: Exception | None = None
    ) -> None:
        self.name = name
        self.said = said
        self.failures = failures
        self.error = error or RuntimeError(name)
        self.runs = asyncio.Event()
        self.told = asyncio.Event()

    async def run(self) -> None:
        if self.failures:
            self.failures -= 1
            raise self.error
        self.runs.set()
        await self.told.wait()
        self.said.append(f"{self.name} ended")

    def stop(self) -> None:
        self.said.append(f"{self.name} told")
        self.told.set()

    def part(self) -> Part:
        return Part(self.name, self.run, self.stop)


@pytest.fixture(autouse=True)
def _hurry(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(supervisor, "_FIRST_WAIT_S", 0.01)


async def test_a_part_that_fails_is_started_again_and_its_neighbours_never_notice():
    said: list[str] = []
    frail, sound = Actor("frail", said, failures=3), Actor("sound", said)
    supervisor = Supervisor([frail.part(), sound.part()])

    with capture_logs() as logged:
        running = asyncio.create_task(supervisor.run())
        await asyncio.wait_for(frail.runs.wait(), 60)

    # Failures are logged with decreasing frequency, so the third is not.
    assert [line["times"] for line in logged] == [1, 2]
    assert sound.runs.is_set()
    assert said == []
    assert supervisor.restarts == {"frail": 3, "sound": 0}
    supervisor.stop()
    await running


async def test_parts_are_stopped_one_after_the_other_in_their_order():
    said: list[str] = []
    actors = [Actor(name, said) for name in ("intake", "bursts", "notifier")]
    supervisor = Supervisor([actor.part() for actor in actors])
    running = asyncio.create_task(supervisor.run())
    for actor in actors:
        await actor.runs.wait()

    supervisor.stop()
    await running

    assert said == [
        f"{name} {what}" for name in ("intake", "bursts", "notifier") for what in ("told", "ended")
    ]


async def test_a_fatal_error_stops_everything_well_and_is_raised():
    said: list[str] = []
    doomed = Actor("doomed", said, failures=1, error=PermissionError("token refused"))
    sound = Actor("sound", said)
    supervisor = Supervisor([doomed.part(), sound.part()], fatal=(PermissionError,))

    with pytest.raises(PermissionError, match="token refused"):
        await supervisor.run()

    assert "sound ended" in said


async def test_a_part_that_will_not_stop_is_cut_off_after_the_grace():
    said: list[str] = []
    stubborn, sound = Actor("stubborn", said), Actor("sound", said)
    stubborn.stop = lambda: None
    supervisor = Supervisor([stubborn.part(), sound.part()], grace_s=0.2)
    running = asyncio.create_task(supervisor.run())
    await stubborn.runs.wait()

    supervisor.stop()
    await asyncio.wait_for(running, 60)

    assert said == ["sound told", "sound ended"]


async def test_the_guard_goes_on_while_no_queue_server_can_be_started(monkeypatch):
    monkeypatch.setattr(server_guard, "_LONGEST_WAIT_S", 0.01)
    tries = [NoServer("no room"), NoServer("no room"), None]
    found = asyncio.Event()

    class Server:
        async def ensure(self) -> None:
            if error := tries.pop(0):
                raise error
            guard.stop()
            found.set()

    guard = server_guard.ServerGuard(Server(), every_s=0.01)

    await asyncio.wait_for(guard.run(), 60)

    assert found.is_set()


async def test_who_is_cancelled_at_the_end_of_a_rest_goes_no_further():
    """`asyncio.wait_for` can swallow a cancellation that coincides with the end of the wait."""
    stop = asyncio.Event()

    async def work() -> None:
        await rest(stop, 60)
        await asyncio.Event().wait()

    working = asyncio.create_task(work())
    for _ in range(3):
        await asyncio.sleep(0)

    stop.set()
    await asyncio.sleep(0)
    working.cancel()

    done, _ = await asyncio.wait([working], timeout=5)
    assert done
    assert working.cancelled()
