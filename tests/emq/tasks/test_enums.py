"""An enum's member arrives whatever its value is."""

from __future__ import annotations

from dataclasses import dataclass
from datetime import date, timedelta
from decimal import Decimal
from enum import Enum, Flag, IntFlag
from typing import Literal, NamedTuple
from uuid import UUID

import pytest

from emq.errors import MalformedArgument
from tests.emq.tasks.echo_tasks import decode, echo
from tests.support.releases import OLD, import_emq, require


class Point(NamedTuple):
    x: int
    y: int


@dataclass(frozen=True)
class Price:
    amount: Decimal


class Plan(Enum):
    TEXT = "1"
    PAIR = (1, "a")
    REVERSED = ("a", 1)
    LONGER = (1, "a", None)
    NESTED = ((Decimal("0.5"), b"x"), [2])
    POINT = Point(1, 2)
    RATE = Decimal("0.19")
    PERIOD = timedelta(days=30)
    DAY = date(2027, 1, 4)
    KEY = UUID(int=5)
    RAW = b"raw"
    ROLES = frozenset({"read", "write", "own"})
    PRICE = Price(Decimal(1))
    OTHER_PRICE = Price(Decimal(2))


class Vat(Decimal, Enum):
    FULL = "0.19"


class Size(Enum):
    SMALL = (1, 1)
    UNKNOWN = object()


class Access(Flag):
    READ = 1
    WRITE = 2


class Mode(IntFlag):
    READ = 4


Period = Enum("Period", {"HOUR": timedelta(hours=1)})
Listed = Enum("Listed", {"PAIR": [1, 2]})
MEMBERS = [*Plan, Vat.FULL, Size.SMALL, Access.READ | Access.WRITE, Access(0), Mode(7)]


@pytest.mark.parametrize("member", MEMBERS, ids=str)
def test_a_member_arrives_as_an_argument_and_as_a_result(member):
    kind = type(member)
    strict, converted, optional = echo(kind, strict=True), echo(list[kind]), echo(kind | None)
    strict.function.__annotations__["return"] = kind

    arrived = [
        decode(strict, strict.payload(member)),
        *decode(converted, converted.payload((member,))),
        decode(optional, optional.payload(member)),
        strict.decode_result(strict.returns.outcome(member).value),
    ]

    assert [(type(each), each) for each in arrived] == [(kind, member)] * 4


def test_a_set_s_member_arrives_in_whichever_order_another_process_has_listed_it():
    for roles in ('"read", "write", "own"', '"own", "write", "read"'):
        assert decode(echo(Plan), f'{{"arguments": {{"value": [{roles}]}}}}') is Plan.ROLES


@pytest.mark.parametrize(
    ("annotation", "value"),
    [
        (Plan, [1]),
        (Plan, [True, "a"]),
        (Plan, ["read", "write", "own", "sell"]),
        (Plan, {"amount": "1", "currency": "EUR"}),
        (Size, [1, 2]),
        (Access, 4),
        (Access, -1),
        (Literal[Access.READ], 3),
    ],
)
def test_a_value_of_no_member_is_refused(annotation, value):
    with pytest.raises(MalformedArgument, match="must be one of"):
        echo(annotation).payload(value)


@pytest.mark.slow  # `make test` does not unpack the earlier releases
@pytest.mark.parametrize(
    ("annotation", "value"),
    [
        (Access, Access.READ),
        (Vat | str, "0.19"),
        (Period | float, 3600.0),
        (tuple[Size | list[int], timedelta], ([1, 1], timedelta(seconds=5))),
        (tuple[Listed, timedelta], (Listed.PAIR, timedelta(seconds=5))),
    ],
)
def test_a_call_that_the_previous_release_accepted_keeps_its_payload_and_meaning(annotation, value):
    require(OLD)
    task, old_task = echo(annotation), echo(annotation, import_emq(OLD))

    assert (payload := task.payload(value)) == old_task.payload(value)
    assert repr(decode(task, payload)) == repr(decode(old_task, payload)) == repr(value)
