"""The list of queues, and one queue's heading and overview."""

from __future__ import annotations

import re
from collections.abc import Callable, Mapping, Sequence

from ...display import NO_WORKER_HINT, format_age, format_rate, notes
from ...queue.views import LaneRow
from ..history import History, Snapshot, latencies, rates, series
from ..markup import (
    Content,
    Html,
    Points,
    chart,
    definition_list,
    join,
    live,
    sparkline,
    table,
    tag,
)
from .parts import (
    lane_label,
    pause_button,
)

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
                "steer", pause_button(sample.paused), element="form", method="post", action=f"/queue/{name}"
            ),
            class_="title",
        ),
        tag("nav", live("tabs", tabs), class_="tabs", aria_label="Pages of this queue"),
    )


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
    lane_rows = [(lane_label(lane, tasks.get(lane.group)), lane.depth, lane.in_flight) for lane in lanes]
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


def _format_seconds(seconds: float) -> str:
    return f"{seconds:,.0f} s" if 100 <= seconds <= 1_000 else format_age(round(seconds * 1_000))


def _oldest_waiting_s(sample: Snapshot) -> float:
    return max(sample.ages.pending or 0, sample.ages.in_lanes or 0) / 1_000


def _format_latest(line: Points, format_value: Callable[[float], str]) -> str:
    value = line[-1][1] if line else None
    return "-" if value is None else format_value(value)
