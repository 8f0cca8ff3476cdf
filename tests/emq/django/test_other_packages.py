"""A project shares its process with other people's packages, and with their versions and defaults."""

from __future__ import annotations

import os
import subprocess
import sys
from importlib import import_module
from pathlib import Path
from types import SimpleNamespace

import django
import pytest
from django.apps import apps
from django.conf import settings
from django.core.exceptions import ImproperlyConfigured
from django.core.management import call_command
from django.db import connections
from django.db.models.signals import pre_migrate
from django.dispatch import Signal
from pydantic import RedisDsn
from sqlalchemy import make_url

from emq.connection.urls import DEFAULT_URL
from emq.errors import OutboxError
from emq.redirection import url_in_use
from emq.worker.workload import Workload
from tests.emq.django.in_process import DATABASE, django_handler, django_project, django_task
from tests.support.log_events import records

pytestmark = pytest.mark.slow

OWN, OTHER = ("django.tasks", "django_tasks") if django.VERSION >= (6,) else ("django_tasks", "django.tasks")


@pytest.fixture
def configured(valkey_url):
    with django_project(valkey_url, ["default"], None):
        yield


@pytest.fixture
def other_signals(configured, monkeypatch):
    """The signals of the package that emq does not use. Django 5.2 has no such package, so it gets an imitation."""
    if django.VERSION >= (6,):
        return import_module(f"{OTHER}.signals")
    signals = SimpleNamespace(task_enqueued=Signal(), task_started=Signal(), task_finished=Signal())
    signals.log = lambda **kwargs: None
    signals.log.__module__ = f"{OTHER}.signals"
    signals.task_finished.connect(signals.log)
    monkeypatch.setitem(sys.modules, f"{OTHER}.signals", signals)
    return signals


def log_setup() -> None:
    Workload.of(django_handler()).log_setup()


class Monitor:
    def record(self, **kwargs):
        pass


@pytest.mark.parametrize("name", ["task_enqueued", "task_started", "task_finished"])
@pytest.mark.parametrize("options", [{}, {"weak": False, "sender": Monitor}], ids=["weak", "strong"])
def test_a_receiver_of_only_the_other_packages_signal_is_reported(other_signals, name, options, caplog):
    from emq.django.signalling import signals

    monitor, other, own = Monitor(), getattr(other_signals, name), getattr(signals, name)
    log_setup()
    other.connect(monitor.record, **options)
    own.connect(monitor.record, dispatch_uid="monitor")
    try:
        log_setup()
        assert records(caplog, "emq.django.unsent_signals") == []

        own.disconnect(dispatch_uid="monitor")
        log_setup()
    finally:
        own.disconnect(dispatch_uid="monitor")
        other.disconnect(monitor.record, sender=options.get("sender"))

    (warning,) = records(caplog, "emq.django.unsent_signals")
    assert f"{__name__}.Monitor.record" in warning.getMessage()


@pytest.mark.parametrize(
    ("release", "is_too_old"), [("0.9.0", True), ("0.11.0", True), ("0.12.0", False), ("1.0rc1", False)]
)
def test_an_old_backport_is_refused_only_where_emq_uses_it(configured, release, is_too_old, monkeypatch):
    from emq.django import EmqBackend

    monkeypatch.setattr("django_tasks.__version__", release)

    if is_too_old and OWN == "django_tasks":
        monkeypatch.setattr(EmqBackend, "__abstractmethods__", frozenset({"save_metadata"}))  # as with 0.11
        with pytest.raises(ImproperlyConfigured, match=rf"django-tasks 0\.12 or later, not {release}"):
            EmqBackend("default", {})
    else:
        assert EmqBackend("default", {"OPTIONS": {"OUTBOX": False}}).check() == []


def test_an_old_backport_that_declares_a_task_is_named(configured):
    with pytest.raises(TypeError, match=r"django-tasks 0\.12"):
        import_module(OWN).default_task_backend.task_class(func=print, enqueue_on_commit=None)


