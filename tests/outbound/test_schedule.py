"""The order in which chats are served, and the backoff during an outage."""

from __future__ import annotations

from dataclasses import replace

import pytest

from codemojex.outbound.limits.rate_limits import Budgets
from codemojex.outbound.outage import Outage, send_backoff
from codemojex.outbound.schedule import ChatSchedule
from codemojex.play.outbox.priority import Priority
from tests.outbound.harness import UNLIMITED, max_jitter


def test_chats_are_served_in_the_order_they_were_woken() -> None:
    schedule = ChatSchedule(UNLIMITED)
    schedule.wake([3, 1, 2, 1])

    order = [schedule.next(0.0) for _ in range(4)]

    assert order == [3, 1, 2, None]


def test_chat_woken_while_it_is_being_served_is_served_again_afterwards() -> None:
    schedule = ChatSchedule(UNLIMITED)
    schedule.wake([1])
    assert schedule.next(0.0) == 1

    schedule.wake([1])

    assert schedule.next(0.0) is None
    schedule.done(1, 0.0, spent=True, more=False)
    assert schedule.next(0.0) == 1
    schedule.done(1, 0.0, spent=True, more=False)
    assert schedule.next(0.0) is None
    assert schedule.waiting() == 0


def test_chat_with_more_messages_goes_to_the_back_of_the_queue() -> None:
    schedule = ChatSchedule(UNLIMITED)
    schedule.wake([1, 2])
    assert schedule.next(0.0) == 1

    schedule.done(1, 0.0, spent=True, more=True)

    assert [schedule.next(0.0), schedule.next(0.0)] == [2, 1]


def test_replies_go_before_drafts_and_drafts_before_bulk_messages() -> None:
    schedule = ChatSchedule(UNLIMITED)
    schedule.wake([1, 2], Priority.BULK)
    schedule.wake([3], Priority.DRAFT)
    schedule.wake([4, 2])
    schedule.wake([4], Priority.BULK)

    assert [schedule.next(0.0) for _ in range(5)] == [4, 2, 3, 1, None]


@pytest.mark.parametrize("priority", [Priority.DRAFT, Priority.BULK])
def test_other_messages_leave_room_for_a_reply_in_the_chats_budget(priority: Priority) -> None:
    schedule = ChatSchedule(replace(UNLIMITED, private=Budgets().private))
    schedule.wake([1], priority)
    while schedule.next(0.0) is not None:
        schedule.done(1, 0.0, spent=True, more=True)

    schedule.wake([1])

    assert schedule.next(0.0) == 1


def test_chat_with_a_deferred_message_is_queued_at_that_priority() -> None:
    schedule = ChatSchedule(UNLIMITED)
    schedule.wake([1])
    schedule.next(0.0)

    schedule.done(1, 0.0, spent=False, more=False, deferred=Priority.BULK)

    assert (schedule.next(0.0), schedule.priority(1)) == (1, Priority.BULK)


def test_bulk_messages_leave_room_in_memory_for_replies() -> None:
    schedule = ChatSchedule(UNLIMITED, max_chats=8)
    schedule.wake(range(1, 100), Priority.BULK)
    schedule.wake([500])

    assert schedule.next(0.0) == 500


def test_rate_limited_chat_keeps_its_place_ahead_of_the_backlog() -> None:
    schedule = ChatSchedule(UNLIMITED)
    schedule.wake([1, 2, 3])
    schedule.next(0.0)
    schedule.hold(1, 1.0)
    schedule.done(1, 0.0, spent=True, more=True)

    assert [schedule.next(0.0), schedule.next(1.0), schedule.next(1.0)] == [2, 1, 3]


def test_held_chat_is_served_when_its_hold_ends() -> None:
    schedule = ChatSchedule(UNLIMITED)
    schedule.wake([1, 2])
    schedule.hold(1, 30.0)

    assert [schedule.next(0.0), schedule.next(0.0)] == [2, None]
    schedule.wake([1])
    assert schedule.next(29.9) is None
    assert schedule.next_at() == 30.0
    assert schedule.next(30.0) == 1


def test_done_refunds_the_rate_limits_if_nothing_was_sent() -> None:
    schedule = ChatSchedule(Budgets())
    for _ in range(20):
        schedule.wake([1])
        assert schedule.next(0.0) == 1

        schedule.done(1, 0.0, spent=False, more=False)

    schedule.wake([1])
    assert schedule.next(0.0) == 1


