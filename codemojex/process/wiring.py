"""Assemble the parts of a process. `connections` opens their connections, and `process.bot` adds the bot.

updates -> Poller -> Intake -> [database] -> Bursts -> [queue] -> ScoreWorker -> [database]
                                   |                                                |
                                   +--> notices --> Notifier --> Telegram <---------+
"""

from __future__ import annotations

import random
from collections.abc import Callable, Sequence
from dataclasses import dataclass, field
from datetime import datetime
from functools import partial
from typing import TYPE_CHECKING

import emq
from codemojex.coach.worker import CoachWorker
from codemojex.concurrency.part import Part
from codemojex.config.settings import Settings
from codemojex.game.deadlines import CatchUp
from codemojex.monitoring.alerts.alerter import Alerter
from codemojex.monitoring.heartbeat import HeartbeatWriter
from codemojex.monitoring.monitor import Monitor
from codemojex.monitoring.parts import Parts
from codemojex.monitoring.readiness import readiness_by_role
from codemojex.outbound.limits.rate_limits import Budgets
from codemojex.outbound.wakeups import Waker
from codemojex.play.lifecycle.schedules import AutoStartConfig
from codemojex.play.outbox.outbox import NoticeRef
from codemojex.play.rooms.game_options import RequestedOptions
from codemojex.play.rooms.games import Limits
from codemojex.process.change_relay import ChangeRelay
from codemojex.process.connections import Connections
from codemojex.process.server_guard import ServerGuard
from codemojex.scoring.bursts import Bursts
from codemojex.scoring.guess_lanes import GuessLanes
from codemojex.scoring.worker import ScoreWorker
from codemojex.store.clock import SharedClock, uptime_s
from codemojex.telemetry.redaction import collect_secrets
from codemojex.upkeep.reconciler import Reconciler
from codemojex.upkeep.retention import RetentionTimes
from codemojex.upkeep.sweeper import Sweeper, SweepIntervals

if TYPE_CHECKING:
    from codemojex.outbound.notifier import Notifier


@dataclass(frozen=True, slots=True)
class Overrides:
    """Values that local play and tests substitute for the production defaults.

    Attributes:
        defaults: the options that `/new` uses when neither its arguments nor the chat's settings specify them.
        fixed_secret: the secret of every game whose keyboard has these symbols.
        budgets: the rate limits for sending to Telegram.
        rng: the random source for secrets, room codes and hints.
        clock: returns the game's time in aware UTC. None means the database server's time.
        simulated: Telegram is simulated. The bot's id changes at each start, so no bot claims the database.
        monitored: send heartbeats even if ``simulated`` is set, so that a load test can be watched in the console.
        miniapp_host: the origin of a local page that frames the Mini App.
        catches_up: after a start or an outage, wait for delayed messages before ending expired games. A process whose
            Telegram is ``simulated`` never waits.
    """

    defaults: RequestedOptions = field(default_factory=RequestedOptions)
    fixed_secret: tuple[str, ...] | None = None
    budgets: Budgets = field(default_factory=Budgets)
    rng: random.Random = field(default_factory=random.SystemRandom)
    clock: Callable[[], datetime] | None = None
    simulated: bool = False
    monitored: bool = False
    miniapp_host: str | None = None
    catches_up: bool = True


