"""Each of Celery's habits works, or gets an error that names emq's way. test_project.py runs this file."""

import dataclasses
import re
from unittest.mock import patch
from uuid import uuid4

import django
import pytest
from demo.framework import task
from demo.tasks import add
from django.contrib.contenttypes.models import ContentType
from django.utils.functional import SimpleLazyObject

from emq.django import options

HABITS = {
    "task.enqueue(": (AttributeError, lambda: add.delay(1)),
    "task.using(run_after=..., queue_name=...)": (
        AttributeError,
        lambda: add.using(priority=1).apply_async([1]),
    ),
    "waits for the commit": (AttributeError, lambda: add.delay_on_commit(1)),
    "result.cancel()": (AttributeError, lambda: add.enqueue(1).revoke()),
    "run_after=timezone.now()": (TypeError, lambda: add.using(countdown=5)),
    "instead of countdown": (TypeError, lambda: add.enqueue(1, countdown=5)),
    "using(queue_name=": (TypeError, lambda: add.using(queue="bulk-mail")),
    "options(attempts=": (TypeError, lambda: options(max_retries=3)),
    "ContentType is a database row": (TypeError, lambda: add.enqueue(1, b={"rows": [ContentType()]})),
    "pass its id": (TypeError, lambda: add.enqueue(SimpleLazyObject(ContentType))),
    "the rows' ids": (TypeError, lambda: add.enqueue(ContentType.objects.all())),
    "a string for a UUID": (TypeError, lambda: add.enqueue(uuid4())),
}


@pytest.mark.parametrize("advice", HABITS)
def test_a_habit_gets_advice(advice, run_tasks):
    error, habit = HABITS[advice]

    with pytest.raises(error, match=re.escape(advice)):
        habit()


@pytest.mark.skipif(django.VERSION[:2] == (6, 0), reason="its @task passes no options to the backend")
def test_the_decorator_gives_advice():
    with pytest.raises(TypeError, match=r"options\(attempts="):
        task(max_retries=3)(add.func)


def test_a_test_can_patch_enqueue_but_not_change_a_field(run_tasks):
    with patch("demo.tasks.add.enqueue") as enqueue:
        add.enqueue(1)

    enqueue.assert_called_once_with(1)
    assert add.enqueue(1).status == "READY"
    with pytest.raises(dataclasses.FrozenInstanceError):
        add.priority = 1
    with pytest.raises(dataclasses.FrozenInstanceError):
        del add.priority


def test_a_test_can_patch_using(run_tasks):
    with patch("demo.tasks.add.using") as using:
        add.using(priority=1).enqueue(1)

    using.assert_called_once_with(priority=1)
    using.return_value.enqueue.assert_called_once_with(1)
    assert add.using(priority=1).enqueue(1).status == "READY"
