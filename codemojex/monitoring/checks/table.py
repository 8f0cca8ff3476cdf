"""The table of health checks, from which `doctor`, the console, the alerts, the metrics and `/ready` derive.

Every consumer runs every row and reaches the same verdict, unless the row states a difference and its reason.
"""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass
from enum import Flag, auto
from typing import Any

from codemojex.monitoring.checks import sources as src
from codemojex.monitoring.findings import (
    DIVERTED_UPDATES,
    FAILED_APP_REQUESTS,
    FAILED_UPDATES,
    MISSING_REPLIES,
    OVERDUE_GAMES,
    UNSCORED_GUESSES,
)


class Consumer(Flag):
    """A user of the checks."""

    PREFLIGHT = auto()  # `init`, `doctor --preflight`, and `deploy` before it changes anything
    DEPLOY = auto()  # `deploy` after it has started the service
    DOCTOR = auto()
    CONSOLE = auto()
    ALERTS = auto()
    METRICS = auto()  # `codemojex_check_failing` and the log, which work even if alerts are off
    READY = auto()


PREFLIGHT, DEPLOY, DOCTOR, CONSOLE, ALERTS, METRICS, READY = Consumer


@dataclass(frozen=True, slots=True)
class Difference:
    """Some consumers skip a check, read other ``sources`` for it, or report its failure as only a note."""

    consumers: Consumer
    reason: str
    sources: Sequence[src.Source[Any]] | None = None
    is_note: bool = False


@dataclass(frozen=True, slots=True)
class Check:
    """One row of the table.

    Attributes:
        sources: produce the findings. If several of them report a problem, the last one counts.
        causes: the checks whose failure makes this one fail too, directly or indirectly. Only a cause is alerted.
        alert_after_s: how long a problem must last before it is alerted.
        is_quiet: `doctor` leaves the check out while it passes.
        readiness: the part of `/ready` that the check belongs to, and that part's state unless the check passes.
    """

    sources: Sequence[src.Source[Any]]
    differences: Sequence[Difference] = ()
    causes: Sequence[str] = ()
    alert_after_s: float = 25.0
    is_quiet: bool = False
    readiness: tuple[str, str] | None = None


_SHARED = Difference(READY, "taking one process out of service would not fix it")
_SERVER = Difference(METRICS, "other metrics cover it, so an idle bot without alerts need not ask")
_STOPPED = Difference(PREFLIGHT, "the bot is not expected to be running")
_WORK = Difference(PREFLIGHT | DEPLOY, "a deployment may be the fix, so this must not block one")
_UNWRITABLE = Difference(
    PREFLIGHT | DEPLOY, "a deployment may let the bot write its file of deletions and bans", [src.BACKUPS]
)
_PUBLIC = Difference(CONSOLE, "a page must not send requests, so it shows the bot's result", [src.PUBLISHED])
_PAUSE = Difference(
    DEPLOY | DOCTOR, "a pause delays work on purpose, and must not fail a script", is_note=True
)
_DEEPER = Difference(PREFLIGHT | DEPLOY | DOCTOR, "a command also opens an event stream, as a player does")
_OPENED = Difference(PREFLIGHT, "the command has opened the database, and needs to write nothing", [])
_STARTED = Difference(DEPLOY, "a stopped standby is not a fault of the deployment", [src.WRITES])
_SLOWER = Difference(READY, "a missing index that is not unique only slows queries", [src.UNIQUE_INDEXES])
_LISTED = Difference(~READY, "a pause is no fault, and every listing of the queues shows it")
_NARROW = Difference(ALERTS, "an account with too few permissions would cause a permanent alert")

_DATA = ("disk", "database")
_SERVERS = (*_DATA, "queue")
_SCORING = (*_SERVERS, "worker", "scoring")


def _role(*causes: str) -> Check:
    return Check([src.ROLES], [_SHARED, _SERVER, _STOPPED], causes)


