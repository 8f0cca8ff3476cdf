"""A task is renamed and moved by the guide's steps, while its jobs wait and a worker of the previous release runs."""

from __future__ import annotations

import contextlib
import os
import re
import subprocess
import sys
from pathlib import Path

import pytest

import emq
from emq.monitoring.fleet import ranked_workers
from tests.emq.django.new_project import FRAMEWORK, Project
from tests.support.releases import NEW, OLD, require
from tests.support.waiting import eventually

GUIDE = (Path(__file__).parents[3] / "docs/emq/tasks.md").read_text("utf-8")
NEW_CODE, COMMAND = re.findall(r"```\w+\n(.*?)```", GUIDE.partition("# Renaming or moving")[2], re.DOTALL)[:2]

OLD_CODE = """
import emq

app = emq.App()

@app.task
def remind(order: int) -> None: ...
"""
BODY = """
    with open("../notes", "a") as notes:
        notes.write(f"{order} {emq.__version__}\\n")
"""
SEND_OLD_JOBS = """
from reminders import remind
handles = [remind.enqueue(0), remind.using(key="1").enqueue(1), remind.enqueue(2)]
handles += [remind.using(delay=3_600).enqueue(order) for order in (3, 4)]
print(*(handle.id for handle in handles))
"""


@pytest.fixture
def start(tmp_path, emq_server):
    """Return a context manager that runs Python with a release of emq, and with the tasks of that time."""
    require(OLD)
    (tmp_path / "notes").touch()

    @contextlib.contextmanager
    def start(release, *words):
        (folder := tmp_path / release.version).mkdir(exist_ok=True)
        (folder / "reminders.py").write_text((OLD_CODE if release is OLD else NEW_CODE).replace(" ...", BODY))
        env = os.environ | {"PYTHONPATH": str(release.root), "REDIS_URL": emq_server}
        with subprocess.Popen(
            [sys.executable, *words], cwd=folder, env=env, stdout=subprocess.PIPE, text=True
        ) as process:
            try:
                yield process
            finally:
                process.terminate()
        assert process.returncode == 0

    return start


def test_each_job_runs_once_and_can_be_cancelled_by_its_id(start, tmp_path, emq_server, monkeypatch, request):
    def runs() -> list[tuple[int, str]]:
        lines = map(str.split, (tmp_path / "notes").read_text().splitlines())
        return sorted((int(order), version) for order, version in lines)

    monkeypatch.setenv("REDIS_URL", emq_server)
    exec(NEW_CODE, module := {"__name__": "reminders"})  # noqa: S102
    request.addfinalizer(module["app"]._producer.close)
    task, old_queue = module["send_reminder"], module["app"].queue("default")

    with contextlib.ExitStack() as new_worker:
        with start(OLD, "-m", "emq", "work", "reminders:app"):
            task.using(queue="default").enqueue(6).result(60)
            old_queue.admin.pause()
            with start(OLD, "-c", SEND_OLD_JOBS) as sender:
                ids = sender.communicate()[0].split()
            plain, keyed, cancelled, delayed, cancelled_later = map(task.handle, ids)

            new_worker.enter_context(start(NEW, "-m", *COMMAND.split()))
            cancelled.cancel()
            assert task.using(queue="default", key=1).enqueue(1).id == keyed.id
            task.enqueue(5).result(60)
            eventually(lambda: len(old_queue.call(lambda queue: ranked_workers([queue]))) == 2)
            old_queue.admin.resume()
            plain.result(60)
            keyed.result(60)
        cancelled_later.cancel()
        schedule = emq.Keyspace("default").schedule
        old_queue.call(lambda queue: queue.conn.command("ZADD", schedule, "XX", 1, delayed.id))
        delayed.result(60)

    assert [order for order, _ in runs()] == [0, 1, 3, 5, 6]
    assert runs()[2:] == [(3, NEW.version), (5, NEW.version), (6, OLD.version)]
    assert [cancelled.status(), cancelled_later.status()] == ["cancelled"] * 2
    counts = old_queue.counts()
    assert (counts.waiting, counts.scheduled, counts.active, counts.dead) == (0, 0, 0, 0)


DJANGO_SETTINGS = """
INSTALLED_APPS += ["emq.django", "shop"]
TASKS = {"default": {"BACKEND": "emq.django.EmqBackend", "QUEUES": ["default"], "OPTIONS": {"OUTBOX": False}}}
"""
DJANGO_TASK = f"""
import emq.django
from {FRAMEWORK} import task

{{}}(order):
    return [order, emq.__version__]
"""


def test_a_renamed_django_task_shares_its_jobs_with_the_old_code(tmp_path, emq_server, monkeypatch):
    def project(release, declaration: str, settings: str = "") -> Project:
        (folder := tmp_path / release.version).mkdir()
        monkeypatch.setenv("PYTHONPATH", str(release.root))
        files = {"shop/__init__.py": "", "shop/tasks.py": DJANGO_TASK.format(declaration)}
        return Project(folder, emq_server, DJANGO_SETTINGS + settings, files)

    def new_shell(code: str) -> str:
        return new.shell(f"from shop.tasks import send_reminder as task; {code}").strip()

    require(OLD)
    old = project(OLD, "@task\ndef remind")
    new = project(
        NEW,
        '@task(queue_name="mail")\n@emq.django.options(name="shop.tasks.remind")\ndef send_reminder',
        'TASKS["default"]["QUEUES"] += ["mail"]',
    )
    ids = [new_shell("print(task.using(queue_name='default').enqueue(0).id)")]
    old.manage("emq_worker", "--until-empty")
    sent, cancelled = old.shell(
        "from shop.tasks import *; print(*(remind.enqueue(n).id for n in (1, 2)))"
    ).split()
    ids += [sent, new_shell(f"task.get_result({cancelled!r}).cancel(); print(task.enqueue(3).id)")]

    assert "jobs done: 2," in new.manage("emq_worker", "--until-empty")
    assert new_shell(f"print([task.get_result(id).return_value for id in {ids}])") == str(
        [[0, OLD.version], [1, NEW.version], [3, NEW.version]]
    )
