"""Every alert fires on its failure and stays quiet otherwise, and the dashboard queries only existing metrics."""

from __future__ import annotations

import json
import time
from collections import defaultdict, namedtuple
from collections.abc import Awaitable, Callable, Iterator
from dataclasses import replace
from datetime import UTC, datetime, timedelta
from functools import partial
from pathlib import Path
from types import SimpleNamespace
from typing import Any

import pytest
from sqlalchemy import text

import emq
from codemojex.bot.router import UpdateOutcome
from codemojex.monitoring import health
from codemojex.monitoring.findings import (
    DIVERTED_UPDATES,
    FAILED_APP_REQUESTS,
    FAILED_UPDATES,
    MISSING_REPLIES,
    OVERDUE_GAMES,
    UNSCORED_GUESSES,
    Finding,
    Level,
)
from codemojex.monitoring.queries.backlog import Backlog
from codemojex.store import heartbeats
from codemojex.store.deployment import set_maintenance
from codemojex.store.engine import open_store
from codemojex.testing.setup import Servers, Setup, running_game
from emq.monitoring import metrics as emq_metrics
from emq.monitoring.findings import Kind
from emq.monitoring.stats import LeaseStats, WorkerStats
from emq.queue.admin import Admin
from emq.queue.views import Ages
from emq.results import Counts
from tests.emq.journals import add_worker
from tests.monitoring.makers import heartbeat
from tests.monitoring.promql import Samples, evaluate, selectors
from tests.monitoring.scenes import ROOT, RULES, Scene
from tests.play.makers import NEAR
from tests.support.timers import NEVER_S
from tests.support.waiting import until

pytestmark = pytest.mark.slow

MISSING_DATABASE_URL = "sqlite+aiosqlite:////nowhere/at/all.sqlite3"
Trigger = Callable[["Scene"], Awaitable[None] | None]


def _set(path: str, value: object) -> Trigger:
    """Return a trigger that sets the attribute at ``path`` under the process's parts."""

    def trigger(scene: Scene) -> None:
        *parents, name = path.split(".")
        target = scene.parts
        for each in parents:
            target = getattr(target, each)
        scene.patch.setattr(target, name, value() if callable(value) else value)

    return trigger


def _old_backlog(scene: Scene) -> None:
    """Make a guess and a notice appear to have been pending for ten minutes."""
    since = scene.game.clock() - timedelta(minutes=10)

    def backlog(_: object) -> Backlog:
        return Backlog(1, 1, 1, since, 1, since)

    scene.patch.setattr(health, "backlog", backlog)


async def _unrelated_job(scene: Scene) -> None:
    """Put an unrelated job in the guess queue, and wait until it is dead-lettered."""
    queue = scene.parts.guess_lanes.queues[0]
    await queue.enqueue(emq.mint("JOB"), b"{}")
    await until(queue.admin.counts, holds=lambda counts: counts.dead)


async def _pause(scene: Scene) -> None:
    await scene.parts.queue.queue(scene.parts.coach_queue).admin.pause()


async def _stuck_worker(scene: Scene) -> None:
    await add_worker(scene.parts.queue.queue(scene.parts.notify_queue), stuck="every thread is blocked")


async def _drop_index(scene: Scene) -> None:
    await scene.parts.store.transact(lambda tx: tx.execute(text("DROP INDEX ix_guesses_waiting")))


def _leases(scene: Scene, **counts: int) -> None:
    stats = WorkerStats(claimed_at=time.monotonic(), leases=LeaseStats(**counts))
    scene.patch.setattr(emq.Worker, "stats", stats)


def _fill_disk(scene: Scene) -> None:
    usage = namedtuple("usage", "total used free")
    scene.patch.setattr("shutil.disk_usage", lambda _: usage(9, 9, 0))


async def _heartbeats(scene: Scene, seen_s: float) -> None:
    rows = [heartbeat(role, seen_s=seen_s) for role in heartbeats.Role]
    await scene.parts.store.transact(lambda tx: heartbeats.record(tx, rows))


async def _maintenance(scene: Scene) -> None:
    await scene.parts.store.transact(lambda tx: set_maintenance(tx, scene.game.clock()))


def _miniapp_error(reason: str) -> Trigger:
    def trigger(scene: Scene) -> None:
        scene.patch.setitem(scene.parts.miniapp.stats.errors, reason, 5)

    return trigger


_CHECKS = ("disk", "backups", "webhook", "mini app", "certificate")


