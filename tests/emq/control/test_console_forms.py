"""The console decodes a form as the standard library does."""

from __future__ import annotations

from urllib.parse import parse_qs

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st

from emq.console.forms import parse_form

pytestmark = pytest.mark.slow

PARTS = [
    "a",
    "=",
    "&",
    "+",
    "%",
    "%2",
    "%25",
    "%5C",
    "%0a",
    "%F0%9F%8D%8E",
    "%ff",
    "\\",
    "\\x41",
    "x",
    "\n",
    "🍎",
]


@settings(max_examples=300, derandomize=True, deadline=None)
@given(st.lists(st.sampled_from(PARTS), max_size=12).map("".join))
def test_parse_form_agrees_with_parse_qs(text):
    assert parse_form(f"a={text}".encode()) == parse_qs(f"a={text}")
