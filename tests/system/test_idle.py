"""An idle `codemojex up` sleeps. `python -m bench baseline` measures its CPU time."""

from __future__ import annotations

import asyncio
import sys

import pytest

from bench.baseline.bots import OURS, Contender, running
from bench.baseline.usage import Usage
from codemojex.local.telegram import LocalTelegram

MAX_WAKEUPS_PER_S = 25
"""The threads of the bot and of its queue server wake about 12 times a second. A slow machine only lowers that."""


@pytest.mark.skipif(sys.platform != "linux", reason="reads /proc")
async def test_an_idle_bot_rarely_wakes_up():
    app = {"MINIAPP_URL": "https://miniapp.invalid/", "MINIAPP_LISTEN": "127.0.0.1:0"}
    bot = Contender(OURS, (sys.executable, "-m", "codemojex", "up"), app)
    rates: list[float] = []
    async with LocalTelegram() as telegram, running(bot, telegram, webhook=False) as pid:
        # The first periods may include the rest of the startup.
        while len(rates) < 5 and min(rates, default=1e9) > MAX_WAKEUPS_PER_S:
            before = Usage.of(pid)
            await asyncio.sleep(3)
            after = Usage.of(pid)
            rates.append((after.wakeups - before.wakeups) / (after.at - before.at))

    assert 0 < min(rates) <= MAX_WAKEUPS_PER_S, rates
