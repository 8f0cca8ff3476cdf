"""The components of a running process that readiness checks and metrics inspect."""

from __future__ import annotations

from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass, field
from datetime import datetime
from pathlib import Path
from typing import TYPE_CHECKING

import emq
from codemojex.coach.worker import CoachWorker
from codemojex.config.settings import Settings
from codemojex.monitoring.checks.target import Target
from codemojex.monitoring.findings import Finding
from codemojex.scoring.bursts import Bursts
from codemojex.scoring.guess_lanes import GuessLanes
from codemojex.scoring.worker import ScoreWorker
from codemojex.store.engine import Store
from codemojex.upkeep.sweeper import Sweeper

if TYPE_CHECKING:
    from codemojex.bot.intake import Intake
    from codemojex.bot.polling import Poller
    from codemojex.bot.profile import ProfileMonitor
    from codemojex.bot.webhook import Webhook
    from codemojex.miniapp.server import MiniAppServer
    from codemojex.outbound.callback_answers import CallbackAnswers
    from codemojex.outbound.notifier import Notifier
    from codemojex.outbound.wakeups import NoticeIntake
    from codemojex.upkeep.decisions.keeper import DecisionKeeper
    from codemojex.upkeep.memberships import MembershipRenewer
    from codemojex.upkeep.outage_notices import OutageNotifier


@dataclass(frozen=True, slots=True)
class BotParts:
    """The components of a process that runs the bot.

    Attributes:
        entry: the poller or webhook that receives updates from Telegram.
        record: tracks the bot's status at Telegram.
    """

    entry: Poller | Webhook
    record: ProfileMonitor
    intake: Intake
    answers: CallbackAnswers
    outage_notifier: OutageNotifier
    renewer: MembershipRenewer


@dataclass(frozen=True, slots=True)
class OutboundParts:
    """The components of a process that sends messages.

    Attributes:
        wakeups: receives the IDs of chats with pending messages.
    """

    notifier: Notifier
    wakeups: NoticeIntake


@dataclass(slots=True)
class Parts:
    """References to all components of a running process, for readiness checks and metrics.

    Attributes:
        guess_lanes: the guess queues.
        notify_queue, coach_queue: the names of the other queues.
        clock: the clock used for timestamps in the database.
        folders: the local data folders of the ``database`` and the ``queue``, if they are embedded.
        bot, miniapp, outbound, worker, coach, decision_keeper: each is None if the process does not run that component.
        checks, findings: what the monitor examines, and its latest findings for the metrics.
        restarts: how often each part has been restarted after a crash.
    """

    settings: Settings
    store: Store
    queue: emq.Connector
    guess_lanes: GuessLanes
    notify_queue: str
    coach_queue: str
    bursts: Bursts
    clock: Callable[[], datetime]
    bot: BotParts | None = None
    miniapp: MiniAppServer | None = None
    outbound: OutboundParts | None = None
    worker: ScoreWorker | None = None
    coach: CoachWorker | None = None
    sweeper: Sweeper | None = None
    decision_keeper: DecisionKeeper | None = None
    checks: Target | None = None
    findings: Sequence[Finding] = ()
    restarts: Mapping[str, int] = field(default_factory=dict)
    folders: Mapping[str, Path] = field(default_factory=dict)

    def target(self) -> Target:
        """Return a new view of this process for the health checks."""
        return Target(
            self.settings, self.store, self.queue, self.guess_lanes, clock=self.clock, bursts=self.bursts
        )
