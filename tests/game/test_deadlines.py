"""When a game whose time is up may end."""

from __future__ import annotations

from datetime import UTC, datetime, timedelta

import pytest

from codemojex.game.deadlines import CatchUp, is_late_ending

NOW = datetime(2026, 12, 1, 12, tzinfo=UTC)


class Bot:
    """A bot that starts to listen at once, and sweeps every five seconds."""

    def __init__(self) -> None:
        self.uptime_s, self.is_listening = 1_000.0, True
        self.catch_up = CatchUp(5, lambda: self.uptime_s)
        self.catch_up.follow(lambda: self.is_listening, 60)
        self.catch_up.observe()

    def run_for(self, seconds: int, step_s: int = 5) -> bool:
        for _ in range(seconds // step_s):
            self.uptime_s += step_s
            self.catch_up.observe()
        return self.catch_up.is_done()


def test_a_bot_ends_games_once_it_has_listened_for_the_whole_period():
    bot = Bot()

    assert not bot.run_for(55)
    assert bot.catch_up.cutoff(NOW) == NOW - timedelta(days=1)
    assert bot.run_for(5)
    assert bot.catch_up.cutoff(NOW) == NOW


def test_a_process_that_receives_no_updates_ends_only_what_is_a_day_overdue():
    bot = Bot()
    bot.catch_up = CatchUp(5, lambda: bot.uptime_s)

    bot.run_for(600)

    assert bot.catch_up.cutoff(NOW) == NOW - timedelta(days=1)


def stop_listening(bot: Bot) -> None:
    bot.is_listening = False
    assert not bot.catch_up.is_done()
    bot.run_for(5)
    bot.is_listening = True


def fail_briefly(bot: Bot) -> None:
    bot.catch_up.interrupt()


def stall(bot: Bot) -> None:
    bot.uptime_s += 36


@pytest.mark.parametrize("have_a_break", [stop_listening, fail_briefly, stall])
def test_a_break_starts_the_period_again(have_a_break):
    bot = Bot()
    assert bot.run_for(60)

    have_a_break(bot)

    assert not bot.catch_up.is_done()
    bot.catch_up.observe()
    assert not bot.run_for(55)
    assert bot.run_for(5)


def test_a_slow_sweep_is_no_break():
    assert Bot().run_for(70, step_s=35)


@pytest.mark.parametrize(("delay_s", "is_late"), [(0, False), (30, False), (30.001, True)])
def test_an_ending_is_late_after_thirty_seconds(delay_s, is_late):
    assert is_late_ending(NOW, NOW + timedelta(seconds=delay_s)) == is_late