def _work(*causes: str) -> Check:
    return Check([src.QUEUE_STATUS], [_SHARED, _SERVER, _WORK], causes, is_quiet=True)


def _backlog(*causes: str) -> Check:
    """A backlog often clears by itself, so its alert waits."""
    return Check([src.BACKLOG], [_SHARED, _SERVER, _STOPPED, _PAUSE], causes, 240.0, is_quiet=True)


def _outcome(*causes: str, alert_after_s: float = 120.0) -> Check:
    return Check([src.OUTCOMES], [_SHARED, _WORK], causes, alert_after_s, is_quiet=True)


CHECKS: dict[str, Check] = {
    "disk": Check([src.DISKS], [_SHARED]),
    "backup disk": Check([src.DISKS], [_SHARED]),
    "database": Check(
        [src.WRITES, src.COMMITS],
        [_SERVER, _OPENED, _STARTED],
        ["disk"],
        readiness=("database", "does not answer"),
    ),
    "indexes": Check(
        [src.INDEXES], [_SERVER, _SLOWER], (), 120.0, is_quiet=True, readiness=("database", "lacks indexes")
    ),
    "queue": Check([src.QUEUE], [_SERVER], ["disk"], readiness=("queue", "does not answer")),
    "pause": Check([src.QUEUE], [_LISTED], readiness=("queue", "paused")),
    "integrity": Check([src.DATA], [_SHARED, _SERVER]),
    "audit": Check([src.DATA], [_SHARED, _SERVER]),
    "backups": Check(
        [src.BACKUPS, src.OUTCOMES], [_SHARED, _UNWRITABLE], [*_DATA, "backup disk", "integrity"]
    ),
    # A bot stalls when Telegram cannot reach its webhook, and the webhook check fails when a bot cannot listen.
    "webhook": Check([src.WEBHOOK], [_SHARED, _PUBLIC], [*_DATA, "bot"]),
    "mini app": Check([src.MINIAPP], [_SHARED, _PUBLIC, _DEEPER]),
    "certificate": Check([src.CERTIFICATE], [_SHARED, _PUBLIC]),
    "bot": _role(*_DATA, "webhook"),
    "worker": _role(*_SERVERS),
    "notifier": _role(*_DATA),
    "scoring": _work(*_SERVERS, "worker"),
    "coaching": _work(*_SERVERS, "worker"),
    "notifications": _work(*_SERVERS, "notifier"),
    "queue health": Check([src.QUEUE_STATUS], [_SHARED, _SERVER, _WORK, _NARROW]),
    "guesses": _backlog(*_SCORING),
    "messages": _backlog(*_SCORING, "notifier", "notifications"),
    "outcomes": Check([src.OUTCOMES], [_SHARED, _SERVER, _WORK], _SERVERS, 120.0, is_quiet=True),
    DIVERTED_UPDATES: _outcome(alert_after_s=25.0),
    FAILED_UPDATES: _outcome(*_DATA),
    UNSCORED_GUESSES: _outcome(*_SCORING),
    MISSING_REPLIES: _outcome(*_DATA, "notifier"),
    FAILED_APP_REQUESTS: _outcome(*_DATA),
    # After an outage of Telegram, games are overdue until the bot has caught up, which can take five minutes.
    OVERDUE_GAMES: _outcome(*_DATA, "bot", "webhook", DIVERTED_UPDATES, alert_after_s=360.0),
}
"""The checks by name, with causes before their effects. The alert ledger stores these names."""


def checks_of(consumer: Consumer) -> dict[str, Difference]:
    """Return how ``consumer`` runs each check that it does not skip."""
    plan = {}
    for name, check in CHECKS.items():
        own = next((each for each in check.differences if consumer in each.consumers), None)
        if own is None or own.is_note:
            plan[name] = Difference(consumer, "", check.sources, is_note=own is not None)
        elif own.sources is not None:
            plan[name] = own
    return plan
