"""Sample messages of `reminders.ftl`."""

from __future__ import annotations

from codemojex.play.daily.reminders import Reminder
from codemojex.texts import Texts
from codemojex.texts.markup import Html
from tests.texts.makers import NOON


def samples(texts: Texts, name: str) -> list[Html]:
    settings = [
        Reminder(at, usual, 1200, "Europe/Berlin", zone_known=True)
        for at, usual in ((None, False), (NOON, False), (NOON, True))
    ]
    menus = [
        *map(texts.reminder_menu, settings),
        texts.zone_menu(settings[1], NOON),
        texts.zone_menu(settings[1], NOON, unknown="Atlantis"),
        texts.zone_confirmation(settings[1], NOON),
    ]
    return [
        *(text for text, _ in menus),
        texts.notice("remind_ask", {"at": 1_800_000_000}),
        *(
            texts.notice("reminder", {"streak": n, "now": 0, "ends_at": 60 * 90, "last": bool(n)})
            for n in (0, 1, 21)
        ),
    ]
