"""A queue's dead letters."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import replace
from urllib.parse import quote

from ...monitoring.display import describe_scope, format_count, lane_name, text
from ...monitoring.work_names import work_name
from ...queue.search import DeadGroup, DeadSummary, LaneJobs
from ...queue.selection import Selection
from ...queue.settling import ERROR_LENGTH
from ...queue.views import DeadLetter
from ..markup import (
    Content,
    Html,
    ago,
    button,
    collapsed,
    join,
    may_write,
    row_form,
    tag,
)
from ..paging import Pager
from .parts import (
    DETAIL_CHARS,
    PREVIEW_CHARS,
    failures,
    job_lane_link,
    job_link,
    lane_search,
    lane_table,
    list_url,
    next_page_link,
    preview,
)

_ERRORS_PER_TASK = 5
_OPEN_GROUPS = 6
_LANE_COLUMNS = ("Lane", "Dead letters", "Latest error", "")


def groups(name: str, summary: DeadSummary, selection: Selection, pager: Pager) -> Html:
    """Render the number of dead letters of each task, error and lane, with buttons that requeue them."""
    tasks, lane = summary.tasks, selection.lane
    cards = [_task_card(name, task, lane, f"-{index}") for index, task in enumerate(pager.rows(tasks))]
    first, others = cards[:_OPEN_GROUPS], cards[_OPEN_GROUPS:]
    rest = join(tag("ul", others, class_="groups") if others else None, pager.links(len(tasks)))
    return join(
        tag("ul", first, class_="groups") if first else None,
        collapsed(format_count(len(tasks) - len(first), "more task"), rest) if others else rest,
        _lanes(name, summary, selection) if summary.lanes and not (lane and len(tasks) == 1) else None,
    )


def _lanes(name: str, summary: DeadSummary, selection: Selection) -> Html:
    """Render the lanes with the most dead letters. Each link and button keeps to the page's task and error."""
    rows = [_lane_row(name, lane, replace(selection, lane=lane.name or lane.group)) for lane in summary.lanes]
    return tag(
        "section",
        tag("h2", "By lane"),
        lane_table(_LANE_COLUMNS, rows, summary.lane_count),
        None if selection.lane else lane_search(name, "dead", selection.task),
    )


def _lane_row(name: str, lane: LaneJobs, selection: Selection) -> Sequence[Content]:
    url, latest = list_url(name, "dead", selection), lane.latest
    return (
        tag("a", lane_name(selection.lane), href=url, title=lane.group, class_="lane"),
        lane.jobs,
        tag("p", text(latest.reason, PREVIEW_CHARS), " ", tag("small", ago(latest.died_ms))),
        _requeue_form(name, replace(selection, until_ms=latest.died_ms), lane.jobs, f"-{lane.group}"),
    )


def _task_card(name: str, task: DeadGroup, lane: str, key: str) -> Html:
    errors = task.errors[:_ERRORS_PER_TASK]
    other_count = task.count - sum(error.count for error in errors)
    rows = [
        tag(
            "div",
            tag("b", error.count),
            tag(
                "p",
                _group_link(name, error, lane, error.reason or "No reason was recorded."),
                tag("small", " latest example, ", ago(error.died_ms)),
            ),
            _requeue_form(name, _counted(error, lane), error.count, f"{key}-{index}")
            if error.count < task.count
            else None,
        )
        for index, error in enumerate(errors)
    ]
    heading = tag("h2", _group_link(name, task, lane, work_name(name, task.task)))
    return tag(
        "li",
        tag("header", heading, _requeue_form(name, _counted(task, lane), task.count, key, class_="good")),
        rows,
        tag("div", tag("b", other_count), tag("p", "Other errors")) if other_count else None,
    )


def _counted(group: DeadGroup, lane: str) -> Selection:
    """Return the selection of a group's jobs. Those that die later were not counted."""
    return Selection(group.task, group.kind, group.died_ms, lane)


def _group_link(name: str, group: DeadGroup, lane: str, label: str) -> Html:
    return tag("a", text(label, PREVIEW_CHARS), href=list_url(name, "dead", _counted(group, lane)))


def _requeue_form(name: str, selection: Selection, count: int, key: str, **attributes: str) -> Html:
    question = f"Run {format_count(count, 'job')}{describe_scope(name, selection)} again?"
    return row_form(
        button(f"Requeue {count:,}", "requeue-group", confirm=question, key=key, **attributes),
        task=quote(selection.task),
        error=quote(selection.kind),
        until=selection.until_ms or 0,
        **({"lane": selection.lane} if selection.lane else {}),
    )


def dead(
    name: str, selection: Selection | None, letters: Sequence[DeadLetter], count: int, now_ms: int
) -> Html:
    """Render dead letters with their errors, and buttons to requeue or remove them.

    ``count`` is the number of the queue's dead letters, and ``now_ms`` is the server's time.
    """
    if not letters:
        return tag("p", f"No dead letters{describe_scope(name, selection)}.", class_="empty")
    select_all = tag("label", tag("input", type="checkbox", data_every=True), f" Select all {len(letters)}")
    return tag(
        "form",
        tag(
            "div",
            select_all,
            button("Requeue", "requeue", class_="good"),
            button("Remove", "remove", confirm="Permanently remove the selected jobs?", class_="bad"),
            _requeue_all(count, now_ms) if count > len(letters) and selection is None else None,
            class_="bar",
        )
        if may_write()
        else None,
        tag(
            "ul",
            [tag("li", _dead_letter_card(name, letter, selection)) for letter in letters],
            class_="letters",
        ),
        next_page_link(name, "dead", selection, letters),
        method="post",
    )


def _requeue_all(count: int, now_ms: int) -> Html:
    question = f"Requeue all {count:,} dead letters, of every task?"
    return join(
        tag("input", type="hidden", name="until", value=now_ms),  # jobs that die later were not counted
        button(f"Requeue all {count:,}", "requeue-all", confirm=question),
    )


def _dead_letter_card(name: str, letter: DeadLetter, selection: Selection | None) -> Html:
    facts: list[Content] = [
        letter.group
        and ["lane ", job_lane_link(name, "dead", letter.group, letter.payload, letter.task_name, selection)],
        format_count(letter.claims, "claim"),
        f"{format_count(letter.stalled, 'lease')} expired" if letter.stalled else None,
    ]
    return join(
        tag("input", type="checkbox", name="id", value=letter.id, aria_label=f"Select {letter.id}")
        if may_write()
        else None,
        tag(
            "div",
            tag("h3", text(letter.reason, ERROR_LENGTH) or "No reason was recorded."),
            tag(
                "p",
                job_link(name, letter.id),
                tag("span", "failed ", ago(letter.died_ms)) if letter.died_ms else None,
                [tag("span", fact) for fact in facts if fact],
            ),
            preview(letter.payload) if letter.payload else None,
            failures(letter.history, text(letter.traceback, DETAIL_CHARS)),
        ),
    )
