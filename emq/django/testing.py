"""A pytest plugin for Django projects. Enable it with ``addopts = -p emq.django.testing``."""

from __future__ import annotations

from collections.abc import Callable

import pytest

from ..app.application import App
from ..durations import Duration

pytest_plugins: list[str] = ["emq.testing"]


@pytest.fixture
def run_tasks(emq_worker: object) -> Callable[..., None]:
    """Start the test with an empty private queue, and return a function like `emq.django.RunTasksMixin.run_tasks`."""
    return _run_tasks


def _run_tasks(*apps: App, skip_delays: bool | Duration = False) -> None:
    from . import testcases  # deferred: pytest-django must configure the settings first

    testcases.run_tasks(*apps, skip_delays=skip_delays)
