"""A readable record of everything said in a test, shown when the test fails."""

from __future__ import annotations

from dataclasses import dataclass, field

from codemojex.local.telegram import Event, EventKind
from codemojex.texts.widths import shown_label

_EVENT_LABELS = {
    EventKind.MESSAGE: "",
    EventKind.EDITED: ", edited",
    EventKind.DELETED: ", deleted",
    EventKind.UNPINNED: ", unpinned",
    EventKind.ANSWER: ", toast",
    EventKind.REACTION: ", reaction",
    EventKind.ACTION: ", action",
}
_INDENT = "\n" + " " * 6


@dataclass
class Transcript:
    """A log of every message and action in a test, shown when it fails."""

    lines: list[str] = field(default_factory=list)

    def did(self, chat: str, who: str, what: str) -> None:
        """Record a person's action that produces no event."""
        self.lines.append(f"{chat} | {who} {what}")

    def heard(self, chat: str, who: str, event: Event) -> None:
        """Record an event in a chat."""
        number = "" if event.message_id is None else f" #{event.message_id}"
        text = (event.detail or event.text or _describe_service_message(event)).replace("\n", _INDENT)
        self.lines.append(
            f"{chat} | {who}{_EVENT_LABELS[event.kind]}{number}: {text}{_format_buttons(event)}"
        )

    def __str__(self) -> str:
        return "\n".join(self.lines) or "(nothing was said)"


def _describe_service_message(event: Event) -> str:
    """Describe a service message: a join, a departure or a pin."""
    raw = {} if event.message is None else event.message.raw
    if "pinned_message" in raw:
        return f"(pinned #{raw['pinned_message']['message_id']})"
    new_member_names = ", ".join(each["first_name"] for each in raw.get("new_chat_members", ()))
    departed_member = raw.get("left_chat_member")
    return (
        f"({new_member_names} joined)"
        if new_member_names
        else f"({departed_member['first_name']} left)"
        if departed_member
        else ""
    )


def _format_buttons(event: Event) -> str:
    """Return the buttons as a phone shows them, with a label cut if it is too long for its row."""
    rows = [] if event.message is None else event.message.keyboard
    return "".join(
        _INDENT + " ".join(f"[{shown_label(button['text'], len(row))}]" for button in row) for row in rows
    )
