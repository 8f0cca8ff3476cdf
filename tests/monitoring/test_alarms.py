"""Every alarm rings for what it is there for, and is silent while all is well; the dashboard asks for what there is."""

from __future__ import annotations

import asyncio
import json
import time
from collections import defaultdict, namedtuple
from collections.abc import Awaitable, Callable, Iterator
from dataclasses import dataclass, field, replace
from datetime import UTC, datetime, timedelta
from functools import partial
from pathlib import Path
from typing import Any

import pytest
import yaml
from sqlalchemy import text

import emq
from codemojex.bot.batch import Outcome
from codemojex.monitoring import health, metrics
from codemojex.monitoring.prober import Prober
from codemojex.monitoring.queries.backlog import Backlog
from codemojex.store import heartbeats
from codemojex.store.deployment import set_maintenance
from codemojex.store.engine import open_store
from codemojex.testing.game import Game
from codemojex.testing.setup import Servers, Setup, running_game
from emq.prometheus import registry
from emq.queue.admin import Admin
from emq.queue.views import Ages
from emq.results import Counts
from emq.worker.options import LeaseStats, WorkerStats
from tests.monitoring.makers import heartbeat
from tests.monitoring.promql import Samples, evaluate, selectors
from tests.play.makers import NEAR

ROOT = Path(__file__).parents[2]
RULES = yaml.safe_load((ROOT / "deploy/prometheus/rules.yaml").read_text("utf-8"))["groups"][0]["rules"]
GONE = "sqlite+aiosqlite:////nowhere/at/all.sqlite3"
Provoke = Callable[["Scene"], Awaitable[None] | None]


@dataclass
class Scene:
    """A deployment with one process, and what a test does to it until `patch` is undone.

    Attributes:
        up: whether Prometheus reaches the process.
        others: versions that other processes run.
        told: each figure with the values of its labels, and whether a scrape ever told another one than 0.
    """

    game: Game
    patch: pytest.MonkeyPatch
    up: bool = True
    others: tuple[str, ...] = ()
    told: dict[tuple[str, ...], bool] = field(default_factory=lambda: defaultdict(bool))

    @property
    def parts(self) -> Any:
        return self.game.app.watched

    async def scrape(self) -> Samples:
        """As Prometheus keeps it."""
        samples: defaultdict[str, Any] = defaultdict(dict)
        where = {"job": "codemojex", "instance": "127.0.0.1:9100"}
        samples["up"][frozenset(where.items())] = float(self.up)
        samples["ALERTS"][frozenset({"alertstate": "firing"}.items())] = 1.0  # of Prometheus itself
        for version in self.others:
            samples["codemojex_build_info"][frozenset({"version": version, **where}.items())] = 1.0
        if not self.up:
            return samples
        looking = Prober(self.parts)
        told = await looking.figures()
        scraped = registry(lambda: told)
        scraped.register(looking.durations)
        for family in scraped.collect():
            for sample in family.samples:
                samples[sample.name][frozenset((sample.labels | where).items())] = sample.value
                of = {name: value for name, value in sample.labels.items() if name not in ("queue", "le")}
                for figure in {(sample.name,), (sample.name, *of.values())}:
                    self.told[figure] |= sample.value != 0
            if not family.samples:
                self.told[family.name,] |= False
        return samples


def _set(path: str, value: object) -> Provoke:
    """An attribute of the parts is so from now on."""

    def provoke(scene: Scene) -> None:
        *way, name = path.split(".")
        at = scene.parts
        for each in way:
            at = getattr(at, each)
        scene.patch.setattr(at, name, value() if callable(value) else value)

    return provoke


def _old(scene: Scene) -> None:
    """A guess and a notice have waited for ten minutes."""
    since = scene.game.clock() - timedelta(minutes=10)

    def backlog(_: object) -> Backlog:
        return Backlog(1, 1, 1, since, 1, since)

    scene.patch.setattr(health, "backlog", backlog)


async def _strange_job(scene: Scene) -> None:
    """Somebody else's job lies in the queue."""
    queue = scene.parts.guess_lanes.queues[0]
    await queue.enqueue(emq.mint("JOB"), b"{}")
    while not (await queue.admin.counts()).dead:
        await asyncio.sleep(0.02)


async def _pause(scene: Scene) -> None:
    await scene.parts.queue.queue(scene.parts.coach_queue).admin.pause()


async def _drop_index(scene: Scene) -> None:
    await scene.parts.store.transact(lambda tx: tx.execute(text("DROP INDEX ix_guesses_waiting")))


def _leases(scene: Scene, **counts: int) -> None:
    stats = WorkerStats(claimed_at=time.monotonic(), leases=LeaseStats(**counts))
    scene.patch.setattr(emq.Worker, "stats", stats)


