"""The figures of a process: what each of its parts has counted, under the names that alarms use.

How long each stage on the way of a guess takes, as histograms that Prometheus adds up over processes.
"""

from __future__ import annotations

import contextlib
import shutil
import time
from collections.abc import Iterator, Mapping, Sequence
from datetime import datetime
from itertools import accumulate
from pathlib import Path

from prometheus_client.core import HistogramMetricFamily
from prometheus_client.registry import Collector

import emq
from codemojex.metrics import BOUNDS_S, Histogram
from codemojex.ops.health import Health
from codemojex.ops.parts import BotParts, Parts
from codemojex.ops.readiness import PartState
from codemojex.ops.roles import RoleStatus
from codemojex.outbound.notifier import NoticeCounts, Notifier
from emq.queue import metrics
from emq.queue.metrics import Metric, MetricKind

_SENDS = ("unknown", "unsent", "rejected", "blocked", "moved", "vanished")


def of_process(watched: Parts, states: Sequence[PartState]) -> Iterator[Metric]:
    """What the parts of this process have counted. Asks nobody."""
    yield _gauge("codemojex_build_info", "1, and which version runs.", {emq.__version__: 1}, "version")
    yield _gauge("codemojex_ready", "1 while the part does its work, as /ready says.", _ready(states), "part")
    restarts = dict(watched.restarts)
    yield _count("codemojex_part_restarts", "Failures of a part, which was started again.", restarts, "part")
    yield from _of_store(watched)
    yield from _of_sweep(watched)
    free = dict(_free(watched.folders))
    yield _gauge("codemojex_disk_free_bytes", "Free where a server here writes.", free, "part")
    if watched.bot is not None:
        yield from _of_entry(watched.bot, watched.clock())
        yield from _of_intake(watched.bot)
        yield from _of_bursts(watched)
        yield from _of_answers(watched.bot)
    if watched.outbound is not None:
        yield from _of_telling(watched.outbound.notifier)
        yield from metrics.of_worker(watched.notify_queue, watched.outbound.wakeups.worker.stats)
    if watched.worker is not None:
        yield from _of_scoring(watched)
        for queue, stats in watched.worker.stats.items():
            yield from metrics.of_worker(queue, stats)
    if watched.coach is not None:
        yield from metrics.of_worker(watched.coach_queue, watched.coach.worker.stats)


def of_database(health: Health, now: datetime) -> Iterator[Metric]:
    """Yield the deployment-wide metrics, which are the same from every process."""
    found, missing = health.backlog, health.missing_indexes
    yield from _of_roles(health.roles)
    yield _gauge(
        "codemojex_maintenance", "1 while maintenance mode is on.", float(bool(health.maintenance_at))
    )
    yield _gauge("codemojex_indexes_missing", "Indexes that the database lacks.", len(missing))
    yield _gauge("codemojex_games_open", "Games that are being played.", found.games_open)
    yield _gauge("codemojex_guesses_unqueued", "Guesses not known to be in the queue.", found.unqueued)
    yield _gauge("codemojex_guesses_unscored", "Guesses without a score.", found.unscored)
    yield _gauge(
        "codemojex_oldest_unscored_guess_seconds",
        "Age of the oldest guess without a score; 0 without one.",
        _age_s(found.unscored_since, now),
    )
    yield _gauge("codemojex_notices_untold", "Notices that wait to be sent.", found.untold)
    yield _gauge(
        "codemojex_oldest_untold_notice_seconds",
        "Age of the oldest notice that waits to be sent; 0 without one.",
        _age_s(found.untold_since, now),
    )


def _of_roles(roles: Sequence[RoleStatus]) -> Iterator[Metric]:
    down = {each.role.value: float(each.failed) for each in roles}
    yield _gauge("codemojex_role_down", "1 while the role is down or stalled.", down, "role")
    live = {each.role.value: len(each.live) for each in roles}
    yield _gauge("codemojex_role_processes", "Processes that are sending heartbeats.", live, "role")
    ages = {each.role.value: each.age_s(each.latest) for each in roles if each.latest}
    yield _gauge("codemojex_heartbeat_age_seconds", "Age of the role's newest heartbeat.", ages, "role")


