"""Draft edits follow the player's pace, under production rate limits and on a clock that only the test moves."""

from __future__ import annotations

import contextlib
from collections.abc import AsyncIterator

import pytest

from codemojex.outbound.limits.rate_limits import Budgets
from codemojex.outbound.notifier import Notifier
from codemojex.process.run import ALL_ROLES, Roles, open_parts
from codemojex.process.supervisor import Supervisor
from codemojex.testing.clock import MovableClock
from codemojex.testing.game import Game
from codemojex.testing.participants import Participant
from codemojex.testing.setup import SECRET
from tests.outbound.harness import ManualClock
from tests.support.waiting import running, until
from tests.support.wording import has_message

pytestmark = pytest.mark.game(strict=True, usual="hard pegs")

TICK_S = 0.125  # exact as a float
SWAPPED, LAST_SWAPPED = "🍌🍎🍇🍓🍒🍍", "🍎🍌🍇🍓🍍🍒"


class Tapper:
    """A player at a board, and the times at which the bot edits it."""

    def __init__(self, game: Game, ada: Participant, notifier: Notifier, clock: ManualClock) -> None:
        self.game, self.ada, self.notifier, self.clock = game, ada, notifier, clock
        self.edits: list[float] = []
        self._started_s, self._earlier_edits = clock.at_s, self._edit_count()

    async def taps(self, buttons: str | list[str], gap_s: float = 0.0) -> None:
        """Press each button, and let ``gap_s`` pass after each."""
        for button in buttons:
            wakeups = self.notifier.wakeups
            await self.ada.presses(button)
            await until(lambda before=wakeups: self.notifier.wakeups > before, "the notifier is woken")
            await self.waits(gap_s)

    async def waits(self, seconds: float) -> None:
        for step_s in [0.0, *[TICK_S] * round(seconds / TICK_S)]:
            self.clock.advance(step_s)
            await until(self._is_idle)
            new_edits = self._edit_count() - self._earlier_edits - len(self.edits)
            self.edits += [self.clock.at_s - self._started_s] * new_edits

    async def _is_idle(self) -> bool:
        jobs = await self.game.app.queue.queue(self.game.app.settings.notify_queue).admin.counts()
        next_at = self.notifier._schedule.next_at()
        is_due = next_at is not None and next_at <= self.clock.at_s
        return not (jobs.waiting or jobs.active or is_due or self.notifier.in_flight())

    def _edit_count(self) -> int:
        return sum(request.method == "editMessageText" for request in self.game.telegram.requests)


class CountingNotifier(Notifier):
    wakeups = 0

    def wake(self, *arguments) -> None:
        self.wakeups += 1
        super().wake(*arguments)


@pytest.fixture(params=[ALL_ROLES, Roles(bot=True, worker=True)], ids=["one-process", "separate-notifier"])
def clock(request, monkeypatch) -> ManualClock:
    """The clock of every part. Shared rate limits are off, because they use the queue server's clock."""
    clock = ManualClock()
    monkeypatch.setattr(MovableClock, "__call__", lambda _: clock.now())
    monkeypatch.setattr("codemojex.process.bot.Clock", lambda _: clock)
    monkeypatch.setattr("codemojex.process.bot.Notifier", CountingNotifier)
    monkeypatch.setattr("codemojex.testing.setup.Budgets", lambda: Budgets(shared=False))
    monkeypatch.setattr("codemojex.testing.setup.ALL_ROLES", request.param)
    return clock


@pytest.fixture
async def player(clock: ManualClock, game: Game) -> AsyncIterator[Tapper]:
    """A player who has made one guess, and then thought for a while."""
    async with contextlib.AsyncExitStack() as stack:
        app = game.app
        if app.notifier is None:
            app, parts = await open_parts(stack, app.settings, Roles(notifier=True), app.overrides)
            await stack.enter_async_context(running(Supervisor(parts)))
        ada = await game.person("Ada")
        for text in ("/skip", "/new", SWAPPED):
            await ada.says(text)
            clock.advance(10)
        async with game.hurry():
            yield (tapper := Tapper(game, ada, app.notifier, clock))
            await tapper.waits(5)


async def test_quick_taps_are_shown_once_with_their_check_when_the_player_pauses(player: Tapper) -> None:
    await player.taps(LAST_SWAPPED, gap_s=0.75)
    await player.waits(3)

    assert player.edits == [5 * 0.75 + 1.5]
    assert LAST_SWAPPED in player.ada.last
    assert has_message(player.ada.last, "check-draft")


async def test_slow_taps_are_shown_at_once_apart_from_the_first(player: Tapper) -> None:
    await player.taps(LAST_SWAPPED, gap_s=1.25)

    assert player.edits == [1.25, 2.5, 3.75, 5.0, 6.25]
    assert has_message(player.ada.last, "check-draft")


async def test_the_edits_follow_a_change_of_pace(player: Tapper) -> None:
    await player.taps("🍎", gap_s=3)
    await player.taps("🍌🍇🍇", gap_s=1)  # a tap that changes nothing postpones the edit too
    await player.waits(3)

    assert player.edits == [1.5, 3.0, 6.5]


async def test_a_result_does_not_wait_for_a_pause(player: Tapper) -> None:
    await player.taps(LAST_SWAPPED, gap_s=0.5)

    await player.taps("✅")
    await player.ada.sees("10 guesses left")  # the clock stands still
    await player.waits(3)

    assert player.edits == [3.0]


@pytest.mark.parametrize("button", ["/hint", "⋯ More"])
async def test_another_button_does_not_wait_with_the_draft(player: Tapper, button: str) -> None:
    await player.taps("🍎", gap_s=0.5)

    await player.taps([button], gap_s=3)

    assert player.edits == [0.5]


async def test_a_copy_of_the_last_guess_is_shown_at_once(player: Tapper) -> None:
    await player.taps(["↩️ Last guess"], gap_s=3)

    assert player.edits == [0.0]


async def test_a_slow_tap_waits_for_the_chats_rate_limit_and_leaves_room_for_the_result(
    player: Tapper,
) -> None:
    await player.taps(SECRET[:-1], gap_s=0.25)
    await player.waits(3)
    for messages in range(len(player.ada.chat.messages), len(player.ada.chat.messages) + 3):
        await player.ada.says("/ping")
        await until(lambda before=messages: len(player.ada.chat.messages) > before)

    await player.taps("🍋", gap_s=2)
    assert player.edits == [2.5, 4.25 + 2]  # the pings used the chat's burst of three
    await player.taps("✅")

    await player.ada.sees("10 guesses left")
    assert not any(request.status == 429 for request in player.game.telegram.requests)
