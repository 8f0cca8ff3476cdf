"""Decide from heartbeats whether each role is running. The console, `doctor` and the metrics all use the result."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass, replace
from datetime import datetime
from enum import StrEnum

from sqlalchemy import Connection, exists, select

from codemojex.store import heartbeats
from codemojex.store.clock import database_time
from codemojex.store.heartbeats import Heartbeat, ProcessState, Role, is_recent, release_number
from codemojex.store.schema import guesses, notices, updates
from emq.monitoring.display import format_age, format_count

_PAST_ACTIVITY_BY_ROLE = {
    Role.BOT: exists().select_from(updates),
    Role.WORKER: exists().where(guesses.c.scored_at.is_not(None)),
    Role.NOTIFIER: exists().where(notices.c.sent_at.is_not(None)),
}


class RoleState(StrEnum):
    """The state of a role across all of its processes; see docs/operating/monitor.md.

    Only `STALLED` (no process is ready) and `DOWN` (there is no process) are failures. `STARTING` and `RESTARTING` are
    the grace period before either. A role is `UNKNOWN` if it has done work but sent no heartbeat, as after an upgrade
    or a restore, and while heartbeats cannot be written.
    """

    RUNNING = "running"
    STANDBY = "standby"
    RESTARTING = "restarting"
    STARTING = "starting"
    NOT_STARTED = "not started"
    UNKNOWN = "unknown"
    STALLED = "stalled"
    DOWN = "down"


_EXPLANATIONS = {
    RoleState.STANDBY: "a process without a heartbeat is polling with this token",
    RoleState.UNKNOWN: "no heartbeat since the upgrade or restore",
}


@dataclass(frozen=True, slots=True)
class RoleStatus:
    """A role's state and recent processes at ``now``, which is the database's time.

    Attributes:
        is_blocked: heartbeats could not be written, so a missing one does not mean that its process has ended.
    """

    role: Role
    state: RoleState
    processes: Sequence[Heartbeat]
    now: datetime
    is_blocked: bool = False

    def while_blocked(self) -> RoleStatus:
        """Return this status, given that heartbeats could not be written. A clean shutdown remains a fact."""
        may_be_running = any(process.state != ProcessState.STOPPED for process in self.processes)
        if self.state is RoleState.DOWN and (may_be_running or not self.processes):
            return replace(self, state=RoleState.UNKNOWN, is_blocked=True)
        return self

    @property
    def failed(self) -> bool:
        """Whether the role should be working and is not."""
        return self.state in (RoleState.DOWN, RoleState.STALLED)

    @property
    def live(self) -> list[Heartbeat]:
        """The processes that are still sending heartbeats."""
        return [process for process in self.processes if process.is_live(self.now)]

    @property
    def latest(self) -> Heartbeat | None:
        """The newest heartbeat, if there is any."""
        return max(self.processes, key=lambda process: process.seen_at, default=None)

    def age_s(self, process: Heartbeat) -> float:
        """Return the seconds since a process's last heartbeat."""
        return max(0.0, (self.now - process.seen_at).total_seconds())

    def last_seen(self, process: Heartbeat) -> str:
        """Return the age of a heartbeat for display, such as "4 s ago"."""
        return f"{format_age(int(self.age_s(process)) * 1_000)} ago"

    def state_of(self, process: Heartbeat) -> str:
        """Return a process's reported state, or "lost" if its heartbeats ended without a clean shutdown."""
        is_stopped = process.state == ProcessState.STOPPED
        if is_stopped or process.is_live(self.now):
            return process.state
        return "unknown" if self.is_blocked else "lost"

    @property
    def summary(self) -> str:
        """The state, its cause, the versions and the last heartbeat, on one line."""
        # Nothing shows whether a process that has just stopped will be back.
        parts = ["just stopped" if self.state is RoleState.RESTARTING else self.state.value]
        if self.is_blocked:
            parts.append("heartbeats could not be written to the database")
        elif self.state in _EXPLANATIONS:
            parts.append(_EXPLANATIONS[self.state])
        if self.state is RoleState.STALLED:
            parts.append(self.live[0].reason)
        if self.latest:
            reported_versions = {process.version for process in self.live or [self.latest]}
            versions = " and ".join(sorted(reported_versions, key=release_number))
            count = f"{format_count(len(self.live), 'instance')}, " if self.live else ""
            parts.append(f"{count}version {versions}, last seen {self.last_seen(self.latest)}")
        elif self.failed:
            parts.append(f"the bot was started without a {self.role}")
        return "; ".join(parts)

    @property
    def fix(self) -> str:
        """The suggested fix if the role has failed; otherwise empty."""
        if self.state is RoleState.DOWN:
            return f"start `codemojex {self.role}`, `up` or `deploy`; if it is running, check its log"
        return f"check the {self.role}'s log" if self.failed else ""


def read_roles(tx: Connection) -> list[RoleStatus]:
    """Return the status of every role."""
    recent_heartbeats, now = heartbeats.read(tx), database_time(tx)
    bot_started = any(
        heartbeat.role == Role.BOT and not is_recent(heartbeat.started_at, now)
        for heartbeat in recent_heartbeats
    )
    statuses = []
    for role in Role:
        processes = [heartbeat for heartbeat in recent_heartbeats if heartbeat.role == role]
        if processes:
            state = _role_state(processes, now)
        elif tx.scalar(select(_PAST_ACTIVITY_BY_ROLE[role])):
            # The role has done work but sent no heartbeat. It may still be running, because programs that embed
            # `ScoreWorker` send no heartbeats.
            state = RoleState.UNKNOWN
        else:
            state = RoleState.DOWN if bot_started else RoleState.NOT_STARTED
        statuses.append(RoleStatus(role, state, processes, now))
    return statuses


def _role_state(processes: Sequence[Heartbeat], now: datetime) -> RoleState:
    live_states = {process.state for process in processes if process.is_live(now)}
    for state in (RoleState.RUNNING, RoleState.STALLED, RoleState.STANDBY):
        if state in live_states:
            return state
    # A process that is still starting does not extend the grace period. Otherwise a crash loop would never be reported.
    absent_since = max(
        (process.seen_at for process in processes if process.state != ProcessState.STARTING),
        default=min(process.started_at for process in processes),
    )
    if is_recent(absent_since, now):
        return RoleState.STARTING if live_states else RoleState.RESTARTING
    return RoleState.STALLED if live_states else RoleState.DOWN