class App:
    """The components of one process, wired together but not yet running.

    Attributes:
        clock: returns the game's time in aware UTC.
        catch_up: decides when an expired game may end; None if it may end at once.
        changes: tells other processes which Mini App streams to refresh.
        notifier: None if the process sends no messages.
    """

    def __init__(
        self,
        settings: Settings,
        connections: Connections,
        overrides: Overrides,
        clock: Callable[[], datetime],
    ) -> None:
        self.settings = settings
        self.store = connections.store
        self.guess_lanes = GuessLanes(connections.queue, settings.guess_queue, settings.guess_shards)
        self.bursts = Bursts(self.guess_lanes, self.store, clock=clock, shard_of=self.guess_lanes.shard_of)
        self._waker = Waker(connections.queue.queue(settings.notify_queue).lanes)
        self.changes = ChangeRelay(connections.queue, settings.guess_queue)
        self.store.listeners.append(self.changes.add)
        self.queue = connections.queue
        self._server = connections.server
        self.overrides = overrides
        self.clock = clock
        catches_up = overrides.catches_up and not overrides.simulated
        self.catch_up = CatchUp(settings.sweep_seconds, uptime_s, clock) if catches_up else None
        self.notifier: Notifier | None = None
        self.sweeper: Sweeper | None = None
        self.watched = Parts(
            settings,
            connections.store,
            connections.queue,
            self.guess_lanes,
            settings.notify_queue,
            settings.coach_queue,
            self.bursts,
            clock,
            folders=connections.folders,
        )

    @property
    def limits(self) -> Limits:
        """The configured guess limits, which apply to every game and player."""
        return Limits(
            alone=self.settings.guesses_alone,
            group=self.settings.guesses_group,
            per_second=self.settings.guesses_per_second,
            burst=self.settings.guesses_burst,
        )

    def announce(self, refs: Sequence[NoticeRef]) -> None:
        """Wake a notifier for these committed notices. This never blocks or raises.

        A notifier in this process is woken directly, and any other through the queue. If the wake-up is lost, the
        notifier finds the notices when it polls the database.
        """
        if self.notifier is None:
            self._waker.announce(refs)
        else:
            for ref in refs:
                self.notifier.wake([ref.chat_id], ref.priority)

    def worker_parts(self) -> list[Part]:
        """Build the scoring worker and the coach's worker."""
        lease_ms = self.settings.worker_lease_ms
        # A new guess wakes a worker at once. Ticks look for expired leases, so longer leases need fewer ticks.
        beat_ms = min(max(lease_ms // 6, 1_000), 5_000)
        options = emq.WorkerOptions(lease_ms=lease_ms, batch=self.settings.worker_batch, beat_ms=beat_ms)
        worker = ScoreWorker(
            self.guess_lanes,
            self.store,
            self.announce,
            options,
            self.clock,
            self.settings.daily_tz,
            on_scored=self.bursts.note_scored,
        )
        self.watched.worker = worker
        coach = CoachWorker(self.queue, self.settings.coach_queue, self.store, self.announce, self.clock)
        self.watched.coach = coach
        return [worker, coach]

    def heartbeat_part(self) -> Part:
        """Return the part that reports this process's roles to the console and `doctor`."""
        return HeartbeatWriter(
            self.store, partial(readiness_by_role, self.watched), collect_secrets(self.settings)
        )

    def monitor_part(self, alerter: Alerter | None) -> Part:
        """Return the part that runs the checks and sends alerts. Call this after building the roles' parts."""
        return Monitor(self.watched, alerter)

    def shared_parts(self) -> list[Part]:
        """Build the parts that every process runs, such as the sweep, the clock and the embedded server's guard."""
        settings = self.settings
        wakeups = self.queue.queue(settings.notify_queue)
        reconciler = Reconciler(self.store, self.guess_lanes, wakeups, self.announce)
        retention = RetentionTimes.of(settings)
        intervals = SweepIntervals(
            settings.sweep_seconds, settings.sweep_after_seconds, retention, tz=settings.daily_tz
        )
        auto_start = AutoStartConfig(self.overrides.defaults, self.limits, self.overrides.rng)
        self.sweeper = Sweeper(
            self.store,
            self.guess_lanes,
            self.announce,
            intervals,
            reconciler,
            self.clock,
            auto_start,
            self.catch_up,
        )
        self.watched.sweeper = self.sweeper
        parts: list[Part] = [self.sweeper, self.guess_lanes, self.changes]
        if self.notifier is None:
            parts.append(self._waker)
        if isinstance(self.clock, SharedClock):
            parts.append(self.clock)
        if self._server is not None:
            parts.append(ServerGuard(self._server))
        return parts
