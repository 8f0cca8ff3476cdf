"""Frozen data never changes, and the checks of that detect a change."""

import shutil

import pytest

from tests.compat.data.record import compress_json
from tests.compat.data.recordings import read_json
from tests.compat.frozen import (
    BUTTONS,
    FOLDER,
    RELEASES,
    SEAL,
    append_buttons,
    buttons_have_only_grown,
    changed_since_sealed,
)
from tests.support.releases import PREVIOUS_COMMIT, ROOT, git


def test_every_release_is_sealed():
    assert (RELEASES[:2], RELEASES[-1]) == (["80f80da", "2272a5b"], PREVIOUS_COMMIT[:7])
    assert {path.name for path in FOLDER.iterdir() if path.is_dir()} == set(RELEASES)
    assert [(FOLDER / release / SEAL).read_text()[:7] for release in RELEASES] == RELEASES


@pytest.mark.slow
@pytest.mark.skipif(not (ROOT / ".git").exists(), reason="needs the repository's history")
def test_no_frozen_file_has_changed():
    assert changed_since_sealed() == []
    assert buttons_have_only_grown()


def commit_all(repository):
    git("add", "-A", cwd=repository)
    git("-c", "user.name=test", "-c", "user.email=", "commit", "--no-gpg-sign", "-m.", cwd=repository)


def test_a_release_adds_only_the_lines_that_are_new_to_their_probe(tmp_path):
    (file := tmp_path / "list").write_text("[old names]\none\ntwo\n")

    append_buttons("new", {"names": ["two", "three"], "flags": ["one"]}, file)

    assert file.read_text() == "[old names]\none\ntwo\n[new flags]\none\n[new names]\nthree\n"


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
    file = tmp_path / BUTTONS.relative_to(ROOT)
    file.parent.mkdir(parents=True)
    git("init", cwd=tmp_path)
    for version in ("one\n", "one\ntwo\n", text):
        file.write_text(version)
        commit_all(tmp_path)

    assert buttons_have_only_grown(tmp_path) == is_allowed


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
