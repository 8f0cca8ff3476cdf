"""A queue's dead letters."""

from __future__ import annotations

from collections.abc import Sequence

from ...display import format_count, lane_name, text
from ...queue.settling import ERROR_LENGTH
from ...queue.views import DeadLetter
from ..markup import (
    Html,
    ago,
    button,
    join,
    tag,
)
from .parts import (
    DETAIL_CHARS,
    failures,
    job_link,
    next_page_link,
    preview,
)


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
        next_page_link(letters, "after"),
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
            preview(letter.payload) if letter.payload else None,
            failures(letter.history, text(letter.traceback, DETAIL_CHARS)),
        ),
    )
