"""Collects the values of a process's metrics. `metric_definitions` has their types, labels and help texts."""

from __future__ import annotations

import contextlib
import time
from collections.abc import Iterator, Mapping, Sequence
from datetime import UTC, datetime
from itertools import accumulate
from pathlib import Path
from typing import TYPE_CHECKING, Any

from prometheus_client.core import HistogramMetricFamily
from prometheus_client.registry import Collector

import emq
from codemojex.monitoring.checks.target import Target
from codemojex.monitoring.findings import Finding
from codemojex.monitoring.health import Health
from codemojex.monitoring.metric_definitions import DEFINITIONS
from codemojex.monitoring.parts import BotParts, Parts
from codemojex.monitoring.readiness import PartState
from codemojex.monitoring.roles import RoleStatus
from codemojex.outbound.notifier import NoticeCounts, Notifier
from codemojex.store.disk_space import measure_free_bytes
from codemojex.telemetry.histogram import BUCKET_BOUNDS_S, Histogram
from emq.monitoring import metrics
from emq.monitoring.metrics import Metric, MetricKind

if TYPE_CHECKING:
    from codemojex.miniapp.server import MiniAppServer

# These error counters are exported as 0 from startup, because Prometheus cannot see an increase in a series that has
# only just appeared.
_MINIAPP_ERRORS = (
    "auth_missing",
    "auth_invalid",
    "auth_expired",
    "internal_error",
    "unavailable",
    "server_full",
)
_FAILED_SEND_OUTCOMES = ("unknown", "unsent", "rejected", "blocked", "moved", "vanished")


# The `part` label of `codemojex_part_restarts_total`, by class. Dashboards select these, so they never change.
PART_LABELS = {
    "Poller": "intake", "Webhook": "intake", "Intake": "updates put off", "ProfileMonitor": "record",
    "Bursts": "bursts", "OutageNotifier": "reassurance", "PrivacyWorker": "requests", "CoachRequests": "questions",
    "MembershipRenewer": "memberships", "CallbackAnswers": "answers", "DecisionKeeper": "decisions",
    "Scrubber": "scrubber", "DailyCheck": "daily check", "BackupScheduler": "backups", "Hub": "event streams",
    "MiniAppServer": "mini app", "NoticeIntake": "notice intake", "Notifier": "notifier", "CoachWorker": "coach",
    "ScoreWorker": "scoring worker", "HeartbeatWriter": "heartbeat", "Monitor": "monitor", "Sweeper": "sweep",
    "GuessLanes": "shards", "ChangeRelay": "change relay", "Waker": "wake-ups", "SharedClock": "clock",
    "ServerGuard": "server guard", "QueueGuard": "queue guard",
}  # fmt: skip


def collect_process_metrics(parts: Parts, states: Sequence[PartState]) -> Iterator[Metric]:
    """Yield this process's own metrics, without contacting any server."""
    yield _metric("codemojex_build_info", {emq.__version__: 1})
    yield _metric("codemojex_ready", _readiness_by_part(states))
    restarts = {PART_LABELS.get(name, name): count for name, count in parts.restarts.items()}
    yield _metric("codemojex_part_restarts", restarts)
    yield from _store_metrics(parts)
    yield from _sweep_metrics(parts)
    free_bytes = dict(_free_disk_bytes(parts.folders))
    yield _metric("codemojex_disk_free_bytes", free_bytes)
    if parts.checks is not None:
        yield from _check_metrics(parts.checks, parts.findings)
    if parts.bot is not None:
        yield from _update_source_metrics(parts.bot, parts.clock())
        yield from _intake_metrics(parts.bot, parts.miniapp)
        yield from _burst_metrics(parts)
        yield from _tap_and_outage_metrics(parts.bot)
    if parts.miniapp is not None:
        yield from _miniapp_metrics(parts.miniapp)
    if parts.outbound is not None:
        yield from _notifier_metrics(parts.outbound.notifier)
        yield from metrics.of_worker(parts.notify_queue, parts.outbound.wakeups.worker.stats)
    if parts.worker is not None:
        yield from _scoring_metrics(parts)
        for queue, stats in parts.worker.stats.items():
            yield from metrics.of_worker(queue, stats)
    if parts.coach is not None:
        yield from metrics.of_worker(parts.coach_queue, parts.coach.worker.stats)


def collect_deployment_metrics(health: Health, now: datetime) -> Iterator[Metric]:
    """Yield the deployment-wide metrics, which are the same from every process."""
    backlog, missing_indexes = health.backlog, health.missing_indexes
    yield from _role_metrics(health.roles)
    yield _metric("codemojex_maintenance", float(bool(health.maintenance_at)))
    yield _metric("codemojex_indexes_missing", len(missing_indexes))
    yield _metric("codemojex_games_open", backlog.games_open)
    yield _metric("codemojex_guesses_unqueued", backlog.unqueued)
    yield _metric("codemojex_guesses_unscored", backlog.unscored)
    yield _metric("codemojex_oldest_unscored_guess_seconds", _age_s(backlog.unscored_since, now))
    yield _metric("codemojex_notices_untold", backlog.pending_notices)
    yield _metric("codemojex_oldest_untold_notice_seconds", _age_s(backlog.pending_since, now))


