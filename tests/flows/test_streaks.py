"""The daily's result message, the streak with its calendar and freeze, and reminders."""

from __future__ import annotations

from datetime import UTC, datetime

import pytest

from codemojex.local.telegram import EventKind
from codemojex.play.daily.reminders import load_reminder as reminder_of
from tests.flows.dailies import wrong_guesses
from tests.support.wording import has_message, message_text

NOON = datetime(2026, 12, 1, 12, tzinfo=UTC)  # a Tuesday
pytestmark = pytest.mark.game(at=NOON)


async def win_daily(player):
    """Crack today's puzzle at once."""
    await player.says("/daily")
    await player.guesses(player.chat.secret)


def spoiler_text(message) -> str:
    """Return the text of a message's spoiler."""
    [spoiler] = [each for each in message.entities if each["type"] == "spoiler"]
    units = message.text.encode("utf-16-le")
    begin, length = 2 * spoiler["offset"], 2 * spoiler["length"]
    return units[begin : begin + length].decode("utf-16-le")


def reminder_count(player) -> int:
    """Return the number of reminders that the player has received."""
    new = [event for event in player.chat.events if event.kind is EventKind.MESSAGE]
    return sum(has_message(event.text, "reminder") for event in new)


def request_count(game, player) -> int:
    """Return the number of Bot API requests for the player's chat."""
    return sum(each.chat_id == player.id for each in game.telegram.requests)


def commands(player) -> dict[str, str]:
    """Map the commands of the buttons on the player's last message to their labels."""
    rows = player.chat.messages[-1].keyboard
    return {button.get("callback_data"): button["text"] for row in rows for button in row}


async def press_command(player, command: str) -> None:
    """Press the button on the last message that runs a command."""
    await player.presses(commands(player)[command])


@pytest.mark.thorough
async def test_daily_result_shows_the_chart_the_streak_and_the_time_of_the_next_puzzle(game):
    ada, ira = await game.person("Ada"), await game.person("Ира", language="ru")
    for _ in range(2):
        await win_daily(ada)
        await win_daily(ira)
        await game.pass_time(days=1)
    for player in [ira, *[await game.person(name) for name in ("Bo", "Cy", "Di")]]:
        await win_daily(player)
    await ada.says("/daily", "/hint")
    secret = ada.chat.secret

    await ada.guesses(secret[1] + secret[0] + secret[2:], secret)
    result = ada.chat.messages[-1]
    await ada.says("/coach")

    assert ada.saw(message_text("coach-after-each"))
    assert result.text.startswith(message_text("daily-cracked-hinted", result="2 guesses + 1 hint"))
    assert message_text("daily-chart", n=5) in result.text
    assert "\n⬜⬜✅✅✅⬜⬜" in result.text
    assert "\n⬜✅✅✅⬜⬜⬜" in ira.last
    midnight = int(datetime(2026, 12, 4, tzinfo=UTC).timestamp())
    assert [each["unix_time"] for each in result.entities if each["type"] == "date_time"] == [midnight]


@pytest.mark.thorough
async def test_a_loss_shows_the_code_to_that_player_and_is_marked_in_the_calendar(game):
    ada, bo = await game.person("Ada"), await game.person("Bo")
    await ada.says("/daily")
    await win_daily(bo)
    await game.pass_time(days=2)
    await ada.says("/daily")
    await bo.says("/daily")
    played = ada.chat.played

    await bo.guesses(*wrong_guesses(played, 10))

    assert spoiler_text(bo.chat.messages[-1]) == played.secret
    assert "\n⬜⬜✅🧊❌⬜⬜" in bo.last
    assert not ada.saw(played.secret)


async def test_player_from_a_daily_link_can_set_a_reminder_with_buttons(game):
    ada = await game.person("Ada")
    await ada.starts("daily")
    await ada.composes(ada.chat.secret)
    result, buttons = ada.chat.messages[-1], commands(ada)
    text = result.text

    await ada.presses(buttons["/daily remind usual"])
    for command in ("/daily remind 20:00", "/daily zone Europe/Berlin", "/daily zone Africa/Lagos"):
        await press_command(ada, command)

    chosen = await game.app.store.read(lambda tx: reminder_of(tx, ada.id, NOON, "UTC"))
    assert (chosen.at, chosen.zone) == (NOON.replace(hour=19), "Africa/Lagos")
    assert text in [message.text for message in ada.chat.messages]