def _target() -> SimpleNamespace:
    now, day = datetime.now(UTC), timedelta(days=1)
    public = SimpleNamespace(certificate=SimpleNamespace(expires_at=now + day))
    return SimpleNamespace(last_backup_at=now - day, public=public)


_OUTCOME_CHECKS = (DIVERTED_UPDATES, FAILED_UPDATES, UNSCORED_GUESSES, MISSING_REPLIES, FAILED_APP_REQUESTS)


def _findings(failing: str = "") -> list[Finding]:
    """Return the results of the checks, of which one may fail."""
    return [
        Finding(name, Level.FAILED if name == failing else Level.OK, "")
        for name in (*_CHECKS, *_OUTCOME_CHECKS, OVERDUE_GAMES)
    ]


ALERT_TRIGGERS: dict[str, Trigger] = {
    "RoleDown": partial(_heartbeats, seen_s=60),
    "NobodyTakesUpdates": _set("bot.entry.standby", True),
    "NobodyScores": _set("worker", None),
    "DatabaseAway": _set("store", partial(open_store, MISSING_DATABASE_URL)),
    "QueueAway": _set("bursts._failing_since", lambda: {0: time.monotonic() - 9}),
    "DiskFull": _fill_disk,
    "DiskLow": _set("findings", _findings("disk")),
    "BackupsFailing": _set("findings", _findings("backups")),
    "WebhookFailing": _set("findings", _findings("webhook")),
    "MiniAppUnreachable": _set("findings", _findings("mini app")),
    "PlayersUnserved": _set("findings", _findings(MISSING_REPLIES)),
    "GamesOverdue": _set("findings", _findings(OVERDUE_GAMES)),
    "CertificateExpiring": _set("findings", _findings("certificate")),
    "MiniAppFailing": _miniapp_error("internal_error"),
    "MiniAppFull": _set("miniapp.services.hub.capacity", 1),
    "MessagesLate": lambda scene: scene.parts.bot.intake.message_age.add(40, times=50),
    "AnswersLate": lambda scene: scene.parts.outbound.notifier.answer_latency.add(40, times=50),
    "UpdatesWait": _set("bot.record.pending", 5_000),
    "ScoresStop": _set("bot.intake.admitted", 100),
    "GuessesWait": _old_backlog,
    "PlayersWait": _old_backlog,
    "ProcessDown": lambda scene: setattr(scene, "up", False),
    "VersionsDiffer": lambda scene: setattr(scene, "others", ("0.0.1",)),
    "SendsFail": _set("outbound.notifier.counts.unknown", 50),
    "FloodWaits": _set("outbound.notifier.counts.flood_waits", 100),
    "UpdatesSetAside": lambda scene: scene.parts.bot.intake.counts.update({UpdateOutcome.POISON: 1}),
    "StrangeJobs": _unrelated_job,
    "JobsDead": lambda _: None,  # StrangeJobs has left a dead letter
    "QueueForgot": _set("sweeper.counts.requeued", 3),
    "SweepStuck": _set("sweeper.last_good_at", lambda: time.monotonic() - 300),
    "LeasesLost": partial(_leases, lost=1),
    "LeasesUnanswered": partial(_leases, failed=100),
    "DatabaseSlow": _set("store.counts.waited_s", 10_000.0),
    "PartFails": lambda scene: scene.patch.setitem(scene.parts.restarts, "Notifier", 1),
    "StillPaused": _pause,
    "IndexesMissing": _drop_index,
    "MaintenanceOn": _maintenance,
    "QueueProblem": _stuck_worker,
}


def _worker(**stats: int) -> Trigger:
    return lambda scene: scene.patch.setattr(emq.Worker, "stats", WorkerStats(**stats))


def _queue(counts: Counts, **ages: int) -> Trigger:
    """Return a trigger that makes every queue report these counts and ages."""

    async def counted(_: object) -> Counts:
        return counts

    async def aged(_: object) -> Ages:
        return Ages(*[None] * 5, **({"overdue": None, "lapsed": None} | ages))

    def trigger(scene: Scene) -> None:
        scene.patch.setattr(Admin, "counts", counted)
        scene.patch.setattr(Admin, "ages", aged)

    return trigger


def _problem(kind: Kind) -> Trigger:
    """Return a trigger that makes emq's rules, which have their own tests, find this problem."""
    return lambda scene: scene.patch.setattr(emq_metrics, "judge", lambda _: [SimpleNamespace(kind=kind)])


