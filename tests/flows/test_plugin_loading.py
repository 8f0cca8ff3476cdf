"""The pytest plugin loads automatically, and can also be named explicitly."""

import subprocess
import sys

import pytest

pytestmark = pytest.mark.slow


def run_pytest(folder, test, *options):
    (folder / "test_it.py").write_text(test)
    command = [sys.executable, "-m", "pytest", "-q", *options]
    return subprocess.run(command, cwd=folder, capture_output=True, text=True, timeout=200).stdout


@pytest.mark.thorough
@pytest.mark.sampled(1)
@pytest.mark.parametrize(
    ("conftest", "options"),
    [
        ("", []),
        ("", ["-p", "codemojex"]),
        ("", ["-p", "codemojex.testing.plugin"]),
        ('pytest_plugins = ["codemojex.testing.plugin", "emq.testing"]', []),
    ],
)
def test_the_plugin_loads_once_however_it_is_requested(tmp_path, conftest, options):
    (tmp_path / "conftest.py").write_text(conftest)

    assert "1 passed in" in run_pytest(
        tmp_path, "def test_it(game_setup): assert game_setup.secret", *options
    )


@pytest.mark.thorough
def test_unrelated_tests_import_neither_the_bot_nor_the_queue(tmp_path):
    test = "import sys\ndef test_it(): assert not {'emq', 'sqlalchemy', 'telegram', 'aiohttp'} & set(sys.modules)"

    assert "1 passed in" in run_pytest(tmp_path, test)


@pytest.mark.thorough
def test_without_pytest_asyncio_only_the_game_fixture_fails(tmp_path):
    (tmp_path / "pytest_asyncio.py").write_text("raise ModuleNotFoundError")
    tests = "def test_other(): pass\ndef test_flow(game): pass"

    output = run_pytest(tmp_path, tests, "-p", "no:asyncio")

    assert "1 passed, 1 error in" in output
    assert "needs pytest-asyncio" in output
