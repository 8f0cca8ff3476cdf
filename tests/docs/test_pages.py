"""The examples in the documentation run, its links resolve, and the tests it cites exist."""

from __future__ import annotations

import os
import re
import shlex
import subprocess
import sys
from pathlib import Path

import pytest

ROOT = Path(__file__).parents[2]
PAGES = sorted([*ROOT.glob("*.md"), *(ROOT / "docs").rglob("*.md"), *(ROOT / "packaging").rglob("*.md")])
BLOCK = re.compile(r"^```(python|sh|toml)\n(.*?)^```", re.DOTALL | re.MULTILINE)
FILE = re.compile(r"# ([\w.]+)\n")
PROGRAM = re.compile(r"import emq|^from letters import", re.MULTILINE)
LINK = re.compile(r"\]\((?!https?://)([^)#]*)#?([^)]*)\)")
HEADING = re.compile(r"^#+ (.+)$", re.MULTILINE)
CITED_TEST = re.compile(r"`(tests/[a-z_/]+\.py)(?:::(\w+))?`")


def _name(page: Path) -> str:
    return str(page.relative_to(ROOT))


class Reader:
    """Runs the code blocks of one page in order, in a temporary folder."""

    def __init__(self, folder: Path, url: str, queue: str) -> None:
        self._folder = folder
        self._url = url
        self._queue = queue

    def run_block(self, language: str, text: str) -> None:
        """Save a block that starts with a file name; run any other Python block or `emq` command.

        `emq server` is skipped, because the fixture provides the server.
        """
        text = text.replace("redis://127.0.0.1:6379", self._url).replace('"mail"', repr(self._queue))
        if file := FILE.match(text):
            (self._folder / file[1]).write_text(text)
        elif language == "python" and PROGRAM.search(text):
            expected = re.findall(r"print\(.*\) +# (.+)$", text, re.MULTILINE)
            assert expected, "an example must show its output in comments"
            assert self._run("-c", text).splitlines()[: len(expected)] == expected
        elif language == "sh":
            for line in re.findall(r"^emq (?!server)(.+)", text, re.MULTILINE):
                words = shlex.split(line, comments=True)
                self._run("-m", "emq", *(self._queue if word == "mail" else word for word in words))

    def run_tests(self) -> None:
        """Run any test files that the page saved."""
        if [*self._folder.glob("test_*.py")]:
            self._run("-m", "pytest")

    def _run(self, *words: str) -> str:
        run = subprocess.run(
            [sys.executable, "-W", "error", *words],
            cwd=self._folder,
            env=os.environ | {"REDIS_URL": self._url},
            capture_output=True,
            text=True,
            timeout=200,
            check=False,
        )
        assert run.returncode == 0, run.stdout + run.stderr
        return run.stdout


@pytest.mark.slow
@pytest.mark.parametrize("page", [page for page in PAGES if "\nimport emq\n" in page.read_text()], ids=_name)
def test_page_examples_run_and_print_the_documented_output(page, tmp_path, valkey_url, queue):
    reader = Reader(tmp_path, valkey_url, queue)
    for language, text in BLOCK.findall(page.read_text()):
        reader.run_block(language, text)
    reader.run_tests()


@pytest.mark.parametrize("page", [page for page in PAGES if page.parent == ROOT / "docs/emq"], ids=_name)
def test_no_python_block_of_the_emq_manual_is_skipped(page):
    for language, text in BLOCK.findall(page.read_text()):
        if language == "python" and page.name != "django.md":  # tests/examples runs the Django project
            assert "\nimport emq\n" in page.read_text()
            assert FILE.match(text) or PROGRAM.search(text)


@pytest.mark.parametrize("page", PAGES, ids=_name)
def test_relative_links_resolve(page):
    for path, heading in LINK.findall(page.read_text()):
        target = (page.parent / path) if path else page
        assert target.exists(), path
        assert not heading or heading in anchors(target), f"{path}#{heading}"


def anchors(page: Path) -> set[str]:
    """Return the link anchors of the headings on a page."""
    return {
        re.sub(r"[^\w\- ]", "", heading.lower()).replace(" ", "-")
        for heading in HEADING.findall(page.read_text())
    }


@pytest.mark.parametrize("page", [page for page in PAGES if page.name != "architecture.md"], ids=_name)
def test_cited_tests_exist(page):
    for path, test in CITED_TEST.findall(page.read_text()):
        assert (ROOT / path).is_file(), path
        assert not test or f"def {test}(" in (ROOT / path).read_text(), f"{path}::{test}"
