"""The list of all checks, and the statements that run them on each slice."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import AsyncIterator, Callable, Mapping, Sequence
from dataclasses import dataclass
from functools import cache, partial
from typing import Any

from sqlalchemy import ColumnElement, Connection, or_, text

from codemojex.audit import slices
from codemojex.audit.admission import admission_checks
from codemojex.audit.aids import aid_checks
from codemojex.audit.check import Check, guesses_with_games_where
from codemojex.audit.counts import COUNT_QUERIES
from codemojex.audit.daily import daily_checks, suspect_dailies
from codemojex.audit.members import room_checks
from codemojex.audit.notices import notice_checks
from codemojex.audit.points import points_checks
from codemojex.audit.report import Findings
from codemojex.audit.rules import rule_checks
from codemojex.audit.settlement import scoring_checks, settlement_checks
from codemojex.audit.slices import Parameters, Scope
from codemojex.audit.standings import standings_checks
from codemojex.store.indexes import missing_indexes
from codemojex.store.ranges import Read
from codemojex.store.schema import AnyRow, AnySelect, games, guesses, rooms, updates

SLICERS: Mapping[Scope, Callable[[Read, Parameters], AsyncIterator[Parameters]]] = {
    Scope.WHOLE: slices.whole,
    Scope.GAMES: slices.of_table(games.c.id),
    Scope.SEATS: slices.of_seats,
    Scope.DAILIES: suspect_dailies,
    Scope.PLAYERS: slices.of_players,
    Scope.NOTICES: slices.of_notices,
    Scope.ROOMS: slices.of_table(rooms.c.id),
    Scope.UPDATES: slices.of_table(updates.c.update_id),
}


@dataclass(frozen=True, slots=True)
class Step:
    """A query to run on each slice.

    Attributes:
        collect: adds its rows to the findings.
        follow_ups: steps that run only if this one returns a row.
    """

    query: AnySelect
    collect: Callable[[Findings, Sequence[AnyRow]], None] | None = None
    follow_ups: Sequence[Step] = ()


@cache
def checks() -> Sequence[Check]:
    """Return all checks that consist of a single query."""
    check_groups = (
        admission_checks,
        scoring_checks,
        settlement_checks,
        notice_checks,
        room_checks,
        aid_checks,
        standings_checks,
        points_checks,
        daily_checks,
    )
    return [check for check_group in check_groups for check in check_group()]


def unique_constraints(tx: Connection) -> frozenset[str]:
    """Return those constraints in `Check.enforced_by` that the database has."""
    names = frozenset(check.enforced_by for check in checks() if check.enforced_by is not None)
    if tx.dialect.name == "postgresql":
        return names.difference(missing_indexes(tx))
    definitions = " ".join(tx.scalars(text("SELECT sql FROM sqlite_master WHERE type = 'table'")))
    return frozenset(name for name in names if f"CONSTRAINT {name} UNIQUE" in definitions)


@cache
def steps(constraints: frozenset[str], *, is_full_audit: bool) -> Mapping[Scope, Sequence[Step]]:
    """Return the steps for each scope. They are cached, because building them takes longer than a small audit.

    Args:
        constraints: the result of `unique_constraints`.
    """
    steps_by_scope: dict[Scope, list[Step]] = defaultdict(list)

    def restrict(query: AnySelect, sliced_by: ColumnElement[Any] | Scope) -> tuple[list[Step], AnySelect]:
        if isinstance(sliced_by, Scope):
            return steps_by_scope[sliced_by], query
        scope, sliced_query = slices.restrict(query, sliced_by, is_full_audit=is_full_audit)
        return steps_by_scope[scope], sliced_query

    guess_steps: list[Step] = []
    guess_conditions: list[Any] = []
    for check in checks():
        if check.enforced_by in constraints:
            continue
        id_column = check.query.selected_columns[0]
        scope_steps, query = restrict(check.query, id_column if check.sliced_by is None else check.sliced_by)
        if id_column is guesses.c.id and check.sliced_by is None:
            scope_steps = guess_steps
            guess_conditions.append(check.query.whereclause)
        scope_steps.append(Step(query, partial(Findings.add_ids, name=check.name)))
    # Guesses are most of the database. One pass looks for any violation among them, before each check makes its own.
    scope_steps, query = restrict(guesses_with_games_where(or_(*guess_conditions)), guesses.c.id)
    scope_steps.append(Step(query, follow_ups=guess_steps))

    for rule_query, column, judge in rule_checks():
        scope_steps, query = restrict(rule_query, column)
        scope_steps.append(Step(query, partial(Findings.add_verdicts, judge=judge)))
    for count_query, sliced_by in COUNT_QUERIES:
        scope_steps, query = restrict(count_query, sliced_by)
        scope_steps.append(Step(query, Findings.add_counts))
    return steps_by_scope