def _of_store(watched: Parts) -> Iterator[Metric]:
    counts = watched.store.counts
    yield _count(
        "codemojex_database_transactions", "Transactions and reads that got their turn.", counts.begun
    )
    yield _count(
        "codemojex_database_wait_seconds", "Seconds they waited for their turn, in all.", counts.waited_s
    )
    yield _count(
        "codemojex_database_repeats", "Transactions that met another and started over.", counts.repeated
    )
    yield _count("codemojex_database_outages", "Transactions given up: no answer.", counts.down)


def _of_sweep(watched: Parts) -> Iterator[Metric]:
    if watched.sweeper is None:
        return
    counts, at = watched.sweeper.counts, watched.sweeper.last_good_at
    found = {"guess": counts.requeued, "game": counts.settled, "notice": counts.noticed}
    yield _count("codemojex_sweep_mended", "What the sweep found left behind, and mended.", found, "what")
    age = {} if at is None else {"": time.monotonic() - at}
    yield _gauge("codemojex_sweep_age_seconds", "Seconds since the sweep last came to its end.", age)


def _free(folders: Mapping[str, Path]) -> Iterator[tuple[str, float]]:
    for part, folder in folders.items():
        with contextlib.suppress(OSError):  # whoever writes there says so
            yield part, shutil.disk_usage(folder).free


def _of_entry(bot: BotParts, now: datetime) -> Iterator[Metric]:
    """How updates come in; of the ways there are only the one that is in use has figures."""
    from codemojex.bot.polling import Poller  # loaded already where there is a bot, and a worker does without

    polls = {"": float(not bot.entry.standby)} if isinstance(bot.entry, Poller) else {}
    yield _gauge("codemojex_polls", "1 in the bot that polls, 0 in one that stands by.", polls)
    at = bot.entry.last_good_at
    age = {} if at is None else {"": time.monotonic() - at}
    yield _gauge(
        "codemojex_intake_age_seconds", "Seconds since getUpdates answered, or a post was committed.", age
    )
    pending = {} if bot.record.pending is None else {"": bot.record.pending}
    yield _gauge("codemojex_updates_pending", "Updates that wait at Telegram.", pending)
    unposted = {} if bot.record.unposted_at is None else {"": _age_s(bot.record.unposted_at, now)}
    yield _gauge(
        "codemojex_webhook_failure_age_seconds", "Seconds since Telegram last failed to post.", unposted
    )


def _of_intake(bot: BotParts) -> Iterator[Metric]:
    outcomes = {str(outcome): count for outcome, count in bot.intake.counts.items()}
    yield _count("codemojex_updates", "Updates committed, by what became of them.", outcomes, "outcome")
    yield _count("codemojex_guesses_admitted", "Guesses admitted.", bot.intake.admitted)


def _of_bursts(watched: Parts) -> Iterator[Metric]:
    bursts = watched.bursts
    counts = bursts.counts
    verdicts = {"enqueued": counts.enqueued, "duplicate": counts.duplicate, "refused": counts.refused}
    yield _count("codemojex_bursts", "Bursts sent to the queue.", counts.flushes)
    yield _count(
        "codemojex_guesses_enqueued", "Guesses sent to the queue, by its verdict.", verdicts, "verdict"
    )
    yield _count(
        "codemojex_guesses_resent", "Guesses sent again, after no verdict that stands.", counts.resent
    )
    yield _gauge("codemojex_burst_held", "Guesses in the burst buffer.", bursts.held())
    yield _gauge(
        "codemojex_burst_failing_seconds", "How long the queue has taken no burst.", bursts.failing_s()
    )


def _of_answers(bot: BotParts) -> Iterator[Metric]:
    answers = bot.answers
    taps = {"sent": answers.sent, "dropped": answers.dropped, "failed": answers.failed}
    yield _count("codemojex_taps", "Answers to taps on buttons, by what became of them.", taps, "outcome")
    yield _count("codemojex_reassured", "Chats told that their guesses are safe.", bot.outage_notifier.told)


