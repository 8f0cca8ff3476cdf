"""The contenders of the everyday benchmark, their workers' commands and their guarantees."""

from __future__ import annotations

from dataclasses import dataclass, replace


@dataclass(frozen=True, slots=True)
class Contender:
    """A library to measure.

    Attributes:
        key: its name for `--only`.
        name: its label in the tables.
        pins: its section in bench/peers/pins.toml.
        app: the module in drivers/ that defines its `enqueue`.
        worker: the arguments of `python -m` that start its worker.
        settings: how it differs from its defaults. A peer's log is quiet in any case.
        after_kill: what happens to a running job if the worker is killed.
        backend: its backend for Django's Tasks, if it is one.
    """

    key: str
    name: str
    pins: str
    app: str
    worker: str
    settings: str
    after_kill: str
    backend: str = ""


APP = Contender(
    "emq", "emq.App", "emq-dependencies", "app_emq", "emq work app_emq:app default", "defaults", "runs again"
)
DJANGO = Contender(
    "emq-django",
    "emq's Django backend",
    "emq-django-dependencies",
    "app_django",
    "django emq_worker default --log-level warning",
    "`--log-level warning`",
    "fails, or runs again with `attempts`",
    "emq.django.EmqBackend",
)
DJANGO_WITH_LOG = replace(
    DJANGO,
    key="emq-django-log",
    name="emq's Django backend with its log",
    worker="django emq_worker default",
    settings="defaults: two log lines per task",
)
DATABASE_BACKEND = Contender(
    "django-tasks-db",
    "django-tasks-db",
    "django-tasks-db",
    "app_django",
    "django db_worker --interval 0.1 --no-startup-delay --verbosity 0",
    "polls every 0.1 s; durable commits",
    "stays marked as running",
    "django_tasks_db.DatabaseBackend",
)

CONTENDERS = (
    APP,
    DJANGO,
    DJANGO_WITH_LOG,
    Contender(
        "cauli",
        "cauli",
        "cauli",
        "app_cauli",
        "work_cauli --app app_cauli:app --queues default --procs 1 --io-threads 8 --log-level warn",
        "8 threads",
        "runs again",
    ),
    Contender(
        "mayu",
        "mayu",
        "mayu",
        "app_mayu",
        "mayu worker app_mayu:app --mode thread --threads 8 --log-level WARNING",
        "8 threads",
        "runs again",
    ),
    Contender(
        "dramatiq",
        "dramatiq",
        "dramatiq",
        "app_dramatiq",
        "dramatiq app_dramatiq --queues default --processes 1 --threads 8",
        "8 threads",
        "runs again",
    ),
    Contender(
        "huey",
        "huey",
        "huey",
        "app_huey",
        "huey.bin.huey_consumer app_huey.huey --workers 8 --quiet",
        "8 threads",
        "is lost",
    ),
    Contender(
        "celery",
        "Celery",
        "celery",
        "app_celery",
        "celery --app app_celery worker --pool threads --concurrency 8 --prefetch-multiplier 64"
        " --without-gossip --without-mingle --without-heartbeat",
        "8 threads, prefetch 512",
        "is lost without `acks_late`",
    ),
    Contender(
        "django-tasks-rq",
        "django-tasks-rq",
        "django-tasks-rq",
        "app_django",
        "django rqworker default --job-class django_tasks_rq.Job --worker-class rq.SimpleWorker --verbosity 0",
        "`SimpleWorker`, which does not fork",
        "fails",
        "django_tasks_rq.RQBackend",
    ),
    DATABASE_BACKEND,
)
