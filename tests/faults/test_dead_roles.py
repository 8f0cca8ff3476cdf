"""With default timings, the console and `doctor` report a killed, frozen or stopped role within a minute."""

from __future__ import annotations

import asyncio
import time
from signal import SIGKILL, SIGSTOP, SIGTERM

import pytest

from codemojex.store.heartbeats import Role
from tests.support.waiting import until
from tests.system.conftest import deployment  # noqa: F401  a fixture by import
from tests.system.monitor import Monitor, start_role

pytestmark = pytest.mark.usefixtures("at_length")


@pytest.mark.timeout(400)
@pytest.mark.parametrize("signal", [SIGKILL, SIGSTOP, SIGTERM], ids=lambda signal: signal.name)
async def test_each_dead_role_is_reported_within_a_minute(deployment, signal):  # noqa: F811
    deployment.settings |= {"SWEEP_SECONDS": "", "SWEEP_AFTER_SECONDS": ""}  # empty means the default
    monitor = await Monitor.start(deployment)
    assert (await monitor.doctor())[0] == []
    processes = {role: start_role(deployment, role) for role in Role}
    await until(monitor.is_green, "all roles run")

    for role, process in processes.items():
        began = time.monotonic()
        process.signal(signal)
        while not await monitor.is_red(role):
            assert time.monotonic() - began < 60
            await asyncio.sleep(0.5)
        console_s = time.monotonic() - began
        failed, roles = await monitor.doctor()
        doctor_s = time.monotonic() - began

        print(
            f"{signal.name} {role}: console red after {console_s:.1f} s, doctor failed after {doctor_s:.1f} s"
        )
        assert role in failed
        assert doctor_s < 60
        assert roles[role]["processes"][0]["state"] == ("stopped" if signal is SIGTERM else "lost")

        process.kill()
        start_role(deployment, role)
        await until(monitor.is_green, f"the new {role} runs")
        assert (await monitor.doctor())[0] == []
