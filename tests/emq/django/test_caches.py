"""A worker warns if ``cache.clear()`` would delete its jobs."""

from __future__ import annotations

from pathlib import Path
from types import SimpleNamespace

import django.conf
import pytest

from emq.worker.integrations.django_caches import warn_of_shared_caches
from tests.support.log_events import records

LOCAL = "redis://127.0.0.1:6379"


@pytest.mark.parametrize(
    ("queue_url", "location", "options", "is_shared"),
    [
        (LOCAL, LOCAL, {}, True),
        (LOCAL, "redis://localhost/0", {}, True),
        (LOCAL, "valkey://cache:secret@[::1]:6379?health_check_interval=30", {}, True),
        (
            "rediss://emq:secret@Host.example/2",
            "rediss://host.example:6379?ssl_cert_reqs=none&db=2",
            {},
            True,
        ),
        (f"{LOCAL}/0?db=1&db=9", f"{LOCAL}/9", {}, True),
        (LOCAL, ["redis://other", LOCAL], {}, True),
        (LOCAL, f"redis://other, {LOCAL}", {}, True),
        (LOCAL, f"{LOCAL};redis://other", {}, True),
        (f"{LOCAL}/3", LOCAL, {"db": "3"}, True),
        (f"{LOCAL}/3", LOCAL, {"CONNECTION_POOL_KWARGS": {"db": 3}}, True),
        (LOCAL, f"{LOCAL}/0", {"db": 3}, True),  # the URL wins
        (LOCAL, LOCAL, {"DB": 3}, True),  # django-redis ignores this option
        ("unix:///run/valkey.sock", "unix://cache@/run/valkey.sock?db=0", {}, True),
        ("redis+cluster://a:7000,b:7001", "redis://b:7001", {}, True),
        ("redis+sentinel://a,b/main/1", "redis://main/1", {"SENTINELS": [("a", 26379)]}, True),
        (LOCAL, f"{LOCAL}/1", {}, False),
        (LOCAL, f"{LOCAL}/0?db=1", {}, False),
        (f"{LOCAL}?db=9", LOCAL, {}, False),
        (LOCAL, LOCAL, {"db": 1}, False),
        (LOCAL, "redis://127.0.0.1:6380", {}, False),
        (LOCAL, "redis://127.0.0.10", {}, False),
        ("unix:///run/valkey.sock", "unix:///run/cache.sock", {}, False),
        ("redis+sentinel://a/main/1", "redis://main/2", {}, False),
        (LOCAL, "127.0.0.1:11211", None, False),
        (LOCAL, Path("/var/cache/shop"), {}, False),
        (LOCAL, None, {}, False),
    ],
)
def test_a_cache_in_the_queues_database_is_reported(
    queue_url, location, options, is_shared, monkeypatch, caplog
):
    caches = {"default": {}, "pages": {"LOCATION": location, "OPTIONS": options}}
    monkeypatch.setitem(vars(django.conf), "settings", SimpleNamespace(configured=True, CACHES=caches))

    warn_of_shared_caches(queue_url)

    assert [record.args[0] for record in records(caplog, "emq.django.shared_cache")] == ["pages"] * is_shared
    assert "secret" not in caplog.text


def test_a_worker_does_not_configure_django():
    warn_of_shared_caches(LOCAL)

    assert not django.conf.settings.configured
