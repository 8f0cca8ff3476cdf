"""The previous release's documented programs run on the working tree, after the upgrade steps in breaks.py."""

from __future__ import annotations

import os
import re
import subprocess
import sys

import pytest

import emq
from emq.testing import queue_server
from tests.compat.breaks import BREAKS
from tests.docs.reader import BLOCK, Reader
from tests.support import releases
from tests.support.releases import NEW, OLD, PREVIOUS_COMMIT, ROOT, git
from tests.support.requirements import missing

FLOWS_PAGE = "docs/testing.md"
DJANGO_PROJECT = "examples/django_shop/"
EDITS = [edit for each in BREAKS for edit in each.edits]


@pytest.fixture(autouse=True)
def _history():
    if not releases.has_history(OLD):
        missing(f"release {OLD.version} in its git history")


def files_with(pattern: str, *paths: str) -> list[str]:
    """Return the previous release's files that have a line like ``pattern``."""
    if not releases.has_history(OLD):
        return []  # the tests without parameters report this
    found = git("grep", "--files-with-matches", pattern, PREVIOUS_COMMIT, "--", *paths)
    return [line.partition(":")[2] for line in found.splitlines()]


def released(path: str) -> str:
    return git("show", f"{PREVIOUS_COMMIT}:{path}") + "\n"


def upgraded(path: str) -> str:
    """Return a file of the previous release with the upgrade steps applied."""
    text = released(path)
    for edit in EDITS:
        for old, new in edit.replacements.items() if edit.page == path else ():
            assert old in text, f"{path} lacks {old!r}"
            text = text.replace(old, new)
    return text


PAGES = files_with("^import emq$", "README.md", "docs/*.md", "packaging/*.md", ":!docs/contributing")
# The web applications among the examples have no main program. The manual's pages cover their frameworks.
SCRIPTS = files_with("^if __name__ == ", ":(glob)examples/*.py")


@pytest.mark.parametrize(
    "page",
    [
        pytest.param(page, marks=() if page == "docs/emq/README.md" else pytest.mark.thorough)
        for page in PAGES
    ],
)
def test_page_examples_print_the_documented_output(page, tmp_path):
    with queue_server() as url:
        Reader(tmp_path, url).run_page(upgraded(page))


@pytest.mark.thorough
def test_documented_game_flows_pass(tmp_path):
    flows = [text for language, text in BLOCK.findall(upgraded(FLOWS_PAGE)) if language == "python"]
    assert flows
    (tmp_path / "test_flows.py").write_text("\n".join(flows), "utf-8")
    (tmp_path / "pytest.ini").write_text("[pytest]\nasyncio_mode = auto\n")

    Reader(tmp_path, f"unix://{tmp_path}/none").run_tests()  # the flows start their own server


@pytest.mark.thorough
def test_django_project_passes_its_own_tests(tmp_path, emq_server, monkeypatch):
    monkeypatch.delenv("PGDATABASE", raising=False)
    for path in git("ls-tree", "-r", "--name-only", PREVIOUS_COMMIT, DJANGO_PROJECT).splitlines():
        file = tmp_path / path.removeprefix(DJANGO_PROJECT)
        file.parent.mkdir(parents=True, exist_ok=True)
        file.write_text(upgraded(path), "utf-8")
    assert [*tmp_path.glob("test_*.py")]

    Reader(tmp_path, emq_server).run_tests()


@pytest.mark.thorough
@pytest.mark.parametrize("script", SCRIPTS)
def test_example_script_prints_the_same_as_on_its_release(script, tmp_path):
    releases.require()
    file = tmp_path / script.rpartition("/")[2]

    def output(release, source):
        file.write_text(source, "utf-8")
        with queue_server() as url:
            env = os.environ | {"PYTHONPATH": str(release.root), "REDIS_URL": url}
            return subprocess.check_output([sys.executable, file], cwd=tmp_path, env=env, timeout=200)

    assert output(NEW, upgraded(script)) == output(OLD, released(script)) != b""


@pytest.mark.thorough
@pytest.mark.parametrize("edit", EDITS, ids=lambda edit: edit.page)
def test_page_without_its_upgrade_step_fails_and_names_the_remedy(edit, tmp_path):
    with queue_server() as url, pytest.raises(AssertionError, match=re.escape(edit.error)):
        Reader(tmp_path, url).run_page(released(edit.page))


def test_each_break_has_its_upgrade_step_in_a_changelog():
    def current_section(changelog):
        text = (ROOT / changelog).read_text("utf-8")
        return text.partition(f"\n## {emq.__version__}\n")[2].partition("\n## ")[0]

    assert [each.step for each in BREAKS if each.step not in current_section(each.changelog)] == []
