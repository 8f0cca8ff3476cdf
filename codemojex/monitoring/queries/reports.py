"""Operator reports on single games, guesses, chats and updates. They never reveal a secret or a guess's symbols."""

from __future__ import annotations

from collections import Counter
from dataclasses import dataclass
from datetime import datetime, timedelta
from functools import partial

from sqlalchemy import Connection, func, select

from codemojex.play.admission.updates import HELD_MARKER
from codemojex.play.outbox.outbox import DROPPED, PENDING
from codemojex.play.people.pseudonyms import MIN_CHAT_ID
from codemojex.store.deployment import size
from codemojex.store.predicates import IS_OPEN
from codemojex.store.ranges import Range, Read, in_range, ranges
from codemojex.store.schema import (
    AnyRow,
    AnySelect,
    deployment,
    games,
    guesses,
    notices,
    players,
    poison,
    rooms,
    updates,
)

_ROWS_PER_COUNT = 20_000


@dataclass(frozen=True, slots=True)
class OpenGame:
    """A game in progress. ``room`` is the kind of its room, and ``chat_id`` is None if the room has no chat."""

    id: int
    room: str
    chat_id: int | None
    level: str
    mode: str
    guesses: int
    opened_at: datetime
    closes_at: datetime | None


@dataclass(frozen=True, slots=True)
class FinishedGame:
    """A game that has ended. ``reason`` is the stored one, such as ``cracked``."""

    level: str
    mode: str
    opened_at: datetime
    closed_at: datetime
    reason: str
    winner_id: int | None


@dataclass(frozen=True, slots=True)
class WaitingChat:
    """A chat with pending notices. ``tried`` is the highest number of send attempts among them."""

    chat_id: int
    notices: int
    since: datetime
    tried: int


@dataclass(frozen=True, slots=True)
class DroppedNotice:
    """A notice that was dropped without being delivered, and the reason."""

    id: str
    chat_id: int
    kind: str
    at: datetime
    failure: str


@dataclass(frozen=True, slots=True)
class PoisonedUpdate:
    """An update that could not be processed, and the error."""

    update_id: int
    player_id: int | None
    at: datetime
    error: str


@dataclass(frozen=True, slots=True)
class GuessTimes:
    """When a guess reached each stage, or None if it has not yet.

    Attributes:
        in_app: the guess was made in the Mini App, so ``told_at`` is not the time of a chat reply.
        dropped_at: when its reply was discarded, or failed permanently.
    """

    id: str
    game_id: int
    player_id: int
    admitted_at: datetime
    enqueued_at: datetime | None
    scored_at: datetime | None
    told_at: datetime | None
    in_app: bool = False
    dropped_at: datetime | None = None


@dataclass(frozen=True, slots=True)
class GuessProgress:
    """The last stage that a guess reached, and how long after admission it reached each stage."""

    id: str
    game_id: int
    admitted_at: datetime
    status: str
    queued_ms: int | None
    scored_ms: int | None
    answered_ms: int | None


@dataclass(frozen=True, slots=True)
class Step:
    """One stage in the processing of a guess. ``at`` is None if it has not been reached yet."""

    what: str
    at: datetime | None
    about: str = ""

    @property
    def label(self) -> str:
        """The step's name for display. The values of ``what`` must not change, because `trace --json` prints them."""
        return "delivered" if self.what == "told" else self.what


