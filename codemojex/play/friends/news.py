"""Add friends' results to a daily result, a reminder or a report just before it is sent.

They are not stored in the notice. The outbox therefore never holds a friend's name, a message that has waited shows
current results, and a removed or forgotten friend is not mentioned.
"""

from __future__ import annotations

from collections.abc import Collection, Mapping, Sequence
from dataclasses import dataclass, field
from datetime import UTC, datetime

from sqlalchemy import Connection

from codemojex.game.calendar import day_before
from codemojex.game.friends import Progress
from codemojex.play.daily.contestants import ContestMembership, ContestRank, listing
from codemojex.play.friends import comparison, friendships, links
from codemojex.play.friends.comparison import FriendResult
from codemojex.play.friends.friendships import Contact
from codemojex.play.friends.links import Invitation
from codemojex.play.outbox import kinds, outbox, reports
from codemojex.play.outbox.outbox import Notice


@dataclass(frozen=True, slots=True)
class News:
    """What a notice says about other players.

    Attributes:
        results: see `comparison.compare`.
        is_from_yesterday: ``results`` are those of the previous day, because no friend has cracked today's code.
        distribution: see `comparison.distribution`.
        requests: the players who have asked to compare with the recipient.
        invitation: the link that brought the recipient to this daily, if they have not answered it.
        joined_ids: the friends who accepted the recipient's link on that day.
        groups: the groups whose contests list the recipient.
        standings: the recipient's rank, if any, by the id of each group whose post shows this result.
    """

    results: Sequence[FriendResult] = ()
    is_from_yesterday: bool = False
    distribution: Mapping[int, int] = field(default_factory=dict)
    requests: Sequence[Contact] = ()
    invitation: Invitation | None = None
    joined_ids: Collection[int] = ()
    groups: Sequence[ContestMembership] = ()
    standings: Mapping[int, ContestRank | None] = field(default_factory=dict)

    @property
    def newsmakers(self) -> list[FriendResult]:
        """The friends whom a report is about, best first: those who joined, or else those who have finished."""
        return [row for row in self.results if row.player_id in self.joined_ids] or [
            row for row in self.results if row.progress.is_finished and not row.is_viewer
        ]


def with_news(tx: Connection, notice: Notice, now: datetime) -> Notice | None:
    """Return a notice about friends with its `News` in the field ``news``, and any other notice unchanged.

    Returns:
        None for a report that must no longer be sent.
    """
    if notice.kind == kinds.FRIEND_REPORT.name:
        return _complete_report(tx, notice)
    if notice.kind not in (kinds.DAILY_DONE.name, kinds.REMINDER.name) or "day" not in notice.data:
        return notice
    player_id, day = notice.chat_id, notice.data["day"]  # a private chat has the id of its player
    if notice.kind == kinds.DAILY_DONE.name:
        ends_at = datetime.fromtimestamp(notice.data.get("next_at") or 0, UTC)
        news = _result_news(tx, player_id, day, ends_at, now)
    else:
        news = _reminder_news(tx, player_id, day)
    return notice._replace(data={**notice.data, "news": news})


def _complete_report(tx: Connection, notice: Notice) -> Notice | None:
    player_id, data = notice.chat_id, notice.data
    message_id = outbox.message_id_of(tx, data["updates"]) if "updates" in data else None
    if ("updates" in data and message_id is None) or not reports.is_wanted(tx, player_id):
        return None
    results = comparison.compare(tx, player_id, data["day"])
    friend_ids = [row.player_id for row in results if not row.is_viewer]
    news = News(results, joined_ids=reports.joined_ids(tx, player_id, friend_ids, data["day"]))
    return notice._replace(data={**data, "news": news, "edits": message_id}) if news.newsmakers else None


def _result_news(tx: Connection, player_id: int, day: str, ends_at: datetime, now: datetime) -> News:
    groups, standings = listing(tx, player_id, day, ends_at, now)
    return News(
        comparison.compare(tx, player_id, day),
        distribution=comparison.distribution(tx, day),
        requests=friendships.received_requests(tx, player_id),
        invitation=links.open_invitation(tx, player_id, day, now),
        groups=groups,
        standings=standings,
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
