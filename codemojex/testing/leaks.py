"""Search every Telegram request, log line, job and Mini App response for the secret of an open game."""

from __future__ import annotations

import re
from bisect import bisect_left
from collections.abc import Iterator
from dataclasses import dataclass
from datetime import UTC, datetime
from functools import cache, partial

from sqlalchemy import Connection

from codemojex.local.telegram import Request
from codemojex.testing import facts, queues
from codemojex.testing._requests import texts_of
from codemojex.testing.facts import StoredGame
from codemojex.testing.game import Game
from codemojex.testing.guess_leaks import GuessLeakScan
from codemojex.testing.hint_leaks import HintLeakScan
from codemojex.testing.logs import Log, kept_log
from codemojex.testing.own_input import OwnInput
from codemojex.testing.secret_search import Leak, pattern_of, unescaped
from codemojex.testing.setup import SECRET

# `Leak`, `Log` and `kept_log` are defined in other modules and re-exported here.
__all__ = ["Leak", "LeakScan", "Log", "kept_log"]


_TIMESTAMP_PATTERN = re.compile(r'(?:^|"timestamp": ")(\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d(?:\.\d+)?)Z')


@dataclass(frozen=True, slots=True)
class _Output:
    """A text to scan, from a request, a log line or a queue key.

    Attributes:
        at: when it appeared, on the game's clock.
        player_id: the only player who sees it, in their private chat or in a toast.
        is_draft: whether it includes that player's draft.
    """

    at: datetime
    where: str
    text: str
    player_id: int | None = None
    is_draft: bool = False