def test_wake_sets_the_overflowed_flag_when_the_schedule_is_full() -> None:
    schedule = ChatSchedule(UNLIMITED, max_chats=2)

    schedule.wake(range(1, 100))

    assert schedule.waiting() == 2
    assert schedule.overflowed


def test_chat_is_served_again_at_its_recheck_time() -> None:
    schedule = ChatSchedule(UNLIMITED)
    schedule.wake([1])
    assert schedule.next(0.0) == 1

    schedule.done(1, 0.0, spent=True, more=False, recheck_at=3.0)

    assert schedule.next(2.9) is None
    assert schedule.next_at() == 3.0
    assert schedule.next(3.0) == 1
    schedule.done(1, 3.0, spent=True, more=False)
    assert schedule.waiting() == 0


def test_wake_replaces_a_scheduled_recheck() -> None:
    schedule = ChatSchedule(UNLIMITED)
    schedule.wake([1])
    schedule.next(0.0)
    schedule.done(1, 0.0, spent=True, more=False, recheck_at=3.0)

    schedule.wake([1])

    assert schedule.next(0.0) == 1
    schedule.done(1, 0.0, spent=True, more=False)
    assert schedule.next(10.0) is None
    assert schedule.waiting() == 0


def test_wake_does_not_override_a_hold() -> None:
    schedule = ChatSchedule(UNLIMITED)
    schedule.wake([1])
    schedule.next(0.0)
    schedule.hold(1, 30.0)
    schedule.done(1, 0.0, spent=True, more=False, recheck_at=3.0)

    schedule.wake([1])

    assert schedule.next(29.9) is None
    assert schedule.next(30.0) == 1


def test_move_carries_the_rate_limit_over_to_the_new_id() -> None:
    schedule = ChatSchedule(Budgets())
    for _ in range(5):
        schedule.wake([-1])
        assert schedule.next(0.0) == -1
        schedule.done(-1, 0.0, spent=True, more=False)

    schedule.move(-1, -2, 0.0)

    assert schedule.next(3.9) is None
    assert schedule.next(4.0) == -2


def test_chat_that_migrates_repeatedly_is_delayed_longer_each_time() -> None:
    schedule = ChatSchedule(UNLIMITED, rng=max_jitter)
    schedule.wake([-1])

    times, now = [], 0.0
    for chat_id in range(-1, -5, -1):
        while schedule.next(now) is None:
            now = schedule.next_at() or now
        times.append(now)
        schedule.move(chat_id, chat_id - 1, now)
        schedule.done(chat_id, now, spent=True, more=False)

    assert times == [0.0, 0.0, 2.0, 6.0]


def test_spare_rate_budget_is_spent_only_if_that_delays_no_message() -> None:
    schedule = ChatSchedule(Budgets())
    schedule.wake([-1])
    schedule.next(0.0)
    schedule.done(-1, 0.0, spent=True, more=False)

    assert schedule.try_spend_spare_budget(-1, 1.0)
    assert not schedule.try_spend_spare_budget(-1, 1.0)
    assert schedule.try_spend_spare_budget(-1, 8.0)
    schedule.wake([7])
    assert not schedule.try_spend_spare_budget(-2, 8.0)
    assert schedule.next(8.0) == 7
    assert schedule.try_spend_spare_budget(-2, 9.0)
    schedule.hold(-3, 20.0)
    assert not schedule.try_spend_spare_budget(-3, 9.0)


@pytest.mark.slow
def test_state_of_idle_chats_is_pruned() -> None:
    schedule = ChatSchedule(UNLIMITED)

    for chat_id in range(1, 20_000):
        now = float(chat_id)
        schedule.wake([chat_id])
        schedule.next(now)
        schedule.done(chat_id, now, spent=True, more=False)

    assert len(schedule._chats) < 3_000


def test_send_backoff_doubles_up_to_a_minute() -> None:
    backoff = send_backoff(max_jitter)
    waits = [backoff.next_s() for _ in range(101)]
    assert [waits[n] for n in (0, 1, 2, 5, 6, 100)] == [1.0, 2.0, 4.0, 32.0, 60.0, 60.0]


def test_concurrent_failures_extend_the_backoff_once() -> None:
    outage = Outage("Telegram", send_backoff(max_jitter))

    for _ in range(5):
        outage.failed(0.0, "ConnectError")

    assert outage.retry_at == 1.0
    outage.failed(1.0, "ConnectError")
    assert outage.retry_at == 3.0
    outage.succeeded()
    assert not outage.active
