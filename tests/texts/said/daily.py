"""Sample messages of `daily.ftl`."""

from __future__ import annotations

from codemojex.game.keyboards import Level
from codemojex.play.daily.reminders import Reminder
from codemojex.play.views.posts import DayResult, Entrant, PostView
from codemojex.play.views.stats import StatsView, Totals
from codemojex.texts import Texts
from codemojex.texts.markup import Html
from tests.texts import makers

LINK = "https://t.me/codemojex_bot?start=r_K7QP3M"


def samples(texts: Texts, name: str) -> list[Html]:
    done = makers.finished(streak=21, best_streak=365, calendar="x-*" * 11 + "xo", guesses=[[1, 2]] * 12)
    return [
        *(texts.post(view).text for view in _posts(name)),
        *(texts.notice("daily_done", done | {"cracked": cracked}) for cracked in (False, True)),
        texts.notice("daily_done", makers.finished(better_than=100)),
        texts.notice("daily_done", makers.finished(next_at=None, better_than=None, kept=False)),
        texts.notice("daily_done", makers.finished(now=makers.finished()["next_at"] - 61)),
        *(texts.notice("daily_done", {"number": n, "streak": 1, "best_streak": 1}) for n in (None, 1)),
        texts.stats(StatsView(totals=Totals(games=1), pending_rating=-12)),
        texts.notice("remind_ask", {"at": 1_800_000_000}),
        *(
            texts.notice("reminder", {"streak": n, "now": 0, "ends_at": 60 * 90, "last": bool(n)})
            for n in (0, 1, 21)
        ),
        *(texts.daily_already(), texts.daily_left(), texts.daily_in_group(LINK), texts.share_not_yet()),
        *(
            texts.reminder_chosen(Reminder(at, usual, 1200))
            for at, usual in ((None, False), (makers.NOON, False), (makers.NOON, True))
        ),
    ]


def _posts(name: str) -> list[PostView]:
    day, game, over = "2026-11-29", makers.game(level=Level.EASY), makers.game(closed=True)
    crowd = [Entrant(n, name, [None, 0, 4][n % 3]) for n in range(150)]
    return [
        PostView(game, day),
        *(PostView(game, day, crowd[:n], DayResult("🍎" * 5, n, n // 2)) for n in (0, 1, 2, 150)),
        PostView(over, day, crowd),
    ]