async def totals(read: Read, now: datetime) -> dict[str, int]:
    """Return usage totals and recent activity. Games and guesses that retention has deleted are included."""
    hour, day, month = (now - timedelta(days=days) for days in (1 / 24, 1, 30))
    is_not_forgotten = players.c.id + 0 > 0  # adding zero makes SQLite start its scan at the range instead
    player_counts = select(
        func.count(),
        func.count().filter(players.c.seen_at > day),
        func.count().filter(players.c.seen_at > month),
        func.count().filter(players.c.unreachable_at.is_not(None)),
        func.count(players.c.banned_at),
    ).where(is_not_forgotten)
    game_counts = select(
        func.count(),
        func.count().filter(games.c.state == IS_OPEN),
        func.count().filter(games.c.opened_at > day),
    )
    guess_counts = select(
        func.count(),
        func.count().filter(guesses.c.admitted_at > hour),
        func.count().filter(guesses.c.admitted_at > day),
    )
    deleted_counts = select(
        func.coalesce(func.max(deployment.c.games_folded), 0),
        func.coalesce(func.max(deployment.c.guesses_folded), 0),
    )
    names = (
        ("players", "players_today", "players_this_month", "players_unreachable", "players_banned"),
        ("games", "games_open", "games_today"),
        ("guesses", "guesses_this_hour", "guesses_today"),
    )
    counts: Counter[str] = Counter()
    for part, query, key in zip(
        names,
        (player_counts, game_counts, guess_counts),
        (players.c.id, games.c.id, guesses.c.id),
        strict=True,
    ):
        async for ids in ranges(read, key, size=_ROWS_PER_COUNT):
            row = await read(partial(_one_row, query=query.where(in_range(key)), params=ids))
            counts.update(dict(zip(part, row, strict=True)))
    deleted_games, deleted_guesses = await read(partial(_one_row, query=deleted_counts, params={}))
    counts.update(games=deleted_games, guesses=deleted_guesses, database_bytes=await read(size))
    return dict(counts)


def _one_row(tx: Connection, query: AnySelect, params: Range) -> AnyRow:
    return tx.execute(query, params).one()


def open_games(tx: Connection, limit: int, game_id: int | None = None) -> list[OpenGame]:
    """Return the open games, newest first. With ``game_id``, return only that game, if it is open."""
    # Guesses are numbered from 1, so there is no need to count those of a crowded daily.
    last_ordinal = select(func.max(guesses.c.ordinal)).where(guesses.c.game_id == games.c.id)
    count = func.coalesce(last_ordinal.scalar_subquery(), 0)
    columns = games.c.level, games.c.mode, count, games.c.opened_at, games.c.closes_at
    query = (
        select(games.c.id, rooms.c.kind, rooms.c.chat_id, *columns)
        .join(rooms)
        .where(games.c.closed_at.is_(None))
    )
    if game_id is not None:
        query = query.where(games.c.id == game_id)
    return [OpenGame(*row) for row in tx.execute(query.order_by(games.c.id.desc()).limit(limit))]


def finished_game(tx: Connection, game_id: int) -> FinishedGame | None:
    """Return how a game has ended, or None if it is open or unknown."""
    query = select(*games.c["level", "mode", "opened_at", "closed_at", "closed_reason", "winner_id"])
    row = tx.execute(query.where(games.c.id == game_id, games.c.closed_at.is_not(None))).one_or_none()
    return None if row is None else FinishedGame(*row)


def waiting_chats(tx: Connection, limit: int) -> list[WaitingChat]:
    """Return the chats with pending notices, longest wait first."""
    since = func.min(notices.c.created_at)
    query = select(notices.c.chat_id, func.count(), since, func.max(notices.c.sends)).where(PENDING)
    return [WaitingChat(*row) for row in tx.execute(query.group_by("chat_id").order_by(since).limit(limit))]


def dropped_notices(tx: Connection, limit: int) -> list[DroppedNotice]:
    """Return the dropped notices, newest first, except those of forgotten players."""
    query = select(*(notices.c[name] for name in ("id", "chat_id", "kind", "failed_at", "failure")))
    condition = DROPPED & (notices.c.chat_id >= MIN_CHAT_ID)
    return [
        DroppedNotice(*row)
        for row in tx.execute(query.where(condition).order_by(notices.c.id.desc()).limit(limit))
    ]


def poisoned_updates(tx: Connection, limit: int) -> list[PoisonedUpdate]:
    """Return the quarantined updates, newest first."""
    query = select(poison.c.update_id, poison.c.player_id, poison.c.at, poison.c.error)
    quarantine_query = query.where(poison.c.error != HELD_MARKER).order_by(poison.c.id.desc()).limit(limit)
    return [PoisonedUpdate(*row) for row in tx.execute(quarantine_query)]


