"""A queue's dead letters."""

from __future__ import annotations

from collections.abc import Sequence
from urllib.parse import quote

from ...monitoring.display import describe_lane, format_count, text
from ...monitoring.work_names import work_name
from ...queue.dead_letter_log import task_name
from ...queue.search import DeadGroup, Selection
from ...queue.settling import ERROR_LENGTH
from ...queue.views import DeadLetter
from ..markup import (
    Html,
    ago,
    button,
    collapsed,
    join,
    row_form,
    tag,
)
from ..paging import Pager
from .parts import (
    DETAIL_CHARS,
    PREVIEW_CHARS,
    failures,
    job_link,
    list_url,
    next_page_link,
    preview,
)

_ERRORS_PER_TASK = 5
_OPEN_GROUPS = 6


def groups(name: str, tasks: Sequence[DeadGroup], pager: Pager) -> Html:
    """Render the number of dead letters of each task and error, with a button that requeues them."""
    cards = [_task_card(name, task, f"-{index}") for index, task in enumerate(pager.rows(tasks))]
    first, others = cards[:_OPEN_GROUPS], cards[_OPEN_GROUPS:]
    rest = join(tag("ul", others, class_="groups") if others else None, pager.links(len(tasks)))
    return join(
        tag("ul", first, class_="groups") if first else None,
        collapsed(format_count(len(tasks) - len(first), "more task"), rest) if others else rest,
    )


def _task_card(name: str, task: DeadGroup, key: str) -> Html:
    errors = task.errors[:_ERRORS_PER_TASK]
    other_count = task.count - sum(error.count for error in errors)
    rows = [
        tag(
            "div",
            tag("b", error.count),
            tag(
                "p",
                _group_link(name, error, error.reason or "No reason was recorded."),
                tag("small", " latest example, ", ago(error.died_ms)),
            ),
            _requeue_form(name, error, f"{key}-{index}") if error.count < task.count else None,
        )
        for index, error in enumerate(errors)
    ]
    heading = tag("h2", _group_link(name, task, work_name(name, task.task)))
    return tag(
        "li",
        tag("header", heading, _requeue_form(name, task, key, class_="good")),
        rows,
        tag("div", tag("b", other_count), tag("p", "Other errors")) if other_count else None,
    )


def _group_link(name: str, group: DeadGroup, label: str) -> Html:
    return tag(
        "a", text(label, PREVIEW_CHARS), href=list_url(name, "dead", Selection(group.task, group.kind))
    )


def _requeue_form(name: str, group: DeadGroup, key: str, **attributes: str) -> Html:
    question = f"Run {format_count(group.count, 'job')} of {text(work_name(name, group.task))} again?"
    return row_form(
        button(f"Requeue {group.count:,}", "requeue-group", confirm=question, key=key, **attributes),
        task=quote(group.task),
        error=quote(group.kind),
        until=group.died_ms,  # jobs that die later were not counted
    )


def dead(name: str, selection: Selection | None, letters: Sequence[DeadLetter], count: int) -> Html:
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
            button(
                f"Requeue all {count:,}",
                "requeue-all",
                confirm=f"Requeue all {count:,} dead letters, of every task?",
            )
            if count > len(letters) and selection is None
            else None,
            class_="bar",
        ),
        tag("ul", [tag("li", _dead_letter_card(name, letter)) for letter in letters], class_="letters"),
        next_page_link(name, "dead", selection, letters),
        method="post",
    )


def _dead_letter_card(name: str, letter: DeadLetter) -> Html:
    facts = [
        f"lane {describe_lane(letter.group, task_name(letter.payload))}" if letter.group else None,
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
            preview(letter.payload) if letter.payload else None,
            failures(letter.history, text(letter.traceback, DETAIL_CHARS)),
        ),
    )
