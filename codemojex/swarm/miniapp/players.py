"""The Mini App's simulated players. They make the same requests as the page, and guess on a fixed schedule."""

from __future__ import annotations

import asyncio
import contextlib
import random
import time
from collections import Counter, defaultdict, deque
from collections.abc import Callable, Coroutine, Iterator
from dataclasses import dataclass
from itertools import cycle, islice
from typing import Any

import aiohttp

from codemojex.game.keyboards import Level
from codemojex.game.modes import Mode
from codemojex.local.miniapp_client import ApiError, MiniAppClient
from codemojex.swarm.crowd import Crowd, GameKind, Guess
from codemojex.swarm.miniapp.solver import Solver
from codemojex.swarm.options import SwarmOptions

LEVEL = Level.NORMAL

# How many guesses a player makes during the ramp-up. The range spans a typical game of eight guesses.
# If it started at 0, too few players would be near the end of a long game.
_HEAD_STARTS = range(2, 10)
_GUESS_BURST, _GUESS_INTERVAL_S = 3, 1.0  # the default GUESSES_BURST and GUESSES_PER_SECOND
_MIN_RAMP_UP_CONCURRENCY = 20
_REQUEST_ERRORS = (ApiError, aiohttp.ClientError, TimeoutError)

Json = dict[str, Any]


@dataclass(slots=True, eq=False)
class _Board:
    """One player's open game.

    Attributes:
        symbols, guess: the guess that awaits its result. ``guess`` is None during the ramp-up, which is not measured.
        is_idle: the player is in the queue of players who can guess.
    """

    game_id: int
    kind: GameKind
    solver: Solver
    symbols: tuple[str, ...] = ()
    guess: Guess | None = None
    is_idle: bool = False


@dataclass(slots=True, eq=False)
class _Player:
    """A player with the app open.

    Attributes:
        head_start: the number of guesses to make during the ramp-up. ``guesses_made`` counts those made so far.
        ready: set when the player has made those guesses or has failed.
    """

    id: int
    client: MiniAppClient
    head_start: int
    ready: asyncio.Event
    guesses_made: int = 0
    has_played_daily: bool = False


