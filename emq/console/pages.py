"""The pages about queues: from values to markup, and nothing is asked here."""

from __future__ import annotations

import json
import re
from collections.abc import Callable, Iterable, Mapping, Sequence
from urllib.parse import quote, urlencode

from ..display import age, lane_name, notes, number_of, rate_words, text
from ..ids import parse
from ..limits import REPEAT_CHARS
from ..previews import Excerpt
from ..queue.repeats import Repeat
from ..queue.verbs import ERROR_LENGTH
from ..queue.views import DeadLetter, Failure, JobRow, LaneRow, State, history
from ..results import Children
from .history import History, Snapshot, latencies, of_each, rates
from .markup import Html, Inner, Points, ago, button, chart, join, spark, table, tag

PAGE = 25
"""Jobs on a page."""
_BRIEF, _WHOLE = 300, 20_000

TABS = {
    "": "Overview",
    "pending": "Waiting",
    "active": "In flight",
    "scheduled": "Scheduled",
    "parents": "Flows",
    "dead": "Dead",
    "lanes": "Lanes",
    "repeats": "Repeats",
}

_NOTHING = {
    "pending": "No job waits.",
    "active": "No worker has a job in hand.",
    "scheduled": "No job waits for its time.",
    "parents": "No job waits for its children.",
}


def live(part: str, /, *inner: Inner, element: str = "div", **attributes: str | None) -> Html:
    """A part of a page that changes by itself, so nothing in it can be typed or chosen; its name is its own there."""
    return tag(element, *inner, id=f"live-{part}", data_live=True, **attributes)


def queues(known: History) -> Html:
    """Every queue, those that need somebody first."""
    seen = {name: looks[-1] for name, looks in known.looks.items() if looks and name not in known.broken}
    cards = [
        tag("li", _card(name, seen[name], known.looks[name]))
        for name in sorted(
            seen, key=lambda name: (not _stuck(name, seen[name]), -seen[name].counts.waiting, name)
        )
    ]
    cards += [
        tag(
            "li",
            tag(
                "div", tag("h2", name), tag("p", f"It cannot be counted: {why}", class_="note"), class_="card"
            ),
        )
        for name, why in sorted(known.broken.items())
    ]
    more = f"{known.more:,} more queues are not shown: start the console with the names of those you want."
    none = "There are no queues on this server yet. One is there as soon as it has jobs."
    return live(
        "queues",
        tag("ul", cards, class_="cards") if cards else tag("p", none, class_="empty"),
        tag("p", more, class_="note") if known.more else None,
    )


def _card(name: str, look: Snapshot, looks: Sequence[Snapshot]) -> Html:
    counts = look.counts
    pace = [value for _, value in rates(looks, lambda counts: counts.completed) if value is not None]
    return tag(
        "a",
        tag("h2", name, tag("em", "paused") if look.paused else None),
        tag("p", tag("strong", counts.waiting), " waiting", class_="figure"),
        spark(of_each(looks, lambda look: look.counts.waiting)),
        tag(
            "p",
            tag("span", counts.active, " in flight"),
            tag("span", f"{pace[-1] if pace else 0:,.3g} done a second"),
            tag("span", counts.dead, " dead", class_="bad") if counts.dead else None,
        ),
        [tag("p", re.sub(r" \(`.*`\)", "", note), class_="note") for note in _stuck(name, look)[:1]],
        href=f"/queue/{name}",
        class_="card",
    )


def _stuck(name: str, look: Snapshot) -> list[str]:
    """What the figures of a card do not say already."""
    return [note for note in _noted(name, look) if "is a worker running" in note]


def _noted(name: str, look: Snapshot) -> list[str]:
    return notes(name, look.counts, look.ages, paused=look.paused, rated=look.rate is not None)


# What the notes of a terminal call a command is a page here, or a button.
_COMMAND = re.compile(r"`emq (\w+) [\w.-]+`")


def _linked(name: str, note: str) -> list[Inner]:
    before, *found = _COMMAND.split(note)
    if not found:
        return [before]
    tab, after = found
    words = {"dead": "the list", "lanes": "see Lanes"}.get(tab)
    return [before, tag("a", words, href=f"/queue/{name}/{tab}") if words else "Resume", after]


