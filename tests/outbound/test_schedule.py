"""The order in which chats are served, and the backoff during an outage."""

from __future__ import annotations

from dataclasses import replace

import pytest

from codemojex.outbound.limits.rate_limits import Budgets
from codemojex.outbound.outage import Outage, retry
from codemojex.outbound.schedule import ChatSchedule
from codemojex.play.outbox.priority import Priority
from tests.outbound.desk import UNLIMITED, longest


def test_chats_have_their_turns_in_the_order_they_came() -> None:
    rota = ChatSchedule(UNLIMITED)
    rota.wake([3, 1, 2, 1])

    order = [rota.next(0.0) for _ in range(4)]

    assert order == [3, 1, 2, None]


def test_a_chat_has_one_turn_at_a_time_and_another_when_it_was_woken_meanwhile() -> None:
    rota = ChatSchedule(UNLIMITED)
    rota.wake([1])
    assert rota.next(0.0) == 1

    rota.wake([1])

    assert rota.next(0.0) is None
    rota.done(1, 0.0, spent=True, more=False)
    assert rota.next(0.0) == 1
    rota.done(1, 0.0, spent=True, more=False)
    assert rota.next(0.0) is None
    assert rota.waiting() == 0


def test_a_chat_with_more_to_say_goes_behind_those_that_wait() -> None:
    rota = ChatSchedule(UNLIMITED)
    rota.wake([1, 2])
    assert rota.next(0.0) == 1

    rota.done(1, 0.0, spent=True, more=True)

    assert [rota.next(0.0), rota.next(0.0)] == [2, 1]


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


def test_a_message_too_low_for_its_turn_waits_with_its_own_priority() -> None:
    schedule = ChatSchedule(UNLIMITED)
    schedule.wake([1])
    schedule.next(0.0)

    schedule.done(1, 0.0, spent=False, more=False, deferred=Priority.BULK)

    assert (schedule.next(0.0), schedule.priority(1)) == (1, Priority.BULK)


def test_bulk_messages_leave_room_in_memory_for_replies() -> None:
    schedule = ChatSchedule(UNLIMITED, bound=8)
    schedule.wake(range(1, 100), Priority.BULK)
    schedule.wake([500])

    assert schedule.next(0.0) == 500


def test_a_chat_that_was_refused_does_not_wait_behind_the_backlog_again() -> None:
    schedule = ChatSchedule(UNLIMITED)
    schedule.wake([1, 2, 3])
    schedule.next(0.0)
    schedule.hold(1, 1.0)
    schedule.done(1, 0.0, spent=True, more=True)

    assert [schedule.next(0.0), schedule.next(1.0), schedule.next(1.0)] == [2, 1, 3]


def test_a_held_chat_comes_back_by_itself_when_its_time_has_come() -> None:
    rota = ChatSchedule(UNLIMITED)
    rota.wake([1, 2])
    rota.hold(1, 30.0)

    assert [rota.next(0.0), rota.next(0.0)] == [2, None]
    rota.wake([1])
    assert rota.next(29.9) is None
    assert rota.next_at() == 30.0
    assert rota.next(30.0) == 1


def test_a_turn_that_sent_nothing_is_given_back_to_the_budgets() -> None:
    rota = ChatSchedule(Budgets())
    for _ in range(20):
        rota.wake([1])
        assert rota.next(0.0) == 1

        rota.done(1, 0.0, spent=False, more=False)

    rota.wake([1])
    assert rota.next(0.0) == 1


def test_ids_beyond_the_bound_are_left_to_the_database() -> None:
    rota = ChatSchedule(UNLIMITED, bound=2)

    rota.wake(range(1, 100))

    assert rota.waiting() == 2
    assert rota.overflowed


