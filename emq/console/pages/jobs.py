"""Lists of jobs, and one job's page."""

from __future__ import annotations

import json
from collections.abc import Callable, Mapping, Sequence
from dataclasses import replace
from urllib.parse import quote

from ...ids import parse
from ...monitoring.display import describe_scope, format_count, format_timestamp, text
from ...monitoring.fleet import CANCELLED_RUN_NOTE, Start
from ...monitoring.previews import Excerpt
from ...queue.dead_letter_log import task_name
from ...queue.selection import Selection
from ...queue.settling import ERROR_LENGTH
from ...queue.task_jobs import TaskJobs
from ...queue.views import JobRow, State, history
from ...results import Children
from ..markup import (
    Content,
    Html,
    ago,
    button,
    definition_list,
    join,
    row_form,
    table,
    tag,
)
from .parts import (
    DETAIL_CHARS,
    PREVIEW_CHARS,
    failures,
    job_lane_link,
    job_link,
    list_url,
    next_page_link,
    preview,
    task_link,
)

_NOUNS = {
    "pending": "waiting jobs",
    "active": "active jobs",
    "scheduled": "scheduled jobs",
    "retrying": "retrying jobs",
    "parents": "jobs waiting for children",
}
_TIME_COLUMNS = {"active": ["Started", "Worker", "Lease expires"], "scheduled": ["Due"], "retrying": ["Due"]}


def jobs(
    name: str,
    state: str,
    selection: Selection | None,
    job_rows: Sequence[JobRow],
    starts: Mapping[str, Start],
) -> Html:
    """Render one page of the jobs in a state."""
    time_columns = _TIME_COLUMNS.get(state, [])
    columns = ("Job", "Lane", "Enqueued", *time_columns, "Claims", "Payload")
    rows: list[Sequence[Content]] = [
        (
            job_link(name, job.id),
            job.group and job_lane_link(name, state, job.group, job.payload, within=selection),
            ago(job.minted_ms),
            *(_start_cells(starts.get(job.id)) if state == "active" else []),
            *([ago(job.due_ms)] if time_columns else []),
            job.claims,
            [
                preview(
                    job.payload,
                    list_url(
                        name, state, replace(selection or Selection(), task=task_name(job.payload) or "")
                    ),
                ),
                job.reason and tag("p", text(job.reason, PREVIEW_CHARS), class_="bad"),
            ],
        )
        for job in job_rows
    ]
    return join(
        table(columns, rows, f"No {_NOUNS[state]}{describe_scope(name, selection)}."),
        next_page_link(name, state, selection, job_rows),
    )


def task_actions(
    queue: str,
    selection: Selection,
    jobs: TaskJobs,
    caveats: Sequence[str],
    to_field: Callable[[Sequence[str]], str],
) -> Html:
    """Render the counts of a task's or a lane's unfinished jobs, and buttons that retry or remove them.

    ``to_field`` returns the form field that stands for the ids that a button has counted.
    """

    def form(verb: str, action: str, ids: Sequence[str], note: str, style: str, **fields: str) -> Content:
        question = f"{verb} {format_count(len(ids), 'job')}{describe_scope(queue, selection)} {note}"
        return counted_form(verb, action, question, len(ids), selection, to_field(ids), style, **fields)

    due, every = jobs.removable(delayed=False), jobs.removable(delayed=True) if jobs.delayed else []
    delayed_note = ["Delayed jobs stay."] if jobs.delayed else []
    return tag(
        "div",
        tag("span", jobs.summary()),
        form("Retry", "retry-task", jobs.retrying, "now? Delayed jobs keep their times.", "good"),
        form("Remove", "remove-task", due, " ".join(["permanently?", *delayed_note, *caveats]), "bad"),
        form("Remove all", "remove-task", every, " ".join(["permanently?", *caveats]), "bad", delayed="1"),
        class_="pager",
    )


def counted_form(
    verb: str,
    action: str,
    question: str,
    count: int,
    selection: Selection,
    counted: str,
    style: str,
    **fields: str,
) -> Html | None:
    """Render a button that acts on the ``count`` selected jobs for which ``counted`` stands, if there are any."""
    submit = button(f"{verb} {count:,}", action, confirm=question, key="".join(fields), class_=style)
    lane = {"lane": selection.lane} if selection.lane else {}
    return row_form(submit, task=quote(selection.task), counted=counted, **lane, **fields) if count else None


def _start_cells(start: Start | None) -> list[Content]:
    if start is None:
        return [tag("small", "not reported"), None]
    return [
        ago(start.started_ms),
        tag("a", start.place, href="/workers", class_=None if start.worker_alive else "bad"),
    ]