def head(name: str, tab: str, look: Snapshot) -> Html:
    """The name of a queue, what steers it, and the way to its pages."""
    counts = look.counts
    figures = {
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
            [" ", tag("b", figures[path], class_="bad" if path == "dead" else None)]
            if figures.get(path)
            else None,
            href=f"/queue/{name}/{path}".rstrip("/"),
            aria_current="page" if path == tab else None,
        )
        for path, label in TABS.items()
    ]
    steer = button("Resume", "resume", class_="good") if look.paused else button("Pause", "pause")
    job = tag(
        "input", name="id", placeholder="JOB…", aria_label="Find a job by its id", required=True, size=16
    )
    return join(
        [
            tag(
                "header",
                tag("p", tag("a", "Queues", href="/"), " /"),
                tag("h1", name),
                live("paused", tag("em", "paused") if look.paused else None, element="span"),
                tag("form", job, tag("button", "Find"), action=f"/queue/{name}/job", class_="find"),
                live("steer", steer, element="form", method="post", action=f"/queue/{name}"),
                class_="title",
            ),
            tag("nav", live("tabs", tabs), class_="tabs", aria_label="Pages of this queue"),
        ]
    )


def overview(name: str, looks: Sequence[Snapshot], lanes: Sequence[LaneRow]) -> Html:
    """Charts of a queue, what needs somebody, and its jobs by state."""
    look = looks[-1]
    counts, ages = look.counts, look.ages
    done, failed = rates(looks, lambda counts: counts.completed), rates(looks, lambda counts: counts.failed)
    waits = max(ages.pending or 0, ages.in_lanes or 0)
    took = latencies(looks)
    charts = [
        chart("Waiting", f"{counts.waiting:,}", [of_each(looks, lambda look: look.counts.waiting)]),
        chart("Oldest that waits", age(waits), [of_each(looks, _oldest_s)], _span),
        chart(
            "Done a second",
            _newest(done, "{:,.3g}".format),
            [done, failed],
            about="Red: those that failed for good.",
        ),
        chart(
            "Latency",
            _newest(took, _span),
            [took],
            _span,
            "From when a job can be claimed until it is done, in the mean of the last minute.",
        ),
    ]
    facts = [
        ("Waiting", counts.pending, ages.pending),
        ("Waiting in lanes", counts.in_lanes, ages.in_lanes),
        ("In flight", counts.active, ages.active),
        ("Scheduled", counts.scheduled, ages.scheduled),
        ("Waiting for children", counts.parents, ages.parents),
        ("Dead", counts.dead, ages.dead),
        ("Done so far", counts.completed, None),
        ("Failed for good", counts.failed, None),
    ]
    deepest = [(_lane(lane), lane.depth, lane.in_flight) for lane in lanes]
    return live(
        "overview",
        [tag("p", _linked(name, note), class_="note") for note in _noted(name, look)],
        tag("p", f"No more than {rate_words(look.rate)} are handed out.", class_="note calm")
        if look.rate
        else None,
        tag("div", charts, class_="charts"),
        listed(
            (what, [f"{jobs:,}", tag("small", f" oldest {age(old)}") if old else None])
            for what, jobs, old in facts
        ),
        tag("p", f"{look.held:,} of them wait in lanes that are paused.", class_="empty")
        if look.held
        else None,
        tag("section", tag("h2", "Deepest lanes"), table(("Lane", "Waiting", "In flight"), deepest))
        if deepest
        else None,
    )


def listed(facts: Iterable[tuple[str, Inner]]) -> Html:
    """Facts with their names; one that is nothing is left out."""
    return tag("dl", [tag("div", tag("dt", fact), tag("dd", told)) for fact, told in facts if told])


def _span(seconds: float) -> str:
    return f"{seconds:,.0f} s" if 100 <= seconds <= 1_000 else age(round(seconds * 1_000))


def _oldest_s(look: Snapshot) -> float:
    return max(look.ages.pending or 0, look.ages.in_lanes or 0) / 1_000


def _newest(line: Points, told: Callable[[float], str]) -> str:
    value = line[-1][1] if line else None
    return "-" if value is None else told(value)


