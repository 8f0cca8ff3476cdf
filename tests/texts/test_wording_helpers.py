"""The helpers that other tests use to recognize a message by its key."""

from __future__ import annotations

import pytest

from tests.support.wording import has_message, message_text


@pytest.mark.parametrize("n", [1, 2, 12_345])
def test_an_omitted_variable_matches_any_value_and_plural_form(n):
    assert has_message(f"before {message_text('coach-left', n=n)} after", "coach-left")


def test_has_message_rejects_a_different_value_or_message_key():
    text = message_text("refused-not-six", places=6, count=5)

    assert has_message(text, "refused-not-six", count=5)
    assert not has_message(text, "refused-not-six", count=7)
    assert not has_message(text, "refused-repeated")


def test_unknown_key_or_variable_is_named_in_the_error():
    with pytest.raises(LookupError, match="no-such-key"):
        has_message("", "no-such-key")
    with pytest.raises(LookupError, match="colour"):
        has_message("", "refused-not-six", colour="red")


def test_message_text_requires_every_variable():
    with pytest.raises(LookupError, match="places"):
        message_text("refused-not-six", count=5)
