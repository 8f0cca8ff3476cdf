"""What brings people back to the daily: how it went, the streak with its calendar and freeze, and a reminder."""

from __future__ import annotations

from datetime import UTC, datetime

import pytest

from codemojex.local.telegram import EventKind
from tests.flows.test_daily import misses

NOON = datetime(2026, 12, 1, 12, tzinfo=UTC)  # a Tuesday
pytestmark = pytest.mark.game(at=NOON)


async def plays(seat):
    """Crack today's puzzle at once."""
    await seat.says("/daily")
    await seat.guesses(seat._game.games[-1].secret)


def hidden(message) -> str:
    """What stands behind the spoiler of a message."""
    [spoiler] = [each for each in message.entities if each["type"] == "spoiler"]
    units = message.text.encode("utf-16-le")
    begin, length = 2 * spoiler["offset"], 2 * spoiler["length"]
    return units[begin : begin + length].decode("utf-16-le")


def reminders(seat) -> int:
    """How often somebody was reminded."""
    new = [event for event in seat.chat.events if event.kind is EventKind.MESSAGE]
    return sum("Today's puzzle is waiting" in event.text for event in new)


def asked_for(game, seat) -> int:
    """How many requests Telegram got about somebody's chat."""
    return sum(each.chat_id == seat.id for each in game.telegram.requests)


async def test_who_finishes_hears_how_it_went_and_when_the_next_one_comes(game):
    """A finisher sees their code behind a spoiler, a five-week calendar and the time of the next daily."""
    # given
    ada, ira = await game.person("Ada"), await game.person("Ира", language="ru")
    await ada.says("/daily")
    secret = game.games[0].secret

    # when
    await ada.guesses(secret[1] + secret[0] + secret[2:], secret)
    await plays(ira)
    told = ada.chat.messages[-1]
    await ada.presses("🧠 Review my game")
    reviewed = ada.saw("Possible codes left") and ada.saw("50 is average")
    await ada.presses("💌 Share")

    # then
    rest = len(secret) - 2
    assert f"Cracked in 2 guesses!\n{'●' * rest}○○\n{'●' * len(secret)}\n" in told.text
    assert "🔥 Your streak has begun: one day.\n⬜⬜✅⬜⬜⬜⬜" in told.text
    assert hidden(told) == secret
    assert "The next one comes in 12 h, at 00:00 UTC." in told.text
    midnight = int(datetime(2026, 12, 2, tzinfo=UTC).timestamp())
    assert [each["unix_time"] for each in told.entities if each["type"] == "date_time"] == [midnight] * 2
    assert reviewed
    assert "#335 · 2/" in ada.last
    assert "Серия началась: первый день.\n⬜✅⬜⬜⬜⬜⬜" in ira.last
    assert "Следующая загадка через 12 ч" in ira.last


async def test_who_has_lost_sees_the_code_at_once_and_nobody_else_does(game):
    # given
    ada, bo = await game.person("Ada"), await game.person("Bo")
    await ada.says("/daily")
    await bo.says("/daily")
    played = game.games[0]

    # when
    await bo.guesses(*misses(played, 20)[: len(misses(played, 20))])

    # then
    assert "Not this time." in bo.chat.messages[-1].text or bo.saw("Not this time.")
    assert not ada.saw(played.secret)


async def test_daily_shows_it_again_with_the_calendar(game):
    # given
    ada = await game.person("Ada")
    await plays(ada)
    first = ada.last

    # when
    await game.pass_time(hours=2)
    await ada.says("/daily")

    # then
    assert "in 10 h" in ada.last
    assert ada.last.split("⏳")[0] in first


async def test_a_missed_day_is_forgiven_once_in_seven(game):
    # given: a Wednesday and a Friday without a game
    ada = await game.person("Ada")
    told = []
    for days in (2, 2, 3):
        await plays(ada)
        told.append(next(text for text in reversed(ada.chat.texts) if "Cracked" in text))
        await game.pass_time(days=days)

    # when
    await plays(ada)

    # then
    assert "2 days in a row.\n🧊 You missed a day." in told[1]
    assert "⬜⬜✅🧊✅⬜⬜" in told[1]
    assert "2 days in a row." in told[2]
    assert "Your streak has begun: one day. Your best: 2 days." in ada.chat.texts[-1]


async def test_who_comes_back_is_asked_once_and_reminded_once_a_day(game):
    """A player gets one reminder a day, at their own hour. Unanswered reminders stop automatically."""
    # given: twice at noon
    ada, bo = await game.person("Ada"), await game.person("Bo")
    await plays(ada)
    await game.pass_time(days=1)
    await plays(ada)
    asked = ada.last
    await ada.presses("👍 Yes, please")
    chosen = ada.last
    await plays(bo)

    # when: a day goes by, and the next is finished in time
    await game.pass_time(days=1, hours=2)
    for _ in range(3):
        await game.sweep()
    first = reminders(ada)
    streak = "Keep your streak of 2 days going!" in ada.last
    await ada.presses("▶️ Play")
    await ada.guesses(game.games[-1].secret)
    await game.pass_time(hours=22)
    await plays(ada)
    await game.pass_time(hours=3)

    # then
    assert "Shall I remind you on days when you haven't played by 13:00 UTC?" in asked
    assert "your usual time, now 13:00 UTC" in chosen
    assert (first, streak, reminders(ada), reminders(bo)) == (1, True, 1, 0)
    assert sum("Shall I remind you" in event.text for event in ada.chat.events) == 1


async def test_reminders_end_after_three_that_nobody_answers(game):
    # given
    ada = await game.person("Ada")
    await ada.says("/daily remind 20:00")

    # when
    for _ in range(5):
        await game.pass_time(hours=9)
        await game.pass_time(hours=15)

    # then
    assert reminders(ada) == 3
    assert "my last reminder" in ada.last


async def test_a_reminder_comes_at_the_players_own_hour_or_not_at_all(game):
    # given: it is three hours later where Ира is
    ira = await game.person("Ира", language="ru")
    await ira.says("/settings")
    await ira.presses("⏰ Напоминание о загадке дня")
    await ira.presses("20:00")
    await ira.says("/daily clock 15:00")
    earlier = ira.last

    # when
    await game.pass_time(hours=5, minutes=5)
    reminded = ira.saw("Загадка дня ждёт тебя")
    await ira.presses("🔕 Не напоминать")
    await game.pass_time(days=1)

    # then
    assert "к 17:00 UTC" in earlier
    assert reminded
    assert sum("Загадка дня ждёт тебя" in event.text for event in ira.chat.events) == 1


async def test_who_has_blocked_the_bot_is_not_reminded(game):
    # given
    ada = await game.person("Ada")
    await ada.says("/daily remind 20:00")
    await ada.blocks()
    before = asked_for(game, ada)

    # when
    await game.pass_time(hours=9)

    # then
    assert asked_for(game, ada) == before


async def test_what_is_no_time_is_explained(game):
    ada = await game.person("Ada")
    await ada.says("/daily remind tomorrow")
    assert "/daily" in ada.last
    assert "remind 20:00" in ada.last


async def test_the_words_after_daily_are_those_of_the_players_language_too(game):
    ira = await game.person("Ира", language="ru")
    await ira.says("/daily напомни 21:30")
    assert "21:30" in ira.last
    await ira.says("/daily завтра")
    assert "напомни обычно" in ira.last
