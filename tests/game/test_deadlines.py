"""When a game whose time is up may end."""

from __future__ import annotations

from datetime import UTC, datetime, timedelta

import pytest

from codemojex.game.deadlines import CatchUp, is_late_ending

NOW = datetime(2026, 12, 1, 12, tzinfo=UTC)
DAY_S = 86_400


class Bot:
    """A bot that starts to listen at once, and sweeps every five seconds."""

    def __init__(self, period_s: int = 60) -> None:
        self.uptime_s, self.is_listening = 0.0, True
        self.catch_up = CatchUp(5, lambda: self.uptime_s, lambda: self.now)
        self.catch_up.follow(lambda: self.is_listening, period_s)
        self.catch_up.observe()

    @property
    def now(self) -> datetime:
        return NOW + timedelta(seconds=self.uptime_s)

    @property
    def lag_s(self) -> float:
        """How far the cutoff is behind the present."""
        return (self.now - self.catch_up.cutoff(self.now)).total_seconds()

    def run_for(self, seconds: int, step_s: int = 5, *, is_flooded: bool = False) -> float:
        """Sweep at each step, under a flood of taps or without any update, and return `lag_s`."""
        for _ in range(seconds // step_s):
            if is_flooded:
                self.receive(is_full=True)
            self.uptime_s += step_s
            self.catch_up.observe()
        return self.lag_s

    def receive(self, *ages_s: float, is_full: bool = False) -> None:
        self.catch_up.record_backlog(is_full)
        with self.catch_up.committing([self.now - timedelta(seconds=age_s) for age_s in ages_s]):
            pass
        self.catch_up.record_success()


@pytest.fixture
def bot() -> Bot:
    """A bot that has caught up."""
    bot = Bot()
    bot.run_for(60)
    bot.receive()
    return bot


def test_a_bot_ends_games_once_it_has_listened_for_the_whole_period():
    bot = Bot()

    assert bot.run_for(55) == DAY_S
    assert bot.run_for(5) == 0


def test_a_process_that_receives_no_updates_ends_only_what_is_a_day_overdue(bot):
    bot.catch_up = CatchUp(5, lambda: bot.uptime_s, lambda: bot.now)

    assert bot.run_for(600) == DAY_S


def stop_listening(bot: Bot) -> None:
    bot.is_listening = False
    assert bot.lag_s == DAY_S
    bot.run_for(5)
    bot.is_listening = True


def fail_between_sweeps(bot: Bot) -> None:
    bot.catch_up.record_failure()
    bot.uptime_s += 6
    bot.catch_up.record_failure()
    bot.uptime_s += 5
    bot.catch_up.record_success()


def fail_for_long(bot: Bot) -> None:
    bot.catch_up.record_failure()
    assert bot.run_for(600) == DAY_S
    bot.catch_up.record_success()


def stall(bot: Bot) -> None:
    bot.uptime_s += 36


@pytest.mark.parametrize("have_a_break", [stop_listening, fail_between_sweeps, fail_for_long, stall])
def test_a_break_starts_the_period_again(bot, have_a_break):
    have_a_break(bot)

    assert bot.lag_s == DAY_S
    bot.catch_up.observe()
    assert bot.run_for(55) == DAY_S
    assert bot.run_for(5) == 0


def test_a_slow_sweep_is_no_break():
    assert Bot().run_for(70, step_s=35) == 0


def test_a_failure_holds_the_cutoff_only_until_a_success_within_ten_seconds(bot):
    bot.catch_up.record_failure()
    assert bot.run_for(10) == 10

    bot.catch_up.record_success()
    assert bot.lag_s == 0


def test_a_batch_holds_the_cutoff_until_it_is_committed(bot):
    with bot.catch_up.committing([bot.now - timedelta(seconds=age_s) for age_s in (1, 2)]):
        assert bot.run_for(15) == 17

    assert bot.lag_s == 0


def test_a_failed_batch_waits_for_its_retry_although_another_batch_succeeds(bot):
    with pytest.raises(OSError, match="away"), bot.catch_up.committing([bot.now - timedelta(seconds=2)]):
        raise OSError("away")
    bot.receive(0)

    assert bot.run_for(5) == 7
    assert bot.run_for(5) == 0


def test_commits_that_keep_failing_are_a_break(bot):
    with pytest.raises(OSError, match="away"), bot.catch_up.committing([]):
        raise OSError("away")

    assert bot.run_for(15) == DAY_S


@pytest.mark.parametrize(("age_s", "lag_s"), [(-300, 0), (30, 0), (31, 31 + 55), (2 * DAY_S, DAY_S)])
def test_an_old_message_holds_the_cutoff_at_its_date_for_one_period(bot, age_s, lag_s):
    bot.receive(0, age_s)
    bot.receive(0)
    bot.receive()

    assert bot.run_for(55) == lag_s
    assert bot.run_for(5) == 0


def test_each_old_message_has_its_own_period_in_whatever_order_they_arrive(bot):
    bot.receive(100)
    bot.run_for(10)
    bot.receive(200)
    bot.run_for(10)
    bot.receive(50)

    assert [bot.run_for(seconds) for seconds in (45, 5, 10)] == [255, 100, 0]


def test_the_cutoff_follows_a_backlog_of_messages_however_long_it_is(bot):
    for _ in range(720):
        bot.receive(3_600, is_full=True)
        lag_s = bot.run_for(5)

    assert lag_s == 3_600 + 55


def test_a_short_backlog_holds_the_cutoff_only_while_it_lasts(bot):
    bot.run_for(25)
    bot.receive(8, is_full=True)
    assert bot.run_for(10, is_flooded=True) == 18

    bot.receive(18)
    assert bot.lag_s == 0


def test_a_flood_of_taps_delays_the_endings_by_at_most_five_minutes(bot):
    assert [bot.run_for(seconds, is_flooded=True) for seconds in (200, 100, 3_600)] == [200, 300, 300]


@pytest.mark.parametrize("period_s", [60, 150])
def test_a_flood_of_taps_extends_the_period_to_at_most_five_minutes(period_s):
    bot = Bot(period_s)

    assert bot.run_for(295, is_flooded=True) == DAY_S
    assert bot.run_for(5, is_flooded=True) == 300


def test_an_empty_poll_does_not_end_an_extended_period(bot):
    bot.receive(1_000)
    bot.run_for(100, is_flooded=True)
    bot.receive()

    assert bot.run_for(50) == 1_150
    assert bot.run_for(5) == 0


def test_a_flood_does_not_revive_a_period_that_has_ended():
    bot = Bot()
    bot.receive(1_000)
    bot.run_for(55)
    bot.uptime_s += 5
    bot.receive(0)

    assert bot.run_for(5, is_flooded=True) == 5


def test_taps_extend_no_period_unless_they_fill_their_batches():
    bot = Bot()
    bot.run_for(55)
    bot.receive()

    assert bot.run_for(5) == 0


@pytest.mark.parametrize(("delay_s", "is_late"), [(0, False), (30, False), (30.001, True)])
def test_an_ending_is_late_after_thirty_seconds(delay_s, is_late):
    assert is_late_ending(NOW, NOW + timedelta(seconds=delay_s)) == is_late
