"""The generated reference matches the code."""

from __future__ import annotations

import ast
import logging
import re

import pytest

from codemojex.cli.audit_fixes import FIXES
from codemojex.upkeep.queue_audit import QUEUE_CHECKS
from emq.backoff import Outage
from emq.errors import ServerRefused
from tests.reference.audit import database_rules
from tests.reference.log_advice import ADVICE
from tests.reference.log_events import log_calls
from tests.reference.log_wordings import WORDINGS
from tests.reference.markdown import ROOT
from tests.reference.pages import FOLDER, PAGES

pytestmark = pytest.mark.slow

SHORTEST_SEARCH = 10  # characters


def printed_messages() -> dict[str, list[str]]:
    """Return the wordings that the page of log events prints for each of emq's keys."""
    rows = re.findall(r"^\| `(emq\.[\w.]+)` \| \w+ \| (.*?) \|", PAGES["log-events.md"](), re.MULTILINE)
    return {key: cell.split(" **or** ") for key, cell in rows}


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


def test_every_printed_message_has_a_phrase_that_finds_only_its_event():
    printed = printed_messages()

    def is_searchable(key: str, message: str) -> bool:
        others = "\n".join(each for other in printed.keys() - {key} for each in printed[other])
        return any(len(part.strip()) >= SHORTEST_SEARCH and part not in others for part in message.split("…"))

    assert printed.keys() == {call.key for call in log_calls("emq") if call.key}
    assert [
        (key, message) for key in printed for message in printed[key] if not is_searchable(key, message)
    ] == [], "add the whole messages to log_wordings.py"


def test_the_page_prints_the_recoveries_that_a_worker_logs(caplog):
    outage = Outage("mail", logging.getLogger("emq.worker"))
    with caplog.at_level(logging.INFO):
        for error in (OSError(), ServerRefused("NOPERM", "no permission")):
            outage.failed("claiming", error)
            outage.succeeded("claiming")

    logged = [record.getMessage() for record in caplog.records if record.event_key == "emq.server.recovered"]
    assert [re.sub("mail|claiming", "…", line) for line in logged] == printed_messages()[
        "emq.server.recovered"
    ]


def test_a_whole_message_fits_its_call_and_adds_only_text_from_the_source():
    formats = {call.key: call.message for call in log_calls("emq")}
    nodes = (
        node for path in (ROOT / "emq").rglob("*.py") for node in ast.walk(ast.parse(path.read_text("utf-8")))
    )
    source_text = "\n".join(str(node.value) for node in nodes if isinstance(node, ast.Constant))

    for key, messages in WORDINGS.items():
        for message in messages:
            match = re.fullmatch("(.+)".join(map(re.escape, formats[key].split("…"))), message)
            assert match, f"{key} no longer logs {message!r}; update log_wordings.py"
            added = [part.strip() for argument in match.groups() for part in argument.split("…")]
            assert [part for part in added if part not in source_text] == [], (
                f"update {key} in log_wordings.py"
            )
