"""The generated reference matches the code."""

from __future__ import annotations

import pytest

from codemojex.cli.audit_fixes import FIXES
from codemojex.upkeep.queue_audit import QUEUE_CHECKS
from tests.reference.audit import database_rules
from tests.reference.log_advice import ADVICE
from tests.reference.log_events import log_calls
from tests.reference.pages import FOLDER, PAGES

pytestmark = pytest.mark.slow


@pytest.mark.parametrize("name", PAGES)
def test_generated_page_is_up_to_date(name):
    written = (FOLDER / name).read_text("utf-8")
    assert written == PAGES[name](), "run `make docs` (python -m tests.reference) and commit the result"


def test_every_audit_check_has_a_fix():
    assert set(FIXES) == {*database_rules(), *QUEUE_CHECKS}


def test_an_event_key_identifies_one_message():
    calls = [call for package in ("codemojex", "emq") for call in log_calls(package) if call.key]
    messages = {call.key: call.message for call in calls}
    assert [call.location for call in calls if call.message != messages[call.key]] == []


def test_log_advice_refers_to_existing_events():
    assert set(ADVICE) <= {call.key for package in ("codemojex", "emq") for call in log_calls(package)}


@pytest.mark.parametrize("package", ["codemojex", "emq"])
def test_every_log_call_has_an_event_key(package):
    calls = log_calls(package)
    assert calls
    assert [call.location for call in calls if call.key is None] == []


@pytest.mark.parametrize("package", ["codemojex", "emq"])
def test_every_warning_and_error_has_advice(package):
    keys = {call.key for call in log_calls(package) if call.key and call.level in ("warning", "error")}
    assert sorted(key for key in keys if not ADVICE.get(key)) == [], "add them to log_advice.py"
