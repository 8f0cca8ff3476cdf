"""Players who compose their guesses with the buttons instead of typing them."""

from __future__ import annotations

import time
from collections import defaultdict, deque

from codemojex.local.telegram import Event, EventKind
from codemojex.swarm.players import ChatPlayer, Players
from codemojex.swarm.setup import InProcessSetup


class TapScheduler:
    """Gives the players turns in round-robin order. A turn is one tap, unless the player is waiting for a result.

    Attributes:
        taps: how many buttons were pressed.
        latencies: seconds from a tap to its callback answer.
    """

    def __init__(self, setup: InProcessSetup, crowd: Players) -> None:
        self.taps = 0
        self.latencies: list[float] = []
        self._setup = setup
        self._crowd = crowd
        self._turns: deque[ChatPlayer] = deque()
        self._pending_tap_times: defaultdict[int, deque[float]] = defaultdict(deque)
        setup.telegram.world.listen(None, self._on_event)

    async def tap(self) -> bool:
        """Let the next player tap. Always returns True: a player who has to wait skips the turn."""
        if not self._turns:
            self._turns.extend(self._crowd.all_players())
        await self.tap_as(self._turns.popleft())
        return True

    async def tap_as(self, player: ChatPlayer) -> None:
        """Press a player's next button, unless they have to wait."""
        buttons = player.chat.buttons
        if buttons is None or not player.is_free:
            return
        if not player.draft:
            player.compose(self._crowd.choose(player, buttons))
        data = player.next_tap(buttons, self._crowd.guesses)
        if player.pending_guess is not None:
            self._crowd.submitted(player)
        self.taps += 1
        self._pending_tap_times[player.player_id].append(time.time())
        await self._setup.press(player.player_id, player.chat.card, data)

    def _on_event(self, event: Event) -> None:
        if event.kind is EventKind.ANSWER and event.to is not None and self._pending_tap_times[event.to]:
            self.latencies.append(time.time() - self._pending_tap_times[event.to].popleft())
