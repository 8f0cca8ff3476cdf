"""The functions behind the tasks of test_task_options.py. They use files, so that they work in a child process too.

A call records its label. Then "fail" raises, and a label that starts with "hold" waits until the test releases it.
"""

import asyncio
import os
import time
from collections.abc import Iterator
from pathlib import Path

FOLDER_VARIABLE = "TASK_OPTIONS_FOLDER"


def plain(label: str = "hold periodic", numbers: list[int] | None = None) -> int:
    for seconds in _pauses(label):
        time.sleep(seconds)
    return os.getpid()


async def coroutine(label: str = "hold periodic", numbers: list[int] | None = None) -> int:
    for seconds in _pauses(label):
        await asyncio.sleep(seconds)
    return os.getpid()


def _pauses(label: str) -> Iterator[float]:
    folder = Path(os.environ[FOLDER_VARIABLE])
    with (folder / "started").open("a") as started:
        started.write(f"{label}\n")
    if label == "fail":
        raise ValueError(label)
    while label.startswith("hold") and (folder / "holding").exists() and not (folder / label).exists():
        yield 0.005
