"""Turn the pending news of `outbox.reports` into one message a day for each player, which later news edits.

One transaction clears the news, records the report and writes its notice, so neither a crash nor a second process can
cause a second message. The names and results are read when the message is sent; see `friends.news`.
"""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from datetime import datetime, timedelta

from sqlalchemy import ColumnElement, Connection, bindparam, select, update

from codemojex.game.calendar import local_date, local_day, minute_of_day
from codemojex.play.daily import daily, reminders, streaks
from codemojex.play.daily.streaks import Finish
from codemojex.play.friends.friendships import ARE_FRIENDS
from codemojex.play.outbox import kinds, outbox, payloads
from codemojex.play.outbox.outbox import Mint, NoticeRef
from codemojex.play.outbox.priority import Priority
from codemojex.play.outbox.reports import IS_PAIR, accepts_reports
from codemojex.store.schema import AnyRow, days, friendships, players
from codemojex.store.statements import in_list

MAX_IGNORED_REPORTS = 3
"""Reports stop once a player has ignored this many in a row; see `reports.record_interest`."""

_WAKING_MINUTES = range(8 * 60, 22 * 60)
# Only the day's first report notifies, so news of a new friend waits this long for their result.
_WAIT_FOR_RESULT = timedelta(minutes=10)
_SWEEP_DELAY = timedelta(minutes=5)  # a finish in a daily's last seconds is seen only after it has closed


def any_due(tx: Connection, now: datetime) -> bool:
    """Return whether there is news to report, and the outbox has room for more bulk messages."""
    return (
        tx.execute(_ANY_PENDING, {"joined_by": now - _WAIT_FOR_RESULT}).first() is not None
        and outbox.bulk_capacity(tx) > 0
    )


def report(tx: Connection, mint: Mint, now: datetime, tz: str, limit: int) -> list[NoticeRef]:
    """Clear up to ``limit`` items of news, and write or update today's report for each player whom they concern."""
    items = tx.execute(_LOCK_PENDING, {"joined_by": now - _WAIT_FOR_RESULT, "limit": limit}).all()
    today, oldest_day = local_day(now, tz), daily.oldest_day(now - _SWEEP_DELAY, tz)
    # The items are sorted by day, so each recipient gets their latest.
    day_by_id = {
        item.friend_id: item.unreported_day
        for item in items
        if item.is_news and item.unreported_day >= (today if item.is_call else oldest_day)
    }
    recipients = tx.execute(_LOCK_PLAYERS, {"players": day_by_id.keys()}).all()
    # A player who is busy in another transaction keeps their pending news for the next batch.
    busy_ids = day_by_id.keys() - {player.id for player in recipients}
    if done_items := [item for item in items if item.friend_id not in busy_ids]:
        tx.execute(
            _CLEAR_PENDING, [{"player": item.player_id, "other": item.friend_id} for item in done_items]
        )

    reported_players, other_players = list[AnyRow](), list[AnyRow]()
    for player in filter(accepts_reports, recipients):
        has_report = (
            player.reported_at is not None and local_day(player.reported_at, tz) >= day_by_id[player.id]
        )
        (reported_players if has_report else other_players).append(player)
    updates = [
        kinds.FRIEND_REPORT.to(
            player.id,
            {
                "day": day_by_id[player.id],
                "last": player.reports_ignored >= MAX_IGNORED_REPORTS,
                "updates": player.report_id,
            },
            priority=Priority.BULK,
        )
        for player in reported_players
    ]
    return outbox.write_many(tx, mint, now, updates) + _write_reports(
        tx, other_players, day_by_id, mint, now, tz
    )


def _write_reports(
    tx: Connection,
    recipients: Sequence[AnyRow],
    day_by_id: Mapping[int, str],
    mint: Mint,
    now: datetime,
    tz: str,
) -> list[NoticeRef]:
    """Write today's report for each of these locked players, unless they have ignored too many."""
    if not recipients:
        return []
    ids = [player.id for player in recipients]
    finishes = streaks.recent_finishes(tx, ids, local_date(now, tz))
    zones = reminders.known_zones(tx, ids, now, tz)
    counts = {
        player.id: count + 1
        for player in recipients
        if (count := _count_ignored(player, finishes[player.id])) < MAX_IGNORED_REPORTS
    }
    drafts = [
        kinds.FRIEND_REPORT.to(
            id,
            payloads.FriendReport(
                day=day_by_id[id],
                last=count == MAX_IGNORED_REPORTS,
                silent=id in zones and minute_of_day(now, zones[id]) not in _WAKING_MINUTES,
            ),
            priority=Priority.BULK,
        )
        for id, count in counts.items()
    ]
    refs = outbox.write_many(tx, mint, now, drafts)
    if refs:
        rows = [
            {"player": ref.chat_id, "notice": ref.id, "count": counts[ref.chat_id], "now": now}
            for ref in refs
        ]
        tx.execute(_RECORD_REPORT, rows)
    return refs


def _count_ignored(player: AnyRow, finishes: Sequence[Finish]) -> int:
    """Return how many reports in a row a player has ignored. Finishing any daily answers all earlier reports."""
    has_answered = player.reported_at is not None and any(
        finish.at > player.reported_at for finish in finishes
    )
    return 0 if has_answered else int(player.reports_ignored)


def _finish_time(player_id: ColumnElement[int]) -> ColumnElement[datetime]:
    """Return SQL for when a player finished the daily that an item of news is about; null if they have not."""
    is_that_finish = days.c.player_id == player_id, days.c.day == friendships.c.unreported_day
    return select(days.c.finished_at).where(*is_that_finish).scalar_subquery()


_PENDING = (
    select(friendships.c.player_id, friendships.c.friend_id, friendships.c.unreported_day)
    .where(friendships.c.unreported_day.is_not(None))
    .where(
        (friendships.c.decided_at <= bindparam("joined_by"))
        | _finish_time(friendships.c.player_id).is_not(None)
    )
    .order_by(friendships.c.unreported_day)
)
_ANY_PENDING = _PENDING.limit(1)
_IS_RESULT = friendships.c.joined_day.is_distinct_from(friendships.c.unreported_day)
# A call to play is of no use after midnight, when only those who have begun the puzzle can finish it.
_IS_CALL = _IS_RESULT & _finish_time(friendships.c.friend_id).is_(None)
# A friend who has finished since the news arose has already seen this result below their own.
_IS_SEEN = _IS_RESULT & (_finish_time(friendships.c.friend_id) > _finish_time(friendships.c.player_id)).is_(
    True
)
_LOCK_PENDING = (
    _PENDING.add_columns((ARE_FRIENDS & ~_IS_SEEN).label("is_news"), _IS_CALL.label("is_call"))
    .limit(bindparam("limit"))
    .with_for_update(of=friendships, key_share=True, skip_locked=True)
)
_CLEAR_PENDING = update(friendships).where(IS_PAIR).values(unreported_day=None)

_LOCK_PLAYERS = (
    select(players).where(in_list(players.c.id, "players")).with_for_update(key_share=True, skip_locked=True)
)
_RECORD_REPORT = (
    update(players)
    .where(players.c.id == bindparam("player"))
    .values(reported_at=bindparam("now"), report_id=bindparam("notice"), reports_ignored=bindparam("count"))
)
