"""A Django project with a task result in every status.

Usage: REDIS_URL=... python -m recorders.django_project record|resume REPORT_FILE

``record`` enqueues the tasks, and writes their results as Django shows them. The tests run ``resume`` with the current
version. It prints the same results before and after a worker has finished the queue.
"""

from __future__ import annotations

import json
import sys
from datetime import timedelta
from pathlib import Path
from typing import Any
from unittest import mock

import django
from django.conf import settings
from django.core.management import call_command
from django.utils import timezone

from emq.django import options, report_progress

settings.configure(INSTALLED_APPS=["emq.django"], TASKS={"default": {"BACKEND": "emq.django.EmqBackend"}})
django.setup()

if django.VERSION < (6,):
    from django_tasks import default_task_backend, task
else:
    from django.tasks import default_task_backend, task


@task
def greet(name: str, *, copies: int = 1) -> dict[str, list[str]]:
    report_progress(100)
    return {"greetings": [f"Hello, {name}"] * copies}


@task(takes_context=True)
@options(attempts=2, backoff=timedelta(minutes=30))
def print_pages(context: Any) -> int:
    if context.attempt == 1:
        report_progress({"page": 7})
        raise ValueError("out of ink")
    return int(context.attempt)


@task
def jam() -> None:
    raise OSError("paper jam")


@task
@options(cron="0 3 29 2 *")
def celebrate_leap_day() -> None: ...


def work() -> None:
    with mock.patch("socket.gethostname", return_value="recorded.invalid"):  # a worker's id is stored
        call_command("emq_worker", "--until-empty")


def describe(result_id: str) -> dict[str, Any]:
    """Return what a result shows. Loading a recording shifts its times, so only their presence is included."""
    result = default_task_backend.get_result(result_id)
    times = ("enqueued_at", "started_at", "last_attempted_at", "finished_at")
    return {
        "id": result.id,
        "task": result.task.name,
        "args": result.args,
        "kwargs": result.kwargs,
        "run_after": result.task.run_after and result.task.run_after.isoformat(),
        "status": result.status.name,
        "return_value": result.return_value if result.status.name == "SUCCESSFUL" else None,
        "progress": result.progress,
        "errors": [[each.exception_class_path, each.traceback.splitlines()[-1]] for each in result.errors],
        "worker_ids": result.worker_ids,
        "times": [name for name in times if getattr(result, name)],
    }


def record(report_file: Path) -> None:
    results = {
        "successful": greet.enqueue("Вера", copies=2),
        "retried": print_pages.enqueue(),
        "failed": jam.enqueue(),
    }
    work()
    results["ready"] = greet.enqueue("Ada", copies=2)
    results["tomorrow"] = greet.using(run_after=timezone.now() + timedelta(days=1)).enqueue("Bo")
    report = {name: describe(result.id) for name, result in results.items()}
    report_file.write_text(json.dumps(report, indent=1) + "\n", "utf-8")


def resume(report_file: Path) -> None:
    ids = {name: result["id"] for name, result in json.loads(report_file.read_text("utf-8")).items()}
    before = {name: describe(id) for name, id in ids.items()}
    work()
    print(json.dumps([before, {name: describe(id) for name, id in ids.items()}]))


if __name__ == "__main__":
    {"record": record, "resume": resume}[sys.argv[1]](Path(sys.argv[2]))
