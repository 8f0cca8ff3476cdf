"""Sample messages of `groups.ftl`."""

from __future__ import annotations

from codemojex.play.daily.contestants import ContestMembership, ContestRank
from codemojex.play.daily.contests import Entrant
from codemojex.play.friends.news import News
from codemojex.play.views.leaderboards import LeaderBoard, Period
from codemojex.play.views.posts import DayResult, PostView, Week, WeekRow
from codemojex.texts import Texts
from codemojex.texts.contests import OFFERS
from codemojex.texts.markup import Html
from tests.texts import makers


def samples(texts: Texts, name: str) -> list[Html]:
    return [
        texts.board_moved(),
        texts.contest_lapsed(name),
        *map(texts.say, ("contest-joined", "contest-not-member", "contest-posted", "contest-left-out")),
        *(texts.contest_offer(subject)[0] for subject in OFFERS),
        *(text for size in (0, 1, 2_000) for text in _contest(texts, name, size)),
    ]


def _contest(texts: Texts, name: str, size: int) -> list[Html]:
    tied = [Entrant(n, name, 10 + n % 2, 2 - n % 2) for n in range(size)]
    yesterday, game = DayResult("🍎" * 5, size, size), makers.game()
    rows = [WeekRow(n, name, 6) for n in range(size)]
    weeks = [Week(rows, champions, size) for champions in ((), rows)]
    groups = [ContestMembership(-n, name, lapses_soon=True, is_new=True) for n in range(size)]
    standings = {-n: ContestRank(n + 1, n + 1) if n < 5 else None for n in range(size)}
    posts = [
        PostView(each, "2026-11-29", tied, yesterday, week, bool(size), not size, tied, range(size))
        for each in (game, makers.game(closed=True))
        for week in weeks
    ]
    return [
        *(
            texts.post(view, link).text
            for view in posts
            for link in (None, "https://t.me/bot?startapp=daily")
        ),
        *(texts.top_without_races(Html(""), week)[0] for week in weeks),
        *(texts.top(LeaderBoard(()), name, Period.MONTH, week=week) for week in weeks),
        texts.contest_menu(groups, has_left=True)[0],
        texts.notice("daily_done", makers.finished(news=News(groups=groups, standings=standings))),
    ]
