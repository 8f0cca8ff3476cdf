"""The pytest plugin: the documented examples pass, failures show a transcript, and background errors fail a test."""

from __future__ import annotations

import io
import os
import re
import subprocess
from collections.abc import Sequence
from contextlib import chdir, redirect_stdout
from pathlib import Path
from unittest import mock

import psycopg
import pytest

from codemojex.testing.miniapp import MiniApp

PAGE = Path(__file__).parents[2] / "docs" / "testing.md"
POSTGRES = os.environ.get("CODEMOJEX_TEST_POSTGRES", "postgresql://postgres@127.0.0.1:5432/postgres")

pytestmark = pytest.mark.timeout(300)


PLUGIN = ("codemojex.testing.plugin",)

# Plugins with process-wide state are left to the outer pytest run.
ALONE = ("no:cacheprovider", "no:faulthandler", "no:timeout", "no:xdist", "no:codemojex")


def run(
    folder: Path, flows: str, *options: str, asked: Sequence[str] = PLUGIN
) -> subprocess.CompletedProcess[str]:
    """Run ``flows`` as a user of the plugin would: in their own folder, with the plugin enabled explicitly."""
    file = folder / f"test_{folder.name}.py"
    file.write_text(flows, "utf-8")
    plugins = [word for name in (*ALONE, *asked) for word in ("-p", name)]
    words = [
        "-o",
        "asyncio_mode=auto",
        "-o",
        "asyncio_default_fixture_loop_scope=function",
        "--rootdir",
        str(folder),
        *plugins,
        *options,
        str(file),
    ]
    said = io.StringIO()
    keep = {name: value for name, value in os.environ.items() if not name.startswith("PYTEST_")}
    with mock.patch.dict(os.environ, keep, clear=True), redirect_stdout(said), chdir(folder):
        code = pytest.main(words)
    return subprocess.CompletedProcess(words, int(code), said.getvalue())


def example() -> str:
    """Return the Python examples in docs/testing.md."""
    return "\n".join(re.findall(r"```python\n(.*?)```", PAGE.read_text("utf-8"), re.DOTALL))


@pytest.mark.usefixtures("starts_processes")
@pytest.mark.parametrize("database", ["sqlite", POSTGRES], ids=["sqlite", "postgres"])
def test_the_flows_on_the_page_pass_on_each_database(tmp_path, database):
    if database == POSTGRES:
        try:
            psycopg.connect(POSTGRES, connect_timeout=3).close()
        except psycopg.OperationalError:
            pytest.skip("no PostgreSQL answers")

    done = run(tmp_path, example(), "--codemojex-database", database)

    assert "4 passed" in done.stdout, done.stdout


FLOW = """
import pytest

@pytest.mark.asyncio
async def test_it(game):
    await game.person("Ada")
"""


@pytest.mark.usefixtures("starts_processes")
def test_a_flow_runs_where_pytest_asyncio_is_as_it_comes(tmp_path):
    done = run(tmp_path, FLOW, "-o", "asyncio_mode=strict")
    assert "1 passed" in done.stdout, done.stdout


@pytest.mark.usefixtures("starts_processes")
def test_a_flow_in_another_event_loop_than_its_game_is_told_the_setting(tmp_path):
    done = run(tmp_path, FLOW, "-o", "asyncio_default_test_loop_scope=session")
    assert "1 failed" in done.stdout, done.stdout
    assert "asyncio_default_fixture_loop_scope" in done.stdout


def test_disabling_the_plugin_removes_the_game_fixture(tmp_path):
    done = run(tmp_path, "def test_it(game):\n    pass\n", asked=())
    assert "fixture 'game' not found" in done.stdout


@pytest.mark.usefixtures("starts_processes")
def test_a_flow_that_fails_shows_what_was_said(tmp_path):
    flow = """
    async def test_it(game):
        ada = await game.person("Ada")
        await ada.says("/new")
        await ada.presses("🍎")
        assert "something else" in ada.last
    """

    done = run(tmp_path, re.sub(r"^ {4}", "", flow, flags=re.MULTILINE))

    assert done.returncode == 1
    said = done.stdout.partition("what was said")[2]
    for words in ("Ada #1: /new", "Crack the code", "[🍎] [🍌]", "Ada presses [🍎]", "toast"):
        assert words in said


@pytest.mark.usefixtures("starts_processes")
def test_what_goes_wrong_unseen_fails_the_flow(tmp_path):
    # One test logs an error, and the other injects an update that cannot be processed.
    flow = """
    import structlog

    async def test_a_line(game):
        structlog.get_logger("somewhere").error("a part failed")

    async def test_poison(game):
        game.telegram.inject({"message": {"message_id": 1, "date": 0, "chat": {"id": 5, "type": "private"}, "from": 7}})
    """

    done = run(tmp_path, re.sub(r"^ {4}", "", flow, flags=re.MULTILINE))

    assert "2 errors" in done.stdout, done.stdout
    assert "the log has errors" in done.stdout
    assert "an update could not be handled" in done.stdout


@pytest.mark.usefixtures("starts_processes")
def test_a_keyword_the_marker_does_not_know_is_refused(tmp_path):
    flow = """
    import pytest

    @pytest.mark.game(secrets="🍎🍌🍇🍓🍒🍍")
    async def test_it(game):
        pass
    """

    done = run(tmp_path, re.sub(r"^ {4}", "", flow, flags=re.MULTILINE))

    assert "@pytest.mark.game got unknown keywords: secrets" in done.stdout


async def test_the_words_of_the_page_are_those_there_are(game):
    group = await game.group("Fruit", "Ada")
    ada = await game.person("Ada")
    words = set(re.findall(r"`(?:await )?(?:(?:ada|app|group|game)\.)?([a-z_]+)\(", PAGE.read_text("utf-8")))

    known = {name for thing in (game, group, ada, ada.chat, game.telegram, MiniApp) for name in dir(thing)}
    assert len(words) > 20
    assert sorted(words - known) == []


async def test_a_transcript_names_people_and_groups_from_its_first_line_on(game):
    group = await game.group("Fruit", "Ada", admins=["Bo"])
    await group.joins("Cy")

    lines = str(game.transcript).splitlines()
    assert lines[0] == "Fruit | Bo #1: (codemojex joined)"
    assert lines[-1] == "Fruit | Cy #3: (Cy joined)"
