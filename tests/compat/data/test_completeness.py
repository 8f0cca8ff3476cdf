"""The checks that stop an incomplete or machine-specific recording from being frozen."""

from __future__ import annotations

import gzip
import json
import sqlite3
from contextlib import closing

from tests.compat.data.completeness import (
    kinds_never_pending,
    missing_outbox_rows,
    unused_columns,
    unused_keys,
)
from tests.compat.data.scrub import scrub_tracebacks, traces


def test_unused_columns_reports_empty_tables_and_default_values(tmp_path):
    with closing(sqlite3.connect(tmp_path / "db")) as connection:
        connection.executescript("""
            CREATE TABLE notes (text TEXT);
            CREATE TABLE games (id INT, winner INT, late BOOLEAN, data TEXT, mode TEXT DEFAULT 'pegs', level TEXT);
            INSERT INTO games VALUES (1, NULL, false, '{}', 'pegs', NULL), (2, 0, false, '', 'pegs', 'hard');
        """)

    found = unused_columns(f"sqlite:///{tmp_path}/db")

    assert sorted(found) == ["games.data", "games.late", "games.mode", "games.winner", "notes.text"]


def test_kinds_never_pending_reports_a_kind_that_the_restart_did_not_deliver():
    notices = [{"id": "1", "kind": "hint"}, {"id": "2", "kind": "duel"}, {"id": "3", "kind": "duel"}]

    assert kinds_never_pending({"notices": notices}, ["3"]) == ["hint"]


def test_unused_keys_reports_documented_keys_and_fields():
    documentation = "| `job:<id>`, `job:<id>:logs` | Uses `ring` |\n| `state`, `strikes` | Fields |\n"
    documentation += "| `{emq}:version`, `{emq}:generation` | Shared keys |\n"
    keys = {"emq:{mail}:job:JOB1": {"value": {"state": "pending"}}, "{emq}:version": {"value": "3"}}

    assert unused_keys(documentation, keys) == ["generation", "job:<id>:logs", "strikes"]


def test_unused_keys_recognizes_keys_that_are_documented_by_their_full_names():
    documentation = "| `emq:receipts:{q}`, `emq:receipts:{q}:followers` | Outside the queue's prefix |\n"

    assert unused_keys(documentation, {"emq:receipts:{mail}": {}}) == ["emq:receipts:{q}:followers"]


def test_unused_keys_does_not_take_a_field_of_a_job_for_that_of_a_repeat():
    documentation = "| `repeat:<name>` | hash | `template`; optionally `group` |\n"
    keys = {"emq:{q}:repeat:tidy": {"value": {"template": ""}}, "emq:{q}:job:JOB1": {"value": {"group": ""}}}

    assert unused_keys(documentation, keys) == ["repeat.group"]


def test_missing_outbox_rows_reports_each_state_that_no_row_is_in():
    kept = {"id": 1, "job_id": "JOB1", "queue": "q", "sent_ms": 5, "error": ""}
    receipt, job = {"emq:receipts:{q}": {"value": {"JOB1:1": "7"}}}, {"emq:{q}:job:JOB1": {}}

    assert missing_outbox_rows([kept], receipt | job) == ["ended", "lost", "unsent"]
    assert missing_outbox_rows([kept, kept | {"id": 2}], receipt) == ["unfinished", "unsent"]
    assert missing_outbox_rows([kept | {"error": None}], {}) == ["ended", "lost", "unfinished", "unsent"]


def test_scrub_tracebacks_keeps_only_file_names_at_any_depth_of_json(tmp_path):
    def dump(folder):
        traceback = f'File "{folder}tasks.py", line 7, in divide\n    1 / 0\n  File "{folder}run.py", line 1'
        return json.dumps({"traceback": traceback, "checkpoint": json.dumps({"error": traceback})})

    file = tmp_path / "queue.json"
    file.write_text(dump("/srv/my shop/"))

    scrub_tracebacks(file)

    assert file.read_text() == dump("")


def test_traces_finds_a_leaked_local_path_in_a_compressed_file(tmp_path):
    (tmp_path / "clean.json").write_text("{}")
    (tmp_path / "database.gz").write_bytes(gzip.compress(f"saved in {tmp_path}/home".encode()))

    assert traces(tmp_path, [tmp_path]) == ["database.gz"]
