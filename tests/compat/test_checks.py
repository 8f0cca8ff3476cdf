"""The compatibility checks detect what they are meant to detect."""

import inspect
import shutil
from dataclasses import dataclass, field

import pytest

from emq.compat.calls import argument_aliases
from emq.compat.connectors import accepts_connector
from tests.compat.data.record import compress_json
from tests.compat.data.recordings import read_json
from tests.compat.freeze import record_programs
from tests.compat.frozen import (
    FOLDER,
    INTERFACE,
    RELEASES,
    SEAL,
    append_interface,
    changed_since_sealed,
    interface_has_only_grown,
    programs,
)
from tests.compat.probes.defaults import of_parameters
from tests.compat.probes.shapes import shape
from tests.compat.signatures import breaks, call_breaks
from tests.support.releases import ROOT, git


@pytest.mark.parametrize(
    ("frozen", "today", "expected"),
    [
        ("(a, b=...)", lambda a, b=1, c=2, *, d=3: None, []),
        ("(a, /)", lambda renamed: None, []),
        ("(a, *, b)", lambda a, b=1: None, []),
        ("(old)", argument_aliases(old="new")(lambda new: None), []),
        ("(conn, queue)", accepts_connector(lambda queue: None), []),
        ("(conn, queue, *, b=...)", accepts_connector(lambda queue: None), ["lost the argument b"]),
        ("(a, *, b=...)", lambda a: None, ["lost the argument b"]),
        ("(a, *, b=...)", lambda a, **ignored: None, ["lost the argument b"]),
        ("(*items)", lambda: None, ["lost the argument items"]),
        ("(a, b)", lambda b, a: None, ["changed its positional order"]),
        ("(a, b)", lambda a, *, b: None, ["changed its positional order"]),
        ("(a, b=...)", lambda a, b: None, ["now requires b"]),
        ("(a)", lambda a, *, b: None, ["now requires b"]),
        ("async (a)", lambda a: None, ["is no longer async"]),
        ("(self)", property(), ["is no longer callable"]),
    ],
)
def test_signature_changes_are_classified(frozen, today, expected):
    assert call_breaks(frozen, today) == expected


@pytest.mark.parametrize("path", ["emq.nowhere:Worker", "emq:Nothing", "emq:Worker.nothing"])
def test_a_missing_module_name_or_attribute_is_reported(path):
    assert breaks(path) == [f"{path} is missing"]


@pytest.mark.parametrize(
    ("frozen", "today", "lost"),
    [
        ({"a": 1}, {"a": 2.5, "new": True}, set()),
        ({"a": None}, {"a": "text"}, set()),
        ({"a": None}, {"renamed": None}, {".a"}),
        ({"a": 1}, {"a": "1"}, {".a: number"}),
        ({"a": 1}, {"a": None}, {".a: number"}),
        ({"a": [{"b": None}]}, {"a": [{}]}, {".a.b"}),
        ({"a": ["x"]}, {"a": [1]}, {".a: array of string"}),
        ({"state": "dead"}, {"state": "failed"}, {'.state = "dead"'}),
        ({"sizes": {"x": 1}}, {"sizes": {"y": 2}}, set()),
        ({"a": "2026-01-02T03:04:05"}, {"a": "yesterday"}, {".a: time like 2000-01-01T00:00:00"}),
    ],
)
def test_json_changes_are_classified(frozen, today, lost):
    old, new = (set(shape("", each, enums={"state"}, maps={"sizes"})) for each in (frozen, today))

    assert old - new == lost


def test_defaults_include_factories_and_nested_options_but_not_functions():
    @dataclass(frozen=True)
    class Limits:
        seconds: float = 30.0

    @dataclass
    class Options:
        required: int
        limits: Limits = field(default_factory=Limits)
        names: frozenset = frozenset("ba")
        clock: object = print

    lines = of_parameters("Options", Options, inspect.signature(Options).parameters.values())

    assert list(lines) == ["Options limits.seconds = 30", "Options names = ['a', 'b']"]


