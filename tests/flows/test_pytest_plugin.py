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

import pytest

from codemojex.testing.miniapp import MiniApp
from codemojex.testing.servers import conninfo
from tests.support.postgres import postgres_server

PAGE = Path(__file__).parents[2] / "docs" / "testing.md"


pytestmark = pytest.mark.timeout(300)


PLUGIN = ("codemojex.testing.plugin",)

# Plugins with process-wide state are left to the outer pytest run. `unraisableexception` would also run two full
# garbage collections at the end of each inner run.
DISABLED_PLUGINS = (
    "no:cacheprovider",
    "no:faulthandler",
    "no:timeout",
    "no:unraisableexception",
    "no:xdist",
    "no:codemojex",
)


def run(
    folder: Path, flows: str, *options: str, enabled: Sequence[str] = PLUGIN
) -> subprocess.CompletedProcess[str]:
    """Run ``flows`` as a user of the plugin would: in their own folder, with the plugin enabled explicitly."""
    file = folder / f"test_{folder.name}.py"
    file.write_text(flows, "utf-8")
    plugins = [word for name in (*DISABLED_PLUGINS, *enabled) for word in ("-p", name)]
    args = ["-o", "asyncio_mode=auto", "--rootdir", str(folder), *plugins, *options, str(file)]
    output = io.StringIO()
    environment = {name: value for name, value in os.environ.items() if not name.startswith("PYTEST_")}
    with mock.patch.dict(os.environ, environment, clear=True), redirect_stdout(output), chdir(folder):
        code = pytest.main(args)
    return subprocess.CompletedProcess(args, int(code), output.getvalue())


def example() -> str:
    """Return the Python examples in docs/testing.md."""
    return "\n".join(re.findall(r"```python\n(.*?)```", PAGE.read_text("utf-8"), re.DOTALL))


@pytest.mark.thorough
@pytest.mark.slow
@pytest.mark.parametrize("database", ["sqlite", "postgres"])
def test_the_documented_examples_pass_on_each_database(tmp_path, database):
    server = conninfo(postgres_server()) if database == "postgres" else database

    result = run(tmp_path, example(), "--codemojex-database", server)

    assert "9 passed" in result.stdout, result.stdout


FLOW = """
import pytest

@pytest.mark.asyncio
async def test_it(game):
    await game.person("Ada")
"""


@pytest.mark.slow
def test_the_plugin_works_with_pytest_asyncio_in_strict_mode(tmp_path):
    result = run(tmp_path, FLOW, "-o", "asyncio_mode=strict")
    assert "1 passed" in result.stdout, result.stdout


@pytest.mark.thorough
@pytest.mark.slow
def test_a_mismatched_event_loop_scope_fails_and_names_the_setting(tmp_path):
    result = run(tmp_path, FLOW, "-o", "asyncio_default_test_loop_scope=session")
    assert "1 failed" in result.stdout, result.stdout
    assert "asyncio_default_fixture_loop_scope" in result.stdout


LOOPS = """
import asyncio
import pytest

@pytest.fixture(scope="module")
async def of_the_module():
    return asyncio.get_running_loop()

@pytest.fixture
async def of_the_test():
    return asyncio.get_running_loop()

def test_it(of_the_module, of_the_test):
    assert (of_the_module is of_the_test) is {is_shared}
"""


def test_without_a_configured_loop_scope_nothing_warns_and_each_fixture_uses_its_own_scope(tmp_path, recwarn):
    result = run(tmp_path, LOOPS.format(is_shared=False))

    assert "1 passed" in result.stdout, result.stdout
    assert [str(warning.message) for warning in recwarn] == []


def test_a_projects_own_loop_scope_is_kept(tmp_path):
    (tmp_path / "pytest.ini").write_text("[pytest]\nasyncio_default_fixture_loop_scope = module")

    result = run(tmp_path, LOOPS.format(is_shared=True))

    assert "1 passed" in result.stdout, result.stdout


@pytest.mark.parametrize("version", ["1.4.0", "2.0.0"])
def test_other_versions_of_pytest_asyncio_keep_their_own_default(tmp_path, monkeypatch, version):
    monkeypatch.setattr("pytest_asyncio.__version__", version)

    with pytest.warns(pytest.PytestDeprecationWarning):
        run(tmp_path, LOOPS.format(is_shared=False))


def test_disabling_the_plugin_removes_the_game_fixture(tmp_path):
    scope = ("-o", "asyncio_default_fixture_loop_scope=function")
    result = run(tmp_path, "def test_it(game):\n    pass\n", *scope, enabled=())
    assert "fixture 'game' not found" in result.stdout


