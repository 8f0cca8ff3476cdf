"""Annotations that name a class which is imported only under ``TYPE_CHECKING``."""

from __future__ import annotations

import sys
from types import ModuleType

import pytest

import emq
from emq.testing import run_until_empty
from tests.emq.django.in_process import django_handler, django_project, django_task, in_view

SOURCE = """
import contextlib

def greet(user: User, others: list[User] | None = None) -> str:
    return f"Hello, {user}"

def find(name: str) -> User:
    return name

def later(line: Line) -> int:
    return line.quantity

async def middleware(job: HeldJob, call_next: CallNext) -> object:
    return await call_next(job)

@contextlib.asynccontextmanager
async def lifespan() -> AsyncIterator[None]:
    yield
"""

LINE = """
import dataclasses

@dataclasses.dataclass
class Line:
    quantity: int
"""

DEFERS = pytest.mark.skipif(sys.version_info < (3, 14), reason="Python defers annotations from 3.14 on")


@pytest.fixture(
    params=[
        pytest.param("from __future__ import annotations", id="postponed"),
        pytest.param("", id="deferred", marks=DEFERS),
    ]
)
def module(request, monkeypatch) -> ModuleType:
    monkeypatch.setitem(sys.modules, "greetings", module := ModuleType("greetings"))
    exec(compile(request.param + SOURCE, "greetings.py", "exec", dont_inherit=True), vars(module))  # noqa: S102
    return module


# This is not marked as slow, because CI runs only the quick tests on a Python that defers annotations.
async def test_a_django_task_needs_no_types(module, valkey_url, jobs):
    with django_project(valkey_url, [jobs.name], None):
        greet = django_task(module.greet, queue_name=jobs.name)
        result = in_view(greet.enqueue, "Ada")

        await run_until_empty(jobs, django_handler())

        in_view(result.refresh)
        assert result.return_value == "Hello, Ada"
        with pytest.raises(TypeError, match="user"):
            in_view(greet.enqueue)


def test_an_apps_task_asks_for_the_type_of_an_argument(module):
    greet = emq.App().task(module.greet)

    with pytest.raises(emq.errors.MalformedArgument, match=r"'user'.*'User'.*import it"):
        greet.prepare("Ada")
    assert (greet("Ada"), "User" in repr(greet)) == ("Hello, Ada", True)


def test_a_type_may_be_defined_after_its_task(module):
    later = emq.App().task(module.later)
    exec(LINE, vars(module))  # noqa: S102

    assert '{"line":{"quantity":2}}' in later.payload(module.Line(2))


async def test_a_result_a_middleware_and_a_lifespan_need_no_types(module, valkey_url, jobs):
    app = emq.App(valkey_url, middleware=[module.middleware], lifespan=module.lifespan)
    find = app.task(queue=jobs.name)(module.find)
    handle = await find.aenqueue("Ada")

    await run_until_empty(jobs, emq.tasks(app))

    assert await handle.result() == "Ada"
