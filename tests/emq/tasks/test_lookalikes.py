"""An argument that arrives as another class or member, or without its time zone, is sent with a warning."""

from __future__ import annotations

from dataclasses import dataclass, make_dataclass
from datetime import UTC, time
from decimal import Decimal
from enum import Enum, IntEnum, StrEnum
from typing import Any
from zoneinfo import ZoneInfo

import pytest

from tests.emq.tasks.echo_tasks import WARNING, decode, echo
from tests.support.log_events import records

NINE_IN_BERLIN = time(9, tzinfo=ZoneInfo("Europe/Berlin"))


@dataclass
class Payment:
    cents: int


@dataclass
class Refund:
    cents: int


class Tip(Payment):
    pass


@dataclass
class Booking:
    payment: Payment | None = None
    at: time | None = None


Colour, Size = Enum("Colour", ["RED"]), Enum("Size", ["SMALL"])
Level, Day = IntEnum("Level", ["LOW"]), IntEnum("Day", ["MONDAY"])
Role, Scope = StrEnum("Role", ["ALL"]), StrEnum("Scope", ["ALL"])
Twin = Enum("Twin", {"TEXT": "1", "NUMBER": Decimal(1)})


def copy_of_payment(module: str) -> Any:
    kind = make_dataclass("Payment", [("cents", int)])
    kind.__module__ = module
    return kind


# The annotation, the value that is sent, the value that arrives, and a part of the warning.
UNEQUAL = [
    (Payment, Refund(990), Payment(990), "Refund"),
    (Tip, Payment(990), Tip(990), "Tip"),
    (Payment, copy_of_payment("bank")(990), Payment(990), "bank.Payment"),
    (list[Booking], [Booking(Refund(990))], [Booking(Payment(990))], "Refund"),
    (Booking, {"payment": Refund(990)}, Booking(Payment(990)), "Refund"),
    (Colour, Size.SMALL, Colour.RED, "Size"),
    (dict[str, Colour | None], {"a": Size.SMALL}, {"a": Colour.RED}, "Size"),
    (Twin, Twin.NUMBER, Twin.TEXT, "Twin"),
    (list[Level], (Day.MONDAY,), [Level.LOW], "Day"),
    (list[time], (NINE_IN_BERLIN,), [time(9)], "time zone"),
    (str, NINE_IN_BERLIN, "09:00:00", "time zone"),
]
EQUAL = [
    (Level, Day.MONDAY, Level.LOW, "Day"),
    (tuple[Role], (Scope.ALL,), (Role.ALL,), "Scope"),
    (set[Level], {Day.MONDAY}, {Level.LOW}, "Day"),
    (dict[int, Level], {1: Day.MONDAY}, {1: Level.LOW}, "Day"),
    (time, NINE_IN_BERLIN, time(9), "time zone"),
    (Booking, Booking(at=NINE_IN_BERLIN), Booking(at=time(9)), "time zone"),
]


@pytest.mark.parametrize(
    ("strict", "annotation", "sent", "arrived", "subject"),
    [(False, *case) for case in UNEQUAL + EQUAL] + [(True, *case) for case in EQUAL],
)
def test_a_lookalike_is_sent_with_one_warning(strict, annotation, sent, arrived, subject, caplog):
    task = echo(annotation, strict=strict)

    for _ in range(2):
        assert repr(decode(task, task.payload(sent))) == repr(arrived)

    (message,) = (record.getMessage() for record in records(caplog, WARNING))
    assert subject in message
    assert not any(word in message for word in ("990", "SMALL", "MONDAY", "strict"))


@pytest.mark.parametrize(
    ("annotation", "sent"),
    [
        (list[Payment], (Payment(990), Tip(990), {"cents": 990})),
        (Payment, copy_of_payment(__name__)(990)),  # its module was reloaded
        (Payment, copy_of_payment("__main__")(990)),  # a script was also imported
        (dict[str, int], Payment(990)),
        (list[Colour], (Colour.RED, 1, Enum("Colour", ["RED"]).RED)),
        (set[Level], {Level.LOW}),
        (Level, 1),
        (str, Role.ALL),
        (list[time], [time(9), time(9, tzinfo=UTC), time(9, tzinfo=ZoneInfo("UTC"))]),
    ],
)
def test_a_value_that_keeps_its_meaning_is_sent_in_silence(annotation, sent, caplog):
    assert echo(annotation).payload(sent)
    assert not records(caplog, WARNING)
