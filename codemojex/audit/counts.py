"""The row counts in the audit's report."""

from __future__ import annotations

from typing import Any

from sqlalchemy import ColumnElement, func, select

from codemojex.audit.slices import Scope
from codemojex.play.outbox.outbox import DROPPED, PENDING
from codemojex.store.predicates import IS_CLOSED, IS_OPEN, is_waiting
from codemojex.store.schema import (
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
from codemojex.store.statements import in_list


def _count_where(**conditions: ColumnElement[bool]) -> list[Any]:
    return [func.count().filter(condition).label(name) for name, condition in conditions.items()]


COUNT_QUERIES: tuple[tuple[AnySelect, ColumnElement[Any] | Scope], ...] = (
    (select(func.count().label("players")), players.c.id),
    (select(func.count().label("rooms")), rooms.c.id),
    (
        select(*_count_where(games_open=games.c.state == IS_OPEN, games_closed=games.c.state == IS_CLOSED)),
        games.c.id,
    ),
    (
        select(
            func.coalesce(func.max(deployment.c.games_folded), 0).label("games_folded"),
            func.coalesce(func.max(deployment.c.guesses_folded), 0).label("guesses_folded"),
        ),
        Scope.WHOLE,
    ),
    (
        select(
            func.count().label("admitted"),
            func.count(guesses.c.enqueued_at).label("queued"),
            func.count(guesses.c.scored_at).label("scored"),
            func.count(guesses.c.told_at).label("told"),
            *_count_where(late=guesses.c.late),
        ),
        guesses.c.id,
    ),
    (
        select(func.count().label("notices"), *_count_where(notices_waiting=PENDING, notices_failed=DROPPED)),
        notices.c.id,
    ),
    (select(func.count().label("updates")), updates.c.update_id),
    (select(func.count().label("poison")).select_from(poison), Scope.WHOLE),
)
"""Queries whose results are added up over all slices, each with what it is sliced by; see `Check.sliced_by`."""

COUNT_NAMES = [name for query, _ in COUNT_QUERIES for name in query.selected_columns.keys()]  # noqa: SIM118

COUNT_PAUSED = select(func.count().label("waiting_paused")).where(
    is_waiting(), guesses.c.scored_at.is_(None), in_list(guesses.c.player_id, "paused")
)
