"""Renders the queue pages. These functions do no I/O."""

from __future__ import annotations

import json
import re
from collections.abc import Callable, Iterable, Mapping, Sequence
from urllib.parse import quote, urlencode

from ..display import NO_WORKER_HINT, format_age, format_count, format_rate, lane_name, notes, text
from ..ids import parse
from ..limits import REPEAT_CHARS
from ..previews import Excerpt
from ..queue.dead_letter_log import task_name
from ..queue.repeats import Repeat
from ..queue.settling import ERROR_LENGTH
from ..queue.views import DeadLetter, Failure, JobRow, LaneRow, State, history
from ..results import Children
from .history import History, Snapshot, latencies, rates, series
from .markup import Content, Html, Points, ago, button, chart, join, sparkline, table, tag

JOBS_PER_PAGE = 25
"""The number of jobs per page."""
_PREVIEW_CHARS, _DETAIL_CHARS = 300, 20_000

TABS = {
    "": "Overview",
    "pending": "Waiting",
    "active": "Active",
    "scheduled": "Scheduled",
    "parents": "Flows",
    "dead": "Dead letters",
    "lanes": "Lanes",
    "repeats": "Repeats",
}

_EMPTY_MESSAGES = {
    "pending": "No waiting jobs.",
    "active": "No active jobs.",
    "scheduled": "No scheduled jobs.",
    "parents": "No jobs are waiting for children.",
}


def live(part: str, /, *content: Content, element: str = "div", **attributes: str | None) -> Html:
    """Build a live-updating part of a page. Its name must be unique, and it must contain no input fields."""
    return tag(element, *content, id=f"live-{part}", data_live=True, **attributes)


def queues(history: History) -> Html:
    """Render all queues, stalled ones first."""
    latest = {
        name: samples[-1]
        for name, samples in history.samples.items()
        if samples and name not in history.errors_by_queue
    }
    cards = [
        tag("li", _card(name, latest[name], history.samples[name]))
        for name in sorted(
            latest,
            key=lambda name: (not _no_worker_hints(name, latest[name]), -latest[name].counts.waiting, name),
        )
    ]
    for name, reason in sorted(history.errors_by_queue.items()):
        problem = tag("p", f"Cannot count its jobs: {reason}", class_="note")
        cards.append(tag("li", tag("div", tag("h2", name), problem, class_="card")))
    overflow_note = (
        f"{history.more:,} more queues are not shown. To see them, start the console with their names."
    )
    empty_message = "No queues yet. A queue appears here when it gets its first job."
    return live(
        "queues",
        tag("ul", cards, class_="cards") if cards else tag("p", empty_message, class_="empty"),
        tag("p", overflow_note, class_="note") if history.more else None,
    )


def _card(name: str, sample: Snapshot, samples: Sequence[Snapshot]) -> Html:
    counts = sample.counts
    throughput = [value for _, value in rates(samples, lambda counts: counts.completed) if value is not None]
    return tag(
        "a",
        tag("h2", name, tag("em", "paused") if sample.paused else None),
        tag("p", tag("strong", counts.waiting), " waiting", class_="figure"),
        sparkline(series(samples, lambda sample: sample.counts.waiting)),
        tag(
            "p",
            tag("span", counts.active, " active"),
            tag("span", f"{throughput[-1] if throughput else 0:,.3g} completed/s"),
            tag("span", counts.dead, " dead", class_="bad") if counts.dead else None,
        ),
        [
            tag("p", re.sub(r" \(`.*`\)", "", note), class_="note")
            for note in _no_worker_hints(name, sample)[:1]
        ],
        href=f"/queue/{name}",
        class_="card",
    )


def _no_worker_hints(name: str, sample: Snapshot) -> list[str]:
    """Return only the hints about a missing worker. The counts on a queue's card make the other hints redundant."""
    return [note for note in _hints(name, sample) if NO_WORKER_HINT in note]


def _hints(name: str, sample: Snapshot) -> list[str]:
    return notes(name, sample.counts, sample.ages, paused=sample.paused, rated=sample.rate is not None)


# Matches a CLI command in a hint, so that the console can replace it with a link or the name of a button.
_CLI_COMMAND_PATTERN = re.compile(r"`emq (\w+) [\w.-]+`")


def _link_commands(name: str, note: str) -> list[Content]:
    before, *rest = _CLI_COMMAND_PATTERN.split(note)
    if not rest:
        return [before]
    tab, after = rest
    link = tag("a", TABS[tab], href=f"/queue/{name}/{tab}") if tab in TABS else "the Resume button"
    return [before, link, after]


