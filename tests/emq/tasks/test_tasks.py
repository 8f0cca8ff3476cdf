"""Tasks: calls of typed functions travel as jobs, and whoever cannot take one sets it aside with a sentence."""

from __future__ import annotations

import json
from dataclasses import dataclass, field
from datetime import UTC, date, datetime, time, timedelta
from decimal import Decimal
from enum import Enum
from pathlib import Path
from typing import Any, Literal, NewType
from uuid import UUID

import pytest

import emq
from emq.errors import MalformedArgument
from emq.testing import held_job, run_until_empty
from emq.worker.tasks.definition import reader, write


class Size(Enum):
    SMALL = "s"
    LARGE = 2


@dataclass(frozen=True)
class Page:
    text: str
    at: datetime
    next: Page | None = None
    marks: list[Size] = field(default_factory=list)


PlayerId = NewType("PlayerId", int)
NOW = datetime(2026, 12, 21, 10, 30, tzinfo=UTC)


@pytest.mark.parametrize(
    ("annotation", "value"),
    [
        (str, "Ада 🍎"),
        (int, 2**70),
        (float, 1.5),
        (bool, True),
        (type(None), None),
        (str | None, None),
        (int | float, 3),
        (int | float, 3.5),
        (int | str | list[bool], [True]),
        (Literal["a", 1], 1),
        (Size, Size.LARGE),
        (Literal[Size.LARGE], Size.LARGE),
        (int | timedelta, timedelta(seconds=5)),
        (PlayerId, 7),
        (datetime, NOW),
        (date, NOW.date()),
        (time, time(1, 2)),
        (timedelta, timedelta(days=1, milliseconds=5)),
        (UUID, UUID(int=5)),
        (Decimal, Decimal("1.10")),
        (Path, Path("/tmp/x")),
        (bytes, b"\x00\xff"),
        (list[date], [NOW.date()]),
        (tuple[int, str], (1, "a")),
        (tuple[int, ...], (1, 2, 3)),
        (set[int], {1, 2}),
        (frozenset[str], frozenset("ab")),
        (dict[str, Page], {"first": Page("a", NOW, Page("b", NOW), [Size.SMALL])}),
        (dict, {"a": [1, None]}),
        (list, ["a", 1]),
        (Any, {"a": [1, None]}),
    ],
)
def test_what_an_annotation_says_comes_back(annotation: Any, value: object) -> None:
    loaded = json.loads(write({"it": value}))["it"]
    read = reader(annotation)(loaded)

    assert read == value
    assert type(read) is type(value)


@pytest.mark.parametrize(
    ("annotation", "loaded", "sentence"),
    [
        (int, True, "true is no int"),
        (int, 1.0, "1.0 is no int"),
        (float, "1", '"1" is no float or int'),
        (str | None, 1, "1 is no NoneType or str"),
        (Size, "m", "'m' is none of 's', 2"),
        (Literal[1], 2, "2 is none of 1"),
        (datetime, "noon", "noon"),
        (list[int], ["a"], '"a" is no int'),
        (tuple[int, str], [1], "1 values, not 2"),
        (Page, {"text": "a"}, "'at' is missing"),
        (Page, {"text": "a", "at": NOW.isoformat(), "colour": 1}, "there is no 'colour'"),
        (Page, {"text": "a", "at": 5}, "'at': 5 is no str"),
    ],
)
def test_what_does_not_fit_is_told(annotation: Any, loaded: object, sentence: str) -> None:
    with pytest.raises(ValueError, match=sentence):
        reader(annotation)(loaded)


@pytest.mark.parametrize(
    "annotation",
    [
        emq.Connector,
        complex,
        dict[int, str],
        str | datetime,
        list[complex],
        int | Size,
        float | Literal[1],
    ],
)
def test_an_annotation_that_json_cannot_carry_is_refused(annotation: Any) -> None:
    with pytest.raises(MalformedArgument, match="dataclass"):
        reader(annotation)


sent: list[object] = []


@emq.task
async def send_letter(to: str, copies: int = 1, *, on: date | None = None) -> int:
    """Send it."""
    sent.append((to, copies, on))
    return copies


@emq.task
async def count_attempts(job: emq.HeldJob, page: Page) -> None:
    sent.append((job.attempt, page))
    if job.attempt == 1:
        raise emq.Again(delay_ms=0)