class AppPlayers(Crowd):
    """All players of a Mini App load test. `follow` must be running.

    Args:
        open_app: returns a new person's id and client.
        end_screen_s: how long a player stays on the end screen. It is shortened if the guess rate requires that.

    Attributes:
        connected: the number of players with an open event stream.
        delayed: the number of guesses that were due while no player was free. The wait counts toward their latency.
        endings: the games that ended since the ramp-up, by reason.
        reviews: the number of reviews requested since the ramp-up.
        refused: the guesses that the API answered with an error. They also count as failures.
        failures: the requests that were refused or timed out, by cause.
        timings: the durations in seconds of other steps since the ramp-up, by step.
    """

    def __init__(
        self,
        open_app: Callable[[], tuple[int, MiniAppClient]],
        options: SwarmOptions,
        end_screen_s: float = 2.0,
    ) -> None:
        super().__init__()
        self.connected = self.delayed = self.reviews = 0
        self.endings: Counter[str] = Counter()
        self.refused: list[Guess] = []
        self.failures: Counter[str] = Counter()
        self.timings: defaultdict[str, list[float]] = defaultdict(list)
        self._open_app = open_app
        self._options = options
        self._end_screen_s = min(end_screen_s, options.count / options.rate / 2)
        self._rng = random.Random(options.seed)
        self._players: list[_Player] = []
        self._idle_players: deque[tuple[_Player, _Board]] = deque()
        self._due_times: deque[float] = deque()
        self._tasks: set[asyncio.Task[None]] = set()
        self._task_error: asyncio.Future[None] = asyncio.get_running_loop().create_future()
        self._ramp_up_retries = 0

    @property
    def resends(self) -> int:
        """The number of request retries and stream reconnections since the ramp-up."""
        return sum(player.client.retries for player in self._players) - self._ramp_up_retries

    @property
    def unsent(self) -> int:
        """The number of guesses that are due but still waiting for a free player."""
        return len(self._due_times)

    @property
    def ready(self) -> int:
        """The number of players who have finished the ramp-up."""
        return sum(player.ready.is_set() for player in self._players)

    async def follow(self) -> None:
        """Run until cancelled, then stop the players' tasks. Re-raise any unexpected error from those tasks."""
        try:
            await self._task_error
        finally:
            for task in self._tasks:
                task.cancel()
            await asyncio.gather(*self._tasks, return_exceptions=True)

    async def ramp_up(self) -> None:
        """Connect all players and stagger their progress through a game, so that games later end at a steady rate."""
        head_starts = islice(cycle(_HEAD_STARTS), self._options.count)

        async def admit() -> None:
            for head_start in head_starts:
                player = _Player(*self._open_app(), head_start, asyncio.Event())
                self._players.append(player)
                self._spawn(self._run_player(player))
                await player.ready.wait()

        # A player who is ramping up guesses about once a second, so admit about `rate` players at a time.
        await asyncio.gather(
            *(admit() for _ in range(max(_MIN_RAMP_UP_CONCURRENCY, round(self._options.rate))))
        )
        self._idle_players = deque(self._rng.sample(self._idle_players, len(self._idle_players)))
        self._ramp_up_retries = self.resends
        self.endings.clear()
        self.timings.clear()

    def guess(self, due_at: float) -> None:
        """Have the player who has been idle longest guess now, or else the next one who becomes free."""
        self._due_times.append(due_at)
        self._dispatch()
        self.delayed += bool(self._due_times)

    def _dispatch(self) -> None:
        while self._due_times and self._idle_players:
            player, board = self._idle_players.popleft()
            if not board.is_idle:
                continue  # the game ended meanwhile, or the player failed
            board.is_idle, board.symbols = False, board.solver.choose()
            guess = board.guess = Guess("".join(board.symbols), board.kind, self._due_times.popleft())
            self.guesses[player.id, board.game_id, guess.symbols] = guess
            self.waiting += 1
            self._spawn(self._submit(player, board, guess))

    async def _submit(self, player: _Player, board: _Board, guess: Guess) -> None:
        self._record_timing("due to sent", guess.sent_at)
        with self._count_failures():
            try:
                await player.client.guess(board.game_id, board.symbols)
            except ApiError:
                self.refused.append(guess)
                raise
            self._record_timing("sent to receipt", guess.sent_at)

    async def _run_player(self, player: _Player) -> None:
        try:
            with self._count_failures():
                await player.client.call("GET", "api/session")
                while True:
                    await self._play(player)
        finally:
            player.ready.set()

    async def _play(self, player: _Player) -> None:
        """Open a new event stream and play one game, up to and including its end screen."""
        started_at = time.time()
        board = await self._start_game(player)
        if board.kind is GameKind.DAILY:
            self._spawn(self._refresh_session(player))
        async with contextlib.aclosing(player.client.follow(board.game_id)) as events:
            games = (event.data async for event in events if event.name == "game")
            game = await anext(games)
            self._record_timing("start a game", started_at)
            self.connected += 1
            try:
                while not await self._process_snapshot(player, board, game):
                    game = await anext(games)
                board.is_idle = False
                await self._visit_end_screen(player, game)
            finally:
                board.is_idle = False
                self.connected -= 1
                await games.aclose()

    async def _start_game(self, player: _Player) -> _Board:
        shares = self._options.shares
        if (
            not player.has_played_daily
            and self._rng.random() * (shares.private + shares.daily) < shares.daily
        ):
            player.has_played_daily, kind = True, GameKind.DAILY
            response = await player.client.call("POST", "api/daily")
        else:
            kind = GameKind.PRIVATE
            response = await player.client.call("POST", "api/games", {"level": LEVEL, "mode": Mode.PEGS})
        game = response["game"]
        return _Board(game["id"], kind, Solver(game["keys"], game["places"], self._rng))

    async def _process_snapshot(self, player: _Player, board: _Board, game: Json) -> bool:
        """Process a game state received from the event stream, and return whether the game has ended."""
        last_guess = game["guesses"][-1] if game["guesses"] else None
        if (
            last_guess is not None
            and not last_guess["pending"]
            and tuple(last_guess["symbols"]) == board.symbols
        ):
            self._record_result(board, last_guess)
        if game["ending"] is not None:
            return True
        is_cracked = last_guess is not None and last_guess["exact"] == game["places"]
        if game["playing"] and not (is_cracked or board.symbols or board.is_idle):
            await self._take_turn(player, board)
        return False

    def _record_result(self, board: _Board, result: Json) -> None:
        if (guess := board.guess) is not None:
            guess.answered_at = time.time()
            self.latencies.append(guess.answered_at - guess.sent_at)
            self.waiting -= 1
        board.solver.learn(board.symbols, (result["exact"], result["misplaced"]))
        board.symbols, board.guess = (), None

    async def _take_turn(self, player: _Player, board: _Board) -> None:
        if not player.ready.is_set() and player.guesses_made >= _GUESS_BURST:
            await asyncio.sleep(_GUESS_INTERVAL_S)
        if player.guesses_made < player.head_start:
            player.guesses_made += 1
            board.symbols = board.solver.choose()
            await player.client.guess(board.game_id, board.symbols)
        else:
            player.ready.set()
            board.is_idle = True
            self._idle_players.append((player, board))
            self._dispatch()

    async def _visit_end_screen(self, player: _Player, game: Json) -> None:
        self.endings[game["ending"]["reason"]] += 1
        wants_review = player.ready.is_set() and self._rng.random() < self._options.reviews
        if wants_review and game["ending"]["can_review"]:
            self.reviews += 1
            self._spawn(self._request_review(player, game["id"]))
        started_at = time.time()
        self._spawn(self._refresh_session(player))
        await player.client.call("GET", "api/stats")
        self._record_timing("load the stats", started_at)
        await asyncio.sleep(self._end_screen_s)

    async def _request_review(self, player: _Player, game_id: int) -> None:
        """Request the coach's review of a game once.

        If the review is not ready, do not poll for it: the player starts the next game before a poll would be due.
        """
        started_at = time.time()
        with self._count_failures():
            response = await player.client.call("POST", f"api/games/{game_id}/review")
            if response["review"] is not None:
                self._record_timing("load the review", started_at)

    async def _refresh_session(self, player: _Player) -> None:
        with self._count_failures():
            await player.client.call("GET", "api/session")

    @contextlib.contextmanager
    def _count_failures(self) -> Iterator[None]:
        try:
            yield
        except _REQUEST_ERRORS as error:
            self.failures[_failure_cause(error)] += 1

    def _record_timing(self, step: str, started_at: float) -> None:
        self.timings[step].append(time.time() - started_at)

    def _spawn(self, work: Coroutine[Any, Any, None]) -> None:
        task = asyncio.create_task(work)
        self._tasks.add(task)
        task.add_done_callback(self._on_task_done)

    def _on_task_done(self, task: asyncio.Task[None]) -> None:
        self._tasks.discard(task)
        if not task.cancelled() and (error := task.exception()) is not None and not self._task_error.done():
            self._task_error.set_exception(error)


def _failure_cause(error: Exception) -> str:
    return f"{error.status} {error.reason}".strip() if isinstance(error, ApiError) else type(error).__name__
