"""The backend's settings, and the defaults that it gives the project's databases."""

from __future__ import annotations

import pytest

from emq.connection.urls import parse_url
from tests.emq.django.in_process import django_project, django_task

pytestmark = pytest.mark.slow


@pytest.fixture
def backend_with(valkey_url):
    """Return a function that creates a backend with some options, in a configured project."""
    with django_project(valkey_url, ["default"], None):
        from emq.django import EmqBackend

        yield lambda **options: EmqBackend("default", {"OPTIONS": options})


@pytest.mark.parametrize(
    ("variable", "options", "host", "db"),
    [
        ("", {}, "127.0.0.1", None),
        ("", {"DB": 9}, "127.0.0.1", 9),
        ("redis://queue.example/2", {"DB": None}, "queue.example", 2),
        ("redis://queue.example/2", {"DB": 0}, "queue.example", 0),
        ("rediss://:secret@queue.example/2?db=3&ssl_cert_reqs=none", {"DB": 9}, "queue.example", 9),
        ("redis://queue.example", {"URL": "redis://other.example/2", "DB": "9"}, "other.example", 9),
    ],
)
def test_the_db_option_replaces_the_urls_database(backend_with, monkeypatch, variable, options, host, db):
    monkeypatch.setenv("REDIS_URL", variable)

    backend = backend_with(**options)

    endpoint = parse_url(backend.url)
    assert (endpoint.hosts, endpoint.options.get("db")) == (((host, 6379),), db)
    assert backend.check() == []


@pytest.mark.parametrize("db", [-1, True, "", "nine", 1.5, "9&protocol=2"])
def test_an_invalid_db_option_fails_the_check_and_every_enqueue(backend_with, valkey_url, db):
    backend = backend_with(URL=valkey_url, DB=db)

    (error,) = backend.check()

    assert (error.id, "DB must be" in error.msg) == ("emq.E008", True)
    with pytest.raises(ValueError, match="database number"):
        backend.enqueue(django_task(lambda: None), [], {})
