"""Tasks for child processes. This module imports little, so that they start quickly."""

import asyncio
import atexit
import ctypes
import gc
import os
import signal
import subprocess
import sys
import time
from datetime import date
from pathlib import Path

import emq
from emq.app.definition import TaskDefinition

app = emq.App()


class Custom(Exception):
    def __init__(self, code: int, detail: str) -> None:
        super().__init__(f"{code} {detail}")


@app.task(process=True)
def whoami(day: date, padding: str = "") -> tuple[int, date, str]:
    return os.getpid(), day, padding


@app.task(process=True, attempts=1)
async def misbehave(how: str) -> int:
    match how:
        case "exit":
            os._exit(3)
        case "kill":
            if os.fork() == 0:  # it must not keep the worker waiting
                time.sleep(600)
            os.kill(os.getpid(), signal.SIGKILL)
        case "sys.exit":
            sys.exit(4)
        case "interrupt":
            raise KeyboardInterrupt
        case "raise":
            raise KeyError("missing")
        case "custom":
            raise Custom(7, "odd")
        case "dead":
            raise emq.Dead("on purpose")
    return "no int"


@app.task(process=True)
def hang(report: Path) -> None:
    """Start a subprocess, report both process ids, and block in C while holding the GIL."""
    sleeper = subprocess.Popen(["sleep", "600"])
    report.with_suffix(".part").write_text(f"{os.getpid()} {sleeper.pid}")
    report.with_suffix(".part").rename(report)
    ctypes.PyDLL(None).sleep(600)


@app.task(process=True, timeout=0.05, attempts=1)
def overrun() -> None:
    ctypes.PyDLL(None).sleep(600)


def give_up(how: str) -> None:
    try:
        raise ConnectionError("no route")
    except ConnectionError as error:
        if how == "implicit":
            raise emq.Again  # noqa: B904
        outcome = {"explained": emq.Again(error="busy"), "dead": emq.Dead("gone")}.get(how, emq.Again())
        raise outcome from None if how == "suppressed" else error


@app.task(process=True, attempts=1)
def give_up_in_child(how: str) -> None:
    give_up(how)


def own_options() -> tuple[bool, int | None]:
    """Return two options of the task that the child has made of this function."""
    (task,) = [
        each for each in gc.get_objects() if type(each) is TaskDefinition and each.function is own_options
    ]
    return task.options.strict, task.options.limit


def wait_for(url: str, queue: str, id: str) -> None:
    with emq.sync.Producer(url) as producer:
        producer.queue(queue).result(id, within_s=1)


def forget_to_await() -> None:
    whoami.aenqueue(date.min)


@app.task(process=True, attempts=1)
def leave_behind(folder: Path | None, ending: str) -> tuple[int, str]:
    """Change the process's folder, and end in some way. Without a folder, report the process and its folder."""
    if folder is None:
        return os.getpid(), os.getcwd()
    os.chdir(folder)
    raise_or_return = {"Dead": emq.Dead("x"), "Again": emq.Again(), "error": OSError(), "exit": SystemExit()}
    if ending in raise_or_return:
        raise raise_or_return[ending]
    return 0, ""


async def raise_in_group(*errors: BaseException) -> None:
    async def fail(error: BaseException) -> None:
        raise error

    async with asyncio.TaskGroup() as group:
        for error in errors:
            group.create_task(fail(error))


@app.task(process=True, attempts=3)
async def give_up_in_group() -> None:
    await raise_in_group(emq.Dead("no such customer"))


@app.task(process=True, attempts=1)
def fail_with_unfinished_work(folder: Path, hangs: bool) -> None:
    """Leave a report for the exit, as Sentry's client does, and a running program."""
    atexit.register((folder / "report").write_text, str(subprocess.Popen(["sleep", "60"]).pid))
    if hangs:
        atexit.register(time.sleep, 600)
    (folder / "pid").write_text(str(os.getpid()))
    raise OSError
