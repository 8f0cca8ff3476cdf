"""Render the top of the console's Health page: status banners, and the tables of processes and checks."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from datetime import timedelta

from codemojex.monitoring.findings import EarlyWarning, Finding, Level
from codemojex.monitoring.health import Health
from codemojex.monitoring.queries.reports import PoisonedUpdate
from codemojex.monitoring.roles import RoleState, RoleStatus
from codemojex.store.heartbeats import ProcessState, Role
from emq.console.history import History
from emq.console.markup import Content, Html, table, tag

_RECENT_MINUTES = 15
_ENDED_PROCESSES_SHOWN = 3


def render_banners(
    health: Health, queues: History, failed_updates: Sequence[PoisonedUpdate], checks: Sequence[Finding]
) -> list[Html]:
    """Render failures in red and warnings in amber, or one green banner if there are none."""
    unreadable_queues = queues.errors_by_queue.items()
    problems = [
        *(_banner(_describe(each), "note bad") for each in checks if each.level is Level.FAILED),
        *(_banner(f"Queue {name} cannot be read: {error}", "note bad") for name, error in unreadable_queues),
        *(_banner(_describe(each), "note") for each in checks if isinstance(each, EarlyWarning)),
        *(_banner(text, "note") for text in _warnings(health, queues, failed_updates)),
    ]
    return problems or [_banner("All roles are running, and no score or message is overdue.", "note calm")]


def _describe(finding: Finding) -> str:
    subject = f"The {finding.what} is" if finding.what in tuple(Role) else f"{_capitalize(finding.what)}:"
    return f"{subject} {finding.seen.rstrip('.')}. {_capitalize(finding.cure)}."


def _capitalize(text: str) -> str:
    """Capitalize the first letter. `str.capitalize` would also lower the names of settings."""
    return text[:1].upper() + text[1:]


def _banner(text: str, style: str) -> Html:
    parts = [tag("code", part) if index % 2 else part for index, part in enumerate(text.split("`"))]
    return tag("p", parts, class_=style)


def _warnings(health: Health, queues: History, failed_updates: Sequence[PoisonedUpdate]) -> Iterator[str]:
    if health.maintenance_at:
        yield (
            f"Maintenance mode has been on since {health.maintenance_at:%Y-%m-%d %H:%M} UTC. "
            "Incoming messages are held until you run `codemojex maintenance off`."
        )
    if health.roles and all(status.state is RoleState.NOT_STARTED for status in health.roles):
        yield "This deployment has not been started yet. Run `codemojex up`."
    else:
        for status in health.roles:
            if not status.failed and status.state is not RoleState.RUNNING:
                yield f"{status.role.capitalize()}: {status.summary}."
    for status in health.roles:
        for process in status.live:
            if process.state == ProcessState.RUNNING and process.reason:
                yield f"{status.role.capitalize()} on {process.host} (PID {process.pid}): {process.reason}"
    for name, snapshots in queues.samples.items():
        if snapshots and snapshots[-1].paused:
            yield f"Queue {name} is paused. Resume it with `codemojex queue resume {name}`."
    if any(health.now - update.at < timedelta(minutes=_RECENT_MINUTES) for update in failed_updates):
        yield f"An update failed in the last {_RECENT_MINUTES} minutes. See Failed updates below."


def check_table(checks: Sequence[Finding]) -> Html:
    """Render the latest result of each check."""
    rows = [
        (
            tag("code", each.what, class_="id"),
            tag(
                "span",
                "warning" if isinstance(each, EarlyWarning) else each.level,
                class_="bad" if each.is_problem else None,
            ),
            each.seen,
        )
        for each in checks
    ]
    return tag("section", tag("h2", "Checks"), table(("Check", "Result", "Details"), rows))


def processes(roles: Sequence[RoleStatus]) -> Html:
    """Render every live process, and each role's most recently ended processes."""
    rows = [row for status in roles for row in _rows(status)]
    columns = ("Role", "State", "Version", "Last seen", "Host", "PID")
    return tag("section", tag("h2", "Processes"), table(columns, rows))


def _rows(status: RoleStatus) -> Iterator[Sequence[Content]]:
    style, live_processes = "bad" if status.failed else None, status.live
    ended_processes = [process for process in status.processes if process not in live_processes]
    for process in (*live_processes, *ended_processes[:_ENDED_PROCESSES_SHOWN]):
        yield (
            status.role,
            tag("span", status.state_of(process), class_=style, title=process.reason or None),
            process.version,
            tag("time", status.last_seen(process), title=f"{process.seen_at:%Y-%m-%d %H:%M:%S} UTC"),
            process.host,
            str(process.pid),
        )
    if not status.processes:
        yield status.role, tag("span", status.state, class_=style), None, "never", None, None
