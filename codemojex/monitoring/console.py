"""The game's console pages: Health, Games, Guesses and Players.

They show times and IDs, never a secret code, a guess or a name.
"""

from __future__ import annotations

import re
from collections.abc import Awaitable, Callable, Sequence
from dataclasses import dataclass
from datetime import datetime
from functools import partial
from itertools import groupby

import aiohttp
from sqlalchemy import Connection

import emq
from codemojex.config.settings import Settings
from codemojex.monitoring.checks.machine import MachineChecks
from codemojex.monitoring.checks.outcomes import check_outcomes
from codemojex.monitoring.checks.progress import role_finding
from codemojex.monitoring.findings import EarlyWarning, Finding
from codemojex.monitoring.health import Health
from codemojex.monitoring.health_panel import check_table, processes, render_banners
from codemojex.monitoring.probe import Probe, explain_error
from codemojex.monitoring.queries import reports
from codemojex.monitoring.queries.reports import GuessTimes, OpenGame, PoisonedUpdate, Step, WaitingChat
from codemojex.monitoring.queues import read_status, work_findings
from codemojex.outbound.failures import DROPPED_BY_OPERATOR
from codemojex.play.admission.updates import replay
from codemojex.play.lifecycle.votes import end
from codemojex.play.outbox.outbox import drop_chat
from codemojex.scoring.guess_lanes import GuessLanes, shard_names
from codemojex.store.clock import SharedClock
from codemojex.store.engine import Store
from codemojex.store.errors import StoreError
from codemojex.store.heartbeats import Role
from emq.console.history import History
from emq.console.markup import (
    Content,
    Html,
    Points,
    ago,
    button,
    chart,
    definition_list,
    join,
    live,
    table,
    tag,
)
from emq.console.routing import Answer, Page, Request, Section, unavailable_page
from emq.ids import is_valid
from emq.monitoring.display import format_age, format_count
from emq.monitoring.status import Status

_MAX_CHART_GUESSES = 2_000
"""The charts cover at most this many of the newest guesses, and go back at most `_MAX_CHART_SPAN_S` seconds."""
_MAX_CHART_SPAN_S = 1_800.0
_MIN_CHART_SPAN_S = 120.0
_CHART_BUCKETS = 60
_MAX_ROWS = 50
_FETCH_LIMIT = _MAX_ROWS + 1  # the extra row reveals whether a list was truncated
_MAX_BATCHES_SHOWN = 5
_PROBE_TIMEOUT_S = 2.0
_VERDICT_METRIC_PATTERN = re.compile(
    r'^codemojex_guesses_enqueued_total\{verdict="(\w+)"\} (\S+)', re.MULTILINE
)
_SLOW_CHAT_THRESHOLD_MS = 10_000

PageHandler = Callable[[Request], Awaitable[Answer]]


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
            reports.latest_guesses(tx, _MAX_CHART_GUESSES),
            reports.waiting_chats(tx, _FETCH_LIMIT),
            reports.poisoned_updates(tx, _FETCH_LIMIT),
            reports.last_update_time(tx),
        )


@dataclass(frozen=True, slots=True)
class ProcessReport:
    """The readiness and enqueue counts of the process at OPS_LISTEN.

    Attributes:
        parts: each part's name, state and reason, as `/ready` reports them, and whether it is ready.
        verdicts: each enqueue verdict and its count.
    """

    parts: Sequence[tuple[str, str, str, bool]]
    verdicts: Sequence[tuple[str, int]]


async def fetch_process_report(host: str, port: int) -> ProcessReport:
    """Query a process's `/ready` and `/metrics`. The report is empty if it does not respond."""
    address = f"http://[{host}]:{port}" if ":" in host else f"http://{host}:{port}"
    try:
        async with aiohttp.ClientSession(timeout=aiohttp.ClientTimeout(total=_PROBE_TIMEOUT_S)) as http:
            async with http.get(f"{address}/ready") as response:
                parts = (await response.json())["parts"]
            async with http.get(f"{address}/metrics") as response:
                verdicts = _VERDICT_METRIC_PATTERN.findall(await response.text())
    except (aiohttp.ClientError, TimeoutError, ValueError, KeyError):
        return ProcessReport((), ())
    return ProcessReport(
        [(name, part["state"], part["reason"], part["ready"]) for name, part in parts.items()],
        [(verdict, int(float(count))) for verdict, count in verdicts],
    )


