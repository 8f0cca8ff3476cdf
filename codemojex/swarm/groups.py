"""Generate chatter in a load test's groups, and measure the frequency and visibility of the bot's messages there."""

from __future__ import annotations

import asyncio
import random
from bisect import bisect_right
from collections import Counter, defaultdict, deque
from dataclasses import dataclass, field

from codemojex.local.telegram import Event, EventKind, Message
from codemojex.swarm.players import Players
from codemojex.swarm.report import GroupActivity, percentile
from codemojex.swarm.setup import InProcessSetup

_CHATTER_LINES = ("lol", "anyone up for lunch?", "no way", "that was close 😅", "brb", "see you at 7")
_MINUTE_S = 60.0
_VISIBILITY_WINDOW_S = 30.0  # a result that appears later than this does not count as visible


@dataclass(slots=True)
class _TypedGuess:
    """A guess that was typed in a group.

    ``distance`` is the number of messages between the guess and the nearest bot message that showed its result.
    """

    message_id: int
    symbols: str
    at: float
    distance: int | None = None


@dataclass(slots=True)
class _Timeline:
    """The order of the messages in one group, and the times of the bot's activity there.

    Attributes:
        positions: each message's index in the chat, by message id. Deleted messages keep their index.
        writes: the times at which the bot sent, edited or pinned a message.
    """

    positions: dict[int, int] = field(default_factory=dict)
    recent_guesses: deque[_TypedGuess] = field(default_factory=deque)
    writes: list[float] = field(default_factory=list)


class GroupWatcher:
    """Records the messages in all groups, starting when the watcher is created."""

    def __init__(self, setup: InProcessSetup, crowd: Players) -> None:
        self._setup = setup
        self._crowd = crowd
        self._timelines: defaultdict[int, _Timeline] = defaultdict(_Timeline)
        self._typed_guesses: list[_TypedGuess] = []
        self._counts: Counter[str] = Counter()
        setup.telegram.world.listen(None, self._on_event)

    async def chatter(self, per_second: float, seed: int) -> None:
        """Have members talk in each group at random moments, until cancelled."""
        rng, groups = random.Random(seed), self._crowd.groups()
        while groups:
            await asyncio.sleep(rng.expovariate(per_second * len(groups)))
            chat = rng.choice(groups)
            await self._setup.say(
                rng.choice(chat.players).player_id, chat.chat_id, rng.choice(_CHATTER_LINES)
            )
            self._counts["chatter"] += 1

    def activity(self) -> GroupActivity | None:
        """Summarize all groups, or return None if there were none."""
        if not self._timelines:
            return None
        distances = sorted(guess.distance for guess in self._typed_guesses if guess.distance is not None)
        return GroupActivity(
            chatter=self._counts["chatter"],
            messages=self._counts["messages"],
            edits=self._counts["edits"],
            pins=self._counts["pins"],
            deletions=self._counts["deletions"],
            most_per_minute=max(_max_per_minute(timeline.writes) for timeline in self._timelines.values()),
            results_unseen=len(self._typed_guesses) - len(distances),
            distance_p50=percentile(distances, 0.5) if distances else None,
            distance_p99=percentile(distances, 0.99) if distances else None,
            distance_max=max(distances, default=None),
        )

    def _on_event(self, event: Event) -> None:
        if event.chat_id > 0 or event.message is None:
            return
        timeline, message, now = self._timelines[event.chat_id], event.message, event.at.timestamp()
        if event.kind is EventKind.MESSAGE:
            timeline.positions[message.message_id] = len(timeline.positions)
        if event.by is not None:
            guess = self._crowd.pending_guess_of(event.by)
            if guess is not None and message.text.endswith(guess.symbols):
                self._typed_guesses.append(typed_guess := _TypedGuess(message.message_id, guess.symbols, now))
                timeline.recent_guesses.append(typed_guess)
        elif event.kind is EventKind.DELETED:
            self._counts["deletions"] += 1
        elif event.kind in (EventKind.MESSAGE, EventKind.EDITED):
            counter_key = "pins" if "pinned_message" in message.raw else "messages"
            self._counts["edits" if event.kind is EventKind.EDITED else counter_key] += 1
            timeline.writes.append(now)
            _update_distances(timeline, message, now)


def _update_distances(timeline: _Timeline, message: Message, now: float) -> None:
    """For each recent guess that this bot message shows, update the distance between the guess and its result."""
    while timeline.recent_guesses and timeline.recent_guesses[0].at < now - _VISIBILITY_WINDOW_S:
        timeline.recent_guesses.popleft()
    replied_to_id = message.raw.get("reply_to_message", {}).get("message_id")
    for typed_guess in timeline.recent_guesses:
        if typed_guess.symbols in message.text or typed_guess.message_id == replied_to_id:
            distance = (
                abs(timeline.positions[message.message_id] - timeline.positions[typed_guess.message_id]) - 1
            )
            typed_guess.distance = (
                distance if typed_guess.distance is None else min(typed_guess.distance, distance)
            )


def _max_per_minute(times: list[float]) -> int:
    """Return the largest number of these sorted timestamps that fall within any one-minute window."""
    return max((index + 1 - bisect_right(times, at - _MINUTE_S) for index, at in enumerate(times)), default=0)