@pytest.mark.thorough
@pytest.mark.slow
def test_a_failing_test_shows_the_chat_transcript(tmp_path):
    flow = """
    async def test_it(game):
        ada = await game.person("Ada")
        await ada.says("/new")
        await ada.presses("🍎")
        assert "something else" in ada.last
    """

    result = run(tmp_path, re.sub(r"^ {4}", "", flow, flags=re.MULTILINE))

    assert result.returncode == 1
    output = result.stdout.partition("what was said")[2]
    for words in ("Ada #1: /new", "Crack the code", "[🍎] [🍌]", "Ada presses [🍎]", "toast"):
        assert words in output


@pytest.mark.thorough
@pytest.mark.slow
def test_a_logged_error_or_a_poison_update_fails_the_test(tmp_path):
    # One test logs an error, and the other injects an update that cannot be processed.
    flow = """
    import structlog

    async def test_a_line(game):
        structlog.get_logger("somewhere").error("a part failed")

    async def test_poison(game):
        game.telegram.inject({"message": {"message_id": 1, "date": 0, "chat": {"id": 5, "type": "private"}, "from": 7}})
    """

    result = run(tmp_path, re.sub(r"^ {4}", "", flow, flags=re.MULTILINE))

    assert "2 errors" in result.stdout, result.stdout
    assert "the log has errors" in result.stdout
    assert "an update could not be handled" in result.stdout


RERUN_PLUGIN = """
from _pytest.runner import runtestprotocol

def pytest_runtest_protocol(item, nextitem):
    for _ in range(2):
        runtestprotocol(item, nextitem=item.parent)
    return True
"""


@pytest.mark.slow
def test_a_logged_error_fails_every_attempt_of_a_test_that_is_run_again(tmp_path):
    (tmp_path / "conftest.py").write_text(RERUN_PLUGIN, "utf-8")  # as pytest-rerunfailures does
    flow = "import logging\nasync def test_it(game):\n    logging.error('a part failed')"

    result = run(tmp_path, flow)

    assert "2 errors" in result.stdout, result.stdout


@pytest.mark.slow
def test_the_game_marker_rejects_unknown_keywords(tmp_path):
    flow = """
    import pytest

    @pytest.mark.game(secrets="🍎🍌🍇🍓🍒🍍")
    async def test_it(game):
        pass
    """

    result = run(tmp_path, re.sub(r"^ {4}", "", flow, flags=re.MULTILINE))

    assert "@pytest.mark.game got unknown keywords: secrets" in result.stdout


async def test_every_method_in_the_testing_docs_exists(game):
    group = await game.group("Fruit", "Ada")
    ada = await game.person("Ada")
    documented = set(
        re.findall(r"`(?:await )?(?:(?:ada|app|group|game)\.)?([a-z_]+)\(", PAGE.read_text("utf-8"))
    )

    known = {name for thing in (game, group, ada, ada.chat, game.telegram, MiniApp) for name in dir(thing)}
    assert len(documented) > 20
    assert sorted(documented - known) == []


async def test_transcript_names_people_and_groups_from_the_first_line(game):
    group = await game.group("Fruit", "Ada", admins=["Bo"])
    await group.joins("Cy")

    lines = str(game.transcript).splitlines()
    assert lines[0] == "Fruit | Bo #1: (codemojex joined)"
    assert lines[-1] == "Fruit | Cy #3: (Cy joined)"


@pytest.mark.thorough
@pytest.mark.slow
def test_a_fault_that_never_fired_is_reported_without_failing_the_test(tmp_path):
    flow = """
    async def test_unfired(game):
        game.telegram.fail_next("sendMessage", 429)
        await (await game.person("Ada")).says("/new")

    async def test_fired(game):
        game.telegram.fail_next("sendMessage", status=403, times=9)
        await (await game.person("Ada")).says("/new")
    """

    result = run(tmp_path, re.sub(r"^ {4}", "", flow, flags=re.MULTILINE), "-W", "error")

    assert result.returncode == 0, result.stdout
    summary = result.stdout.partition("faults that never fired")[2]
    assert "test_unfired: no sendMessage request for chat 429" in summary
    assert "status=429" in summary
    assert "test_fired" not in summary


@pytest.mark.thorough
@pytest.mark.slow
@pytest.mark.parametrize(("options", "has_debug_log"), [((), False), (("--log-level", "DEBUG"), True)])
def test_a_failure_ends_with_the_transcript_and_has_the_debug_log_only_on_request(
    tmp_path, options, has_debug_log
):
    flow = """
    import logging

    async def test_it(game, caplog):
        logging.getLogger("mine").debug("a" + " detail")
        logging.getLogger("mine").warning("a" + " surprise")
        await (await game.person("Ada")).says("/new")
        assert len(caplog.records) < 2
    """

    result = run(tmp_path, re.sub(r"^ {4}", "", flow, flags=re.MULTILINE), "--tb=short", *options)

    sections = re.findall(r"^-+ (.+?) -+$", result.stdout, re.MULTILINE)
    logs = result.stdout.partition(f" {sections[0]} ")[2]
    assert sections[-1] == "what was said"
    assert logs.count("a surprise") == 1
    assert ("a detail" in logs) is has_debug_log