class GamePages:
    """The pages that the game adds to emq's console.

    Args:
        history: recent samples of the queues, and the connection to the queue server.
    """

    def __init__(self, history: History, store: Store, settings: Settings) -> None:
        self._history, self._store, self._settings = history, store, settings
        self._checks = MachineChecks(settings, store, public=True, timeout_s=_PROBE_TIMEOUT_S)
        self._status = Probe(self._read_status, explain_error)

    def sections(self) -> list[Section]:
        """Return the pages in menu order."""
        pages: dict[str, PageHandler] = {
            "Health": self._health,
            "Games": self._games,
            "Guesses": self._guesses,
            "Players": self._players,
        }
        return [
            Section(title.lower(), title, partial(_handle_page, handler)) for title, handler in pages.items()
        ]

    async def _health(self, request: Request) -> Answer:
        if request.form is not None:
            return await self._health_action(request)
        snapshot = await self._store.read(Snapshot.read)
        process = (
            await fetch_process_report(*self._settings.ops_address) if self._settings.ops_address else None
        )
        bot_is_running = any(status.role is Role.BOT and status.live for status in snapshot.health.roles)
        checks = await self._checks.refresh(bot_is_running=bot_is_running)
        checks += await check_outcomes(self._store, self._guess_lanes(), snapshot.health.now)
        work = await self._check_work(snapshot.health)
        return Page("Health", health(snapshot, self._history, self._queue_depths(), process, checks, work))

    def _guess_lanes(self) -> GuessLanes | None:
        """Return None during an outage of the queue server."""
        conn, settings = self._history.conn, self._settings
        if conn is None or self._history.error:
            return None
        return GuessLanes(conn, settings.guess_queue, settings.guess_shards)

    async def _read_status(self) -> Status | None:
        """Return None during an outage of the queue server, which has its own banner."""
        conn = self._history.conn
        return None if conn is None or self._history.error else await read_status(conn, self._settings)

    async def _check_work(self, state: Health) -> list[Finding]:
        await self._status.refresh()
        status, has_banner = self._status.result, self._history.error or self._history.errors_by_queue
        findings = work_findings(status, self._settings, map(role_finding, state.roles)) if status else []
        if not (has_banner or (status and status.is_complete)):
            reason = self._status.error or "the server refuses to read them"
            findings.append(
                EarlyWarning.of("cannot check all queues", reason, "run `codemojex queue queues`")
            )
        return findings

    def _queue_depths(self) -> Points:
        """Return the guess queue's depth over time, summed across shards."""
        names = shard_names(self._settings.guess_queue, self._settings.guess_shards)
        series = [queue_samples for name in names if (queue_samples := self._history.samples.get(name))]
        return [
            (samples[0].at, sum(sample.counts.waiting for sample in samples))
            for samples in zip(*series, strict=False)
        ]

    async def _health_action(self, request: Request) -> str:
        if request.one("do") == "replay":
            update_count = await self._store.transact(replay)
            return f"{format_count(update_count, 'update')} will be replayed when a bot next starts."
        chat, now = int(request.one("chat")), (await SharedClock.of(self._store))()
        dropped_count = await self._store.transact(lambda tx: drop_chat(tx, chat, DROPPED_BY_OPERATOR, now))
        return f"Discarded {format_count(dropped_count, 'pending message')} for chat {chat}."

    async def _games(self, request: Request) -> Answer:
        if "id" not in request.query:
            return Page(
                "Games", games(await self._store.read(lambda tx: reports.open_games(tx, _FETCH_LIMIT)))
            )
        number = int(request.query["id"]) if request.query["id"].isdecimal() else 0
        if request.form is not None:
            now, tz = (await SharedClock.of(self._store))(), self._settings.daily_tz
            ending = await self._store.transact(lambda tx: end(tx, number, now, emq.mint, tz))
            return (
                "This game cannot be ended."
                if ending is None
                else "The game is over. Its players will be notified."
            )
        open_games, times = await self._store.read(
            lambda tx: (reports.open_games(tx, 1, number), reports.latest_guesses(tx, _FETCH_LIMIT, number))
        )
        return Page(f"Game {number}", game(number, open_games[0] if open_games else None, times))

    async def _guesses(self, request: Request) -> Answer:
        id = request.query.get("id", "").strip()
        if id:
            steps = await self._store.read(lambda tx: reports.trace_guess(tx, id)) if is_valid(id) else []
            return Page(
                id, trace(id, steps, self._settings.guess_queue if self._settings.guess_shards == 1 else "")
            )
        latest_guesses = await self._store.read(lambda tx: reports.latest_guesses(tx, _FETCH_LIMIT))
        return Page("Guesses", guesses(latest_guesses))

    async def _players(self, request: Request) -> Answer:
        if self._history.conn is None:
            return unavailable_page("The queue server is unavailable", self._history.error)
        lanes = await GuessLanes.of(self._history.conn, self._settings)
        if request.form is not None:
            player = int(request.one("player"))
            if request.one("do") == "resume":
                await lanes.resume(player)
                return f"Resumed player {player}."
            await lanes.pause(player)
            return f"Player {player} is paused. Their guesses are accepted but not scored."
        return Page(
            "Players",
            players([(player_id, await lanes.waiting(player_id)) for player_id in await lanes.paused()]),
        )


