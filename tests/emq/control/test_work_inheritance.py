"""A worker's child processes run with the worker's interpreter options."""

from __future__ import annotations

import asyncio
import json
import subprocess
import sys

import pytest

import emq

pytestmark = pytest.mark.slow

OPTIONS = "[list(sys.flags), sys.warnoptions, sys._xoptions]"

TASKS = f"""
import json, sys
import emq

app = emq.App()

@app.task(name="show", queue=sys.argv[3], process=True, attempts=1)
def show() -> None:
    print(json.dumps({OPTIONS}))
"""


def python(*words: str, **options) -> object:
    return json.loads(
        subprocess.run([sys.executable, *words], stdout=subprocess.PIPE, check=True, **options).stdout
    )


@pytest.mark.sampled(2)
@pytest.mark.parametrize(
    "options",
    [
        "",
        "-OO -bb -X dev -W error -W ignore::UserWarning",
        "-I -B",
        "-E -s -P -X utf8=0 -X int_max_str_digits=700",
    ],
)
def test_python_command_repeats_this_interpreter_s_options(options, monkeypatch):
    monkeypatch.setenv("PYTHONWARNINGS", "once")
    show = f"import json, sys; print(json.dumps({OPTIONS}))"
    start = (
        f"import subprocess as s, emq.support.subprocesses as e; s.run([*e.python_command(), '-c', {show!r}])"
    )

    assert python(*options.split(), "-c", start) == python(*options.split(), "-c", show)


async def test_a_task_s_process_has_the_options_of_the_supervisor(work, jobs):
    (work.folder / "shown.py").write_text(TASKS)
    await jobs.enqueue(emq.mint("JOB"), json.dumps({"task": "show", "arguments": {}}))
    options = ("-X", "utf8", "-b", "-W", "error::UserWarning")
    command = ("-m", "emq", "work", "shown:app", jobs.name, "--processes=1", "--until-empty")

    seen = await asyncio.to_thread(python, *options, *command, cwd=work.folder, env=work.environment)

    assert seen == python(*options, "-c", f"import json, sys; print(json.dumps({OPTIONS}))")
