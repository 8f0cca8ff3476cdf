"""The tables of the key list and the state machine match the Lua headers and the code."""

from __future__ import annotations

import re

from emq.keys import Keyspace
from emq.scripts import folder
from tests.emq.core.script_calls import VERBS, header

DOCS = folder().parent / "docs/contributing/emq"
KEYS = (DOCS / "keys.md").read_text()
MACHINE = (DOCS / "state-machine.md").read_text()

FIRST_COLUMN = {
    word
    for line in KEYS.splitlines()
    if line.startswith("| `")
    for word in re.findall(r"`([^`]+)`", line.split("|")[1])
}


def test_every_keyspace_key_is_documented() -> None:
    keys = Keyspace("q")
    suffixes = {getattr(keys, name).removeprefix(keys.base) for name in keys.__slots__ if name != "queue"}

    assert suffixes - {"", "job:", "g:", "declared:", "journal:"} <= FIRST_COLUMN
    assert {
        "job:<id>",
        "g:<group>:pending",
        "declared:<name>",
        "{emq}:version",
        "{emq}:node:<n>",
    } <= FIRST_COLUMN


def test_every_key_in_a_script_header_is_documented() -> None:

    named_otherwise = {
        "workers",
        "<name>",
        "row",
        "job:<new>",
        "base",
        "nodes",
        "node:<number>",
        "lane",
        "logs",
        "receipts",
        "followers",
        "source",
        "g:<source>:pending",
    }
    for head in map(header, VERBS):
        assert (head.built | set(head.keys.values())) - named_otherwise <= FIRST_COLUMN, head.title
    assert {"emq:receipts:{q}", "emq:receipts:{q}:followers"} <= FIRST_COLUMN


def test_every_job_row_field_is_documented() -> None:
    assert {"state", "attempts", "payload", "group", "last_error", "stalled"} <= FIRST_COLUMN


def test_every_error_code_of_a_script_is_documented() -> None:
    codes = {reply for verb in VERBS for reply in header(verb).replies if reply.startswith("EMQ")}

    assert codes <= set(re.findall(r"`(EMQ[A-Z]+)`", MACHINE))
