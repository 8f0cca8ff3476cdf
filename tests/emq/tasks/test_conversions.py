"""A task converts its arguments to the annotated types, unless it is strict."""

from __future__ import annotations

import sys
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field
from datetime import UTC, date, datetime, timedelta
from decimal import Decimal
from enum import Enum
from pathlib import Path, PurePosixPath
from typing import Annotated, Any, NamedTuple
from uuid import UUID

import pytest
from pydantic import BaseModel, SecretStr

import emq
from emq.errors import MalformedArgument
from emq.testing import held_job

pytestmark = pytest.mark.slow

NOW = datetime(2026, 12, 21, 10, 30, tzinfo=UTC)
NOW_TEXT = "2026-12-21T10:30:00+00:00"


class Size(Enum):
    SMALL = "s"
    RAW = b"raw"


class Pair(NamedTuple):
    left: int
    right: int


@dataclass
class Box:
    size: int
    tags: list[str] = field(default_factory=list)
    extra: Any = None


class GiftBox(Box):
    pass


@dataclass
class Incomparable:
    size: int

    def __eq__(self, other: object) -> bool:
        raise NotImplementedError


@dataclass
class Unsendable:
    connector: emq.Connector


@dataclass
class Early:
    late: Late  # noqa: F821  # a test defines it


class Login(BaseModel):
    password: SecretStr


def echo(annotation: Any, **options: Any) -> emq.AppTask[..., ..., Any]:
    async def function(value):
        received.append(value)

    function.__annotations__ = {"value": annotation}
    return emq.App().task(**options)(function)


received: list[object] = []


async def received_argument(task: emq.AppTask[..., ..., Any], value: object) -> Any:
    await emq.tasks(task).run(held_job(task.job(value)[1]))
    return received.pop()


# The annotation, the value that is sent, and the value that the function receives.
CONVERTED = [
    (list[int], (1, 2), [1, 2]),
    (list, (1, "a"), [1, "a"]),
    (list[int], {1}, [1]),
    (list[int], Pair(1, 2), [1, 2]),
    (Annotated[list[int], "note"], (1,), [1]),
    (Sequence[int], {1}, [1]),
    (tuple[int, bytes], [1, b"a"], (1, b"a")),
    (tuple[int, ...], [1, 2], (1, 2)),
    (set[int], [1, 1], {1}),
    (list[bytes], (b"a",), [b"a"]),
    (Path, "/tmp/x", Path("/tmp/x")),
    (Path | None, "a", Path("a")),
    (UUID, str(UUID(int=5)), UUID(int=5)),
    (Decimal, "1.10", Decimal("1.10")),
    (datetime, NOW_TEXT, NOW),
    (datetime, NOW.date(), datetime.fromisoformat("2026-12-21")),
    (date, "2026-12-21", NOW.date()),
    (timedelta, 5, timedelta(seconds=5)),
    (float, timedelta(seconds=5), 5.0),
    (float, 2**70 + 1, float(2**70)),
    (str, PurePosixPath("a"), "a"),
    (str, UUID(int=5), str(UUID(int=5))),
    (str, Size.SMALL, "s"),
    (Size, "s", Size.SMALL),
    (Box, {"size": 1}, Box(1)),
    (Box, Box(1, ("a",)), Box(1, ["a"])),
    (list[Box] | dict[str, Box], [{"size": 1}], [Box(1)]),
    (dict[str, str], {1: "a"}, {"1": "a"}),
    (Mapping[str, list[int]], {"a": (1,)}, {"a": [1]}),
    (dict[str, Any], Box(1), {"size": 1, "tags": [], "extra": None}),
]


@pytest.mark.parametrize("case", CONVERTED, ids=lambda case: f"{case[0]}-{type(case[1]).__name__}")
async def test_an_argument_is_converted_unless_the_task_is_strict(case) -> None:
    annotation, sent, expected = case

    assert repr(await received_argument(echo(annotation), sent)) == repr(expected)
    with pytest.raises(MalformedArgument, match="argument 'value' of task function"):
        echo(annotation, strict=True).job(sent)


@pytest.mark.parametrize(
    ("annotation", "sent"),
    [
        (str, b"hello"),
        (Path, b"hello"),
        (Any, b"hello"),
        (Any, Size.RAW),
        (list[str], (b"hello",)),
        (set[str], {b"hello"}),
        (dict[str, Any], {"at": NOW, "data": [b"hello"], "until": NOW}),
        (Box, {"size": 1, "extra": b"hello"}),
        (dict, {1: "a", "1": "b"}),
        (dict[str, str], {None: "a", "null": "b"}),
        (Box, Box(1, extra=[{True: 1, "true": 2}])),
        (Login, Login(password="hunter2")),
        (int, "1"),
        (Box, {"colour": 1}),
        (str, "\ud800"),
        (object, {1}),
        (Any, Size.SMALL),
        (Any, Box(1)),
        (Box, GiftBox(1)),
        (dict[str, Any] | list[int], {"a": {None: 1}}),
        (tuple[int, Any], (1, (2,))),
        (Box, Box(1, extra=(2,))),
        (timedelta, timedelta(days=999_999, microseconds=1)),
    ],
)
def test_an_argument_that_would_change_is_refused(annotation: Any, sent: object) -> None:
    with pytest.raises(MalformedArgument, match="argument 'value' of task function"):
        echo(annotation).job(sent)


async def test_a_dataclass_that_cannot_be_compared_is_still_sent() -> None:
    assert (await received_argument(echo(Incomparable), Incomparable(1))).size == 1


@pytest.mark.parametrize("has_pydantic", [True, False])
async def test_an_unsupported_dataclass_fails_only_the_calls_that_pass_one(
    has_pydantic: bool, monkeypatch
) -> None:
    if not has_pydantic:
        monkeypatch.delitem(sys.modules, "emq.app.pydantic_types", raising=False)
        monkeypatch.setitem(sys.modules, "pydantic", None)

    async def omitted(value: Unsendable = None) -> None: ...

    task = echo(Unsendable | None)
    assert await received_argument(task, None) is None
    assert emq.App().task(omitted).job()
    with pytest.raises(MalformedArgument, match="Connector"):
        task.job(Unsendable(None))
    with pytest.raises(MalformedArgument, match="unsupported type"):
        emq.tasks(echo(Unsendable))


async def test_a_field_type_may_be_defined_after_the_handler_is_built(monkeypatch) -> None:
    task = echo(Early)
    emq.tasks(task)
    monkeypatch.setitem(globals(), "Late", Box)

    assert await received_argument(task, Early(Box(1))) == Early(Box(1))
