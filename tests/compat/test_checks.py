"""The compatibility checks detect what they are meant to detect."""

import shutil

import pytest

from emq.compat.calls import accepts_connector, argument_aliases
from tests.compat.frozen import FOLDER, RELEASES, ROOT, SEAL, changed_since_sealed, git
from tests.compat.signatures import breaks, call_breaks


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


def test_every_release_is_sealed():
    assert {"80f80da", "2272a5b"} <= set(RELEASES)
    assert [(FOLDER / release / SEAL).read_text()[:7] for release in RELEASES] == RELEASES


@pytest.mark.skipif(not (ROOT / ".git").exists(), reason="needs the repository's history")
@pytest.mark.usefixtures("starts_processes")
def test_no_frozen_file_has_changed():
    assert changed_since_sealed() == []


@pytest.mark.usefixtures("starts_processes")
def test_deleting_a_release_and_freezing_it_again_is_detected(tmp_path):
    release = FOLDER.relative_to(ROOT) / "abc1234"

    def commit(**files):
        shutil.rmtree(tmp_path / release, ignore_errors=True)
        (tmp_path / release).mkdir(parents=True)
        for name, text in files.items():
            (tmp_path / release / name).write_text(text)
        git("add", "-A", cwd=tmp_path)
        git("-c", "user.name=test", "-c", "user.email=", "commit", "--no-gpg-sign", "-m.", cwd=tmp_path)
        return changed_since_sealed(tmp_path)

    git("init", cwd=tmp_path)
    assert commit(COMMIT="abc1234", names="one two") == []
    assert commit() == [f"{release}/COMMIT", f"{release}/names"]
    assert commit(COMMIT="abc1234", names="one") == [f"{release}/names"]