async def _handle_page(handler: PageHandler, request: Request) -> Answer:
    """Render a page, or explain a database outage or an invalid ID."""
    try:
        return await handler(request)
    except StoreError as error:
        page = unavailable_page("The database is unavailable", str(error))
        return page if request.form is None else f"The action failed: {error}"
    except (ValueError, OverflowError):
        message = "That is not a valid ID."
        return Page("Not found", tag("p", message, class_="empty"), 404) if request.form is None else message


def health(
    snapshot: Snapshot,
    queues: History,
    depths: Points,
    process: ProcessReport | None = None,
    checks: Sequence[Finding] = (),
    work: Sequence[Finding] = (),
) -> Html:
    """Render the Health page."""
    backlog, now = snapshot.health.backlog, snapshot.health.now
    unscored_age_ms, pending_age_ms = (
        _age_ms(backlog.unscored_since, now),
        _age_ms(backlog.pending_since, now),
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
        ("Last update received", ago(_unix_ms(snapshot.seen_at)) or "none yet"),
    ]
    return join(
        [
            live(
                "health",
                render_banners(snapshot.health, queues, snapshot.failed_updates, [*checks, *work]),
                processes(snapshot.health.roles),
                tag("div", charts(snapshot.guesses, depths, now), class_="charts"),
                definition_list(facts),
                check_table(checks) if checks else None,
                _process_section(process) if process else None,
                _scoring_batches_section(snapshot.guesses),
            ),
            _pending_chats_section(
                [chat for chat in snapshot.chats if (_age_ms(chat.since, now) or 0) > _SLOW_CHAT_THRESHOLD_MS]
            ),
            _failed_updates_section(snapshot.failed_updates),
        ]
    )


def charts(latest_guesses: Sequence[GuessTimes], depths: Points, now: datetime) -> list[Html]:
    """Chart the guess rate, the queue depth and the 90th percentile latency of each stage."""
    end_s = now.timestamp()
    recent_guesses = [
        guess for guess in latest_guesses if end_s - guess.admitted_at.timestamp() < _MAX_CHART_SPAN_S
    ]
    start_s = min(
        recent_guesses[-1].admitted_at.timestamp() if recent_guesses else 0.0, end_s - _MIN_CHART_SPAN_S
    )
    start_s = max(start_s, end_s - _MAX_CHART_SPAN_S)
    bucket_s = max(1.0, (end_s - start_s) / _CHART_BUCKETS)
    buckets: list[list[GuessTimes]] = [[] for _ in range(_CHART_BUCKETS)]
    for guess in recent_guesses:
        buckets[
            min(_CHART_BUCKETS - 1, max(0, int((guess.admitted_at.timestamp() - start_s) / bucket_s)))
        ].append(guess)
    bucket_ends = [start_s + (bucket + 1) * bucket_s for bucket in range(_CHART_BUCKETS)]
    rate: Points = [
        (bucket_end, len(bucket) * 60 / bucket_s)
        for bucket_end, bucket in zip(bucket_ends, buckets, strict=True)
    ]
    rendered_charts = [
        chart("Guesses per minute", f"{rate[-1][1] or 0:,.0f}", [rate]),
        chart("Queue depth", f"{depths[-1][1] or 0:,.0f}" if depths else "-", [depths]),
    ]
    for title, stage, select_guesses in (("Scoring", "scored_at", list), ("Reply", "told_at", _chat_guesses)):
        line = [
            (bucket_end, latency)
            for bucket_end, bucket in zip(bucket_ends, buckets, strict=True)
            if (latency := _p90(select_guesses(bucket), stage)) is not None
        ]
        latest_p90_s = _p90(select_guesses(recent_guesses)[:100], stage)
        rendered_charts.append(
            chart(
                f"{title} latency, p90",
                "-" if latest_p90_s is None else _format_duration(latest_p90_s),
                [[(start_s, None), *line, (end_s, None)]],
                _format_duration,
                "90th percentile, measured from the admission of a guess.",
            )
        )
    return rendered_charts


