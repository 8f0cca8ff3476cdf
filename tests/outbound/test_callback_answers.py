"""Answers to taps are sent concurrently and at most once, and never block anything else."""

from __future__ import annotations

import asyncio
import contextlib
from collections.abc import AsyncIterator

import pytest
from structlog.testing import capture_logs

from codemojex.local.telegram import LocalTelegram, Person
from codemojex.local.telegram.model import EventKind
from codemojex.outbound.callback_answers import CallbackAnswers
from codemojex.play.outbox.buttons import CallbackAnswer
from tests.outbound.harness import make_bot
from tests.support.log_events import events
from tests.support.system_clock import advance_event_loop
from tests.support.timers import PATIENT_S
from tests.support.waiting import until

GO_BUTTON = {"inline_keyboard": [[{"text": "Go", "callback_data": "go"}]]}


@pytest.fixture
async def telegram() -> AsyncIterator[LocalTelegram]:
    async with LocalTelegram() as tg:
        yield tg


@contextlib.asynccontextmanager
async def running_answers(tg: LocalTelegram, **options: float) -> AsyncIterator[CallbackAnswers]:
    """Run a `CallbackAnswers` for the duration of the block."""
    async with make_bot(tg) as bot:
        answers = CallbackAnswers(bot, timeout_s=PATIENT_S, **options)  # type: ignore[arg-type]
        run = asyncio.create_task(answers.run())
        try:
            yield answers
        finally:
            answers.stop()
            await run


async def send_button(tg: LocalTelegram, person: Person) -> int:
    """Send a message with a button to a person, and return its id."""
    async with make_bot(tg) as bot:
        sent = await bot.send_message(person.id, "Press!", api_kwargs={"reply_markup": GO_BUTTON})
    return sent.message_id


async def test_a_tap_is_answered_with_a_toast_or_an_alert(telegram: LocalTelegram) -> None:
    ada = telegram.person("Ada", known=True)
    message = await send_button(telegram, ada)
    taps = [await ada.press(message, "Go") for _ in range(3)]

    async with running_answers(telegram) as answers:
        answers.answer(
            [CallbackAnswer(taps[0], "🍎⬜⬜⬜⬜⬜"), CallbackAnswer(taps[1], "Too late!", alert=True)]
        )
        answers.answer([CallbackAnswer(taps[2])])
        await until(lambda: answers.sent == 3)

    received = [event for event in ada.inbox if event.kind is EventKind.ANSWER]
    assert sorted((event.text, event.flag) for event in received) == [
        ("", False),
        ("Too late!", True),
        ("🍎⬜⬜⬜⬜⬜", False),
    ]


async def test_expired_tap_does_not_affect_other_answers(telegram: LocalTelegram) -> None:
    ada = telegram.person("Ada", known=True)
    message = await send_button(telegram, ada)
    old, new = await ada.press(message, "Go", expired=True), await ada.press(message, "Go")

    async with running_answers(telegram) as answers:
        answers.answer([CallbackAnswer(old, "old"), CallbackAnswer(new, "new")])

        await until(lambda: (answers.sent, answers.failed) == (1, 1))


async def test_slow_answer_does_not_delay_others(telegram: LocalTelegram) -> None:
    ada = telegram.person("Ada", known=True)
    message = await send_button(telegram, ada)
    taps = [await ada.press(message, "Go") for _ in range(3)]
    telegram.hang("answerCallbackQuery")

    async with running_answers(telegram) as answers:
        answers.answer(CallbackAnswer(tap) for tap in taps)

        await until(lambda: answers.sent == 2)
        assert answers.failed == 0
        advance_event_loop(PATIENT_S)
        await until(lambda: answers.failed == 1)


async def test_oldest_answers_are_dropped_while_telegram_hangs(telegram: LocalTelegram) -> None:
    ada = telegram.person("Ada", known=True)
    message = await send_button(telegram, ada)
    taps = [await ada.press(message, "Go") for _ in range(6)]
    hanging = telegram.hang("answerCallbackQuery")

    with capture_logs() as logs:
        async with running_answers(telegram, max_waiting=2, parallel=1) as answers:
            answers.answer([CallbackAnswer(taps[0], "hangs")])
            await until(lambda: hanging.hits == 1)

            answers.answer(CallbackAnswer(tap, f"tap {n}") for n, tap in enumerate(taps[1:], 1))

            assert answers.dropped == 3
            telegram.release()
            await until(lambda: answers.sent == 2)
    assert [event.text for event in ada.inbox if event.kind is EventKind.ANSWER] == ["tap 4", "tap 5"]
    assert [line["answers"] for line in events(logs, "tap.dropped")] == [3]


async def test_stop_waits_for_an_answer_in_flight(telegram: LocalTelegram) -> None:
    ada = telegram.person("Ada", known=True)
    message = await send_button(telegram, ada)
    tap = await ada.press(message, "Go")
    slow = telegram.delay(0.2, "answerCallbackQuery")

    async with running_answers(telegram) as answers:
        answers.answer([CallbackAnswer(tap, "yes")])
        await until(lambda: slow.hits == 1)

    assert [event.text for event in ada.inbox if event.kind is EventKind.ANSWER] == ["yes"]


async def test_stop_returns_in_time_while_telegram_hangs(telegram: LocalTelegram) -> None:
    ada = telegram.person("Ada", known=True)
    tap = await ada.press(await send_button(telegram, ada), "Go")
    hanging = telegram.hang("answerCallbackQuery")

    async with asyncio.timeout(2 * PATIENT_S), running_answers(telegram) as answers:
        answers.answer([CallbackAnswer(tap, "never")])
        await until(lambda: hanging.hits == 1)
        answers.stop()
        advance_event_loop(PATIENT_S)

    assert answers.sent == 0
