"""Judge what only a running bot sees: the Mini App's requests, the losses of its webhook, and its file of decisions.

While it finds a problem, the bot keeps a copy in the database, so that the other processes and `doctor` report it too.
It does the same for the checks of its public addresses, which the console does not run.
"""

from __future__ import annotations

import contextlib
import json
from collections import deque
from collections.abc import Iterable
from datetime import datetime, timedelta
from typing import TYPE_CHECKING

from sqlalchemy import Connection

from codemojex.monitoring.findings import (
    DIVERTED_UPDATES,
    FAILED_APP_REQUESTS,
    EarlyWarning,
    Finding,
    Level,
    shortfall_finding,
)
from codemojex.store import monitor_state
from codemojex.store.engine import Store
from codemojex.telemetry.outcomes import find_shortfall

if TYPE_CHECKING:
    from codemojex.bot.polling import Poller
    from codemojex.bot.webhook import Webhook
    from codemojex.miniapp.server import MiniAppServer
    from codemojex.upkeep.decisions.keeper import DecisionKeeper

PUBLIC_CHECKS = ("webhook", "mini app", "certificate")
RIVAL_FIX = "stop the other program, or give it a bot of its own; if you cannot find it, revoke the token in @BotFather"

# A bot renews its copy in every round of checks, so an older copy belongs to a bot that has stopped.
_COPY_EXPIRES_AFTER = timedelta(seconds=90)
# One loss is normal, for example after a test on another machine. The bot notices a loss within 20 seconds.
_MIN_LOSSES, _LOSSES_WITHIN, _RECOVERED_AFTER = 3, timedelta(minutes=10), timedelta(minutes=5)


class BotFindings:
    """Publishes the problems that this process sees.

    Args:
        entry, miniapp, keeper: None if the process does not run that component.
    """

    def __init__(
        self,
        store: Store,
        entry: Poller | Webhook | None,
        miniapp: MiniAppServer | None,
        keeper: DecisionKeeper | None = None,
    ) -> None:
        self._store = store
        self._entry = entry
        self._miniapp = miniapp
        self._keeper = keeper
        self._loss_count = 0
        self._loss_times: deque[datetime] = deque(maxlen=_MIN_LOSSES)
        self._published: dict[str, str] = {}

    async def publish(self, now: datetime, findings: Iterable[Finding] = ()) -> None:
        """Store each problem, and withdraw those that have ended. This runs no query while all is well.

        Raises:
            StoreError: the database is unavailable.
        """
        public = (each for each in findings if each.what in PUBLIC_CHECKS and each.is_problem)
        problems = filter(
            None, (self._judge_app(now), self._judge_webhook(now), self._judge_keeper(), *public)
        )
        copies = {each.what: json.dumps([now.isoformat(), each.seen, each.cure]) for each in problems}

        def write(tx: Connection) -> None:
            for name in sorted(copies.keys() | self._published.keys()):
                if name in copies:
                    monitor_state.write(tx, name, copies[name])
                else:  # another bot's copy stays
                    monitor_state.replace(tx, name, self._published[name], "")

        if copies or self._published:
            await self._store.transact(write, durable=False)
            self._published = copies

    def _judge_app(self, now: datetime) -> Finding | None:
        if self._miniapp is None:
            return None
        samples = self._miniapp.stats.outcomes.values()
        shortfalls = filter(None, (find_shortfall(sample.values(), now) for sample in samples))
        worst = max(shortfalls, key=lambda shortfall: shortfall.unserved, default=None)
        return shortfall_finding(FAILED_APP_REQUESTS, worst) if worst else None

    def _judge_keeper(self) -> Finding | None:
        if self._keeper is None or self._keeper.problem is None:
            return None
        detail = f"a restore could undo deletions and bans. {self._keeper.problem}"
        fix = (
            "let the bot's user write that file, and check its disk; the bot tries again within five minutes"
        )
        return Finding("backups", Level.FAILED, detail, fix)

    def _judge_webhook(self, now: datetime) -> Finding | None:
        if self._entry is None:
            return None
        count, times = self._entry.webhook_changes, self._loss_times
        times.extend([now] * (count - self._loss_count))
        self._loss_count = count
        if (
            len(times) < _MIN_LOSSES
            or times[-1] - times[0] > _LOSSES_WITHIN
            or now - times[-1] > _RECOVERED_AFTER
        ):
            return None
        detail = "another program keeps changing this bot's webhook, and takes its updates"
        return Finding(DIVERTED_UPDATES, Level.FAILED, detail, RIVAL_FIX)


def read(
    tx: Connection, now: datetime, names: Iterable[str] = (DIVERTED_UPDATES, FAILED_APP_REQUESTS, "backups")
) -> dict[str, Finding]:
    """Return the problems that any running bot has published, by name."""
    findings = {}
    for name in names:
        with contextlib.suppress(ValueError):  # there is no copy
            published_at, seen, cure = json.loads(monitor_state.read(tx, name))
            if abs(now - datetime.fromisoformat(published_at)) < _COPY_EXPIRES_AFTER:
                failure = Finding(name, Level.FAILED, seen, cure)
                # The check of the certificate only ever warns.
                findings[name] = EarlyWarning.of(name, seen, cure) if name == "certificate" else failure
    return findings