def head(name: str, tab: str, sample: Snapshot) -> Html:
    """Render a queue's name, controls and tabs."""
    counts = sample.counts
    totals = {
        "pending": counts.waiting,
        "active": counts.active,
        "scheduled": counts.scheduled,
        "parents": counts.parents,
        "dead": counts.dead,
    }
    tabs = [
        tag(
            "a",
            label,
            [" ", tag("b", totals[path], class_="bad" if path == "dead" else None)]
            if totals.get(path)
            else None,
            href=f"/queue/{name}/{path}".rstrip("/"),
            aria_current="page" if path == tab else None,
        )
        for path, label in TABS.items()
    ]
    job_id_input = tag(
        "input", name="id", placeholder="JOB…", aria_label="Find a job by ID", required=True, size=16
    )
    return join(
        tag(
            "header",
            tag("p", tag("a", "Queues", href="/"), " /"),
            tag("h1", name),
            live("paused", tag("em", "paused") if sample.paused else None, element="span"),
            tag("form", job_id_input, tag("button", "Find"), action=f"/queue/{name}/job", class_="find"),
            live(
                "steer", _pause_button(sample.paused), element="form", method="post", action=f"/queue/{name}"
            ),
            class_="title",
        ),
        tag("nav", live("tabs", tabs), class_="tabs", aria_label="Pages of this queue"),
    )


def _pause_button(is_paused: bool) -> Html:
    return button("Resume", "resume", class_="good") if is_paused else button("Pause", "pause")


def _form(field: str, value: str, control: Html) -> Html:
    """Build the form of one table row, with a hidden field that identifies the row."""
    return tag("form", tag("input", type="hidden", name=field, value=value), control, method="post")


def _collapsed(summary: str, content: Html) -> Html:
    return tag("details", tag("summary", summary), content)


def overview(
    name: str, samples: Sequence[Snapshot], lanes: Sequence[LaneRow], tasks: Mapping[str, str]
) -> Html:
    """Render a queue's hints, charts and job counts."""
    sample = samples[-1]
    counts, ages = sample.counts, sample.ages
    completion_rates = rates(samples, lambda counts: counts.completed)
    failure_rates = rates(samples, lambda counts: counts.failed)
    oldest_waiting_ms = max(ages.pending or 0, ages.in_lanes or 0)
    latency = latencies(samples)
    charts = [
        chart("Waiting", f"{counts.waiting:,}", [series(samples, lambda sample: sample.counts.waiting)]),
        chart(
            "Oldest waiting job",
            format_age(oldest_waiting_ms),
            [series(samples, _oldest_waiting_s)],
            _format_seconds,
        ),
        chart(
            "Completed per second",
            _format_latest(completion_rates, "{:,.3g}".format),
            [completion_rates, failure_rates],
            tooltip="Red: permanent failures.",
        ),
        chart(
            "Latency",
            _format_latest(latency, _format_seconds),
            [latency],
            _format_seconds,
            "Time from claimable to completed, averaged over the last minute.",
        ),
    ]
    facts = [
        ("Waiting", counts.pending, ages.pending),
        ("Waiting in lanes", counts.in_lanes, ages.in_lanes),
        ("Active", counts.active, ages.active),
        ("Scheduled", counts.scheduled, ages.scheduled),
        ("Waiting for children", counts.parents, ages.parents),
        ("Dead letters", counts.dead, ages.dead),
        ("Total completed", counts.completed, None),
        ("Total failed", counts.failed, None),
    ]
    lane_rows = [(_lane_label(lane, tasks.get(lane.group)), lane.depth, lane.in_flight) for lane in lanes]
    return live(
        "overview",
        [tag("p", _link_commands(name, note), class_="note") for note in _hints(name, sample)],
        tag("p", f"Rate limit: {format_rate(sample.rate)}.", class_="note calm") if sample.rate else None,
        tag("div", charts, class_="charts"),
        definition_list(
            (label, [f"{jobs:,}", tag("small", f" oldest {format_age(oldest_ms)}") if oldest_ms else None])
            for label, jobs, oldest_ms in facts
        ),
        tag("p", f"Waiting in paused lanes: {sample.held:,}.", class_="empty") if sample.held else None,
        tag("section", tag("h2", "Deepest lanes"), table(("Lane", "Waiting", "Active"), lane_rows))
        if lane_rows
        else None,
    )


def definition_list(facts: Iterable[tuple[str, Content]]) -> Html:
    """Render labelled values, omitting empty ones."""
    return tag("dl", [tag("div", tag("dt", fact), tag("dd", value)) for fact, value in facts if value])


def _format_seconds(seconds: float) -> str:
    return f"{seconds:,.0f} s" if 100 <= seconds <= 1_000 else format_age(round(seconds * 1_000))


def _oldest_waiting_s(sample: Snapshot) -> float:
    return max(sample.ages.pending or 0, sample.ages.in_lanes or 0) / 1_000


def _format_latest(line: Points, format_value: Callable[[float], str]) -> str:
    value = line[-1][1] if line else None
    return "-" if value is None else format_value(value)


