"""mypy checks the kind and the data of a notice where it is written.

Each ``type: ignore`` marks a mistake that it must report: it fails on an ignore that is not needed.
"""

from __future__ import annotations

import pytest

from codemojex.play.outbox import kinds
from codemojex.play.outbox.new_notice import NewNotice


def test_a_kind_creates_a_notice_with_its_stored_name() -> None:
    notice = kinds.SAFE.to(7, {"guesses": 2}, thread_id=3)

    assert notice == NewNotice(7, "safe", {"guesses": 2}, thread_id=3)


def test_a_misspelled_kind_is_a_type_error() -> None:
    with pytest.raises(AttributeError):
        kinds.PUT_OTU.to(7, {})  # type: ignore[attr-defined]


def test_wrong_data_is_a_type_error() -> None:
    kinds.TEXT.to(7, {"text": "Hi", "markpu": None})  # type: ignore[typeddict-unknown-key]
    kinds.LEFT.to(7, {"name": "Ada"})  # type: ignore[typeddict-item]
    kinds.SAFE.to(7, {"guesses": "two"})  # type: ignore[typeddict-item]
    kinds.PUT_OUT.to(7, {"name": "Ada"})  # type: ignore[typeddict-unknown-key]