def _role_metrics(roles: Sequence[RoleStatus]) -> Iterator[Metric]:
    down_by_role = {status.role.value: float(status.failed) for status in roles}
    yield _metric("codemojex_role_down", down_by_role)
    live_counts = {status.role.value: len(status.live) for status in roles}
    yield _metric("codemojex_role_processes", live_counts)
    ages = {status.role.value: status.age_s(status.latest) for status in roles if status.latest}
    yield _metric("codemojex_heartbeat_age_seconds", ages)


def _store_metrics(parts: Parts) -> Iterator[Metric]:
    counts = parts.store.counts
    yield _metric("codemojex_database_transactions", counts.begun)
    yield _metric("codemojex_database_wait_seconds", counts.waited_s)
    yield _metric("codemojex_database_repeats", counts.repeated)
    yield _metric("codemojex_database_outages", counts.down)


def _sweep_metrics(parts: Parts) -> Iterator[Metric]:
    if parts.sweeper is None:
        return
    counts, last_good_at = parts.sweeper.counts, parts.sweeper.last_good_at
    repair_counts = {"guess": counts.requeued, "game": counts.settled, "notice": counts.notices_written}
    yield _metric("codemojex_sweep_mended", repair_counts)
    age = {} if last_good_at is None else {"": time.monotonic() - last_good_at}
    yield _metric("codemojex_sweep_age_seconds", age)


def _free_disk_bytes(folders: Mapping[str, Path]) -> Iterator[tuple[str, float]]:
    for part, folder in folders.items():
        with contextlib.suppress(OSError):  # the server that uses the folder will report the error
            if (free_bytes := measure_free_bytes(folder)) is not None:
                yield part, free_bytes


def _check_metrics(checks: Target, findings: Sequence[Finding]) -> Iterator[Metric]:
    now, backup_at = datetime.now(UTC), checks.last_backup_at
    expires_at = checks.public and checks.public.certificate and checks.public.certificate.expires_at
    yield _metric("codemojex_check_failing", {each.what: float(each.is_problem) for each in findings})
    yield _metric("codemojex_backup_age_seconds", {"": _age_s(backup_at, now)} if backup_at else {})
    yield _metric("codemojex_certificate_expiry_seconds", {"": _age_s(now, expires_at)} if expires_at else {})


def _update_source_metrics(bot: BotParts, now: datetime) -> Iterator[Metric]:
    """Yield the intake metrics that apply to polling or to the webhook, whichever is in use."""
    from codemojex.bot.polling import Poller  # deferred, so that workers need not load the bot

    polls = {"": float(not bot.entry.standby)} if isinstance(bot.entry, Poller) else {}
    yield _metric("codemojex_polls", polls)
    last_good_at = bot.entry.last_good_at
    age = {} if last_good_at is None else {"": time.monotonic() - last_good_at}
    yield _metric("codemojex_intake_age_seconds", age)
    pending = {} if bot.record.pending is None else {"": bot.record.pending}
    yield _metric("codemojex_updates_pending", pending)
    failure_age = (
        {} if bot.record.delivery_failed_at is None else {"": _age_s(bot.record.delivery_failed_at, now)}
    )
    yield _metric("codemojex_webhook_failure_age_seconds", failure_age)


def _intake_metrics(bot: BotParts, miniapp: MiniAppServer | None) -> Iterator[Metric]:
    outcomes = {str(outcome): count for outcome, count in bot.intake.counts.items()}
    yield _metric("codemojex_updates", outcomes)
    app_guess_count = 0 if miniapp is None else miniapp.stats.admitted
    yield _metric("codemojex_guesses_admitted", bot.intake.admitted + app_guess_count)


def _burst_metrics(parts: Parts) -> Iterator[Metric]:
    bursts = parts.bursts
    counts = bursts.counts
    verdicts = {"enqueued": counts.enqueued, "duplicate": counts.duplicate, "refused": counts.refused}
    yield _metric("codemojex_bursts", counts.flushes)
    yield _metric("codemojex_guesses_enqueued", verdicts)
    yield _metric("codemojex_guesses_resent", counts.resent)
    yield _metric("codemojex_burst_held", bursts.held())
    yield _metric("codemojex_burst_failing_seconds", bursts.failing_s())


def _tap_and_outage_metrics(bot: BotParts) -> Iterator[Metric]:
    answers = bot.answers
    taps = {"sent": answers.sent, "dropped": answers.dropped, "failed": answers.failed}
    yield _metric("codemojex_taps", taps)
    yield _metric("codemojex_reassured", bot.outage_notifier.notified)


