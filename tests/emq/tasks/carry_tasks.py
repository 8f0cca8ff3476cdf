"""An app that carries a request's id, and logs it with a filter, as an application would."""

import logging
from contextvars import ContextVar, copy_context
from pathlib import Path

import emq

request_id: ContextVar[object] = ContextVar("request_id", default="-")

app = emq.App(carry=[request_id])


def in_request(value, function, *args):
    """Call a function as a request with this id does. With ``-``, it has none."""
    context = copy_context()
    if value != "-":
        context.run(request_id.set, value)
    return context.run(function, *args)


def log(file: Path, message: str) -> None:
    """Write a log line to a file, which every process can reach."""
    handler = logging.FileHandler(file)
    handler.addFilter(add_request_id)
    handler.setFormatter(logging.Formatter("%(request_id)s %(message)s"))
    handler.handle(logging.makeLogRecord({"msg": message}))
    handler.close()


def add_request_id(record: logging.LogRecord) -> bool:
    record.request_id = request_id.get()
    return True


@app.task
def follow_up(file: Path, label: str) -> None:
    log(file, f"{label} follow-up")


@app.task
async def hook(file: Path, label: str) -> None:
    log(file, f"{label} hook")


def work(file: Path, label: str) -> None:
    log(file, f"{label} job")
    follow_up.enqueue(file, label)
    request_id.set("changed")
    raise emq.Dead(label)


in_thread = app.task(name="in_thread", on_dead=hook)(work)
in_child = app.task(name="in_child", on_dead=hook, process=True)(work)


@app.task(on_dead=hook)
async def on_loop(file: Path, label: str) -> None:
    log(file, f"{label} job")
    await follow_up.aenqueue(file, label)
    request_id.set("changed")
    raise emq.Dead(label)
