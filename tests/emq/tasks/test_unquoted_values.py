"""An error about a value names types, fields and source lines, but quotes no part of the value."""

import dataclasses
import json
import traceback
from datetime import timedelta
from typing import Annotated, Literal, TypedDict

import pydantic
import pytest
from pydantic_core import PydanticCustomError

import emq
from emq.app.arguments import Arguments
from emq.app.returns import Returns
from emq.errors import ResultError

SECRET = "hunter" + "2"  # a traceback quotes source lines
NUMBER = 4_111_111_111_111_111


def refuse(value):
    raise ValueError(f"{value} is not allowed")


def crash(value):
    raise KeyError(value)


def refuse_with_own_type(value):
    raise PydanticCustomError("stolen", f"{value} is stolen")


def refuse_with_standard_type(value):
    raise PydanticCustomError("string_type", f"{value} is no text")


@dataclasses.dataclass
class Card:
    number: str

    def __post_init__(self):
        int(self.number)


@pydantic.dataclasses.dataclass
class Wallet:
    balances: dict[str, int]


class Login(TypedDict):
    user: str


class Cat(pydantic.BaseModel, extra="forbid"):
    kind: Literal["cat"]


class Dog(pydantic.BaseModel):
    kind: Literal["dog"]


def model(annotation):
    return pydantic.create_model("Order", code=(annotation, ...))


def function_of(annotation):
    def function(value): ...

    function.__annotations__ = {"value": annotation, "return": annotation}
    return function


CASES = {
    "constructor": (Card, {"number": SECRET}, "__post_init__ raised ValueError at test_unquoted_values.py:"),
    "unexpected key": (Login, {"user": "ada", SECRET: 1}, "not one of its fields (user)"),
    "overflow": (timedelta, NUMBER, "OverflowError"),
    "dict key": (model(dict[str, int]), {"code": {SECRET: "x"}}, "code.*: Input should be a valid integer"),
    "number as key": (dict[int, int], {str(NUMBER): "x"}, "*: Input should be a valid integer"),
    "dataclass's dict key": (Wallet, {"balances": {SECRET: None}}, "balances"),
    "extra field": (Cat, {"kind": "cat", SECRET: 1}, "*: Extra inputs are not permitted"),
    "tag": (
        Annotated[Cat | Dog, pydantic.Field(discriminator="kind")],
        {"kind": SECRET},
        "union_tag_invalid",
    ),
    **{
        validator.__name__: (
            model(Annotated[str, pydantic.AfterValidator(validator)]),
            {"code": SECRET},
            hint,
        )
        for validator, hint in [
            (refuse, "code: refuse raised ValueError at"),
            (crash, "crash raised KeyError at"),
            (refuse_with_own_type, "code: Input is invalid (stolen)"),
            (refuse_with_standard_type, "code: Input should be a valid string"),
        ]
    },
}


def assert_unquoted(error: BaseException) -> None:
    text = "".join(traceback.format_exception(error))
    assert (SECRET in text, str(NUMBER)[:8] in text, str(NUMBER // 86_400) in text) == (False, False, False)


@pytest.mark.parametrize(("annotation", "value", "hint"), CASES.values(), ids=CASES)
def test_neither_sender_nor_worker_nor_reader_quotes_an_invalid_value(annotation, value, hint):
    function = function_of(annotation)
    arguments, returns = Arguments(function, "pay", strict=False), Returns(function, "pay")

    for kind, convert in (
        (emq.MalformedArgument, lambda: arguments.encode((value,), {})),
        (ValueError, lambda: arguments.read({"value": value})),
        (ResultError, lambda: returns.decode(json.dumps(value).encode())),
        (ResultError, lambda: returns.decode(returns.outcome(value).value)),
    ):
        with pytest.raises(kind) as raised:
            convert()
        assert hint in str(raised.value)
        assert_unquoted(raised.value)


@pytest.mark.parametrize(
    ("annotation", "hint"),
    [
        (model(Annotated[str, pydantic.PlainSerializer(refuse)]), "refuse raised ValueError"),
        (model(object), "pydantic cannot serialize"),
    ],
    ids=["serializer", "unknown type"],
)
def test_a_value_that_pydantic_cannot_serialize_is_not_quoted(annotation, hint):
    value = annotation.model_construct(code=SECRET if "refuse" in hint else Exception(SECRET))

    with pytest.raises(emq.MalformedArgument, match=hint) as raised:
        Arguments(function_of(annotation), "pay", strict=False).encode((value,), {})

    assert_unquoted(raised.value)
