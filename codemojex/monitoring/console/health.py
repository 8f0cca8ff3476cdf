"""The Health page."""

from __future__ import annotations

import asyncio
from collections.abc import Sequence
from dataclasses import dataclass, replace
from datetime import UTC, datetime
from itertools import groupby

from sqlalchemy import Connection

from codemojex.config.settings import Settings
from codemojex.monitoring.checks.checker import Checker
from codemojex.monitoring.checks.table import CONSOLE
from codemojex.monitoring.checks.target import Target
from codemojex.monitoring.console.charts import MAX_CHART_GUESSES, charts
from codemojex.monitoring.console.parts import FETCH_LIMIT, MAX_ROWS, age_ms, capped_table, unix_ms
from codemojex.monitoring.console.process_report import (
    ProcessReport,
    fetch_process_report,
    process_section,
)
from codemojex.monitoring.findings import Finding
from codemojex.monitoring.health import Health
from codemojex.monitoring.health_panel import check_table, processes, render_banners
from codemojex.monitoring.queries import reports
from codemojex.monitoring.queries.reports import GuessTimes, PoisonedUpdate, WaitingChat
from codemojex.outbound.failures import DROPPED_BY_OPERATOR
from codemojex.play.admission.updates import replay
from codemojex.play.outbox.outbox import drop_chat
from codemojex.scoring.guess_lanes import GuessLanes, shard_names
from codemojex.store.clock import SharedClock
from codemojex.store.engine import Store
from emq.console.history import History
from emq.console.markup import Content, Html, Points, ago, button, definition_list, join, row_form, table, tag
from emq.console.routing import Answer, Failed, Page, Request
from emq.monitoring.display import format_age, format_count

_CHECK_TIMEOUT_S = 4.0
_MAX_BATCHES_SHOWN = 5
_SLOW_CHAT_THRESHOLD_MS = 10_000


@dataclass(frozen=True, slots=True)
class Snapshot:
    """The data for the Health page, from one database snapshot."""

    health: Health
    guesses: Sequence[GuessTimes]
    chats: Sequence[WaitingChat]
    failed_updates: Sequence[PoisonedUpdate]
    seen_at: datetime | None

    @classmethod
    def read(cls, tx: Connection) -> Snapshot:
        """Read the data for the Health page in the transaction ``tx``."""
        return cls(
            Health.read(tx),
            reports.latest_guesses(tx, MAX_CHART_GUESSES),
            reports.waiting_chats(tx, FETCH_LIMIT),
            reports.poisoned_updates(tx, FETCH_LIMIT),
            reports.last_update_time(tx),
        )


class HealthPage:
    """Answers the Health page's requests.

    Args:
        history: recent samples of the queues, and the connection to the queue server.
    """

    def __init__(self, history: History, store: Store, settings: Settings) -> None:
        self._history, self._store, self._settings = history, store, settings
        self._checker = Checker(CONSOLE, Target(settings, store), _CHECK_TIMEOUT_S)

    async def answer(self, request: Request) -> Answer:
        if request.form is not None:
            return await self._act(request)
        snapshot = await self._store.read(Snapshot.read)
        settings, target = self._settings, self._checker.target
        target.queue_error = self._history.error
        target.queue = conn = None if target.queue_error else self._history.conn
        target.lanes = GuessLanes(conn, settings.guess_queue, settings.guess_shards) if conn else None
        report = fetch_process_report(*settings.ops_address) if settings.ops_address else asyncio.sleep(0)
        checks, process = await asyncio.gather(self._checker.run(), report)
        snapshot = replace(snapshot, health=replace(snapshot.health, roles=target.roles))
        return Page("Health", health(snapshot, self._history, self._queue_depths(), process, checks))

    def _queue_depths(self) -> Points:
        """Return the guess queue's depth over time, summed across shards."""
        names = shard_names(self._settings.guess_queue, self._settings.guess_shards)
        series = [queue_samples for name in names if (queue_samples := self._history.samples.get(name))]
        return [
            (samples[0].at, sum(sample.counts.waiting for sample in samples))
            for samples in zip(*series, strict=False)
        ]

    async def _act(self, request: Request) -> str:
        """Replay the updates, or discard the messages, that the page showed. Later ones are left alone."""
        if request.one("do") == "replay":
            ids = [int(id) for id in request.one("counted").split()]
            count = await self._store.transact(lambda tx: replay(tx, ids)) if ids else 0
            if not count:
                return Failed("Nothing changed: these updates were already replayed, or have been erased.")
            return f"{format_count(count, 'update')} will be replayed when a bot next starts."
        if request.one("do") != "drop":
            return Failed("Unknown action.")
        chat, until = int(request.one("chat")), datetime.fromisoformat(request.one("until")).astimezone(UTC)
        now = (await SharedClock.of(self._store))()
        count = await self._store.transact(lambda tx: drop_chat(tx, chat, DROPPED_BY_OPERATOR, now, until))
        if not count:
            return Failed(f"Nothing changed: these messages for chat {chat} are no longer pending.")
        return f"Discarded {format_count(count, 'pending message')} for chat {chat}."


