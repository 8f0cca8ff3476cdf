"""The daily reminder, and the menus that set its time and the player's time zone."""

from __future__ import annotations

from collections.abc import Sequence
from datetime import datetime
from typing import Any

from codemojex.game.calendar import format_clock, minute_of_day
from codemojex.game.zones import offset
from codemojex.play.daily.reminders import Reminder
from codemojex.play.friends.news import news_of
from codemojex.play.outbox import payloads
from codemojex.texts import friends, times, zones
from codemojex.texts.buttons import Menu, arrange_in_rows, menu
from codemojex.texts.language import Language, TextsMixin, join_paragraphs, rows
from codemojex.texts.markup import Html

_SUGGESTED_TIMES = ("09:00", "13:00", "18:00", "20:00")
_MAX_ALTERNATIVE_ZONES = 6


class ReminderTexts(TextsMixin):
    """Messages about the daily reminder."""

    def daily_options(self) -> tuple[str, ...]:
        """Return examples of what can follow `/daily`."""
        remind_word, usual_word, off_word, zone_word = (
            times.spelling(self._language, word) for word in ("remind", "usual", "off", "zone")
        )
        city = zones.name(self._language, "Europe/London")
        return (
            f"{remind_word} 20:00",
            f"{remind_word} {usual_word}",
            f"{remind_word} {off_word}",
            f"{zone_word} {city}",
        )

    def likely_zones(self) -> tuple[str, ...]:
        """Return the popular time zones, the most likely for this language first."""
        return zones.likely_zones(self._language)

    def reminder_button(self) -> tuple[str, str]:
        """Return the button that opens `reminder_menu`."""
        return self._say("button-reminder"), "/daily remind"

    def reminder_menu(self, setting: Reminder) -> Menu:
        """Show the player's reminder, with buttons that change it."""
        usual_time_button = self._say("button-remind-usual"), "/daily remind usual"
        zone_button = self._say("button-zone"), "/daily zone"
        hours = [(hour, f"/daily remind {hour}") for hour in _SUGGESTED_TIMES]
        if setting.at is None:
            return self._status(setting), menu(hours, [usual_time_button, zone_button])
        if setting.uses_usual_time:
            return self._status(setting), menu(hours, [zone_button, self._stop_button()])
        steps = [
            (self._say("button-remind-earlier"), f"/daily remind {format_clock(setting.minute - 60)}"),
            (self._say("button-remind-later"), f"/daily remind {format_clock(setting.minute + 60)}"),
        ]
        return self._status(setting), menu(steps, [usual_time_button, zone_button], [self._stop_button()])

    def zone_menu(self, setting: Reminder, now: datetime, unknown: str = "") -> Menu:
        """Ask for the player's time zone, with a button showing the local time at each popular UTC offset.

        Args:
            unknown: the place name that the player typed, if no time zone was found for it.
        """
        zones_by_offset = {offset(zone, now): zone for zone in reversed(self.likely_zones())}
        clock_buttons = [
            (format_clock(minute_of_day(now, zone)), f"/daily zone {zone}")
            for _, zone in sorted(zones_by_offset.items())
        ]
        heading = self._say("zone-unknown", place=unknown[:32]) if unknown else self._status(setting)
        keep_button = (
            self._say("button-zone-keep", zone=self._zone_name(setting)),
            f"/daily zone {setting.zone}",
        )
        return join_paragraphs(heading, self._say("zone-ask")), menu(
            *arrange_in_rows(clock_buttons), [keep_button]
        )

    def zone_confirmation(self, setting: Reminder, now: datetime) -> Menu:
        """Confirm a time zone, and offer other zones that have the same offset now but may differ in another season."""
        other_zone_buttons = [
            (zones.name(self._language, zone), f"/daily zone {zone}")
            for zone in self.likely_zones()
            if zone != setting.zone and offset(zone, now) == offset(setting.zone, now)
        ][:_MAX_ALTERNATIVE_ZONES]
        heading = self._say(
            "zone-set", zone=self._zone_name(setting), time=format_clock(minute_of_day(now, setting.zone))
        )
        text = join_paragraphs(
            rows(heading, self._status(setting)), self._say("zone-others") if other_zone_buttons else ""
        )
        return text, menu(*arrange_in_rows(other_zone_buttons), [self.reminder_button()])

    def time_meanings(
        self, minute: int, zone: str, *, is_zone_typed: bool = False, guess: Sequence[str] = ()
    ) -> Menu:
        """Ask whether a typed time is the reader's current time, which puts them in ``zone``, or is for a reminder.

        Args:
            is_zone_typed: the reader named ``zone`` beside the time, so the reminder is in that zone too.
            guess: the valid guess that the text also spells, which gets a button of its own.
        """
        time, symbols = format_clock(minute), "".join(guess)
        remind_command = f"/daily remind {time} {zone}" if is_zone_typed else f"/daily remind {time}"
        return join_paragraphs(
            self._say("time-meaning", time=time), self._say("perhaps") if guess else ""
        ), menu(
            [(self._say("button-time-now", time=time), f"/daily zone {zone}")],
            [(self._say("button-remind-at", time=time), remind_command)],
            [(symbols, f"/guess {symbols}")] if guess else [],
        )

    def zone_offer(self, zone: str) -> Menu:
        """Ask whether a typed place is the reader's time zone."""
        return self._say("zone-offer"), menu(
            [(f"🌍 {zones.name(self._language, zone)}", f"/daily zone {zone}")]
        )

    def remind_ask(self, timestamp: int) -> Html:
        """Offer a daily reminder at the given Unix time. This renders a notice that only earlier releases wrote."""
        return self._say("remind-ask", time=self._language.time_of_day(timestamp))

    def reminder_offer_buttons(self) -> dict[str, Any]:
        """Return the buttons of `remind_ask`."""
        return menu(
            [(self._say("button-remind-me"), "/daily remind usual")],
            [(self._say("button-remind-when"), "/daily remind"), self._stop_button()],
        )

    def reminder_buttons(self) -> dict[str, Any]:
        """Return the buttons of a reminder."""
        return menu(
            [(self._say("button-daily"), "/daily")],
            [(self._say("button-remind-when"), "/daily remind"), self._stop_button()],
        )

    def _status(self, setting: Reminder) -> Html:
        if setting.at is None:
            return self._say("remind-off")
        if setting.uses_usual_time:
            return self._say("remind-usual", time=self._language.time_of_day(int(setting.at.timestamp())))
        return self._say("remind-on", time=format_clock(setting.minute), zone=self._zone_name(setting))

    def _zone_name(self, setting: Reminder) -> str:
        return zones.name(self._language, setting.zone)

    def _stop_button(self) -> tuple[str, str]:
        return self._say("button-remind-stop"), "/daily remind off"


def reminder(language: Language, data: payloads.Reminder) -> Html:
    """Remind a player of the open puzzle."""
    lines = [language.say("reminder", left=language.time_left(data["ends_at"], data["now"]))]
    if (news := news_of(data)) is not None:
        lines += friends.reminder_lines(language, news)
    if data["streak"]:
        lines.append(language.say("reminder-streak", data["streak"]))
    if data["last"]:
        lines.append(language.say("reminder-last"))
    return rows(*lines)
