"""The site that `make site` builds works offline, fits a phone, and has the whole API reference."""

from __future__ import annotations

import inspect
import re
import subprocess
from dataclasses import fields
from pathlib import Path

import pytest

import emq
import emq.django
from emq.app.options import TaskOptions
from tests.support.requirements import missing

ROOT = Path(__file__).parents[2]
SITE = ROOT / "build/site"


@pytest.fixture(autouse=True)
def _require_site():
    if not (SITE / "index.html").exists():
        missing("the site; run `make site`")


@pytest.fixture
async def page(browser):
    """A page without a network. The test fails if it asks for one, or if a script raises."""
    page, problems = await browser.new_page(offline=True), []
    page.on("requestfailed", lambda request: request.url.startswith("http") and problems.append(request.url))
    page.on("pageerror", lambda error: problems.append(error))
    yield page
    assert problems == []


@pytest.mark.parametrize(
    ("word", "expected"),
    [
        ("retry", "docs/emq/retries.html"),
        ("cron", "docs/emq/scheduling.html"),
        ("backup", "docs/operating/backup.html"),
        ("rollback", "docs/operating/upgrade.html"),
        ("report_progress", "docs/api/django.html"),
    ],
)
async def test_first_search_result_is_the_page_on_that_subject(page, word, expected):
    await page.goto((SITE / "index.html").as_uri())
    await page.get_by_placeholder("Search").fill(word)
    await page.keyboard.press("Enter")

    link = await page.locator("ul.search a").first.evaluate("link => link.href")

    assert link.partition("#")[0] == (SITE / expected).as_uri()


@pytest.mark.parametrize(
    "name", ["README", "docs/emq/migrating", "docs/api/app", "docs/reference/log-events"]
)
async def test_page_fits_a_phone(page, name):
    await page.set_viewport_size({"width": 390, "height": 730})
    await page.goto((SITE / f"{name}.html").as_uri())

    assert await page.evaluate("document.documentElement.scrollWidth") <= 390


def test_api_reference_has_every_exported_name():
    html = "".join(page.read_text("utf-8") for page in (SITE / "docs/api").glob("*.html"))
    names = [
        f"{module.__name__}.{name}" for module in (emq, emq.django, emq.sqlalchemy) for name in module.__all__
    ]

    assert [name for name in names if f'id="{name}"' not in html] == ["emq.metrics", "emq.sync"]  # modules
    assert 'id="emq.sync.Lanes.rate"' in html
    assert 'id="emq.metrics.of_queue"' in html


@pytest.mark.parametrize(
    ("name", "options"),
    [
        ("App", [*inspect.signature(emq.App).parameters]),
        ("App.task", [field.name for field in fields(TaskOptions)]),
        ("AppTask.using", [*inspect.signature(emq.AppTask.using).parameters][1:]),
    ],
)
def test_api_reference_describes_each_option_of_an_app_in_place(name, options):
    entry = (SITE / "docs/api/app.html").read_text("utf-8").partition(f'id="emq.{name}"')[2]
    parameters = entry.partition("</ul>")[0]

    assert sorted(re.findall(r"<strong>(\w+)</strong>", parameters)) == sorted(options)
    assert "as for" not in parameters


def test_broken_links_fail_the_build(tmp_path):
    (tmp_path / "docs/site").mkdir(parents=True)
    (tmp_path / "present.py").write_text("pass\n")
    links = ("../../present.py", "../../absent.py", "absent.md", "index.md#absent-heading")
    (tmp_path / "docs/site/index.md").write_text("# Home\n\n" + " ".join(f"[a]({link})" for link in links))
    command = [ROOT / "build/site-venv/bin/python", ROOT / "docs/site/build.py", tmp_path, tmp_path / "site"]

    build = subprocess.run(command, capture_output=True, text=True, check=False)

    assert build.returncode == 1
    assert ["absent" in line for line in build.stderr.splitlines()] == [True] * 3