def health(
    snapshot: Snapshot,
    queues: History,
    depths: Points,
    process: ProcessReport | None = None,
    checks: Sequence[Finding] = (),
) -> Html:
    """Render the Health page."""
    backlog, now = snapshot.health.backlog, snapshot.health.now
    unscored_age_ms, pending_age_ms = (
        age_ms(backlog.unscored_since, now),
        age_ms(backlog.pending_since, now),
    )
    facts: list[tuple[str, Content]] = [
        ("Open games", f"{backlog.games_open:,}"),
        (
            "Unscored guesses",
            [
                f"{backlog.unscored:,}",
                tag("small", f" oldest {format_age(unscored_age_ms)}") if unscored_age_ms else None,
            ],
        ),
        (
            "Pending messages",
            [
                f"{backlog.pending_notices:,}",
                tag("small", f" oldest {format_age(pending_age_ms)}") if pending_age_ms else None,
            ],
        ),
        ("Last update received", ago(unix_ms(snapshot.seen_at)) or "none yet"),
    ]
    return join(
        [
            render_banners(snapshot.health, queues, snapshot.failed_updates, checks),
            processes(snapshot.health.roles),
            tag("div", charts(snapshot.guesses, depths, now), class_="charts"),
            definition_list(facts),
            check_table(checks) if checks else None,
            process_section(process) if process else None,
            _scoring_batches_section(snapshot.guesses),
            _pending_chats_section(
                [chat for chat in snapshot.chats if (age_ms(chat.since, now) or 0) > _SLOW_CHAT_THRESHOLD_MS],
                now,
            ),
            _failed_updates_section(snapshot.failed_updates),
        ]
    )


def _pending_chats_section(chats: Sequence[WaitingChat], now: datetime) -> Html | None:
    rows = [
        (
            f"{chat.chat_id}",
            chat.notices,
            ago(unix_ms(chat.since)),
            chat.tried,
            row_form(
                tag("details", tag("summary", "Drop"), button("Discard messages", "drop", class_="bad")),
                chat=chat.chat_id,
                until=now.isoformat(),
            ),
        )
        for chat in chats
    ]
    columns = ("Chat", "Messages", "Oldest", "Send attempts", "")
    return (
        tag("section", tag("h2", "Chats with pending messages"), capped_table(columns, rows))
        if rows
        else None
    )


def _failed_updates_section(failed_updates: Sequence[PoisonedUpdate]) -> Html | None:
    rows = [
        (
            f"{update.update_id}",
            ago(unix_ms(update.at)),
            str(update.player_id or ""),
            tag("code", update.error),
        )
        for update in failed_updates
    ]
    shown_ids = " ".join(str(update.update_id) for update in failed_updates[:MAX_ROWS])
    replay_button = button("Replay", "replay", confirm="Replay these updates when a bot next starts?")
    return (
        tag(
            "section",
            tag("h2", "Failed updates"),
            capped_table(("Update", "When", "Player", "Error"), rows),
            tag("div", row_form(replay_button, counted=shown_ids), class_="bar"),
        )
        if rows
        else None
    )


def _scoring_batches_section(latest_guesses: Sequence[GuessTimes]) -> Html | None:
    """Render the latest batches of guesses. Guesses with the same scoring time were scored in one batch."""
    score_times = sorted(
        ((guess.scored_at, guess.admitted_at) for guess in latest_guesses if guess.scored_at), reverse=True
    )
    bursts = [(at, [*batch]) for at, batch in groupby(score_times, lambda times: times[0])][
        :_MAX_BATCHES_SHOWN
    ]
    rows = [
        (ago(unix_ms(at)), len(batch), format_age(max(age_ms(since, at) or 0 for _, since in batch)))
        for at, batch in bursts
    ]
    columns = ("Scored", "Guesses", "Longest wait")
    return tag("section", tag("h2", "Recent scoring batches"), table(columns, rows)) if rows else None
