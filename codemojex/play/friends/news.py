"""Add friends' results to a daily result or a reminder just before it is sent.

They are not stored in the notice. The outbox therefore never holds a friend's name, a message that has waited shows
current results, and a removed or forgotten friend is not mentioned.
"""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field

from sqlalchemy import Connection

from codemojex.game.calendar import day_before
from codemojex.game.friends import Progress
from codemojex.play.friends import comparison, friendships
from codemojex.play.friends.comparison import FriendResult
from codemojex.play.friends.friendships import Contact
from codemojex.play.outbox import kinds
from codemojex.play.outbox.outbox import Notice


@dataclass(frozen=True, slots=True)
class News:
    """What a notice says about other players.

    Attributes:
        results: see `comparison.compare`.
        is_from_yesterday: ``results`` are those of the previous day, because no friend has cracked today's code.
        distribution: see `comparison.distribution`.
        requests: the players who have asked to compare with the recipient.
    """

    results: Sequence[FriendResult] = ()
    is_from_yesterday: bool = False
    distribution: Mapping[int, int] = field(default_factory=dict)
    requests: Sequence[Contact] = ()


def with_news(tx: Connection, notice: Notice) -> Notice:
    """Return a daily result or a reminder with its `News` in the field ``news``, and any other notice unchanged."""
    if notice.kind not in (kinds.DAILY_DONE.name, kinds.REMINDER.name) or "day" not in notice.data:
        return notice
    load = _result_news if notice.kind == kinds.DAILY_DONE.name else _reminder_news
    # Both kinds go to a private chat, which has the id of its player.
    return notice._replace(data={**notice.data, "news": load(tx, notice.chat_id, notice.data["day"])})


def _result_news(tx: Connection, player_id: int, day: str) -> News:
    return News(
        comparison.compare(tx, player_id, day),
        distribution=comparison.distribution(tx, day),
        requests=friendships.received_requests(tx, player_id),
    )


def _reminder_news(tx: Connection, player_id: int, day: str) -> News:
    results = comparison.compare(tx, player_id, day)
    if not results or results[0].progress is Progress.CRACKED:
        return News(results)
    return News(comparison.compare(tx, player_id, day_before(day)), is_from_yesterday=True)


def news_of(data: Mapping[str, object]) -> News | None:
    """Return the news that `with_news` has added to a notice's data, if any."""
    news = data.get("news")
    return news if isinstance(news, News) else None