async def test_calls_of_several_tasks_wait_in_one_queue_and_its_worker_makes_them(jobs: emq.Queue) -> None:
    # given
    sent.clear()
    page = Page("a", NOW)
    calls = [send_letter.job("Ada"), count_attempts.job(page), send_letter.job("Bert", 2, on=NOW.date())]

    # when
    assert await jobs.enqueue_many(calls) == [emq.ENQUEUED] * 3
    stats = await run_until_empty(jobs, emq.tasks(send_letter, count_attempts))

    # then
    assert (stats.completed, stats.retried) == (3, 1)
    assert sorted(map(repr, sent)) == sorted(
        map(repr, [("Ada", 1, None), (1, page), ("Bert", 2, NOW.date()), (2, page)])
    )


async def test_a_task_can_be_called_like_the_function_it_is() -> None:
    sent.clear()
    assert await send_letter("Ada", copies=3) == 3
    await count_attempts(held_job(attempt=2), Page("a", NOW))
    assert len(sent) == 2
    assert send_letter.__doc__ == "Send it."


@pytest.mark.parametrize(
    ("payload", "sentence"),
    [
        ("a letter", "it calls no task"),
        ("[]", "it calls no task"),
        ('{"task":"send_letter"}', "it calls no task"),
    ],
)
async def test_a_payload_that_calls_no_task_is_a_dead_letter(payload: str, sentence: str) -> None:
    with pytest.raises(emq.Dead, match=sentence):
        await emq.tasks(send_letter)(held_job(payload))


@pytest.mark.parametrize(
    ("payload", "sentence"),
    [
        ('{"task":"burn_letter","arguments":{}}', "no task 'burn_letter' here, only send_letter"),
        ('{"task":"send_letter","arguments":{}}', "send_letter cannot take its arguments: 'to' is missing"),
        ('{"task":"send_letter","arguments":{"to":"Ada","cc":"Bert"}}', "there is no 'cc'"),
        ('{"task":"send_letter","arguments":{"to":7}}', "'to': 7 is no str"),
    ],
)
async def test_a_call_for_another_worker_is_tried_again_and_told_once(
    payload: str, sentence: str, caplog: pytest.LogCaptureFixture
) -> None:
    handler = emq.tasks(send_letter)
    for _ in range(2):
        with pytest.raises(emq.Again, match=sentence):
            await handler(held_job(payload))
    assert [record.levelname for record in caplog.records] == ["ERROR"]
    assert "another worker" in caplog.text


def test_what_is_no_task_is_said() -> None:
    with pytest.raises(emq.errors.MalformedArgument, match=r"write @emq\.task above"):
        emq.tasks(print)  # type: ignore[arg-type]


async def test_an_error_of_the_task_itself_is_no_misfit() -> None:
    @emq.task
    async def fail(to: str) -> None:
        raise ValueError(to)

    _, payload = fail.job("Ada")
    with pytest.raises(ValueError, match="Ada"):
        await emq.tasks(fail)(held_job(payload))


def test_a_call_that_no_worker_could_make_is_refused_where_it_is_sent() -> None:
    with pytest.raises(TypeError, match="missing a required argument"):
        send_letter.job()  # type: ignore[call-arg]
    with pytest.raises(ValueError, match="'copies': \"two\" is no int"):
        send_letter.job("Ada", copies="two")  # type: ignore[arg-type]
    with pytest.raises(TypeError, match="complex"):
        send_letter.job(1j)  # type: ignore[arg-type]


def test_functions_that_cannot_be_tasks_are_refused() -> None:
    def plain(to: str) -> None: ...

    async def many(*to: str) -> None: ...

    async def untyped(to) -> None: ...  # type: ignore[no-untyped-def]

    async def unknown(to: Nobody) -> None: ...  # type: ignore[name-defined]  # noqa: F821

    with pytest.raises(MalformedArgument, match="async"):
        emq.task(plain)  # type: ignore[arg-type]
    for odd in (many, untyped):
        with pytest.raises(MalformedArgument, match="a name and an annotation"):
            emq.tasks(emq.task(odd))
    with pytest.raises(MalformedArgument, match="the task unknown cannot be read: name 'Nobody'"):
        emq.tasks(emq.task(unknown))
    with pytest.raises(MalformedArgument, match="one name"):
        emq.tasks(send_letter, emq.task(send_letter.__wrapped__))  # type: ignore[attr-defined]