def latest_guesses(tx: Connection, limit: int, game_id: int | None = None) -> list[GuessTimes]:
    """Return the guesses of all games or of one game, newest first."""
    stages = guesses.c.admitted_at, guesses.c.enqueued_at, guesses.c.scored_at, guesses.c.told_at
    query = select(
        guesses.c.id, guesses.c.game_id, guesses.c.player_id, *stages, *guesses.c["in_app", "dropped_at"]
    )
    if game_id is not None:
        query = query.where(guesses.c.game_id == game_id)
    sort_column = guesses.c.id if game_id is None else guesses.c.ordinal
    return [GuessTimes(*row) for row in tx.execute(query.order_by(sort_column.desc()).limit(limit))]


def player_guesses(tx: Connection, player_id: int, limit: int) -> list[GuessProgress]:
    """Return the progress of a player's guesses, newest first."""
    columns = guesses.c["id", "game_id", "admitted_at", "enqueued_at", "scored_at", "told_at", "dropped_at"]
    query = select(*columns).where(guesses.c.player_id == player_id)
    progress_rows = []
    for row in tx.execute(query.order_by(guesses.c.admitted_at.desc(), guesses.c.id.desc()).limit(limit)):
        stages = {
            "answered": row.told_at,
            "dropped": row.dropped_at,
            "scored": row.scored_at,
            "queued": row.enqueued_at,
        }
        status = next((stage for stage, at in stages.items() if at), "admitted")
        # If a guess is scored before its enqueue time is recorded, scoring sets enqueued_at to scored_at. The real
        # enqueue time is then unknown, so report None.
        times = None if row.enqueued_at == row.scored_at else row.enqueued_at, row.scored_at, row.told_at
        delays = (at and (at - row.admitted_at) // timedelta(milliseconds=1) for at in times)
        progress_rows.append(GuessProgress(row.id, row.game_id, row.admitted_at, status, *delays))
    return progress_rows


def last_update_time(tx: Connection) -> datetime | None:
    """Return when the latest update was processed, or None if there has been none."""
    last_seen_at: datetime | None = tx.scalar(select(func.max(updates.c.seen_at)))
    return last_seen_at


def trace_guess(tx: Connection, guess_id: str) -> list[Step]:
    """Return the steps of a guess from update to reply, or an empty list if the guess is unknown."""
    guess = tx.execute(select(guesses).where(guesses.c.id == guess_id)).one_or_none()
    if guess is None:
        return []
    update = tx.execute(select(updates).where(updates.c.update_id == guess.update_id)).one_or_none()
    notice = tx.execute(select(notices).where(notices.c.guess_id == guess_id)).one_or_none()
    source = "in the Mini App" if guess.in_app else f"message {guess.message_id} in chat {guess.chat_id}"
    steps = [Step("admitted", guess.admitted_at, f"player {guess.player_id}, game {guess.game_id}, {source}")]
    if update is not None:
        steps.insert(0, Step("update seen", update.seen_at, f"{update.update_id}, {update.outcome}"))
    steps += [
        Step("queued", guess.enqueued_at),
        Step("scored", guess.scored_at, "too late" if guess.late else ""),
    ]
    if notice is None:
        return [*steps, Step("notice written", None)]
    steps.append(Step("notice written", notice.created_at, notice.id))
    if notice.failure is not None and notice.sent_at is None:
        return [*steps, Step("dropped", notice.failed_at, notice.failure)]
    if guess.in_app and notice.sent_at is not None and not notice.sends:
        return [*steps, Step("told", notice.sent_at, "shown by the Mini App; no message is sent")]
    location = f"message {notice.message_id} in chat {notice.chat_id}, " if notice.message_id else ""
    return [*steps, Step("told", notice.sent_at, f"{location}send attempts: {notice.sends}")]