def _miniapp_metrics(server: MiniAppServer) -> Iterator[Metric]:
    """Yield the Mini App's metrics. Label values come from fixed sets, so clients cannot create new series."""
    stats = server.stats
    responses = {(route, str(status)): count for (route, status), count in stats.responses.items()}
    yield _labelled_metric("codemojex_miniapp_responses", responses)
    yield _metric("codemojex_miniapp_errors", dict.fromkeys(_MINIAPP_ERRORS, 0) | stats.errors)
    door = server.door
    yield _metric("codemojex_miniapp_newcomers", {"admitted": door.admitted, "refused": door.refused})
    yield _metric("codemojex_miniapp_streams", stats.streams)
    yield _metric("codemojex_miniapp_streams_limit", server.services.hub.capacity)
    yield _metric("codemojex_miniapp_events", stats.events)


def _notifier_metrics(notifier: Notifier) -> Iterator[Metric]:
    counts = notifier.counts
    yield _metric("codemojex_messages", _sends_by_outcome(counts))
    yield _metric("codemojex_messages_repeated", counts.repeated)
    yield _metric("codemojex_flood_waits", counts.flood_waits)
    yield _metric("codemojex_send_rate", notifier.throttle.rate())
    yield _metric("codemojex_send_rate_limit", notifier.throttle.limit() or 0)
    yield _metric("codemojex_send_backoffs", notifier.throttle.backoffs)
    yield _metric("codemojex_notices_told", counts.notices)
    yield _metric("codemojex_reactions", counts.reactions)
    yield _metric("codemojex_chats_waiting", notifier.waiting())


def _scoring_metrics(parts: Parts) -> Iterator[Metric]:
    assert parts.worker is not None  # noqa: S101  checked by the caller
    counts = parts.worker.counts
    outcomes = {"scored": counts.scored, "already": counts.already, "missing": counts.missing}
    yield _metric("codemojex_guesses_scored", outcomes)
    yield _metric("codemojex_games_settled", counts.settled)


def _sends_by_outcome(counts: NoticeCounts) -> dict[str, float]:
    delivery_counts = {"sent": counts.messages - counts.edits, "edited": counts.edits}
    return {**delivery_counts, **{outcome: getattr(counts, outcome) for outcome in _FAILED_SEND_OUTCOMES}}


def _readiness_by_part(states: Sequence[PartState]) -> dict[str, float]:
    return {state.name: float(state.ready) for state in states}


def _age_s(since: datetime | None, now: datetime) -> float:
    return 0.0 if since is None else max(0.0, (now - since).total_seconds())


def _metric(name: str, values: float | Mapping[str, float]) -> Metric:
    """Build a counter or gauge in `DEFINITIONS` from one value, or from a mapping of label value to value."""
    by_label = values if isinstance(values, Mapping) else {"": values}
    labels = len(DEFINITIONS[name].labels)
    return _labelled_metric(name, {(key,)[:labels]: value for key, value in by_label.items()})


def _labelled_metric(name: str, samples: Mapping[Any, float]) -> Metric:
    """Build a counter or gauge in `DEFINITIONS` from samples that are keyed by tuples of label values."""
    definition = DEFINITIONS[name]
    kind: MetricKind = "counter" if definition.kind == "counter" else "gauge"
    return Metric(name, kind, definition.help, definition.labels, samples)


_BUCKET_LABELS = [*map(str, BUCKET_BOUNDS_S), "+Inf"]


class LatencyCollector(Collector):
    """Collects a process's latency histograms."""

    def __init__(self, parts: Parts) -> None:
        self._parts = parts

    def collect(self) -> Iterator[HistogramMetricFamily]:
        """Yield the histograms of the roles that this process runs."""
        bot, outbound, worker = self._parts.bot, self._parts.outbound, self._parts.worker
        miniapp = self._parts.miniapp
        if bot is not None:
            yield _histogram_family("codemojex_message_age_seconds", bot.intake.message_age)
            app_histograms = [] if miniapp is None else [miniapp.stats.admission]
            yield _histogram_family("codemojex_admission_seconds", bot.intake.admission, *app_histograms)
        if miniapp is not None:
            yield _histogram_family("codemojex_miniapp_request_seconds", miniapp.stats.latency)
        if outbound is not None:
            yield _histogram_family("codemojex_send_seconds", outbound.notifier.send_latency)
            yield _histogram_family("codemojex_answer_seconds", outbound.notifier.answer_latency)
        if worker is not None:
            yield _histogram_family("codemojex_queue_wait_seconds", worker.queue_wait)
            yield _histogram_family("codemojex_scoring_seconds", worker.scoring)


def _histogram_family(name: str, *histograms: Histogram) -> HistogramMetricFamily:
    """Build a histogram in `DEFINITIONS` from the sum of ``histograms``."""
    counts = map(sum, zip(*(histogram.counts for histogram in histograms), strict=True))
    buckets = zip(_BUCKET_LABELS, map(float, accumulate(counts)), strict=True)
    return HistogramMetricFamily(
        name,
        DEFINITIONS[name].help,
        buckets=list(buckets),
        sum_value=sum(histogram.total_s for histogram in histograms),
    )