def _update(outcome: UpdateOutcome) -> Trigger:
    return lambda scene: scene.patch.setitem(scene.parts.bot.intake.counts, outcome, 1)


_NO_JOBS = Counts(0, 0, 0, 0)
# Triggers for the metrics that no alert covers, by metric name and label.
METRIC_TRIGGERS: dict[tuple[str, ...], Trigger] = {
    ("codemojex_burst_held",): _set("bursts.held", lambda: lambda: 1),
    ("codemojex_chats_waiting",): _set("outbound.notifier.waiting", lambda: lambda: 1),
    **{("codemojex_check_failing", name): _set("findings", _findings(name)) for name in _OUTCOME_CHECKS},
    ("codemojex_database_repeats_total",): _set("store.counts.repeated", 1),
    ("codemojex_games_settled_total",): _set("worker.counts.settled", 1),
    ("codemojex_guesses_enqueued_total", "duplicate"): _set("bursts.counts.duplicate", 1),
    ("codemojex_guesses_enqueued_total", "refused"): _set("bursts.counts.refused", 1),
    ("codemojex_guesses_resent_total",): _set("bursts.counts.resent", 1),
    ("codemojex_guesses_scored_total", "already"): _set("worker.counts.already", 1),
    ("codemojex_messages_repeated_total",): _set("outbound.notifier.counts.repeated", 1),
    ("codemojex_messages_total", "blocked"): _set("outbound.notifier.counts.blocked", 1),
    ("codemojex_messages_total", "moved"): _set("outbound.notifier.counts.moved", 1),
    ("codemojex_messages_total", "rejected"): _set("outbound.notifier.counts.rejected", 1),
    ("codemojex_messages_total", "unsent"): _set("outbound.notifier.counts.unsent", 1),
    ("codemojex_messages_total", "vanished"): _set("outbound.notifier.counts.vanished", 1),
    **{
        ("codemojex_miniapp_errors_total", reason): _miniapp_error(reason)
        for reason in ("auth_missing", "auth_invalid", "auth_expired", "unavailable", "server_full")
    },
    ("codemojex_miniapp_newcomers_total", "refused"): _set("miniapp.door.refused", 1),
    ("codemojex_reactions_total",): _set("outbound.notifier.counts.reactions", 1),
    ("codemojex_reassured_total",): _set("bot.outage_notifier.notified", 1),
    ("codemojex_send_backoffs_total",): _set("outbound.notifier.throttle.backoffs", 1),
    ("codemojex_send_rate_limit",): _set("outbound.notifier.throttle.limit", lambda: lambda: 25.0),
    ("codemojex_sweep_mended_total", "game"): _set("sweeper.counts.settled", 1),
    ("codemojex_sweep_mended_total", "notice"): _set("sweeper.counts.notices_written", 1),
    ("codemojex_taps_total", "dropped"): _set("bot.answers.dropped", 1),
    ("codemojex_taps_total", "failed"): _set("bot.answers.failed", 1),
    ("codemojex_taps_total", "sent"): _set("bot.answers.sent", 1),
    ("codemojex_updates_total", "duplicate"): _update(UpdateOutcome.DUPLICATE),
    ("codemojex_updates_total", "ignored"): _update(UpdateOutcome.IGNORED),
    ("codemojex_updates_total", "refused"): _update(UpdateOutcome.REFUSED),
    ("codemojex_updates_total", "unknown"): _update(UpdateOutcome.UNKNOWN),
    ("codemojex_updates_total", "waiting"): _update(UpdateOutcome.WAITING),
    ("codemojex_webhook_failure_age_seconds",): _set(
        "bot.record.delivery_failed_at", datetime(2026, 1, 1, tzinfo=UTC)
    ),
    ("emq_jobs", "pending"): _queue(replace(_NO_JOBS, pending=1)),
    ("emq_jobs", "in_lanes"): _queue(replace(_NO_JOBS, in_lanes=1)),
    ("emq_jobs", "active"): _queue(replace(_NO_JOBS, active=1)),
    ("emq_jobs", "scheduled"): _queue(replace(_NO_JOBS, scheduled=1)),
    ("emq_jobs", "parents"): _queue(replace(_NO_JOBS, parents=1)),
    ("emq_jobs_finished_total", "dropped"): _queue(replace(_NO_JOBS, dropped=1)),
    ("emq_overdue_seconds",): _queue(_NO_JOBS, overdue=1_000),
    ("emq_lease_extensions_total", "native"): partial(_leases, native=1),
    ("emq_lease_extensions_total", "scripts"): partial(_leases, scripts=1),
    ("emq_leases_extended_total",): partial(_leases, extended=1),
    ("emq_leases_held",): partial(_leases, tracked=1),
    **{("emq_problems", kind.value): _problem(kind) for kind in Kind},
    ("emq_worker_held",): _worker(held=1),
    ("emq_worker_jobs_total", "cancelled"): _worker(cancelled=1),
    ("emq_worker_jobs_total", "delayed"): _worker(delayed=1),
    ("emq_worker_jobs_total", "gone"): _worker(gone=1),
    ("emq_worker_jobs_total", "lost"): _worker(lost=1),
    ("emq_worker_jobs_total", "refused"): _worker(refused=1),
    ("emq_worker_jobs_total", "released"): _worker(released=1),
    ("emq_worker_jobs_total", "retried"): _worker(retried=1),
    ("emq_worker_jobs_total", "stale"): _worker(stale=1),
    ("emq_worker_moved_total", "promoted"): _worker(promoted=1),
    ("emq_worker_moved_total", "reaped"): _worker(reaped=1),
    ("emq_worker_overdue_handlers",): _worker(overdue=1),
    ("emq_worker_stuck",): _worker(stuck=True),
}