def _full(scene: Scene) -> None:
    usage = namedtuple("usage", "total used free")
    scene.patch.setattr(metrics.shutil, "disk_usage", lambda _: usage(9, 9, 0))


async def _heartbeats(scene: Scene, seen_s: float) -> None:
    rows = [heartbeat(role, seen_s=seen_s) for role in heartbeats.Role]
    await scene.parts.store.transact(lambda tx: heartbeats.record(tx, rows))


async def _maintenance(scene: Scene) -> None:
    await scene.parts.store.transact(lambda tx: set_maintenance(tx, scene.game.clock()))


def _miniapp_error(reason: str) -> Provoke:
    def provoke(scene: Scene) -> None:
        scene.patch.setitem(scene.parts.miniapp.stats.errors, reason, 5)

    return provoke


PROVOKED: dict[str, Provoke] = {
    "RoleDown": partial(_heartbeats, seen_s=60),
    "NobodyTakesUpdates": _set("bot.entry.standby", True),
    "NobodyScores": _set("worker", None),
    "DatabaseAway": _set("store", partial(open_store, GONE)),
    "QueueAway": _set("bursts._failing_since", lambda: {0: time.monotonic() - 9}),
    "DiskFull": _full,
    "MiniAppFailing": _miniapp_error("internal_error"),
    "MiniAppFull": _set("miniapp.services.hub.capacity", 1),
    "MessagesLate": lambda scene: scene.parts.bot.intake.message_age.add(40, times=50),
    "AnswersLate": lambda scene: scene.parts.outbound.notifier.answering.add(40, times=50),
    "UpdatesWait": _set("bot.record.pending", 5_000),
    "ScoresStop": _set("bot.intake.admitted", 100),
    "GuessesWait": _old,
    "PlayersWait": _old,
    "ProcessDown": lambda scene: setattr(scene, "up", False),
    "VersionsDiffer": lambda scene: setattr(scene, "others", ("0.0.1",)),
    "SendsFail": _set("outbound.notifier.counts.unknown", 50),
    "FloodWaits": _set("outbound.notifier.counts.flood_waits", 100),
    "UpdatesSetAside": lambda scene: scene.parts.bot.intake.counts.update({Outcome.POISON: 1}),
    "StrangeJobs": _strange_job,
    "JobsDead": lambda _: None,  # the strange one is
    "QueueForgot": _set("sweeper.counts.requeued", 3),
    "SweepStuck": _set("sweeper.last_good_at", lambda: time.monotonic() - 300),
    "LeasesLost": partial(_leases, lost=1),
    "LeasesUnanswered": partial(_leases, failed=100),
    "DatabaseSlow": _set("store.counts.waited_s", 10_000.0),
    "PartFails": lambda scene: scene.patch.setitem(scene.parts.restarts, "notifier", 1),
    "StillPaused": _pause,
    "IndexesMissing": _drop_index,
    "MaintenanceOn": _maintenance,
}


def _worker(**stats: int) -> Provoke:
    return lambda scene: scene.patch.setattr(emq.Worker, "stats", WorkerStats(**stats))


def _queue(counts: Counts, **ages: int) -> Provoke:
    """Every queue holds so much."""

    async def counted(_: object) -> Counts:
        return counts

    async def aged(_: object) -> Ages:
        return Ages(*[None] * 5, **({"overdue": None, "lapsed": None} | ages))

    def provoke(scene: Scene) -> None:
        scene.patch.setattr(Admin, "counts", counted)
        scene.patch.setattr(Admin, "ages", aged)

    return provoke


def _update(outcome: Outcome) -> Provoke:
    return lambda scene: scene.patch.setitem(scene.parts.bot.intake.counts, outcome, 1)


