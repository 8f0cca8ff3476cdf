"""``/daily``."""

from __future__ import annotations

from codemojex.bot.commands import Menu, command
from codemojex.bot.deep_links import daily_link
from codemojex.bot.turn import Turn
from codemojex.game.calendar import read_clock
from codemojex.game.refusals import UnknownArgument
from codemojex.play.actions import daily
from codemojex.play.actions.daily import Finished
from codemojex.texts.options import of_daily


def _lead_to_private(turn: Turn) -> None:
    """Link to the daily, which is played in private. The button of a daily post also enters the player on it."""
    link = daily_link(turn.bot)
    if turn.pressed is None:
        turn.reply(turn.texts.daily_in_group(link))
    else:
        daily.enter_post(turn.ctx, turn.pressed.message_id)
        turn.toast(link=link)


@command(
    "daily",
    menu=Menu.EVERYWHERE,
    order=20,
    in_groups=_lead_to_private,
    players_only=True,
    completions={"": (("remind", "clock"),), "remind": (("usual", "off"),)},
)
def daily_(turn: Turn) -> None:
    """Play the daily, or set its reminder: ``remind [20:00 | usual | off]`` or ``clock 21:05``."""
    match [of_daily(word) for word in turn.args]:
        case []:
            play(turn)
            return
        case ["remind"]:
            reminder = daily.reminder(turn.ctx)
        case ["remind", "off"]:
            reminder = daily.stop_reminders(turn.ctx)
        case ["remind", "usual"]:
            reminder = daily.remind_at(turn.ctx, None)
        case ["remind", time] if (minute := read_clock(time)) is not None:
            reminder = daily.remind_at(turn.ctx, minute)
        case ["clock", time] if (minute := read_clock(time)) is not None:
            reminder = daily.set_clock(turn.ctx, minute)
        case _:
            raise UnknownArgument("/daily", " ".join(turn.args), turn.texts.daily_options())
    turn.show(turn.texts.reminder_chosen(reminder), turn.texts.reminder_choices(reminder))


def play(turn: Turn) -> None:
    """Start or resume the daily, or show the result of a finished one."""
    result = daily.start(turn.ctx)
    if not isinstance(result, Finished):
        return
    if result.summary is None:
        turn.reply(turn.texts.daily_already())
    else:
        turn.send("daily_done", result.summary)
