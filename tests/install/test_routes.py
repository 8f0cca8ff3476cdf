"""Each documented command installs the game, or emq, where nothing else is installed."""

from __future__ import annotations

import re
import shutil
from pathlib import Path

import pytest

from tests.install.machine import PINS, ROOT, UV


@pytest.mark.parametrize("archive", ["game_wheel", "game_sdist"])
def test_an_archive_installs_the_game(machine, archive, request):
    machine.create_venv()

    machine.run(UV, "pip", "install", "--python", machine.venv, "-c", PINS, request.getfixturevalue(archive))

    machine.play_to_a_win()


def test_pip_installs_the_game_from_a_git_url(machine, checkout):
    machine.environ["GIT_CONFIG_GLOBAL"] = "/dev/null"
    git = ("git", "-C", checkout, "-c", "user.name=Ada", "-c", "user.email=ada@example.org")
    for command in ("init", "add .", "commit -m snapshot"):
        machine.run(*git, *command.split())
    machine.create_venv()

    machine.pip("install", "-c", PINS, f"git+{checkout.as_uri()}")

    shutil.rmtree(checkout)
    machine.play_to_a_win()


def test_uv_tool_install_provides_both_commands(machine, checkout):
    machine.run(UV, "tool", "install", "-c", PINS, checkout)

    shutil.rmtree(checkout)
    machine.venv = machine.folder / "tools/codemojex"
    machine.play_to_a_win(machine.folder / "bin/codemojex")
    assert machine.run(machine.folder / "bin/emq", "--version").startswith("emq ")


def test_uv_run_plays_in_a_checkout(machine, checkout):
    machine.play_to_a_win(UV, "--directory", checkout, "run", "codemojex")


@pytest.mark.smoke
def test_make_install_needs_only_the_files_that_the_dockerfile_copies(machine, checkout):
    context = machine.folder / "context"
    context.mkdir()
    for line in re.findall(r"^COPY (?!--)(.+)$", (ROOT / "deploy/Dockerfile").read_text(), re.MULTILINE):
        for name in line.split()[:-1]:
            shutil.move(checkout / name, context)
    machine.preinstall_build()

    output = machine.make(context, "install", f"PREFIX={machine.folder}")

    shutil.rmtree(context)
    codemojex = machine.folder / "bin/codemojex"
    machine.environ["XDG_CACHE_HOME"] = str(machine.folder)
    assert "codemojex deploy" in output  # the preinstalled build makes this an upgrade
    assert Path(machine.run(codemojex, "queue", "native", "path").splitlines()[-1]).is_relative_to(
        machine.folder
    )
    assert machine.run(codemojex, "settings") == (ROOT / ".env.example").read_text("utf-8")
    machine.play_to_a_win(codemojex)


@pytest.mark.parametrize("archive", ["emq_wheel", "emq_sdist"])
def test_standalone_emq_needs_only_redis_and_hiredis(machine, archive, request, valkey_url, queue):
    readme = (ROOT / "packaging/emq/README.md").read_text("utf-8")
    program = re.findall(r"```python\n(.*?)```", readme, re.DOTALL)[0]
    program = program.replace("redis://127.0.0.1:6379", valkey_url).replace('"mail"', repr(queue))
    machine.create_venv()

    machine.run(UV, "pip", "install", "--python", machine.venv, "-c", PINS, request.getfixturevalue(archive))

    # redis-py needs async-timeout before Python 3.11.3.
    assert machine.distributions() - {"async_timeout"} == {"emq", "hiredis", "redis"}
    output = machine.run(machine.script("python"), "-W", "error", "-c", program)
    assert output == "pending\nFalse\nTrue\n"
    work = (
        "import asyncio, emq, letters\n"
        "async def work():\n"
        "    async with emq.connect(letters.app.url) as conn:\n"
        "        worker = emq.Worker(conn.queue(letters.send.queue_name), emq.tasks(letters.app))\n"
        "        await worker.run(until_empty=True)\n"
        "        print(worker.stats.completed)\n"
        "asyncio.run(work())"
    )
    (machine.folder / "letters.py").write_text(program)
    assert machine.run(machine.script("python"), "-W", "error", "-c", work) == "3\n"
    error = machine.run(machine.script("emq"), "stats", queue, status=1)
    assert re.fullmatch(r"emq: .+: pip install typer rich\n", error)
