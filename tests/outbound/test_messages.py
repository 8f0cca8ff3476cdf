"""Merging notices into one message, and choosing the reaction to a guess."""

from __future__ import annotations

from collections.abc import Sequence
from typing import Any

import pytest

from codemojex.outbound.group_boards import choose_reaction
from codemojex.outbound.messages import Document, NextMessage, Reaction
from codemojex.outbound.messages import compose as compose_at
from codemojex.play.outbox.outbox import Notice
from codemojex.texts import texts_in
from tests.outbound.harness import NOON
from tests.texts import makers

TEXTS = texts_in("en")


def compose(waiting: Sequence[Notice], texts: Any) -> NextMessage:
    return compose_at(waiting, texts, NOON)


def notice(n: int, text: str = "hello", **changes: Any) -> Notice:
    data = {"text": text, **changes.pop("data", {})}
    return Notice(f"JOB{n:011d}", 7, changes.pop("thread_id", 0), "text", data, NOON, **changes)


def test_notices_of_different_topics_do_not_share_a_message() -> None:
    composed = compose([notice(1), notice(2, thread_id=5)], TEXTS)

    assert composed.message is not None
    assert composed.message.ids == (notice(1).id,)


def test_compose_does_not_merge_new_notices_into_a_resent_message() -> None:
    composed = compose([notice(1, sends=1), notice(2, sends=1), notice(3)], TEXTS)

    assert composed.message is not None
    assert composed.message.ids == (notice(1).id, notice(2).id)
    assert composed.message.attempt == 2


def test_compose_sends_only_an_unmerged_notice_as_a_reply() -> None:
    alone = compose([notice(1, reply_to=9)], TEXTS).message
    merged = compose([notice(1, reply_to=9), notice(2, reply_to=10)], TEXTS).message

    assert alone is not None
    assert merged is not None
    assert (alone.reply_to, merged.reply_to) == (9, None)


@pytest.mark.parametrize("flags", [(True, True), (True, False), (False, True)])
def test_a_merged_message_is_silent_only_if_all_its_notices_are(flags: tuple[bool, bool]) -> None:
    merged = compose([notice(n, data={"silent": flag}) for n, flag in enumerate(flags)], TEXTS).message

    assert merged is not None
    assert (len(merged.ids), merged.silent) == (2, all(flags))


def test_compose_includes_identical_texts_once_and_delivers_all_their_notices() -> None:
    """This happens when many guesses are refused for one reason, or when ten people start a game at once."""
    composed = compose([notice(1), notice(2, "other"), notice(3), notice(4, "other")], TEXTS)

    assert composed.message is not None
    assert composed.message.text == "hello\n\nother"
    assert len(composed.message.ids) == 4


def test_compose_keeps_identical_results_of_different_guesses() -> None:
    results = [notice(n, data=makers.blind())._replace(kind="result", guess_id=f"g{n}") for n in (1, 2)]

    composed = compose(results, TEXTS)

    assert composed.message is not None
    first, second = composed.message.text.split("\n\n")
    assert first == second


def test_compose_does_not_merge_an_oversized_notice() -> None:
    composed = compose([notice(1, "x" * 4_000), notice(2)], TEXTS)

    assert composed.message is not None
    assert composed.message.ids == (notice(1).id,)


def test_compose_returns_no_message_for_no_notices() -> None:
    assert compose([], TEXTS).message is None


def test_document_is_sent_as_a_separate_message() -> None:
    file = Notice("JOB00000000002", 7, 0, "document", {"name": "me.json", "content": "{}"}, NOON)

    before = compose([notice(1), file], TEXTS).message
    itself = compose([file, notice(3)], TEXTS).message

    assert before is not None
    assert itself is not None
    assert (before.ids, itself.ids) == ((notice(1).id,), (file.id,))
    assert itself.document == Document("me.json", b"{}")


def test_result_of_a_guess_composed_with_buttons_is_not_a_reply() -> None:
    assert compose([notice(1, reply_to=-10_001)], TEXTS).message is not None
    assert compose([notice(1, reply_to=-10_001)], TEXTS).message.reply_to is None  # type: ignore[union-attr]


GUESS = ["🍎", "🍌", "🍇", "🍓", "🍒", "🍍"]
RESULT = {"symbols": GUESS, "mode": "classic", "total": 480, "new_best": False}


@pytest.mark.parametrize(
    ("data", "emoji"),
    [
        (RESULT, "👍"),
        (RESULT | {"new_best": True}, "🔥"),
        (RESULT | {"total": 600, "new_best": True}, "🎉"),
        (RESULT | {"mode": "pegs", "total": None, "exact": 5}, "👌"),
        (RESULT | {"mode": "pegs", "total": None, "exact": 6}, "🎉"),
        (RESULT | {"symbols": GUESS[:4], "mode": "pegs", "total": None, "exact": 4}, "🎉"),
        (RESULT | {"mode": "blind", "total": None}, "👌"),
    ],
)
def test_reaction_reveals_no_more_than_the_mode(data: dict[str, Any], emoji: str) -> None:
    result = Notice("JOB00000000001", -7, 0, "result", data, NOON, reply_to=5)
    assert choose_reaction(result) == Reaction(5, emoji)


def test_late_and_button_composed_guesses_get_no_reaction() -> None:
    late = Notice("JOB00000000001", -7, 0, "late", RESULT, NOON, reply_to=5)
    composed = Notice("JOB00000000001", -7, 0, "result", RESULT, NOON, reply_to=-5)
    assert (choose_reaction(late), choose_reaction(composed)) == (None, None)