def jobs(name: str, state: str, found: Sequence[JobRow]) -> Html:
    """A page of the jobs in one state."""
    timed = {"active": "Lease ends", "scheduled": "Due"}.get(state)
    columns = ("Job", "Lane", "Enqueued", *([timed] if timed else []), "Claims", "Payload")
    rows: list[Sequence[Inner]] = [
        (
            job_link(name, job.id),
            job.group and lane_name(job.group),
            ago(job.minted_ms),
            *([ago(job.due_ms)] if timed else []),
            job.claims,
            tag("code", text(job.payload, _BRIEF)),
        )
        for job in found
    ]
    return join([table(columns, rows, _NOTHING[state]), _further(found, "before")])


def job_link(queue: str, id: str, label: str = "") -> Html:
    """The way to the page of a job."""
    return tag("a", label or id, href=f"/queue/{queue}/job?id={id}", class_="id")


def _further(found: Sequence[JobRow | DeadLetter], name: str) -> Html | None:
    """The way to the next page, where there may be one."""
    if len(found) < PAGE:
        return None
    return tag("p", tag("a", "Older ones", href="?" + urlencode({name: found[-1].id}), class_="button"))


def dead(name: str, letters: Sequence[DeadLetter], count: int) -> Html:
    """Dead letters with what went wrong, to be sent back or removed."""
    if not letters:
        return tag("p", "No job is dead.", class_="empty")
    every = tag("label", tag("input", type="checkbox", data_every=True), f" Choose all {len(letters)}")
    return tag(
        "form",
        tag(
            "div",
            every,
            button("Requeue", "requeue", class_="good"),
            button("Remove", "remove", sure="Remove the chosen jobs for good?", class_="bad"),
            button(f"Requeue all {count:,}", "requeue-all", sure=f"Let all {count:,} dead jobs wait again?")
            if count > len(letters)
            else None,
            class_="bar",
        ),
        tag("ul", [tag("li", _letter(name, letter)) for letter in letters], class_="letters"),
        _further(letters, "after"),
        method="post",
    )


def _letter(name: str, letter: DeadLetter) -> Html:
    facts = [
        f"lane {lane_name(letter.group)}" if letter.group else None,
        number_of(letter.claims, "claim"),
        f"{number_of(letter.stalled, 'lease')} lapsed" if letter.stalled else None,
    ]
    return join(
        [
            tag("input", type="checkbox", name="id", value=letter.id, aria_label=f"Choose {letter.id}"),
            tag(
                "div",
                tag("h3", text(letter.reason, ERROR_LENGTH) or "No reason was recorded."),
                tag(
                    "p",
                    job_link(name, letter.id),
                    tag("span", "died ", ago(letter.died_ms)) if letter.died_ms else None,
                    [tag("span", fact) for fact in facts if fact],
                ),
                tag("code", text(letter.payload, _BRIEF)) if letter.payload else None,
                failures(letter.history, text(letter.traceback, _WHOLE)),
            ),
        ]
    )


def failures(told: Sequence[Failure], traceback: str) -> Html:
    """What is known of failures, folded up."""
    rows = [(ago(each.at_ms), each.token, each.reason) for each in told]
    return join(
        [
            tag("details", tag("summary", "Traceback"), tag("pre", traceback)) if traceback else None,
            tag(
                "details",
                tag("summary", number_of(len(rows), "failure")),
                table(("When", "Claim", "Reason"), rows, ""),
            )
            if rows
            else None,
        ]
    )


def _lane(lane: LaneRow) -> Html:
    return tag("span", lane_name(lane.group), tag("em", "paused") if lane.paused else None, title=lane.group)


def lanes(found: Sequence[LaneRow]) -> Html:
    """The lanes that have work or are held back, to be paused and served again."""
    rows = [
        (
            _lane(lane),
            lane.depth,
            lane.in_flight,
            lane.limit,
            rate_words(lane.rate) if lane.rate else None,
            lane.weight if lane.weight > 1 else None,
            tag(
                "form",
                tag("input", type="hidden", name="group", value=lane.group),
                button("Resume", "resume", class_="good") if lane.paused else button("Pause", "pause"),
                method="post",
            ),
        )
        for lane in found
    ]
    columns = ("Lane", "Waiting", "In flight", "Limit", "Rate", "Jobs a turn", "")
    return table(columns, rows, "No lane has work or is held back.")