class LeakScan:
    """Searches the output since the last scan for the secret of a game that was open at the time.

    It matches the symbols in order (literal or JSON-escaped), their names in any language, and the nonce. Sending a
    code to a player who had finished it by then, in the daily puzzle or before challenging a friend, is not a leak.
    Nor is showing players what they have typed or composed themselves.

    It also reports any initData in that output, a hint or another player's daily guess that reaches the wrong player,
    and the leaks that `ApiLeakScan` finds in the Mini App's responses.
    """

    def __init__(self, game: Game) -> None:
        self._game = game
        self._requests_scanned = self._lines_scanned = self._api_leaks_reported = 0
        self._hints, self._guesses, self._input = HintLeakScan(), GuessLeakScan(), OwnInput()
        # This maps (player id, commitment) to when the player learned that code. A challenge has the commitment of the
        # game that it repeats. Entries are never removed, because retention and data deletion drop their rows.
        self._learned_at: dict[tuple[int | None, str], datetime] = {}
        self.searched = 0
        """The number of texts searched so far."""

    async def look(self) -> list[Leak]:
        """Return the leaks since the last scan, and any in the queue's current contents.

        Raises:
            ValueError: a game has the fixture's default secret, whose leaks the scan would miss.
        """
        outputs = [*self._new_requests(), *self._new_lines()]
        async for key, text in queues.contents(self._game.app.settings):
            outputs.append(_Output(self._game.clock(), f"queue key {key}", text))
        self.searched += len(outputs)
        games = await self._game.app.store.read(self._refresh)
        if self._game.app.overrides.fixed_secret == tuple(SECRET) and any(
            game.secret == SECRET and game.secret in game.keyboard for game in games
        ):
            raise ValueError(
                "The scan cannot tell the default secret from the keyboard that contains it. "
                "Mark the test with @pytest.mark.game(secret=None)."
            )
        apps = self._game.miniapps
        await apps.scan()
        leaks, self._api_leaks_reported = apps.leaks[self._api_leaks_reported :], len(apps.leaks)
        leaks += [leak for each in outputs for leak in apps.init_data_in(each.where, each.text)]
        leaks += [leak for each in outputs for leak in self._leaked_guesses(each)]
        times = [each.at for each in outputs]
        by_time = sorted(range(len(outputs)), key=times.__getitem__)
        for game in games:
            find_secret = cache(partial(_find_secret, game))  # most texts recur
            for each in map(outputs.__getitem__, _while_open(game, by_time, times)):
                learned_at = self._learned_at.get((each.player_id, game.commitment))
                if learned_at is None or each.at < learned_at:
                    findings = [
                        *(hit for hit in find_secret(each.text) if not self._is_own_input(game, each, hit)),
                        *self._hints.in_message(game, each.player_id, each.text, each.at),
                    ]
                    leaks += [Leak(game.id, each.where, finding) for finding in findings]
        return leaks

    def _refresh(self, tx: Connection) -> list[StoredGame]:
        """Load what the players know, and return all games."""
        self._hints.refresh(tx)
        self._guesses.refresh(tx)
        games = {game.id: game for game in facts.all_games(tx)}
        endings: list[tuple[int | None, int, datetime]] = [
            *((player_id, id, at) for (player_id, id), at in facts.daily_finish_times(tx).items()),
            *(
                (player_id, id, at)
                for (id, player_id, symbols), at in facts.guess_times(tx).items()
                if symbols == games[id].secret
            ),
            *(
                (game.chat_id, game.id, game.closed_at)
                for game in games.values()
                if game.kind == "private" and game.closed_at is not None
            ),
        ]
        for player_id, game_id, at in endings:
            key = player_id, games[game_id].commitment
            self._learned_at[key] = min(at, self._learned_at.get(key, at))
        return list(games.values())

    def _is_own_input(self, game: StoredGame, output: _Output, hit: str) -> bool:
        """Return whether the recipient had typed or composed the secret. No input excuses the nonce."""
        player_id, pattern = output.player_id, pattern_of(game.secret)
        if player_id is None or not pattern.search(hit):
            return False
        if any(map(pattern.search, self._input.texts(player_id, output.at))):
            return True
        hinted_symbols = self._hints.taken_symbols(game, player_id, output.at)
        return output.is_draft and self._input.may_have_composed_secret(
            player_id, game, hinted_symbols, output.at
        )

    def _leaked_guesses(self, output: _Output) -> list[Leak]:
        if output.player_id is None or output.is_draft:
            return []
        own_texts = self._input.texts(output.player_id, output.at)
        return [
            Leak(game_id, output.where, f"another player's guess {symbols}")
            for game_id, symbols in self._guesses.in_message(
                output.player_id, output.at, output.text, own_texts
            )
        ]

    def _new_requests(self) -> Iterator[_Output]:
        telegram = self._game.telegram
        new_count, self._requests_scanned = (
            telegram.requests_seen - self._requests_scanned,
            telegram.requests_seen,
        )
        for request in telegram.requests[-new_count:] if new_count else []:
            at, player_id = self._game.clock.shown_at(request.at), self._recipient(request)
            if request.method == "getUpdates" and request.reply:
                for update in request.reply.get("result", ()):
                    self._input.record(update, at)
            for text, is_draft in texts_of(request, telegram.world.files):
                yield _Output(at, _destination(request), text, player_id, is_draft)

    def _recipient(self, request: Request) -> int | None:
        """Return the only player who sees a request's result, if there is one."""
        press = self._game.telegram.world.callbacks.get(str(request.params.get("callback_query_id")))
        if press is not None:
            return press.person_id
        return (
            request.chat_id if (request.chat_id or 0) > 0 else None
        )  # only a private chat has a positive id

    def _new_lines(self) -> Iterator[_Output]:
        lines = self._game.log.lines
        now = datetime.now(UTC)
        for line in lines[self._lines_scanned :]:
            stamp = _TIMESTAMP_PATTERN.search(line)
            now = now if stamp is None else datetime.fromisoformat(f"{stamp[1]}+00:00")
            yield _Output(self._game.clock.shown_at(now), "log", line)
        self._lines_scanned = len(lines)


def _while_open(game: StoredGame, by_time: list[int], times: list[datetime]) -> list[int]:
    """Return the indexes of the ``times`` at which the game was open. ``by_time`` has all indexes, earliest first."""
    position = partial(bisect_left, by_time, key=times.__getitem__)
    end = None if game.closed_at is None else position(game.closed_at)
    return sorted(by_time[position(game.opened_at) : end])


def _destination(request: Request) -> str:
    return f"{request.method} to {request.chat_id}" if request.chat_id else request.method


def _find_secret(game: StoredGame, text: str) -> list[str]:
    """Return the first occurrences of a game's secret and of its nonce in a text.

    If the secret's symbols are adjacent and in order on the keyboard, only the nonce is matched, because every keyboard
    would otherwise be reported as a leak.
    """
    nonce = re.compile(game.nonce, re.IGNORECASE)
    patterns = [nonce] if game.secret in game.keyboard else [pattern_of(game.secret), nonce]
    plain_text = unescaped(text)
    return [hit[0] for pattern in patterns if (hit := pattern.search(plain_text))]