def test_a_chat_that_is_to_be_looked_at_again_comes_back_by_itself() -> None:
    rota = ChatSchedule(UNLIMITED)
    rota.wake([1])
    assert rota.next(0.0) == 1

    rota.done(1, 0.0, spent=True, more=False, again_at=3.0)

    assert rota.next(2.9) is None
    assert rota.next_at() == 3.0
    assert rota.next(3.0) == 1
    rota.done(1, 3.0, spent=True, more=False)
    assert rota.waiting() == 0


def test_a_wake_brings_forward_what_is_to_be_looked_at_again_and_nothing_comes_twice() -> None:
    rota = ChatSchedule(UNLIMITED)
    rota.wake([1])
    rota.next(0.0)
    rota.done(1, 0.0, spent=True, more=False, again_at=3.0)

    rota.wake([1])

    assert rota.next(0.0) == 1
    rota.done(1, 0.0, spent=True, more=False)
    assert rota.next(10.0) is None
    assert rota.waiting() == 0


def test_a_wake_does_not_bring_forward_a_chat_that_may_not_be_written_to() -> None:
    rota = ChatSchedule(UNLIMITED)
    rota.wake([1])
    rota.next(0.0)
    rota.hold(1, 30.0)
    rota.done(1, 0.0, spent=True, more=False, again_at=3.0)

    rota.wake([1])

    assert rota.next(29.9) is None
    assert rota.next(30.0) == 1


def test_a_chat_with_another_id_has_what_was_spent_and_waited_for_under_the_old_one() -> None:
    rota = ChatSchedule(Budgets())
    for _ in range(5):
        rota.wake([-1])
        assert rota.next(0.0) == -1
        rota.done(-1, 0.0, spent=True, more=False)

    rota.move(-1, -2, 0.0)

    assert rota.next(3.9) is None
    assert rota.next(4.0) == -2


def test_a_chat_that_moves_on_and_on_waits_longer_each_time() -> None:
    rota = ChatSchedule(UNLIMITED, dice=longest)
    rota.wake([-1])

    times, now = [], 0.0
    for chat_id in range(-1, -5, -1):
        while rota.next(now) is None:
            now = rota.next_at() or now
        times.append(now)
        rota.move(chat_id, chat_id - 1, now)
        rota.done(chat_id, now, spent=True, more=False)

    assert times == [0.0, 0.0, 2.0, 6.0]


def test_a_spare_request_is_counted_and_there_is_none_where_it_would_be_missed() -> None:
    rota = ChatSchedule(Budgets())
    rota.wake([-1])
    rota.next(0.0)
    rota.done(-1, 0.0, spent=True, more=False)

    assert rota.spare(-1, 1.0)
    assert not rota.spare(-1, 1.0)
    assert rota.spare(-1, 8.0)
    rota.wake([7])
    assert not rota.spare(-2, 8.0)
    assert rota.next(8.0) == 7
    assert rota.spare(-2, 9.0)
    rota.hold(-3, 20.0)
    assert not rota.spare(-3, 9.0)


def test_what_is_remembered_of_quiet_chats_is_forgotten() -> None:
    rota = ChatSchedule(UNLIMITED)

    for chat_id in range(1, 20_000):
        now = float(chat_id)
        rota.wake([chat_id])
        rota.next(now)
        rota.done(chat_id, now, spent=True, more=False)

    assert len(rota._chats) < 3_000


def test_waiting_grows_with_each_failure_to_a_minute() -> None:
    waiting = retry(longest)
    waits = [waiting.next_s() for _ in range(101)]
    assert [waits[n] for n in (0, 1, 2, 5, 6, 100)] == [1.0, 2.0, 4.0, 32.0, 60.0, 60.0]


def test_failures_of_one_round_count_as_one_outage() -> None:
    outage = Outage("Telegram", longest)

    for _ in range(5):
        outage.failed(0.0, "ConnectError")

    assert outage.over_at == 1.0
    outage.failed(1.0, "ConnectError")
    assert outage.over_at == 3.0
    outage.answered()
    assert not outage.on