async def test_daily_command_shows_the_result_and_calendar_again_once_finished(game):
    ada = await game.person("Ada")
    await win_daily(ada)
    first = ada.last

    await game.pass_time(hours=2)
    await ada.says("/daily")

    assert message_text("in-hours", hours=10) in ada.last
    assert ada.last.split("⏳")[0] in first


async def test_streak_allows_one_missed_day_in_seven(game):
    # Ada misses Wednesday and Friday, and then two days in a row.
    ada = await game.person("Ada")
    results = []
    for days in (2, 2, 3):
        await win_daily(ada)
        results.append(next(text for text in reversed(ada.chat.texts) if has_message(text, "daily-cracked")))
        await game.pass_time(days=days)

    await win_daily(ada)

    assert f"{message_text('daily-streak', n=2)}\n{message_text('daily-kept')}" in results[1]
    assert "⬜⬜✅🧊✅⬜⬜" in results[1]
    assert message_text("daily-streak", n=2) in results[2]
    assert (
        f"{message_text('daily-streak', n=1)} {message_text('daily-best-streak', n=2)}" in ada.chat.texts[-1]
    )


async def test_a_player_is_reminded_once_a_day_after_their_usual_time(game):
    # Ada plays at noon on two days, which sets her usual time.
    ada, bo = await game.person("Ada"), await game.person("Bo")
    await win_daily(ada)
    await game.pass_time(days=1)
    await win_daily(ada)
    await press_command(ada, "/daily remind usual")
    chosen = ada.last
    await win_daily(bo)

    # She is late on the next day, and on time on the day after.
    await game.pass_time(days=1, hours=2)
    for _ in range(3):
        await game.sweep()
    first = reminder_count(ada)
    streak = message_text("reminder-streak", n=2) in ada.last
    await ada.presses(message_text("button-daily"))
    await ada.guesses(ada.chat.secret)
    await game.pass_time(hours=22)
    await win_daily(ada)
    await game.pass_time(hours=3)

    assert "13:00 UTC" in chosen
    assert (first, streak, reminder_count(ada), reminder_count(bo)) == (1, True, 1, 0)
    assert "/daily remind usual" not in commands(ada)


async def test_reminders_stop_after_three_are_ignored(game):
    ada = await game.person("Ada")
    await ada.says("/daily remind 20:00")

    for _ in range(5):
        await game.pass_time(hours=9)
        await game.pass_time(hours=15)

    assert reminder_count(ada) == 3
    assert message_text("reminder-last") in ada.last


async def test_a_reminder_comes_at_the_players_local_time_until_turned_off(game):
    # Ира is three hours ahead of UTC.
    ira = await game.person("Ира", language="ru")
    await ira.says("/settings")
    await ira.presses("⏰ Напоминание")
    await ira.presses("20:00")
    await ira.says("/daily clock 15:00")
    earlier = ira.last

    await game.pass_time(hours=5, minutes=5)
    reminded = ira.saw("Загадка дня ждёт тебя")
    await ira.presses("🔕 Не напоминать")
    await game.pass_time(days=1)

    assert "в 20:00 (Москва)" in earlier
    assert reminded
    assert sum("Загадка дня ждёт тебя" in event.text for event in ira.chat.events) == 1


async def test_a_player_who_blocked_the_bot_is_not_reminded(game):
    ada = await game.person("Ada")
    await ada.says("/daily remind 20:00")
    await ada.blocks()
    before = request_count(game, ada)

    await game.pass_time(hours=9)

    assert request_count(game, ada) == before


async def test_daily_remind_explains_an_invalid_time(game):
    ada = await game.person("Ada")
    await ada.says("/daily remind tomorrow")
    assert "/daily" in ada.last
    assert "remind 20:00" in ada.last


async def test_daily_accepts_arguments_in_the_players_language(game):
    ira = await game.person("Ира", language="ru")
    await ira.says("/daily напомни в 9:30 вечера по Москве")
    assert "21:30 (Москва)" in ira.last
    await ira.says("/daily завтра")
    assert "напомни обычно" in ira.last
