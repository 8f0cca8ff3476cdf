"""Actions that start the daily puzzle and configure the player's reminder for it."""

from __future__ import annotations

import secrets
from collections.abc import Sequence
from dataclasses import dataclass

from codemojex.game import zones
from codemojex.game.refusals import UnknownArgument
from codemojex.play.actions.action import action
from codemojex.play.context import Context
from codemojex.play.daily import daily, reminders
from codemojex.play.daily.reminders import Reminder
from codemojex.play.outbox import payloads
from codemojex.play.rooms.games import GameView

_VALID_MINUTES = range(24 * 60)


@dataclass(frozen=True, slots=True)
class DailyAlreadyFinished:
    """The player has already finished today's daily.

    Attributes:
        summary: the data of a ``daily_done`` notice; None while the last guess is being scored.
    """

    summary: payloads.DailyDone | None
    game: GameView


@action(private_only=True)
def start(ctx: Context) -> GameView | DailyAlreadyFinished:
    """Start or resume the daily of `Context.daily_day`: send its card, and route the player's guesses to it.

    Raises:
        DayOver: the request arrived after its day had ended.
    """
    player, rules = ctx.register(), ctx.rules
    ctx.room()  # results are sent to this chat, so it must be known
    day = ctx.daily_day()
    at = ctx.at if day == ctx.today else ctx.at - daily.GRACE_PERIOD
    game = daily.get_or_open(ctx.tx, at, rules.tz, ctx.now, rules.rng, secrets.token_hex(16), player)
    if daily.has_finished(ctx.tx, player.id, day):
        return DailyAlreadyFinished(daily.done_notice_data(ctx.tx, player.id, ctx.now, rules.tz, day), game)
    daily.begin(ctx.tx, player, day)
    ctx.send_card(game, player.id)
    return game


@action(private_only=True)
def reminder(ctx: Context) -> Reminder:
    """Return the player's reminder settings, or the defaults if they are not registered."""
    return _reminder(ctx, ctx.player_id())


@action(private_only=True)
def remind_at(ctx: Context, minute: int | None) -> Reminder:
    """Remind the player at ``minute`` past their local midnight, or shortly after their usual play time if None.

    Raises:
        UnknownArgument: ``minute`` is not between 0 and 1,439.
    """
    if minute is not None:
        _check_minute(minute)
    player_id = _prepare_subscriber(ctx)
    reminders.choose(ctx.tx, player_id, minute, ctx.now, ctx.rules.tz)
    return _reminder(ctx, player_id)


@action(private_only=True)
def stop_reminders(ctx: Context) -> Reminder:
    """Turn the player's reminders off."""
    if (player := ctx.find_player()) is not None:
        reminders.stop(ctx.tx, player.id)
    return _reminder(ctx, ctx.actor.id)


@action(private_only=True)
def set_zone(ctx: Context, zone: str) -> Reminder:
    """Set the player's time zone; see `game.zones`.

    Raises:
        UnknownArgument: there is no such zone.
    """
    check_zone(zone)
    player_id = _prepare_subscriber(ctx)
    reminders.set_zone(ctx.tx, player_id, zone, ctx.now, ctx.rules.tz)
    return _reminder(ctx, player_id)


@action(private_only=True)
def zone_for_clock(ctx: Context, minute: int, fallback_zones: Sequence[str] = zones.POPULAR_ZONES) -> str:
    """Infer the player's time zone from the minute of the day that their clock shows. This stores nothing.

    Raises the same errors as `remind_at`.

    Args:
        fallback_zones: the zones to try, in order, if neither their current zone nor DAILY_TZ shows that time.
    """
    _check_minute(minute)
    # UTC is skipped as a candidate, because almost no region uses it all year.
    preferred_zones = [zone for zone in (_reminder(ctx, ctx.actor.id).zone, ctx.rules.tz) if zone != "UTC"]
    return zones.zone_for_clock(minute, ctx.at, [*preferred_zones, *fallback_zones])


@action(private_only=True)
def set_clock(ctx: Context, minute: int, fallback_zones: Sequence[str] = zones.POPULAR_ZONES) -> Reminder:
    """Set the player's time zone to `zone_for_clock`."""
    return set_zone(ctx, zone_for_clock(ctx, minute, fallback_zones))


def check_zone(zone: str) -> None:
    """Raise `UnknownArgument` if there is no such time zone."""
    if not zones.is_valid(zone):
        raise UnknownArgument("/daily", zone)


def _check_minute(minute: int) -> None:
    if minute not in _VALID_MINUTES:
        raise UnknownArgument("/daily", str(minute))


def _prepare_subscriber(ctx: Context) -> int:
    """Store the chat that reminders go to, and return the player's id. Raises the errors of `Context.player`."""
    player = ctx.player()
    ctx.room()
    return player.id


def _reminder(ctx: Context, player_id: int) -> Reminder:
    return reminders.load_reminder(ctx.tx, player_id, ctx.now, ctx.rules.tz)
