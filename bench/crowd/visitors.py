"""What the people in a rush have in common, whether they play in chat or in the Mini App."""

from __future__ import annotations

import asyncio
import random
import time
from abc import abstractmethod
from collections import Counter
from collections.abc import Coroutine, Sequence
from dataclasses import dataclass
from typing import Any

from bench.crowd.chats import Chat, Party
from codemojex.local.telegram import Person
from codemojex.swarm.crowd import Crowd, GameKind, Guess
from codemojex.swarm.options import SwarmOptions
from codemojex.swarm.system import System

THINK_S = 8.0
"""The mean pause before a guess. Each pause is between half of it and one and a half times it."""

GROUP_SIZE = 5
EXTRAS_EVERY = 3
"""One person in this many takes a hint, and another sets the daily's reminder."""


@dataclass(slots=True, eq=False)
class Visit:
    """One person's progress. Times are Unix seconds.

    Attributes:
        arrived_at: when the person was due, so that a late load generator cannot hide a wait.
        only_looks: the person leaves as soon as they have a board.
        board_s: how long they waited for the board.
        refused: the app refused their session at least once because it was full.
        finished: they won, or their group did, and they have shared the result.
    """

    arrived_at: float
    only_looks: bool = False
    takes_hint: bool = False
    sets_reminder: bool = False
    board_s: float | None = None
    refused: bool = False
    finished: bool = False
    is_over: bool = False


class Visitors(Crowd):
    """The people in a rush. Each is a task, which ends when they finish or have waited ``patience_s`` for anything.

    Attributes:
        most_playing: the most people who had a board at the same time.
        failures: the requests that failed and were not retried, by cause.
    """

    def __init__(self, system: System, options: SwarmOptions, think_s: float) -> None:
        super().__init__()
        self.most_playing = self._playing = 0
        self.failures: Counter[str] = Counter()
        self._system = system
        self._patience_s = options.patience_s
        self._think_s = think_s
        self._rng = random.Random(options.seed)
        self._secrets: dict[int, asyncio.Task[tuple[str, ...]]] = {}
        self._parties: dict[str, Party] = {}
        self._tasks = asyncio.TaskGroup()
        self._visit_tasks: list[asyncio.Task[None]] = []

    async def follow(self) -> None:
        """Own the people's tasks until cancelled, and raise any unexpected error from them."""
        async with self._tasks:
            await asyncio.Event().wait()

    def arrive(self, visit: Visit) -> None:
        """Start a new person's visit."""
        place = len(self._visit_tasks) % EXTRAS_EVERY
        visit.takes_hint, visit.sets_reminder = place == 1, place == 2
        self._visit_tasks.append(self._tasks.create_task(self._run(visit)))

    def leave(self) -> None:
        """End every visit."""
        for task in self._visit_tasks:
            task.cancel()

    @abstractmethod
    async def _visit(self, visit: Visit) -> None:
        """Open a board, play, win and share. Raise TimeoutError to leave early."""

    async def _run(self, visit: Visit) -> None:
        try:
            await self._visit(visit)
        except TimeoutError:
            pass
        finally:
            visit.is_over = True
            self._playing -= visit.board_s is not None and not visit.only_looks

    async def _join_party(self, command: str) -> tuple[Person, Party]:
        """Return the next member of a group, whose first member starts by sending ``command`` there."""
        party = self._parties.get(command)
        if party is not None and party.absent:
            return party.absent.pop(), party
        *others, first = members = [self._new_person() for _ in range(GROUP_SIZE)]
        group = self._system.telegram.group("Friends", members, owner=first, known=True)
        party = self._parties[command] = Party(group, self._watch(group.id), others)
        await first.say(group, command)
        return first, party

    def _new_person(self) -> Person:
        return self._system.telegram.person("Player", language_code="en")

    def _watch(self, chat_id: int) -> Chat:
        chat = Chat(chat_id)
        self._system.telegram.world.listen(chat_id, chat.on_event)
        return chat

    def _got_board(self, visit: Visit) -> None:
        visit.board_s = time.time() - visit.arrived_at
        self._playing += not visit.only_looks
        self.most_playing = max(self.most_playing, self._playing)

    def _patience(self) -> asyncio.Timeout:
        return asyncio.timeout(self._patience_s)

    def _thinking(self) -> Coroutine[Any, Any, None]:
        return asyncio.sleep(self._think_s * self._rng.uniform(0.5, 1.5))

    async def _plan(self, game_id: int, keys: Sequence[str], count: int) -> list[tuple[str, ...]]:
        """Return ``count`` different guesses, of which only the last is the code.

        The code is read from the database, once for each game, because solving would take CPU time from the bot.
        """
        if game_id not in self._secrets:
            self._secrets[game_id] = self._tasks.create_task(self._system.monitor.secret(game_id))
        plan = [await asyncio.shield(self._secrets[game_id])]
        while len(plan) < count:
            if (symbols := tuple(self._rng.sample(keys, len(plan[0])))) not in plan:
                plan.append(symbols)
        return plan[::-1]

    def _record_guess(self, player_id: int, game_id: int, symbols: Sequence[str], kind: GameKind) -> Guess:
        guess = Guess("".join(symbols), kind, time.time())
        self.guesses[player_id, game_id, guess.symbols] = guess
        return guess

    def _record_result(self, guess: Guess) -> None:
        guess.answered_at = time.time()
        self.latencies.append(guess.answered_at - guess.sent_at)
