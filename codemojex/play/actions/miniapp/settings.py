"""The Mini App's actions on a player's settings and daily reminder.

They do not register anyone. For a person who is not registered, they change nothing and return the defaults.
"""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass
from typing import Literal

from codemojex.play.actions import daily, settings
from codemojex.play.actions.action import action
from codemojex.play.actions.miniapp.access import in_private
from codemojex.play.actions.touches import Touches
from codemojex.play.context import Context
from codemojex.play.context.rate_limits import RateLimitKind
from codemojex.play.daily import reminders
from codemojex.play.daily.reminders import Reminder
from codemojex.play.people import players, preferences

APP_SETTINGS = {name: setting for name, setting in preferences.PERSONAL_SETTINGS.items() if setting.in_app}


@dataclass(frozen=True, slots=True)
class AppSettings:
    """The value of each of the `APP_SETTINGS` by its name, and the daily reminder."""

    values: Mapping[str, str]
    reminder: Reminder


@action(cost=(RateLimitKind.TAP,), read_only=True)
def show(ctx: Context) -> AppSettings:
    """Return the player's own settings, even if the app was opened from a group."""
    chosen_values = preferences.chosen(ctx.tx, ctx.actor.id)
    values = {name: chosen_values.get(name, setting.default) for name, setting in APP_SETTINGS.items()}
    return AppSettings(values, _load_reminder(ctx))


@action(touches=Touches.PLAYER)
def change(ctx: Context, values: Mapping[str, str]) -> AppSettings:
    """Change the named settings.

    Raises:
        NotASetting: there is no such setting or value.
    """
    with in_private(ctx) as chat_ctx:
        if chat_ctx.find_player() is not None:
            for name, value in values.items():
                settings.change(chat_ctx, name, value)
    return show(ctx)


@action(touches=Touches.PLAYER)
def set_reminder(
    ctx: Context, enabled: bool, time_zone: str | None = None, minute: int | Literal["usual"] | None = None
) -> Reminder:
    """Turn the daily reminder on or off.

    Args:
        minute: the minute of the player's day, or ``usual`` for shortly after their usual play time. None keeps the
            current choice.

    Raises:
        UnknownArgument: there is no such time zone.
    """
    with in_private(ctx) as chat_ctx:
        if time_zone is not None:
            daily.check_zone(time_zone)
        if chat_ctx.find_player() is None:
            return _load_reminder(ctx)
        reminder = daily.reminder(chat_ctx) if time_zone is None else daily.set_zone(chat_ctx, time_zone)
        if minute is None:
            minute = "usual" if reminder.uses_usual_time else reminder.minute
        reminder = daily.remind_at(chat_ctx, None if minute == "usual" else minute)
        if not enabled:
            return daily.stop_reminders(chat_ctx)  # the time stays stored
    # The app has just obtained permission to message the player, but its initData is older and does not show it.
    players.mark_reachable(ctx.tx, ctx.actor.id)
    return reminder


@action(cost=(), touches=Touches.PLAYER)
def resume_messages(ctx: Context) -> None:
    """Record that the bot may send the player private messages."""
    players.mark_reachable(ctx.tx, ctx.actor.id)


def _load_reminder(ctx: Context) -> Reminder:
    return reminders.load_reminder(ctx.tx, ctx.actor.id, ctx.now, ctx.rules.tz)