def found(id: str, states: Mapping[str, State | None], coverage: str) -> Html:
    """Render the result of a search that did not find a job in exactly one queue."""
    rows = [(job_link(name, id, name), _state_label(state)) for name, state in states.items() if state]
    unread = ", ".join(name for name, state in states.items() if state is None)
    message = (
        f"None of this console's queues has a job {id}. It may have finished or been removed. {coverage}"
    )
    return join(
        tag("p", f"These queues could not be searched: {unread}.", class_="note") if unread else None,
        table(("Queue", "State"), rows, f"No other queue has a job {id}." if unread else message),
    )


def _state_label(state: State) -> str:
    return str(state).replace("_", " ")


def absent(name: str, id: str, coverage: str) -> Html:
    """Say that a queue has neither a job nor a record of it."""
    return tag(
        "p", f"No job {id} in {name}. It may have finished or been removed. {coverage}", class_="empty"
    )


def job(
    name: str, id: str, state: State, row: Mapping[str, Excerpt], start: Start | None, due_ms: int | None
) -> Html:
    """Render a job's fields and its action buttons."""
    previews = {field: text(value, PREVIEW_CHARS) for field, value in row.items()}
    payload = row.get("payload")
    facts: list[tuple[str, Content]] = [
        ("State", _state_label(state)),
        (
            "Due",
            None
            if due_ms is None
            else [ago(due_ms), tag("p", tag("small", format_timestamp(due_ms), " UTC"))],
        ),
        ("Task", (task := task_name(payload or b"")) and task_link(name, task)),
        *(zip(("Started", "Worker"), _start_cells(start), strict=True) if start else ()),
        ("Lane", (group := previews.get("group")) and job_lane_link(name, "lanes", group, payload or b"")),
        ("Enqueued", ago(parse(id).unix_ms)),
        ("Claims", previews.get("attempts", None if state is State.COMPLETED else "0")),
        ("Deduplication key", previews.get("dedup")),
        ("Parent", _parent_link(name, previews)),
        ("Checkpoint", previews.get("checkpoint")),
        ("Progress", previews.get("progress")),
        ("Result", previews.get("result")),
    ]
    return join(
        tag("h2", id, class_="id"),
        tag("p", text(row["last_error"], ERROR_LENGTH), class_="bad") if previews.get("last_error") else None,
        tag("div", row_form(_action_buttons(state), state=state), class_="bar")
        if payload is not None
        else None,
        definition_list(facts),
        failures(history(row.get("history", b"")), text(row.get("traceback"), DETAIL_CHARS)),
        _payload(payload)
        if payload is not None
        else tag(
            "p",
            "The server keeps only the ID, for deduplication, and any result.",
            class_="empty",
        ),
    )


def _action_buttons(state: State) -> Html:
    question = "Permanently remove this job? A worker that is running it can no longer complete it."
    remove_button = button("Remove", "remove", confirm=question, class_="bad")
    if state is State.DEAD:
        return join(button("Requeue", "requeue", class_="good"), remove_button)
    question = f"Cancel this job? {CANCELLED_RUN_NOTE}" if state is State.ACTIVE else "Cancel this job?"
    return join(button("Cancel", "cancel", confirm=question), remove_button)


def _parent_link(name: str, row: Mapping[str, str]) -> Html | None:
    return job_link(row.get("parent_queue") or name, row["parent"]) if row.get("parent") else None


def _payload(payload: Excerpt) -> Html:
    """Render a payload, truncated, with JSON indented and binary data escaped."""
    size = f"{payload.size:,} bytes"
    try:
        payload_text = payload.decode()
    except UnicodeDecodeError:
        payload_text, size = text(payload, DETAIL_CHARS), f"{size}, binary"
    if payload_text[:1] in ("{", "[") and len(payload_text) <= DETAIL_CHARS and len(payload) == payload.size:
        try:
            payload_text = json.dumps(json.loads(payload_text), indent=2, ensure_ascii=False)
        except (ValueError, RecursionError):
            size = f"{size}, invalid JSON"
    if len(payload_text) > DETAIL_CHARS:
        payload_text, size = payload_text[:DETAIL_CHARS] + "…", f"{size}, truncated"
    return tag("section", tag("h2", "Payload ", tag("small", size)), tag("pre", payload_text))


def log(lines: Sequence[str]) -> Html | None:
    """Render a job's log, or return None if it is empty."""
    return tag("section", tag("h2", "Log"), tag("pre", "\n".join(lines))) if lines else None


def children(name: str, outcomes: Children) -> Html | None:
    """Render a job's finished children, or return None if there are none."""
    if not outcomes.results and not outcomes.failures:
        return None
    rows = [
        (job_link(name, id), outcome, tag("code", text(value, PREVIEW_CHARS)))
        for outcome, values in (("done", outcomes.results), ("dead", outcomes.failures))
        for id, value in values.items()
    ]
    return tag("section", tag("h2", "Finished children"), table(("Job", "Outcome", "Result"), rows))
