"""The examples in the documentation run, its links resolve, and the tests it cites exist."""

from __future__ import annotations

import re
from pathlib import Path

import pytest

from emq.embedded.temporary import temporary_server
from tests.docs.files import PAGES, ROOT
from tests.docs.reader import Reader

LINK = re.compile(r"\]\((?!https?://)([^)#]*)#?([^)]*)\)")
HEADING = re.compile(r"^#+ (.+)$", re.MULTILINE)
CITED_TEST = re.compile(r"`(tests/[a-z_/]+\.py)(?:::(\w+))?`")


def _name(page: Path) -> str:
    return str(page.relative_to(ROOT))


@pytest.mark.slow
@pytest.mark.parametrize(
    "page",
    [
        pytest.param(page, marks=() if _name(page) == "docs/emq/README.md" else pytest.mark.thorough)
        for page in PAGES
        if "\nimport emq\n" in page.read_text() and page != ROOT / "README.md"
    ],
    ids=_name,
)
def test_page_examples_run_and_print_the_documented_output(page, tmp_path):
    with temporary_server() as url:
        Reader(tmp_path, url).run_page(page.read_text())


@pytest.mark.slow
def test_the_readmes_program_and_game_flow_run_as_written(tmp_path):
    # Both programs start their own server, so nothing listens at this URL.
    Reader(tmp_path, f"unix://{tmp_path}/none").run_page((ROOT / "README.md").read_text("utf-8"))

    assert [*tmp_path.glob("test_*.py")], "the README has no game flow"


@pytest.mark.parametrize("page", [page for page in PAGES if page.parent == ROOT / "docs/emq"], ids=_name)
def test_no_python_block_of_the_emq_manual_is_skipped(page):
    text = page.read_text()
    if "```python" in text and page.name != "django.md":  # tests/examples runs the Django project
        assert "\nimport emq\n" in text


@pytest.mark.slow
@pytest.mark.parametrize(
    "block",
    [
        "python\nprint(1)  # 2",
        "python\nprint(1)",
        "python\nif False: print(1)  # 1",
        "sh\nemq --version\n#> another program …",
        "sh\nemq work missing:app",
    ],
)
def test_wrong_example_fails_its_page(block, tmp_path, valkey_url):
    with pytest.raises(AssertionError):
        Reader(tmp_path, valkey_url).run_page(f"```{block}\n```\n")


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