def test_a_url_object_is_held_as_text(configured, monkeypatch):
    from emq.django import EmqBackend, under_test

    url = "redis://127.0.0.1:1/9"
    settings.TASKS["default"]["OPTIONS"] = {"URL": RedisDsn(url), "TEST_URL": RedisDsn(url)}
    monkeypatch.setattr(under_test, "is_testing", lambda: True)

    backend = EmqBackend("default", settings.TASKS["default"])

    assert [backend.url, backend.test_url, url_in_use(DEFAULT_URL, for_application=True)] == [url] * 3


@pytest.fixture
def add_app(configured, tmp_path, monkeypatch):
    """Return a function that adds an app with a ``tasks`` module, and the distribution that contains it."""
    names = []

    def add(source: str, folder: str = "site-packages", contains: str = "") -> str:
        names.append(name := f"app_{tmp_path.name}".lower())
        write_distribution(tmp_path / folder, name, source, contains)
        monkeypatch.syspath_prepend(tmp_path / folder)
        monkeypatch.setitem(apps.app_configs, name, django.apps.AppConfig.create(name))
        return name

    settings.SETTINGS_MODULE = "site_.settings"
    yield add
    for name in names:
        sys.modules.pop(name), sys.modules.pop(f"{name}.tasks", None)


def write_distribution(folder: Path, name: str, tasks_source: str, contains: str = "") -> None:
    (folder / name).mkdir(parents=True)
    (folder / name / "__init__.py").touch()
    (folder / name / "tasks.py").write_text(tasks_source)
    (metadata := folder / f"{name}-1.dist-info").mkdir()
    (metadata / "METADATA").write_text(f"Name: {name}\nVersion: 1\n")
    (metadata / "top_level.txt").write_text(f"{name}\n{contains}")


@pytest.mark.parametrize("folder", ["site-packages", "dist-packages"])
def test_a_dependencys_tasks_for_another_queue_are_skipped_whole(add_app, folder, caplog):
    from emq.django.declarations import discover

    caplog.set_level("INFO")
    name = add_app(f"from {OWN} import task\n@task\ndef early(): ...\nimport huey.contrib.djhuey", folder)

    assert f"{name}.tasks.early" not in discover()

    log_setup()
    assert (f"{name}.tasks", "huey") in [each.args for each in records(caplog, "emq.django.tasks_skipped")]


@pytest.mark.parametrize(
    ("source", "where"),
    [
        ("import celery", {"folder": "checkout"}),
        ("import celery", {"contains": "site_"}),
        ("import a_missing_library", {}),
        ("raise ImportError('too old', name='celery')", {}),
        ("raise ModuleNotFoundError('too old', name='celery.task')", {}),
    ],
    ids=["project", "installed project", "no queue", "missing name", "missing submodule"],
)
def test_any_other_failure_to_import_tasks_is_raised(add_app, source, where):
    from emq.django.declarations import discover

    add_app(source, **where)

    with pytest.raises(ImportError):
        discover()


SETTINGS = """
INSTALLED_APPS = ["emq.django", "plugin"]
TASKS = {"default": {"BACKEND": "emq.django.EmqBackend", "OPTIONS": {"OUTBOX": False}}}
"""


def run_django(folder: Path, url: str, *words: str, settings: str = SETTINGS) -> subprocess.CompletedProcess:
    (folder / "settings.py").write_text(settings)
    env = {
        "DJANGO_SETTINGS_MODULE": "settings",
        "PYTHONPATH": str(folder / "site-packages"),
        "REDIS_URL": url,
    }
    command = [sys.executable, "-m", "django", *words]
    return subprocess.run(
        command, cwd=folder, env=os.environ | env, capture_output=True, text=True, timeout=200
    )


@pytest.mark.thorough
@pytest.mark.parametrize("queues", [(), ("default",)])
def test_a_worker_starts_and_logs_what_it_skipped(tmp_path, emq_server, queues):
    write_distribution(tmp_path / "site-packages", "plugin", "from celery import shared_task")

    worker = run_django(tmp_path, emq_server, "emq_worker", "--until-empty", *queues)

    assert (worker.returncode, worker.stderr.count("plugin.tasks")) == (0, 1), worker.stderr


