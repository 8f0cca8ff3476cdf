"""The components of a running process that readiness checks and metrics inspect."""

from __future__ import annotations

from collections.abc import Callable, Mapping
from dataclasses import dataclass, field
from datetime import datetime
from pathlib import Path
from typing import TYPE_CHECKING

import emq
from codemojex.scoring.bursts import Bursts
from codemojex.scoring.coach import CoachWorker
from codemojex.scoring.guess_lanes import GuessLanes
from codemojex.scoring.worker import ScoreWorker
from codemojex.store.engine import Store
from codemojex.upkeep.sweeper import Sweeper

if TYPE_CHECKING:
    from codemojex.bot.intake import Intake
    from codemojex.bot.polling import Poller
    from codemojex.bot.record import BotRecord
    from codemojex.bot.webhook import Webhook
    from codemojex.outbound.callback_answers import CallbackAnswers
    from codemojex.outbound.notifier import Notifier
    from codemojex.outbound.wakeups import NoticeIntake
    from codemojex.upkeep.outage_notices import OutageNotifier


@dataclass(frozen=True, slots=True)
class BotParts:
    """What a process has that runs the bot.

    Attributes:
        entry: brings updates in.
        record: knows what Telegram says of the bot.
    """

    entry: Poller | Webhook
    record: BotRecord
    intake: Intake
    answers: CallbackAnswers
    outage_notifier: OutageNotifier


@dataclass(frozen=True, slots=True)
class OutboundParts:
    """What a process has that sends messages.

    Attributes:
        wakeups: hears of chats with something to be told.
    """

    notifier: Notifier
    wakeups: NoticeIntake


@dataclass(slots=True)
class Parts:
    """Everything of a process that can be looked at.

    Attributes:
        guess_lanes: the queues of guesses.
        notify_queue, coach_queue: names of the others.
        clock: the time by which rows are dated.
        folders: where servers of this deployment write on this machine, by which of them: database, queue.
        bot, outbound, worker, coach: None where the process does not run it.
        restarts: how often each part failed and was started again.
    """

    store: Store
    queue: emq.Connector
    guess_lanes: GuessLanes
    notify_queue: str
    coach_queue: str
    bursts: Bursts
    clock: Callable[[], datetime]
    bot: BotParts | None = None
    outbound: OutboundParts | None = None
    worker: ScoreWorker | None = None
    coach: CoachWorker | None = None
    sweeper: Sweeper | None = None
    restarts: Mapping[str, int] = field(default_factory=dict)
    folders: Mapping[str, Path] = field(default_factory=dict)