def _chat_guesses(times: Sequence[GuessTimes]) -> list[GuessTimes]:
    """Leave out Mini App guesses, which get no reply and would hide slow replies in chats."""
    return [guess for guess in times if not guess.in_app]


def _p90(times: Sequence[GuessTimes], stage: str) -> float | None:
    """Return the 90th percentile of the seconds from admission to a stage."""
    latencies = sorted(
        (reached_at - guess.admitted_at).total_seconds()
        for guess in times
        if (reached_at := getattr(guess, stage)) is not None
    )
    return max(0.0, latencies[len(latencies) * 9 // 10]) if latencies else None


def _format_duration(seconds: float) -> str:
    return format_age(round(seconds * 1_000))


def _unix_ms(at: datetime | None) -> int | None:
    return None if at is None else round(at.timestamp() * 1_000)


def _age_ms(since: datetime | None, now: datetime) -> int | None:
    return None if since is None else max(0, round((now - since).total_seconds() * 1_000))


def _capped_table(columns: Sequence[str], rows: Sequence[Sequence[Content]], empty_text: str = "") -> Html:
    truncation_note = (
        tag("p", f"Showing the first {_MAX_ROWS}.", class_="empty") if len(rows) > _MAX_ROWS else None
    )
    return join([table(columns, rows[:_MAX_ROWS], empty_text), truncation_note])


def _pending_chats_section(chats: Sequence[WaitingChat]) -> Html | None:
    rows = [
        (
            f"{chat.chat_id}",
            chat.notices,
            ago(_unix_ms(chat.since)),
            chat.tried,
            tag(
                "form",
                tag("input", type="hidden", name="chat", value=chat.chat_id),
                tag("details", tag("summary", "Drop"), button("Discard messages", "drop", class_="bad")),
                method="post",
            ),
        )
        for chat in chats
    ]
    columns = ("Chat", "Messages", "Oldest", "Send attempts", "")
    return (
        tag("section", tag("h2", "Chats with pending messages"), _capped_table(columns, rows))
        if rows
        else None
    )


def _failed_updates_section(failed_updates: Sequence[PoisonedUpdate]) -> Html | None:
    rows = [
        (
            f"{update.update_id}",
            ago(_unix_ms(update.at)),
            str(update.player_id or ""),
            tag("code", update.error),
        )
        for update in failed_updates
    ]
    replay_button = button("Replay", "replay", confirm="Replay these updates when a bot next starts?")
    return (
        tag(
            "section",
            tag("h2", "Failed updates"),
            _capped_table(("Update", "When", "Player", "Error"), rows),
            tag("form", replay_button, method="post", class_="bar"),
        )
        if rows
        else None
    )


def games(open_games: Sequence[OpenGame]) -> Html:
    """Render the open games, newest first."""
    rows = [
        (
            _game_link(open_game.id),
            open_game.room,
            str(open_game.chat_id or ""),
            f"{open_game.level}, {open_game.mode}",
            open_game.guesses,
            ago(_unix_ms(open_game.opened_at)),
            ago(_unix_ms(open_game.closes_at)),
        )
        for open_game in open_games
    ]
    columns = ("Game", "Room", "Chat", "Level and mode", "Guesses", "Opened", "Closes")
    return live("games", _capped_table(columns, rows, "No games in progress."))


def game(number: int, open_game: OpenGame | None, times: Sequence[GuessTimes]) -> Html:
    """Render one game and the timing of its guesses."""
    confirmation = "End this game? Its players will see the code, and it is scored as given up."
    facts: list[tuple[str, Content]] = (
        [
            ("Room", open_game.room),
            ("Level", open_game.level),
            ("Mode", open_game.mode),
            ("Guesses", f"{open_game.guesses:,}"),
            ("Opened", ago(_unix_ms(open_game.opened_at))),
            ("Closes", ago(_unix_ms(open_game.closes_at))),
        ]
        if open_game
        else [("State", "not in progress")]
    )
    return join(
        [
            tag("h1", f"Game {number}"),
            tag("form", button("End", "end", confirm=confirmation, class_="bad"), method="post", class_="bar")
            if open_game
            else None,
            definition_list(facts),
            live("guesses", _guess_table(times)),
        ]
    )


def _game_link(number: int) -> Html:
    return tag("a", f"{number}", href=f"/games?id={number}")


def _latency_cell(guess: GuessTimes, at: datetime | None) -> Content:
    return tag("em", "pending") if at is None else format_age(_age_ms(guess.admitted_at, at))


def _guess_table(times: Sequence[GuessTimes]) -> Html:
    """Render guesses with their latency from admission to each stage."""
    rows = [
        (
            tag("a", guess.id, href=f"/guesses?id={guess.id}", class_="id"),
            f"{guess.player_id}",
            _game_link(guess.game_id),
            ago(_unix_ms(guess.admitted_at)),
            _latency_cell(guess, guess.scored_at),
            tag("em", "in the app") if guess.in_app else _latency_cell(guess, guess.told_at),
        )
        for guess in times
    ]
    columns = ("Guess", "Player", "Game", "Admitted", "Scored after", "Replied after")
    return _capped_table(columns, rows, "There are no guesses.")


def guesses(latest_guesses: Sequence[GuessTimes]) -> Html:
    """Render the newest guesses and a search form."""
    id_input = tag(
        "input", name="id", placeholder="JOB…", aria_label="Find a guess by ID", required=True, size=16
    )
    form = tag("form", id_input, tag("button", "Trace"), class_="find")
    return join(
        [
            tag("header", tag("h1", "Guesses"), form, class_="title"),
            live("guesses", _guess_table(latest_guesses)),
        ]
    )


def _process_section(report: ProcessReport) -> Html:
    rows = [
        (name, tag("span", state, class_=None if ready else "bad"), reason)
        for name, state, reason, ready in report.parts
    ]
    verdicts = ", ".join(f"{count:,} {verdict}" for verdict, count in report.verdicts if count)
    return tag(
        "section",
        tag("h2", "The process at OPS_LISTEN"),
        table(("Part", "State", "Reason"), rows, "No report. The process is starting or has stopped."),
        tag("p", f"Enqueue verdicts: {verdicts}.", class_="empty") if verdicts else None,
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
        (ago(_unix_ms(at)), len(batch), format_age(max(_age_ms(since, at) or 0 for _, since in batch)))
        for at, batch in bursts
    ]
    columns = ("Scored", "Guesses", "Longest wait")
    return tag("section", tag("h2", "Recent scoring batches"), table(columns, rows)) if rows else None


def trace(id: str, steps: Sequence[Step], queue: str) -> Html:
    """Render a guess's steps from update to reply. ``queue`` is the queue that holds its job, if known."""
    if not steps:
        return tag("p", f"There is no guess {id} in this database.", class_="empty")
    started_at = next((step.at for step in steps if step.at), None)
    is_scored = any(step.what == "scored" and step.at for step in steps)
    rows = [
        (
            step.label.capitalize(),
            tag("time", f"{step.at:%H:%M:%S.%f}"[:-3], title=f"{step.at:%Y-%m-%d} UTC")
            if step.at
            else tag("em", "not yet"),
            f"+{format_age(_age_ms(started_at, step.at))}" if step.at else None,
            tag("p", step.about) if step.about else None,
        )
        for step in steps
    ]
    return join(
        [
            tag("h1", id),
            live("steps", table(("Step", "Time (UTC)", "Elapsed", "Details"), rows)),
            None
            if is_scored or not queue
            else tag("p", tag("a", "View the job in the queue", href=f"/queue/{queue}/job?id={id}")),
        ]
    )


def players(paused_players: Sequence[tuple[int, int]]) -> Html:
    """Render the paused players and a form to pause another."""
    rows = [
        (
            f"{player}",
            waiting_count,
            tag(
                "form",
                tag("input", type="hidden", name="player", value=player),
                button("Resume", "resume", class_="good"),
                method="post",
            ),
        )
        for player, waiting_count in paused_players
    ]
    id_input = tag(
        "input", name="player", placeholder="Telegram ID", aria_label="Player ID", required=True, size=14
    )
    return join(
        [
            tag(
                "header",
                tag("h1", "Paused players"),
                tag("form", id_input, button("Pause", "pause"), method="post", class_="find"),
                class_="title",
            ),
            table(("Player", "Guesses", ""), rows, "No players are paused."),
        ]
    )