def repeats(found: Sequence[Repeat]) -> Html:
    """Return a table of repeats, each with a button to cancel it."""
    rows = [
        (
            text(each.name, _BRIEF),
            text(each.cron, _BRIEF) or f"every {age(each.every_ms)}",
            ago(each.next_ms),
            each.group and lane_name(each.group),
            tag("code", text(each.payload, _BRIEF)),
            tag(
                "form",
                # Percent-encoding carries control characters through the page unchanged.
                tag("input", type="hidden", name="quoted_name", value=quote(each.name)),
                tag(
                    "details", tag("summary", "Cancel"), button("Cancel this repeat", "cancel", class_="bad")
                ),
                method="post",
            )
            if len(each.name) <= REPEAT_CHARS
            else None,
        )
        for each in found
    ]
    return table(("Name", "Schedule", "Next", "Lane", "Payload", ""), rows, "No repeats.")


def job(name: str, id: str, state: State, row: Mapping[str, Excerpt]) -> Html:
    """Return a job's fields and the buttons that act on it."""
    if state is State.ABSENT:
        ended = f"{name} has no job {id}: it ended and is forgotten, was removed, or never was."
        return tag("p", ended, class_="empty")
    shown = {field: text(value, _BRIEF) for field, value in row.items()}
    payload = row.get("payload")
    facts: list[tuple[str, Inner]] = [
        ("State", str(state).replace("_", " ")),
        ("Lane", lane_name(row["group"].decode(errors="replace")) if "group" in row else None),
        ("Enqueued", ago(parse(id).unix_ms)),
        ("Claims", shown.get("attempts", "0")),
        ("Natural key", shown.get("dedup")),
        ("Parent", _parent(name, shown)),
        ("Checkpoint", shown.get("checkpoint")),
        ("Progress", shown.get("progress")),
        ("Result", shown.get("result")),
    ]
    return join(
        [
            tag("h2", id, class_="id"),
            tag("p", shown["last_error"], class_="bad") if shown.get("last_error") else None,
            tag("form", _acts(state), method="post", class_="bar") if payload is not None else None,
            listed(facts),
            failures(history(row.get("history", b"")), text(row.get("traceback"), _WHOLE)),
            _payload(payload)
            if payload is not None
            else tag("p", "Its payload is removed, its id is taken for a while.", class_="empty"),
        ]
    )


def _acts(state: State) -> Html:
    gone = button(
        "Remove",
        "remove",
        sure="Remove this job for good? A worker that has it in hand finds it gone.",
        class_="bad",
    )
    if state is State.DEAD:
        return join([button("Requeue", "requeue", class_="good"), gone])
    stop = button("Cancel", "cancel", sure="Cancel this job? A handler that works on it is stopped.")
    return join([stop, gone])


def _parent(name: str, row: Mapping[str, str]) -> Html | None:
    return job_link(row.get("parent_queue") or name, row["parent"]) if row.get("parent") else None


def _payload(payload: Excerpt) -> Html:
    """A payload as far as a page can show it: JSON laid out, and bytes that are no text spelled out."""
    size = f"{payload.size:,} bytes"
    try:
        shown = payload.decode()
    except UnicodeDecodeError:
        shown, size = text(payload, _WHOLE), f"{size} that are no text"
    if shown[:1] in ("{", "[") and len(shown) <= _WHOLE and len(payload) == payload.size:
        try:
            shown = json.dumps(json.loads(shown), indent=2, ensure_ascii=False)
        except (ValueError, RecursionError):
            size = f"{size}, no valid JSON"
    if len(shown) > _WHOLE:
        shown, size = shown[:_WHOLE] + "…", f"{size}, truncated"
    return tag("section", tag("h2", "Payload ", tag("small", size)), tag("pre", shown))


def log(lines: Sequence[str]) -> Html | None:
    """Return the section with a job's log, unless it is empty."""
    return tag("section", tag("h2", "Log"), tag("pre", "\n".join(lines))) if lines else None


def children(name: str, heard: Children) -> Html | None:
    """Return the section with a job's finished children, unless there are none."""
    if not heard.results and not heard.failures:
        return None
    rows = [
        (job_link(name, id), "done", tag("code", text(result, _BRIEF)))
        for id, result in heard.results.items()
    ]
    rows += [
        (job_link(name, id), "dead", tag("code", text(why, _BRIEF))) for id, why in heard.failures.items()
    ]
    return tag(
        "section",
        tag("h2", "Finished children"),
        table(("Job", "Outcome", "Result"), rows),
    )