def _dashboard_queries() -> Iterator[str]:
    """Yield every query of the dashboard."""
    dashboard = json.loads((ROOT / "deploy/grafana/codemojex.json").read_text("utf-8"))
    for panel in dashboard["panels"]:
        for target in panel.get("targets", ()):
            yield target["expr"].replace("$__rate_interval", "5m")


def _unknown(expression: str, samples: Samples) -> list[str]:
    """Return the metrics and label values that an expression selects but no sample has."""
    found = []
    for selector in selectors(expression):
        series = samples.get(selector.name, {})
        wanted = [
            (each.name, value) for each in selector.matchers.matchers for value in each.value.split("|")
        ]
        found += [selector.name] if not series else []
        found += [
            f"{selector.name} {pair}" for pair in wanted if not any(pair in labels for labels in series)
        ]
    return found


async def test_every_alert_fires_on_its_failure_and_every_metric_can_be_nonzero(
    codemojex_queue: str, codemojex_databases: Any, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    alerts = {rule["alert"]: rule["expr"] for rule in RULES}
    assert set(alerts) == set(ALERT_TRIGGERS)
    with codemojex_databases.fresh() as url:
        servers = Servers(codemojex_queue, f"alarms.{tmp_path.name}", url, tmp_path)
        async with running_game(Setup(miniapp=True, settings={"sweep_seconds": NEVER_S}), servers) as game:
            # No alert fires during normal play.
            game.app.watched.restarts = {"Notifier": 0}
            game.app.watched.checks, game.app.watched.findings = _target(), _findings()
            game.app.watched.bot.record.pending = 0  # the first check may not have finished yet
            await (await game.person("Bo")).open_app()
            game.app.watched.miniapp.stats.responses["static", 200] += 1  # `open_app` loads no files
            before = await Scene(game, monkeypatch).scrape()
            ada = await game.person("Ada")
            await ada.says("/new")
            await ada.guesses(NEAR)
            await ada.presses(NEAR[0])  # edits the board
            nonzero = defaultdict(bool)
            await _heartbeats(Scene(game, monkeypatch), seen_s=0)
            healthy = await Scene(game, monkeypatch, nonzero=nonzero).scrape()
            assert [name for name, query in alerts.items() if evaluate(query, before, healthy)] == []

            # Every metric that an alert or panel selects exists.
            for query in [*alerts.values(), *_dashboard_queries()]:
                evaluate(query, before, healthy)
                assert _unknown(query, healthy) == [], query

            for name, trigger in ALERT_TRIGGERS.items():
                with monkeypatch.context() as patch:
                    scene = Scene(game, patch, nonzero=nonzero)
                    if (done := trigger(scene)) is not None:
                        await done
                    assert evaluate(alerts[name], healthy, await scene.scrape()), name

            # Every remaining metric can become nonzero too.
            for metric, trigger in METRIC_TRIGGERS.items():
                with monkeypatch.context() as patch:
                    scene = Scene(game, patch)
                    trigger(scene)
                    await scene.scrape()
                    assert scene.nonzero[metric], metric
                    nonzero[metric] = nonzero[metric[:1]] = True
            assert {metric for metric, is_nonzero in nonzero.items() if not is_nonzero} == set(), (
                "these metrics have no trigger"
            )
