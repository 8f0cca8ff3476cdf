"""The application that the tests of `emq work` run. They copy it into a temporary folder."""

import asyncio
import contextlib
import ctypes
import multiprocessing
import os
import signal
import sys
import time
from pathlib import Path

import emq


def say(*words):
    """Print a line with one write, so that the lines of several processes do not mix."""
    os.write(1, " ".join(map(str, words)).encode() + b"\n")


async def send(job):
    say("sent", job.payload.decode())


async def count(jobs):
    say("counted", len(jobs))


async def print_pids(jobs):
    for _ in jobs:
        say(os.getpid())


async def fail(job):
    raise RuntimeError("no address")


async def hang(job):
    say("begun")
    await asyncio.sleep(3600)


async def block(job):
    say("begun")
    time.sleep(3600)


async def freeze(job):
    """Hold the GIL, as a C extension can, so that no other thread runs."""
    signal.signal(signal.SIGTERM, signal.SIG_IGN)  # a handler would interrupt the sleep
    say("begun")
    ctypes.PyDLL(None).sleep(3600)


async def hang_in_thread(job):
    await asyncio.to_thread(time.sleep, 3600)


async def ignore_cancellation(job):
    while True:
        with contextlib.suppress(asyncio.CancelledError):
            await asyncio.sleep(3600)


async def crash(job):
    os._exit(70)


async def wait_for_file(job):
    say("begun")
    while not Path("go").exists():
        await asyncio.sleep(0.01)
    say("ended")


async def show_state(job):
    say(job.queue, job.state)


async def forward(job):
    """The payload lists the queues to visit. With a leading `!`, wait for the next job's result."""
    if route := job.payload.decode().split():
        queue, id = job.source.conn.queue(route[0].lstrip("!")), emq.mint("JOB")
        await asyncio.sleep(0.1)  # the worker of that queue probably finds it empty meanwhile
        await queue.enqueue(id, " ".join(route[1:]))
        if route[0].startswith("!"):
            await queue.result(id, within_s=60)
    say("visited", job.queue)


def sleep(begun):
    begun.set()
    time.sleep(3600)


async def compute(job):
    fork = multiprocessing.get_context("fork")
    begun = fork.Event()
    child = fork.Process(target=sleep, args=(begun,))
    child.start()
    await asyncio.to_thread(begun.wait)  # Python drops a signal that arrives during a fork
    child.terminate()
    await asyncio.to_thread(child.join)
    say("ended by", -child.exitcode)


async def outer(job, call_next):
    say("outer")
    return await call_next(job)


async def inner(job, call_next):
    say("inner")
    return await call_next(job)


@contextlib.asynccontextmanager
async def lifespan():
    if Path("broken").exists():
        raise ConnectionRefusedError("no database")
    say("startup", os.getpid())
    yield os.getpid()
    if Path("broken").exists():
        raise ConnectionRefusedError("no database")
    say("shutdown", os.getpid())


@contextlib.asynccontextmanager
async def endless_startup():
    say("begun")
    await asyncio.sleep(3600)
    yield


@emq.App().task
async def greet(name: str):
    print("hello", name)


several = emq.tasks(greet)


def plain(job): ...


async def perform(job: emq.HeldJob, action: str):
    """Do what the action names. A job that gets stuck does so only in its first attempt."""
    say(action, job.attempt, os.getpid())
    if action == "wait":
        while not Path("go").exists():
            await asyncio.sleep(0.01)
    elif action == "thread" and job.attempt == 1:
        await asyncio.to_thread(time.sleep, 3600)
    elif action == "block" and job.attempt == 1:
        time.sleep(3600)
    elif action == "freeze" and job.token == 1:
        ctypes.PyDLL(None).sleep(3600)


actions = emq.tasks(
    emq.App().task(perform),
    emq.App().task(name="wait", attempts=1)(perform),
    emq.App().task(name="thread", timeout=0.05)(perform),
)


class SlowExit:
    """Delays the interpreter's exit at a point where it has dropped its signal handlers."""

    def __del__(self, write=os.write, sleep=time.sleep):
        write(1, b"exiting\n")
        sleep(3600)


async def exit_slowly(job):
    sys.modules["slow_exit"] = SlowExit()
