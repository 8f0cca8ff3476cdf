"""Sample messages of `daily.ftl`."""

from __future__ import annotations

from codemojex.game.keyboards import Level
from codemojex.play.daily.contests import Entrant
from codemojex.play.views.posts import DayResult, PostView
from codemojex.texts import Texts
from codemojex.texts.markup import Html
from tests.texts import makers

LINK = "https://t.me/codemojex_bot?start=r_K7QP3M"


def samples(texts: Texts, name: str) -> list[Html]:
    done = makers.finished(streak=21, best_streak=365, days="x-*" * 11 + "xo", guesses=[[1, 2]] * 12)
    return [
        *(texts.post(view).text for view in _posts(name)),
        *(texts.notice("daily_done", done | {"cracked": cracked}) for cracked in (False, True)),
        texts.notice("daily_done", makers.finished(players=1, ahead=0, hints=2)),
        texts.notice("daily_done", makers.finished(players=1, ahead=0, cracked=False)),
        texts.notice("daily_done", makers.finished(next_at=None, kept=False)),
        texts.notice("daily_done", makers.finished(now=makers.finished()["next_at"] - 61)),
        *(texts.notice("daily_done", {"number": n, "streak": 1, "best_streak": 1}) for n in (None, 1)),
        *(
            texts.daily_already_finished(),
            texts.daily_paused(),
            texts.daily_left_for_good("2026-12-01")[0],
            texts.daily_in_group(LINK),
            texts.reminders_in_private(LINK),
            texts.share_not_yet(),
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
