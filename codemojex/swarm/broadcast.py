"""Send an operator's broadcast during a load test, and count the copies that are delivered."""

from __future__ import annotations

import asyncio

from codemojex.local.telegram import Event, EventKind
from codemojex.swarm.setup import InProcessSetup
from codemojex.swarm.system import System

_TEXT = "Load test announcement"
_BATCH_SIZE = 100


class Broadcast:
    """Starts and stops a broadcast to the players and to extra simulated users who do not play.

    Attributes:
        delivered: how many copies have arrived so far.
    """

    def __init__(self, setup: InProcessSetup, system: System) -> None:
        self.delivered = 0
        self._setup = setup
        self._system = system
        self._awaiting_greeting: set[int] = set()
        setup.telegram.world.listen(None, self._on_event)

    async def gather(self, audience: int) -> None:
        """Create ``audience`` people who send /start and then stay idle."""
        for number in range(1, audience + 1):
            person = await self._setup.person(f"Reader {number}")
            self._awaiting_greeting.add(person)
            await self._setup.say(person, person, "/start")
            if number % _BATCH_SIZE == 0 or number == audience:
                await self._system.until(
                    lambda: not self._awaiting_greeting, "the bot did not answer /start in time"
                )

    async def start(self) -> None:
        """Run `codemojex broadcast`."""
        await asyncio.to_thread(self._system.command, "broadcast", "--yes", _TEXT)

    async def stop(self) -> None:
        """Cancel the rest of the broadcast."""
        await asyncio.to_thread(self._system.command, "broadcast", "--stop")

    def _on_event(self, event: Event) -> None:
        if event.by is None and event.kind is EventKind.MESSAGE:
            self._awaiting_greeting.discard(event.chat_id)
            self.delivered += _TEXT in event.text
