"""Telegram's entities as styles, and as plain text."""

from __future__ import annotations

from datetime import UTC, datetime
from typing import Any

import pytest
from hypothesis import given
from hypothesis import strategies as st

from codemojex.local.telegram import Event, EventKind, Message
from codemojex.local.telegram.entities import parse_html, utf16_length
from codemojex.local.terminal.incoming import ShownMessage
from codemojex.local.terminal.output import render_lines, render_plain, styled_text


def make_message(html: str, **extra: Any) -> Message:
    text, entities = parse_html(html, lambda _: None)
    chat = {"id": 1, "type": "private", "first_name": "Ada"}
    return Message({"message_id": 1, "date": 0, "chat": chat, "text": text, "entities": entities, **extra})


def shown_event(
    kind: EventKind, message: Message | None = None, detail: str = "", **extra: Any
) -> ShownMessage:
    return ShownMessage(Event(kind, datetime(2027, 1, 1, tzinfo=UTC), 1, message, detail), **extra)


def printed(kind: EventKind, message: Message | None = None, detail: str = "", **extra: Any) -> str:
    return render_plain(shown_event(kind, message, detail, **extra), "edited")


def test_styled_applies_each_entity_to_its_own_span() -> None:
    text = styled_text(make_message("🍎🍌 <b>bold🍇</b> <code>code</code> <i>it</i>"))
    assert [(text.plain[span.start : span.end], span.style) for span in text.spans] == [
        ("bold🍇", "bold"),
        ("code", "cyan"),
        ("it", "italic"),
    ]


def test_a_score_bar_is_coloured_by_how_full_it_is() -> None:
    for bar, colour in (("▰▰▱▱▱▱", "red"), ("▰▰▰▱▱▱", "yellow"), ("▰▰▰▰▰▰", "green")):
        text = styled_text(make_message(f"420/600\n{bar} a▰b"))
        spans = {
            str(span.style): text.plain[span.start : span.end] for span in text.spans if span.end > span.start
        }
        assert spans.get(colour) == bar.replace("▱", "")
        assert spans.get("dim", "") == bar.replace("▰", "")


def test_links_are_rendered_with_their_url() -> None:
    message = make_message('<a href="https://x.org/r">rules</a> and <a href="https://y.org/">more</a>')
    expected = "rules (https://x.org/r) and more (https://y.org/)"
    assert styled_text(message).plain == expected
    assert printed(EventKind.MESSAGE, message) == expected


def test_messages_edits_and_callback_answers_render_as_plain_text() -> None:
    message = make_message("<b>hi</b>")
    assert printed(EventKind.MESSAGE, message) == "hi"
    assert printed(EventKind.EDITED, message) == "(edited) hi"
    assert printed(EventKind.ANSWER, detail="noted") == "(noted)"


def test_an_edit_shows_only_the_changed_lines() -> None:
    message = make_message("<b>one</b>\ntwo\nthree")
    assert printed(EventKind.EDITED, message, lines=frozenset({1, 2})) == "(edited) two\nthree"
    assert [
        row.plain for row in render_lines(shown_event(EventKind.EDITED, message, lines=frozenset({0, 2})))
    ] == [
        "one",
        "three",
    ]
    assert printed(EventKind.EDITED, message, lines=frozenset(), buttons=[["[1 go]"]]) == "(edited)\n[1 go]"


def test_remarks_are_printed_below_the_message_in_parentheses() -> None:
    assert printed(EventKind.MESSAGE, make_message("yours"), remarks=["kept"]) == "yours\n(kept)"


def test_a_document_is_shown_with_its_name_and_size() -> None:
    message = make_message("yours", document={"file_name": "you\x1b.json", "file_size": 12_345})
    assert printed(EventKind.MESSAGE, message) == "yours\n[you .json, 12,345 bytes]"


def test_control_characters_in_a_message_are_replaced_by_spaces() -> None:
    message = make_message("\x1b[2Jgone\x9b31m\x07\u202e")
    assert printed(EventKind.MESSAGE, message) == " [2Jgone 31m  "
    assert styled_text(message).plain == " [2Jgone 31m  "


def test_buttons_are_shown_with_their_numbers() -> None:
    rows = render_lines(
        shown_event(EventKind.MESSAGE, make_message("x"), buttons=[["[1 go]", "[2 no]"], ["[3 so]"]])
    )
    assert [row.plain for row in rows] == ["x", "[1 go]  [2 no]", "[3 so]"]


@pytest.mark.slow
@given(
    st.text("ab🍎é🇩\u200d", max_size=8), st.text("ab🍎é", min_size=1, max_size=8), st.text("a🍎", max_size=4)
)
def test_styled_converts_utf16_offsets_for_any_text(before: str, bold: str, after: str) -> None:
    message = make_message("x")
    message.raw["text"] = before + bold + after
    message.raw["entities"] = [{"type": "bold", "offset": utf16_length(before), "length": utf16_length(bold)}]
    (span,) = styled_text(message).spans
    assert styled_text(message).plain[span.start : span.end] == bold
