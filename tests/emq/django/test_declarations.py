"""A worker does not start if a Django task's jobs would run another function, or miss a decorator or options."""

from __future__ import annotations

import importlib
import sys

import pytest

import emq
from tests.emq.django.in_process import django_handler, django_project

HEADER = """
import functools

from emq.django import options
from tests.emq.django.project.demo.framework import task

def locked(function):
    @functools.wraps(function)
    def wrapper():
        return getattr(function, "call", function)()
    return wrapper

def bare(function):
    return lambda: function.call()
"""

CRON, DIGEST = "@options(cron='0 9 * * *')\n", "def digest(): ...\n"


@pytest.fixture
def start(tmp_path, monkeypatch, jobs):
    """Return a function that imports a module of tasks, and prepares a worker as ``emq_worker`` does."""

    def start(source: str) -> object:
        (tmp_path / "digests.py").write_text(HEADER + source)
        importlib.invalidate_caches()
        importlib.import_module("digests")
        return django_handler().declarations(jobs.conn.queue("default"))

    monkeypatch.syspath_prepend(tmp_path)
    with django_project(jobs.conn.url, ["default"], None):
        monkeypatch.setattr("emq.django.declarations._declared", {})
        yield start
    sys.modules.pop("digests", None)


@pytest.mark.parametrize(
    ("source", "remedy"),
    [
        ("@locked\n@task\n" + CRON + DIGEST, "swap the two"),
        ("@bare\n" + CRON + "@task\n" + DIGEST, "swap the two"),
        (CRON + "@locked\n@task\n" + DIGEST, "swap the two"),
        (DIGEST + "guarded, plain = task(locked(digest)), task(digest)", "a name of its own"),
        ("@task\n" + DIGEST + "first = digest\n@task\n" + DIGEST, "a name of its own"),
    ],
    ids=["wraps", "no wraps", "options on a wrapper", "two variants", "defined twice"],
)
async def test_a_worker_refuses_a_declaration_that_it_would_not_follow(start, source, remedy):
    with pytest.raises(emq.MalformedArgument, match=remedy):
        start(source)


@pytest.mark.parametrize(
    "source",
    [
        "@task\n@locked\n" + CRON + DIGEST,
        "@task\n" + CRON + "@locked\n" + DIGEST,
        CRON + "@task\n@locked\n" + DIGEST,
        "@locked\n@task\n@options(attempts=2)\n" + DIGEST,
        "@task\n" + CRON + DIGEST + "urgent, by_hand = digest.using(priority=5), locked(digest)",
    ],
    ids=["below", "below options", "options first", "no schedule", "other names"],
)
async def test_a_worker_accepts_a_declaration_that_skips_nothing(start, source):
    assert start(source) is not None
