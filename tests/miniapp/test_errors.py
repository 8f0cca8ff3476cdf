"""The messages of errors."""

from __future__ import annotations

import re

import pytest

from codemojex.config.locales import LANGUAGES
from codemojex.miniapp.errors import error_object
from codemojex.texts.language import language
from tests.texts.refused import SAMPLE_REFUSALS

# Only commands and typed guesses cause these.
CHAT_ONLY = {
    "bad_minutes",
    "bad_option",
    "not_a_setting",
    "not_coached",
    "not_filling",
    "not_one_symbol",
    "one_of_a_kind",
    "topic_unknown",
}


@pytest.mark.parametrize("code", LANGUAGES)
def test_no_message_tells_a_player_in_the_app_to_send_a_command(code):
    messages = {
        refusal.reason: error_object(refusal, language(code))["message"]
        for refusal in SAMPLE_REFUSALS
        if refusal.reason not in CHAT_ONLY
    }
    assert all(messages.values())
    assert {reason: text for reason, text in messages.items() if re.search(r" /[a-z]", text)} == {}