def jobs(name: str, state: str, job_rows: Sequence[JobRow]) -> Html:
    """Render one page of the jobs in a state."""
    time_column = {"active": "Lease expires", "scheduled": "Due"}.get(state)
    columns = ("Job", "Lane", "Enqueued", *([time_column] if time_column else []), "Claims", "Payload")
    rows: list[Sequence[Content]] = [
        (
            job_link(name, job.id),
            job.group and lane_name(job.group),
            ago(job.minted_ms),
            *([ago(job.due_ms)] if time_column else []),
            job.claims,
            _preview(job.payload),
        )
        for job in job_rows
    ]
    return join(table(columns, rows, _EMPTY_MESSAGES[state]), _next_page_link(job_rows, "before"))


def _preview(payload: bytes) -> Html:
    """Render the beginning of a payload, or a task's name and the beginning of its arguments."""
    name, (_, separator, arguments) = task_name(payload), payload.partition(b'","arguments":')
    if name is None or not separator:
        return tag("code", text(payload, _PREVIEW_CHARS))
    return tag(
        "code", tag("b", text(name, _PREVIEW_CHARS)), " ", text(arguments.removesuffix(b"}"), _PREVIEW_CHARS)
    )


def job_link(queue: str, id: str, label: str = "") -> Html:
    """Link to a job's page."""
    return tag("a", label or id, href=f"/queue/{queue}/job?id={id}", class_="id")


def _next_page_link(rows: Sequence[JobRow | DeadLetter], name: str) -> Html | None:
    """Link to the next page, if there may be one."""
    if len(rows) < JOBS_PER_PAGE:
        return None
    return tag("p", tag("a", "Older jobs", href="?" + urlencode({name: rows[-1].id}), class_="button"))


def dead(name: str, letters: Sequence[DeadLetter], count: int) -> Html:
    """Render dead letters with their errors, and buttons to requeue or remove them."""
    if not letters:
        return tag("p", "No dead letters.", class_="empty")
    select_all = tag("label", tag("input", type="checkbox", data_every=True), f" Select all {len(letters)}")
    return tag(
        "form",
        tag(
            "div",
            select_all,
            button("Requeue", "requeue", class_="good"),
            button("Remove", "remove", confirm="Permanently remove the selected jobs?", class_="bad"),
            button(f"Requeue all {count:,}", "requeue-all", confirm=f"Requeue all {count:,} dead letters?")
            if count > len(letters)
            else None,
            class_="bar",
        ),
        tag("ul", [tag("li", _dead_letter_card(name, letter)) for letter in letters], class_="letters"),
        _next_page_link(letters, "after"),
        method="post",
    )


def _dead_letter_card(name: str, letter: DeadLetter) -> Html:
    facts = [
        f"lane {lane_name(letter.group)}" if letter.group else None,
        format_count(letter.claims, "claim"),
        f"{format_count(letter.stalled, 'lease')} expired" if letter.stalled else None,
    ]
    return join(
        tag("input", type="checkbox", name="id", value=letter.id, aria_label=f"Select {letter.id}"),
        tag(
            "div",
            tag("h3", text(letter.reason, ERROR_LENGTH) or "No reason was recorded."),
            tag(
                "p",
                job_link(name, letter.id),
                tag("span", "failed ", ago(letter.died_ms)) if letter.died_ms else None,
                [tag("span", fact) for fact in facts if fact],
            ),
            _preview(letter.payload) if letter.payload else None,
            failures(letter.history, text(letter.traceback, _DETAIL_CHARS)),
        ),
    )


def failures(attempts: Sequence[Failure], traceback: str) -> Html:
    """Render a job's traceback and failure history, collapsed."""
    rows = [(ago(failure.at_ms), failure.token, failure.reason) for failure in attempts]
    summary = format_count(len(rows), "failure")
    return join(
        _collapsed("Traceback", tag("pre", traceback)) if traceback else None,
        _collapsed(summary, table(("When", "Claim", "Reason"), rows)) if rows else None,
    )


def _lane_label(lane: LaneRow, task: str | None) -> Html:
    name = f"task {text(task)}" if task else lane_name(lane.group)
    return tag("span", name, tag("em", "paused") if lane.paused else None, title=lane.group)


def lanes(lane_rows: Sequence[LaneRow], tasks: Mapping[str, str]) -> Html:
    """Render the lanes that have jobs or restrictions, with pause and resume buttons."""
    rows = [
        (
            _lane_label(lane, tasks.get(lane.group)),
            lane.depth,
            lane.in_flight,
            lane.limit,
            format_rate(lane.rate) if lane.rate else None,
            lane.weight if lane.weight > 1 else None,
            _form("group", lane.group, _pause_button(lane.paused)),
        )
        for lane in lane_rows
    ]
    columns = ("Lane", "Waiting", "Active", "Limit", "Rate", "Weight", "")
    return table(columns, rows, "No lane has jobs, a limit or a pause.")


