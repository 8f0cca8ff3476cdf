"""Check that people are served, whatever the state of the processes and servers that should serve them."""

from __future__ import annotations

import contextlib
from collections.abc import Callable, Sequence
from datetime import datetime

from sqlalchemy import Connection

import emq
from codemojex.monitoring.checks import bot_findings
from codemojex.monitoring.checks.overdue_games import check_overdue_games
from codemojex.monitoring.findings import (
    DIVERTED_UPDATES,
    FAILED_APP_REQUESTS,
    FAILED_UPDATES,
    MISSING_REPLIES,
    UNSCORED_GUESSES,
    Finding,
    Level,
    shortfall_finding,
)
from codemojex.monitoring.queries.outcomes import DELAYS, OVERDUE_AFTER, Outcomes, Samples
from codemojex.monitoring.roles import RoleState, RoleStatus, read_roles
from codemojex.scoring.guess_lanes import GuessLanes
from codemojex.store.deployment import maintenance_at
from codemojex.store.engine import Store
from codemojex.store.heartbeats import ProcessState, Role
from codemojex.telemetry.outcomes import Outcome, Shortfall, find_shortfall


async def check_outcomes(store: Store, lanes: GuessLanes | None, now: datetime, tz: str) -> list[Finding]:
    """Return one finding for each check of outcomes. They read only what all processes share.

    Args:
        lanes: tell what an operator has paused. They are asked only if guesses are overdue.
        tz: DAILY_TZ.

    Raises:
        StoreError: the database is unavailable.
    """

    def read(tx: Connection) -> tuple[Outcomes, list[RoleStatus], bool, dict[str, Finding], Finding]:
        roles = read_roles(tx)
        overdue = check_overdue_games(tx, roles, now, tz)
        return Outcomes.read(tx, now), roles, bool(maintenance_at(tx)), bot_findings.read(tx, now), overdue

    outcomes, roles, is_in_maintenance, reported, overdue_games = await store.read(read)

    def judge(samples: Samples, counts: Callable[[Outcome], bool] = lambda _: True) -> Shortfall | None:
        for sample in samples:
            judged = (each for each in sample if counts(each))
            if is_in_maintenance:
                judged = (each for each in judged if each.cause not in DELAYS)
            if shortfall := find_shortfall(judged, now):
                return shortfall
        return None

    def report(name: str, shortfall: Shortfall | None) -> Finding:
        if shortfall and shortfall.cause in DELAYS and any(map(_has_just_started, roles)):
            return Finding(name, Level.NOTE, "work is overdue, but a process has just started")
        return shortfall_finding(name, shortfall)

    unscored = judge(outcomes.guesses)
    if unscored and lanes:
        with contextlib.suppress(emq.EmqError):  # the queue's own check reports the error
            is_paused = any([await queue.admin.paused() for queue in lanes.queues])
            paused_ids = set(await lanes.paused())
            unscored = judge(
                outcomes.guesses, lambda each: not is_paused and each.person_id not in paused_ids
            )
    return [
        reported.get(DIVERTED_UPDATES) or _standby_finding(roles),
        report(FAILED_UPDATES, judge(outcomes.updates)),
        report(UNSCORED_GUESSES, unscored),
        report(MISSING_REPLIES, judge(outcomes.replies)),
        reported.get(FAILED_APP_REQUESTS) or shortfall_finding(FAILED_APP_REQUESTS, None),
        *filter(None, [reported.get("backups")]),  # another source reports this check while it passes
        overdue_games,
    ]


def _has_just_started(status: RoleStatus) -> bool:
    """Return whether a role may still be working through the backlog from before its start."""
    return bool(status.live) and all(status.now - each.started_at < OVERDUE_AFTER for each in status.live)


def _standby_finding(roles: Sequence[RoleStatus]) -> Finding:
    """Fail if every bot is on standby, and no other bot of this deployment has been polling lately."""
    bots = next(status for status in roles if status.role is Role.BOT)
    is_failover = _has_just_started(bots) or any(
        each.state != ProcessState.STANDBY and bots.now - each.seen_at < OVERDUE_AFTER
        for each in bots.processes
    )
    if bots.state is not RoleState.STANDBY or is_failover:
        return Finding(DIVERTED_UPDATES, Level.OK, "none")
    detail = "another program polls with this token, so this bot receives nothing"
    return Finding(DIVERTED_UPDATES, Level.FAILED, detail, bot_findings.RIVAL_FIX)