def _of_telling(notifier: Notifier) -> Iterator[Metric]:
    counts = notifier.counts
    yield _count(
        "codemojex_messages", "Messages handed to Telegram, by its answer.", _sends(counts), "outcome"
    )
    yield _count(
        "codemojex_messages_repeated", "Of these, sent although they may have arrived.", counts.repeated
    )
    yield _count(
        "codemojex_flood_waits", "Messages that Telegram answered with a flood wait.", counts.flood_waits
    )
    yield _count("codemojex_notices_told", "Notices told, results of guesses among them.", counts.notices)
    yield _count("codemojex_reactions", "Emojis put under guesses.", counts.reactions)
    yield _gauge("codemojex_chats_waiting", "Chats with something to be told.", notifier.waiting())


def _of_scoring(watched: Parts) -> Iterator[Metric]:
    assert watched.worker is not None  # noqa: S101  the caller looked
    counts = watched.worker.counts
    scored = {"scored": counts.scored, "already": counts.already, "missing": counts.missing}
    yield _count("codemojex_guesses_scored", "Claimed guesses, by what scoring found.", scored, "outcome")
    yield _count("codemojex_games_settled", "Games ended by a crack.", counts.settled)


def _sends(counts: NoticeCounts) -> dict[str, float]:
    told = {"sent": counts.messages - counts.edits, "edited": counts.edits}
    return {**told, **{outcome: getattr(counts, outcome) for outcome in _SENDS}}


def _ready(states: Sequence[PartState]) -> dict[str, float]:
    return {state.name: float(state.ready) for state in states}


def _age_s(since: datetime | None, now: datetime) -> float:
    return 0.0 if since is None else max(0.0, (now - since).total_seconds())


def _count(name: str, help: str, values: float | Mapping[str, float], label: str = "") -> Metric:
    """A figure that only grows."""
    return _metric("counter", name, help, values, label)


def _gauge(name: str, help: str, values: float | Mapping[str, float], label: str = "") -> Metric:
    """A figure of this moment."""
    return _metric("gauge", name, help, values, label)


def _metric(
    kind: MetricKind, name: str, help: str, values: float | Mapping[str, float], label: str
) -> Metric:
    of = values if isinstance(values, Mapping) else {"": values}
    labels = (label,) if label else ()
    return Metric(name, kind, help, labels, {(key,)[: len(labels)]: value for key, value in of.items()})


_LABELS = [*map(str, BOUNDS_S), "+Inf"]


class Durations(Collector):
    """The histograms of a process. Asks nobody."""

    def __init__(self, watched: Parts) -> None:
        self._watched = watched

    def collect(self) -> Iterator[HistogramMetricFamily]:
        """Those of the parts that run here."""
        bot, outbound, worker = self._watched.bot, self._watched.outbound, self._watched.worker
        if bot is not None:
            yield _family(
                "codemojex_message_age_seconds",
                "From a message's date at Telegram, in whole seconds, to its commit.",
                bot.intake.message_age,
            )
            yield _family(
                "codemojex_admission_seconds",
                "From the arrival of a guess at the bot to its commit.",
                bot.intake.admission,
            )
        if outbound is not None:
            yield _family(
                "codemojex_send_seconds",
                "From handing a message to Telegram to its answer.",
                outbound.notifier.sending,
            )
            yield _family(
                "codemojex_answer_seconds",
                "From the admission of a guess until Telegram has the message with its result.",
                outbound.notifier.answering,
            )
        if worker is not None:
            yield _family(
                "codemojex_queue_wait_seconds",
                "From the admission of a guess to the beginning of its scoring.",
                worker.queue_wait,
            )
            yield _family(
                "codemojex_scoring_seconds",
                "From the beginning of a guess's scoring to the commit of its score.",
                worker.scoring,
            )


def _family(name: str, help: str, histogram: Histogram) -> HistogramMetricFamily:
    upto = zip(_LABELS, map(float, accumulate(histogram.counts)), strict=True)
    return HistogramMetricFamily(name, help, buckets=list(upto), sum_value=histogram.total_s)
