"""The handler for ``/daily``, which starts the daily puzzle or sets its reminder."""

from __future__ import annotations

from codemojex.bot.commands import Menu, command
from codemojex.bot.handlers import contests
from codemojex.bot.turn import Turn
from codemojex.game.refusals import UnknownArgument
from codemojex.play.actions import daily
from codemojex.play.actions.daily import DailyAlreadyFinished
from codemojex.play.actions.types import Touches
from codemojex.texts import times, zones


@command(
    "daily",
    touches=Touches.PLAYER,
    menu=Menu.EVERYWHERE,
    order=20,
    in_groups=contests.answer_in_group,
    after_guesses=True,
    completions={"": (("remind", "zone", "clock"),), "remind": (("usual", "off"),)},
)
def daily_(turn: Turn) -> None:
    """Play the daily, or set its reminder: ``remind [8pm | usual | off]``, ``zone [Berlin]`` or ``clock 21:05``."""
    ctx, texts = turn.ctx, turn.texts
    match times.translate_keywords(turn.args):
        case []:
            play(turn)
        case ["leave", *words]:
            contests.leave(turn, " ".join(words))
        case ["remind"]:
            turn.show(*texts.reminder_menu(daily.reminder(ctx)))
        case ["remind", "off"] | ["off"]:
            turn.show(*texts.reminder_menu(daily.stop_reminders(ctx)))
        case ["remind", "usual"]:
            turn.register_for_preference()
            turn.show(*texts.reminder_menu(daily.remind_at(ctx, None)))
        case ["remind", *words] if time := times.read_time(words):
            _remind_at(turn, time[0], " ".join(time[1]))
        case ["clock", *words] if (time := times.read_time(words)) and not time[1]:
            turn.register_for_preference()
            turn.show(*texts.zone_confirmation(daily.set_clock(ctx, time[0], texts.likely_zones()), ctx.now))
        case ["zone" | "clock", *words]:
            _set_zone(turn, " ".join(words))
        case _:
            raise _unknown_argument_error(turn)


def _remind_at(turn: Turn, minute: int, location: str) -> None:
    """Set the reminder, and ask for the player's time zone unless it is known or ``location`` names it."""
    zone = zones.find(location) if location else None
    if location and zone is None:
        raise _unknown_argument_error(turn)
    turn.register_for_preference()
    if zone is not None:
        daily.set_zone(turn.ctx, zone)
    reminder, texts = daily.remind_at(turn.ctx, minute), turn.texts
    turn.show(
        *texts.reminder_menu(reminder) if reminder.zone_known else texts.zone_menu(reminder, turn.ctx.now)
    )


def _set_zone(turn: Turn, location: str) -> None:
    zone = zones.find(location)
    if zone is None:
        turn.show(*turn.texts.zone_menu(daily.reminder(turn.ctx), turn.ctx.now, unknown=location))
    else:
        turn.register_for_preference()
        turn.show(*turn.texts.zone_confirmation(daily.set_zone(turn.ctx, zone), turn.ctx.now))


def _unknown_argument_error(turn: Turn) -> UnknownArgument:
    return UnknownArgument("/daily", " ".join(turn.args), turn.texts.daily_options())


def play(turn: Turn) -> None:
    """Start or resume the daily, or show the result of a finished one."""
    result = daily.start(turn.ctx)
    if not isinstance(result, DailyAlreadyFinished):
        return
    if result.summary is None:
        turn.reply(turn.texts.daily_already_finished())
    else:
        turn.send_daily_result(result.summary)