def test_every_release_is_sealed():
    assert RELEASES[:2] == ["80f80da", "2272a5b"]
    assert {path.name for path in FOLDER.iterdir() if path.is_dir()} == set(RELEASES)
    assert [(FOLDER / release / SEAL).read_text()[:7] for release in RELEASES] == RELEASES


@pytest.mark.slow
@pytest.mark.skipif(not (ROOT / ".git").exists(), reason="needs the repository's history")
def test_no_frozen_file_has_changed():
    assert changed_since_sealed() == []
    assert interface_has_only_grown()


def commit_all(repository):
    git("add", "-A", cwd=repository)
    git("-c", "user.name=test", "-c", "user.email=", "commit", "--no-gpg-sign", "-m.", cwd=repository)


def test_a_release_adds_only_the_lines_that_are_new_to_their_probe(tmp_path):
    (file := tmp_path / "list").write_text("[old names]\none\ntwo\n")

    append_interface("new", {"names": ["two", "three"], "flags": ["one"]}, file)

    assert file.read_text() == "[old names]\none\ntwo\n[new flags]\none\n[new names]\nthree\n"


def test_a_release_adds_only_the_programs_that_no_earlier_copy_tests(tmp_path):
    unchanged = programs()["74df03b/docs-emq-tasks.md"]
    (docs := tmp_path / "docs").mkdir()
    (tmp_path / "README.md").write_text(f"New prose.\n\n{unchanged}", "utf-8")
    (docs / "changed.md").write_text(unchanged.replace("import emq\n", "import emq\nimport os\n"), "utf-8")
    (docs / "fragments.md").write_text(programs()["2272a5b/docs-emq-producing.md"], "utf-8")

    record_programs(tmp_path, tmp_path / "programs")

    assert {page.name for page in tmp_path.glob("programs/*")} == {"docs-changed.md", "docs-fragments.md"}


def test_compressed_json_has_no_timestamp_and_is_read_by_its_plain_name(tmp_path):
    (tmp_path / "emq").mkdir()
    (file := tmp_path / "emq/queue.json").write_text('{"keys": {}}')

    compress_json(tmp_path)

    [compressed] = file.parent.iterdir()
    assert (compressed.name, read_json(file)) == ("queue.json.gz", {"keys": {}})
    assert compressed.read_bytes()[4:8] == bytes(4)  # the MTIME field of the gzip header


@pytest.mark.slow
@pytest.mark.parametrize(
    ("text", "is_allowed"),
    [("one\ntwo\nthree\n", True), ("one\n", False), ("two\n", False), ("one\ntwofold\n", False)],
)
def test_any_change_to_the_list_but_an_addition_at_its_end_is_detected(tmp_path, text, is_allowed):
    file = tmp_path / INTERFACE.relative_to(ROOT)
    file.parent.mkdir(parents=True)
    git("init", cwd=tmp_path)
    for version in ("one\n", "one\ntwo\n", text):
        file.write_text(version)
        commit_all(tmp_path)

    assert interface_has_only_grown(tmp_path) == is_allowed


@pytest.mark.slow
def test_deleting_a_release_and_freezing_it_again_is_detected(tmp_path):
    release = FOLDER.relative_to(ROOT) / "abc1234"

    def commit(**files):
        shutil.rmtree(tmp_path / release, ignore_errors=True)
        (tmp_path / release).mkdir(parents=True)
        for name, text in files.items():
            (tmp_path / release / name).write_text(text)
        commit_all(tmp_path)
        return changed_since_sealed(tmp_path)

    git("init", cwd=tmp_path)
    assert commit(COMMIT="abc1234", names="one two") == []
    assert commit() == [f"{release}/COMMIT", f"{release}/names"]
    assert commit(COMMIT="abc1234", names="one") == [f"{release}/names"]
