"""System checks for the backend's settings. They do not contact the queue server."""

from __future__ import annotations

import contextlib
from collections.abc import Callable, Iterator
from typing import Any

from django.apps import apps
from django.conf import settings
from django.core import checks

from ..connection.urls import parse_url
from ..durations import to_ms
from ..errors import EmqError, MalformedUrl
from ..integrations.django import cache_settings
from ..support.digits import read_number
from . import outbox_choice
from .calls import check_queue_name
from .carry import carrier_of
from .framework import task_backends
from .outbox.store import APP_NAME

OPTIONS = ("URL", "DB", "TEST_URL", "RESULT_TTL", "OUTBOX", "CARRY")


def check_backend(backend: Any) -> Iterator[Any]:
    """Yield a message for each problem with an `EmqBackend`."""
    setting = f"TASKS[{backend.alias!r}]"
    for name in backend.options:
        if name not in OPTIONS:
            yield checks.Error(
                f"OPTIONS must be among {', '.join(OPTIONS)}, not {name!r}", obj=setting, id="emq.E001"
            )
    urls = [backend.url, backend.test_url]
    if (db := backend.options.get("DB")) is not None and read_number(str(db)) is None:
        yield checks.Error(f"DB must be a database number, such as 9, not {db!r}", obj=setting, id="emq.E008")
        del urls[0]  # it contains the same mistake
    validations: list[tuple[str, Callable[[Any], object], object]] = [
        *(("emq.E002", parse_url, str(url)) for url in urls if url),
        ("emq.E003", lambda ttl: to_ms(ttl, "RESULT_TTL"), backend.result_ttl),
        *(("emq.E004", check_queue_name, name) for name in backend.queues),
        ("emq.E012", carrier_of, [backend]),
    ]
    for id, validate, value in validations:
        try:
            validate(value)
        except EmqError as error:
            yield checks.Error(str(error), obj=setting, id=id)
    with contextlib.suppress(MalformedUrl):  # it has been reported above
        if problem := cache_settings.describe_shared_cache(backend.url):
            yield checks.Error(problem, hint=cache_settings.REMEDY, obj=setting, id=cache_settings.CHECK_ID)
    if backend.outbox is not None:
        yield from _check_outbox(backend, setting)
    if outbox_choice.is_missing(backend):
        undecided = outbox_choice.undecided_backends(backend)
        if backend.alias == undecided[0].alias:  # one error for all, so that each line is pasted only once
            yield checks.Error(
                outbox_choice.PROBLEM, hint=outbox_choice.remedy(undecided), obj=setting, id="emq.E011"
            )
    if not apps.is_installed("emq.django"):
        yield checks.Warning(
            "The emq_worker command is not available.",
            hint="Add 'emq.django' to INSTALLED_APPS.",
            obj=setting,
            id="emq.W001",
        )


def _check_outbox(backend: Any, setting: str) -> Iterator[Any]:
    database = backend.outbox.database
    if not isinstance(database, str) or database not in settings.DATABASES:
        yield checks.Error(
            f"OUTBOX must be True, False or an alias in DATABASES, not {database!r}",
            obj=setting,
            id="emq.E005",
        )
    if not apps.is_installed(APP_NAME):
        hint = f"Add {APP_NAME!r} to INSTALLED_APPS, and run migrate."
        yield checks.Error("The OUTBOX option needs its table.", hint=hint, obj=setting, id="emq.E006")
    if _is_in_tenant_schemas(database):
        yield checks.Error(
            f"TENANT_APPS must not contain {APP_NAME!r}, because no worker reads a tenant's own outbox table.",
            hint="List it only in SHARED_APPS. Then move the rows of each tenant's emq_outbox table to the one in the "
            "public schema, and drop the tenant's table.",
            obj=setting,
            id="emq.E010",
        )
    for other in task_backends.all():
        if (
            isinstance(other, type(backend))
            and other.outbox
            and other.outbox.database == database
            and other.url != backend.url
        ):
            yield checks.Error(
                f"TASKS[{other.alias!r}] has the same OUTBOX but another URL, so tasks could reach the wrong server.",
                hint="Give both the same URL, or turn off OUTBOX for one.",
                obj=setting,
                id="emq.E007",
            )


def _is_in_tenant_schemas(database: object) -> bool:
    """Return whether django-tenants creates an outbox table in each tenant's schema of this database."""
    return database == getattr(settings, "TENANT_DB_ALIAS", "default") and any(
        entry in (APP_NAME, f"{APP_NAME}.apps.OutboxConfig") for entry in getattr(settings, "TENANT_APPS", ())
    )
