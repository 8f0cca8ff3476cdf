"""``enqueue`` checks an annotation's constraints, and runs none of its validators."""

from dataclasses import make_dataclass
from datetime import UTC, date, datetime
from decimal import Decimal
from pathlib import Path
from typing import Annotated, Literal, NewType, NotRequired, TypedDict
from uuid import uuid1, uuid4

import pydantic
import pytest
from annotated_types import Predicate
from pydantic import (
    UUID4,
    AfterValidator,
    AwareDatetime,
    Base64Bytes,
    Base64Str,
    Base64UrlBytes,
    BeforeValidator,
    Field,
    FilePath,
    FutureDate,
    FutureDatetime,
    GetPydanticSchema,
    Json,
    NaiveDatetime,
    PastDate,
    PastDatetime,
    PlainValidator,
    PositiveInt,
    SkipValidation,
    StringConstraints,
    WrapValidator,
)
from pydantic_core import core_schema

import emq
from tests.emq.tasks.echo_tasks import decode, echo

Words = Annotated[list[str], BeforeValidator(str.split)]
FROM_HEX = core_schema.no_info_plain_validator_function(lambda text: int(text, 16))


class Upload(TypedDict):
    body: Base64Bytes
    parts: Annotated[NotRequired[list[Base64Bytes]], Field(max_length=1)]


@pytest.mark.parametrize(
    ("annotation", "request_data"),
    [
        (Base64Bytes, "aGVsbG8="),
        (Base64UrlBytes, "aGVsbG8="),
        (Base64Str, "aGVsbG8="),
        (Json[list[int]], "[1]"),
        (Words, "a b"),
        (Annotated[int, PlainValidator(lambda text: int(text, 16))], "ff"),
        (Annotated[int, WrapValidator(lambda text, validate: validate(text.strip("#")))], "#7"),
        (Annotated[str, AfterValidator(lambda text: text.split("@")[1])], "ada@example.org"),
        (Annotated[int, GetPydanticSchema(lambda *_: FROM_HEX)], "ff"),
        (Annotated[Base64Bytes, Field(max_length=8)], "aGVsbG8="),
        (Annotated[list[Base64Bytes], Field(min_length=1)], ["aGVsbG8="]),
        (Annotated[dict[str, Words] | None, Field(min_length=1)], {"a": "b c"}),
        (Annotated[Base64Bytes | None, Field(description="a file")], "aGVsbG8="),
        (Annotated[NewType("Blob", Base64Bytes), Field(min_length=1)], "aGVsbG8="),
        (Annotated[make_dataclass("File", [("body", Base64Bytes)]), Field(title="f")], {"body": "aGVsbG8="}),
        (Annotated[PositiveInt, SkipValidation], -1),
        (Annotated[PositiveInt | None, Field(lt=9)], None),
        (Annotated[int | str, Field(union_mode="left_to_right")], "a"),
        (Annotated[Literal["a", "b"], Field(title="letter")], "a"),
    ],
)
def test_a_validated_field_can_be_passed_to_a_parameter_of_its_type(annotation, request_data):
    value, task = pydantic.TypeAdapter(annotation).validate_python(request_data), echo(annotation)

    assert decode(task, task.payload(value)) == value


@pytest.mark.parametrize(
    ("annotation", "valid", "invalid"),
    [
        (Annotated[Base64Bytes, Field(max_length=5)], b"hello", b"hello!"),
        (Annotated[Words, Field(min_length=2)], ["a", "b"], ["a"]),
        (Annotated[PositiveInt, BeforeValidator(str.strip)], 1, 0),
        (Annotated[list[PositiveInt], Field(min_length=1)], [1], [0]),
        (Annotated[PositiveInt | None, Field(lt=9)], 8, 0),
        (Annotated[PositiveInt | None, Field(lt=9)], None, 9),
        (Annotated[str, StringConstraints(pattern="^a")], "ab", "ba"),
        (Annotated[Decimal, Field(decimal_places=1)], Decimal("1.5"), Decimal("1.55")),
        (Annotated[int, Predicate(lambda number: number % 2 == 0)], 2, 3),
        (Annotated[Upload, Field(min_length=2)], {"body": b"hello", "parts": [b"hello"]}, {"body": b"hello"}),
        (Upload, {"body": b"hello", "parts": [b"hello"]}, {"body": b"hello", "parts": [b"", b""]}),
        (Annotated[str, Field(pattern="^[A-Z]{3}$"), BeforeValidator(str.upper)], "usd", "dollar"),
        (Annotated[str, AfterValidator(str.lower), Predicate(str.islower)], "ADA", "7"),
        (Annotated[datetime, AwareDatetime], datetime(2020, 1, 1, tzinfo=UTC), datetime(2020, 1, 1)),
        (Annotated[datetime, NaiveDatetime], datetime(2020, 1, 1), datetime(2020, 1, 1, tzinfo=UTC)),
        (Annotated[datetime, PastDatetime], datetime(2020, 1, 1), datetime(9000, 1, 1)),
        (Annotated[datetime, FutureDatetime], datetime(9000, 1, 1), datetime(2020, 1, 1)),
        (Annotated[date, PastDate], date(2020, 1, 1), date(9000, 1, 1)),
        (Annotated[date, FutureDate], date(9000, 1, 1), date(2020, 1, 1)),
        (UUID4, uuid4(), uuid1()),
        (FilePath, Path(__file__), Path(__file__).parent),
    ],
)
def test_constraints_are_checked(annotation, valid, invalid):
    task = echo(annotation)

    assert decode(task, task.payload(valid)) == valid
    with pytest.raises(emq.MalformedArgument, match="argument 'value'"):
        task.payload(invalid)