def repeats(repeat_rows: Sequence[Repeat]) -> Html:
    """Return a table of repeats, each with a button to cancel it."""
    cancel = _collapsed("Cancel", button("Cancel this repeat", "cancel", class_="bad"))
    rows = [
        (
            text(repeat.name, _PREVIEW_CHARS),
            text(repeat.cron, _PREVIEW_CHARS) or f"every {format_age(repeat.every_ms)}",
            ago(repeat.next_ms),
            repeat.group and lane_name(repeat.group),
            _preview(repeat.payload),
            # Percent-encode the name, so that control characters survive the round trip through the form.
            _form("quoted_name", quote(repeat.name), cancel) if len(repeat.name) <= REPEAT_CHARS else None,
        )
        for repeat in repeat_rows
    ]
    return table(("Name", "Schedule", "Next", "Lane", "Payload", ""), rows, "No repeats.")


def job(name: str, id: str, state: State, row: Mapping[str, Excerpt]) -> Html:
    """Render a job's fields and its action buttons."""
    if state is State.ABSENT:
        message = f"No job {id} in {name}. It may have finished or been removed."
        return tag("p", message, class_="empty")
    previews = {field: text(value, _PREVIEW_CHARS) for field, value in row.items()}
    payload = row.get("payload")
    facts: list[tuple[str, Content]] = [
        ("State", str(state).replace("_", " ")),
        ("Task", text(task_name(payload or b"") or "", _PREVIEW_CHARS)),
        ("Lane", lane_name(row["group"].decode(errors="replace")) if "group" in row else None),
        ("Enqueued", ago(parse(id).unix_ms)),
        ("Claims", previews.get("attempts", "0")),
        ("Deduplication key", previews.get("dedup")),
        ("Parent", _parent_link(name, previews)),
        ("Checkpoint", previews.get("checkpoint")),
        ("Progress", previews.get("progress")),
        ("Result", previews.get("result")),
    ]
    return join(
        tag("h2", id, class_="id"),
        tag("p", previews["last_error"], class_="bad") if previews.get("last_error") else None,
        tag("form", _action_buttons(state), method="post", class_="bar") if payload is not None else None,
        definition_list(facts),
        failures(history(row.get("history", b"")), text(row.get("traceback"), _DETAIL_CHARS)),
        _payload(payload)
        if payload is not None
        else tag("p", "The payload is deleted; the ID is kept for deduplication.", class_="empty"),
    )


def _action_buttons(state: State) -> Html:
    question = "Permanently remove this job? A worker that is running it can no longer complete it."
    remove_button = button("Remove", "remove", confirm=question, class_="bad")
    if state is State.DEAD:
        return join(button("Requeue", "requeue", class_="good"), remove_button)
    question = "Cancel this job? If it is running, its handler is stopped."
    return join(button("Cancel", "cancel", confirm=question), remove_button)


def _parent_link(name: str, row: Mapping[str, str]) -> Html | None:
    return job_link(row.get("parent_queue") or name, row["parent"]) if row.get("parent") else None


def _payload(payload: Excerpt) -> Html:
    """Render a payload, truncated, with JSON indented and binary data escaped."""
    size = f"{payload.size:,} bytes"
    try:
        payload_text = payload.decode()
    except UnicodeDecodeError:
        payload_text, size = text(payload, _DETAIL_CHARS), f"{size}, binary"
    if payload_text[:1] in ("{", "[") and len(payload_text) <= _DETAIL_CHARS and len(payload) == payload.size:
        try:
            payload_text = json.dumps(json.loads(payload_text), indent=2, ensure_ascii=False)
        except (ValueError, RecursionError):
            size = f"{size}, invalid JSON"
    if len(payload_text) > _DETAIL_CHARS:
        payload_text, size = payload_text[:_DETAIL_CHARS] + "…", f"{size}, truncated"
    return tag("section", tag("h2", "Payload ", tag("small", size)), tag("pre", payload_text))


def log(lines: Sequence[str]) -> Html | None:
    """Render a job's log, or return None if it is empty."""
    return tag("section", tag("h2", "Log"), tag("pre", "\n".join(lines))) if lines else None


def children(name: str, outcomes: Children) -> Html | None:
    """Render a job's finished children, or return None if there are none."""
    if not outcomes.results and not outcomes.failures:
        return None
    rows = [
        (job_link(name, id), outcome, tag("code", text(value, _PREVIEW_CHARS)))
        for outcome, values in (("done", outcomes.results), ("dead", outcomes.failures))
        for id, value in values.items()
    ]
    return tag("section", tag("h2", "Finished children"), table(("Job", "Outcome", "Result"), rows))