@pytest.mark.thorough
@pytest.mark.skipif(django.VERSION < (6,), reason="Django 5.2 has only the backport")
@pytest.mark.parametrize("used", ["django.tasks", "django_tasks"])
@pytest.mark.parametrize("monitored", ["django.tasks", "django_tasks"])
def test_a_starting_worker_warns_of_a_monitor_of_the_other_package(tmp_path, emq_server, used, monitored):
    monitor = f"""
import django.tasks, django_tasks.signals
def record(**kwargs): ...
{monitored}.signals.task_finished.connect(record)
"""
    write_distribution(tmp_path / "site-packages", "plugin", monitor)
    settings = SETTINGS + ("INSTALLED_APPS += ['django_tasks']" if used == "django_tasks" else "")

    worker = run_django(tmp_path, emq_server, "emq_worker", "--until-empty", "default", settings=settings)

    assert (worker.returncode, worker.stderr.count("plugin.tasks.record")) == (0, used != monitored)


NEXT_BACKPORT = """
from django_tasks import exceptions
exceptions.InvalidTask = vars(exceptions).pop("InvalidTaskError")
"""


@pytest.mark.thorough
def test_the_backport_may_use_djangos_name_for_an_invalid_task(tmp_path, emq_server):
    write_distribution(tmp_path / "site-packages", "plugin", "")
    settings = SETTINGS + "INSTALLED_APPS += ['django_tasks']" + NEXT_BACKPORT

    check = run_django(tmp_path, emq_server, "check", settings=settings)

    assert check.returncode == 0, check.stderr


def test_a_missing_outbox_is_blamed_on_a_migration_only_while_one_runs(valkey_url, queue, tmp_path):
    def enqueue(**kwargs):
        task.enqueue()

    with django_project(valkey_url, [queue], make_url(f"sqlite:///{tmp_path}/db.sqlite3")):
        task = django_task(lambda: None, queue_name=queue)
        call_command("migrate", "emq_outbox", "zero", database=DATABASE, verbosity=0)
        with pytest.raises(OutboxError) as afterwards:
            enqueue()
        pre_migrate.connect(enqueue)
        with pytest.raises(OutboxError, match="0001_initial"):
            call_command("migrate", database=DATABASE, verbosity=0)
        pre_migrate.disconnect(enqueue)
        call_command("migrate", database=DATABASE, verbosity=0)
        connections.close_all()

    assert "0001_initial" not in str(afterwards.value)


MIGRATION = """
from django.db import migrations
from plugin.tasks import greet

class Migration(migrations.Migration):
    dependencies = {}
    operations = [migrations.RunPython(lambda *_: greet.enqueue())]
"""

OUTBOX_SETTINGS = """
INSTALLED_APPS += ["emq.django.outbox"]
DATABASES = {"default": {"ENGINE": "django.db.backends.sqlite3", "NAME": "db.sqlite3"}}
TASKS["default"]["OPTIONS"] = {"OUTBOX": True}
"""


@pytest.mark.thorough
def test_a_migration_that_enqueues_is_told_its_dependency(tmp_path, emq_server):
    write_distribution(
        tmp_path / "site-packages", "plugin", f"from {OWN} import task\n@task\ndef greet(): ..."
    )
    (migrations := tmp_path / "site-packages/plugin/migrations").mkdir()
    (migrations / "__init__.py").touch()
    dependency = '("emq_outbox", "0001_initial")'

    def migrate(dependencies: str) -> subprocess.CompletedProcess:
        (migrations / "0001_greet.py").write_text(MIGRATION.format(dependencies))
        return run_django(tmp_path, emq_server, "migrate", "plugin", settings=SETTINGS + OUTBOX_SETTINGS)

    assert dependency in migrate("[]").stderr.splitlines()[-1]
    assert migrate(f"[{dependency}]").returncode == 0