_NOTHING = Counts(0, 0, 0, 0)
# What no alarm rings for, by figure and label: what its part has counted then.
FIGURES: dict[tuple[str, ...], Provoke] = {
    ("codemojex_chats_waiting",): _set("outbound.notifier.waiting", lambda: lambda: 1),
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
    ("codemojex_reactions_total",): _set("outbound.notifier.counts.reactions", 1),
    ("codemojex_reassured_total",): _set("bot.outage_notifier.told", 1),
    ("codemojex_send_backoffs_total",): _set("outbound.notifier.throttle.backoffs", 1),
    ("codemojex_send_rate_limit",): _set("outbound.notifier.throttle.limit", lambda: lambda: 25.0),
    ("codemojex_sweep_mended_total", "game"): _set("sweeper.counts.settled", 1),
    ("codemojex_sweep_mended_total", "notice"): _set("sweeper.counts.noticed", 1),
    ("codemojex_taps_total", "dropped"): _set("bot.answers.dropped", 1),
    ("codemojex_taps_total", "failed"): _set("bot.answers.failed", 1),
    ("codemojex_taps_total", "sent"): _set("bot.answers.sent", 1),
    ("codemojex_updates_total", "duplicate"): _update(Outcome.DUPLICATE),
    ("codemojex_updates_total", "ignored"): _update(Outcome.IGNORED),
    ("codemojex_updates_total", "refused"): _update(Outcome.REFUSED),
    ("codemojex_updates_total", "unknown"): _update(Outcome.UNKNOWN),
    ("codemojex_updates_total", "waiting"): _update(Outcome.WAITING),
    ("codemojex_webhook_failure_age_seconds",): _set(
        "bot.record.unposted_at", datetime(2026, 1, 1, tzinfo=UTC)
    ),
    ("emq_jobs", "pending"): _queue(replace(_NOTHING, pending=1)),
    ("emq_jobs", "in_lanes"): _queue(replace(_NOTHING, in_lanes=1)),
    ("emq_jobs", "active"): _queue(replace(_NOTHING, active=1)),
    ("emq_jobs", "scheduled"): _queue(replace(_NOTHING, scheduled=1)),
    ("emq_jobs", "parents"): _queue(replace(_NOTHING, parents=1)),
    ("emq_jobs_finished_total", "dropped"): _queue(replace(_NOTHING, dropped=1)),
    ("emq_overdue_seconds",): _queue(_NOTHING, overdue=1_000),
    ("emq_lease_extensions_total", "native"): partial(_leases, native=1),
    ("emq_lease_extensions_total", "scripts"): partial(_leases, scripts=1),
    ("emq_leases_extended_total",): partial(_leases, extended=1),
    ("emq_leases_held",): partial(_leases, tracked=1),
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
}


def _asked() -> Iterator[str]:
    """Every question of the dashboard."""
    dashboard = json.loads((ROOT / "deploy/grafana/codemojex.json").read_text("utf-8"))
    for panel in dashboard["panels"]:
        for target in panel.get("targets", ()):
            yield target["expr"].replace("$__rate_interval", "5m")


def _unknown(expression: str, samples: Samples) -> list[str]:
    """What an expression asks for and nobody tells: a figure, or one of the values that a label is to have."""
    found = []
    for selector in selectors(expression):
        told = samples.get(selector.name, {})
        asked = [(each.name, value) for each in selector.matchers.matchers for value in each.value.split("|")]
        found += [selector.name] if not told else []
        found += [f"{selector.name} {pair}" for pair in asked if not any(pair in labels for labels in told)]
    return found


async def test_every_alarm_rings_when_it_should_and_every_figure_is_provoked(
    codemojex_queue: str, codemojex_databases: Any, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    known = {rule["alert"]: rule["expr"] for rule in RULES}
    assert set(known) == set(PROVOKED)
    with codemojex_databases.fresh() as url:
        servers = Servers(codemojex_queue, f"alarms.{tmp_path.name}", url, tmp_path)
        async with running_game(Setup(miniapp=True), servers) as game:
            # given: somebody plays, and all is well
            game.app.watched.restarts = {"notifier": 0}
            game.app.watched.bot.record.pending = 0  # Telegram may not have said so yet
            await (await game.person("Bo")).open_app()
            game.app.watched.miniapp.stats.responses["static", 200] += 1  # `open_app` loads no files
            before = await Scene(game, monkeypatch).scrape()
            ada = await game.person("Ada")
            await ada.says("/new")
            await ada.guesses(NEAR)
            told = defaultdict(bool)
            await _heartbeats(Scene(game, monkeypatch), seen_s=0)
            well = await Scene(game, monkeypatch, told=told).scrape()
            assert [name for name, asks in known.items() if evaluate(asks, before, well)] == []

            # and: whatever is asked for is there
            for asks in [*known.values(), *_asked()]:
                evaluate(asks, before, well)
                assert _unknown(asks, well) == [], asks

            for name, provoke in PROVOKED.items():
                with monkeypatch.context() as patch:
                    scene = Scene(game, patch, told=told)
                    if (done := provoke(scene)) is not None:
                        await done
                    assert evaluate(known[name], well, await scene.scrape()), name

            # and: every other figure is told as well
            for figure, provoke in FIGURES.items():
                with monkeypatch.context() as patch:
                    scene = Scene(game, patch)
                    provoke(scene)
                    await scene.scrape()
                    assert scene.told[figure], figure
                    told[figure] = told[figure[:1]] = True
            assert {figure for figure, is_told in told.items() if not is_told} == set(), (
                "nobody provokes these"
            )
