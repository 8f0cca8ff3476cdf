"""The shortcuts for encoding a call give the same payloads and errors as the general code."""

from __future__ import annotations

import inspect
import itertools
import json
import math
from typing import Any
from uuid import UUID

import pytest

import emq
from emq.app.codec import Codec

pytestmark = pytest.mark.slow

ANNOTATIONS = [Any, str, int, float, bool, None, str | None, int | float, bool | int | None, UUID | None]
VALUES = [
    *("", 'a"\\\n\x00\x7f', "Zoë \u2028 🍓", "\ud800"),
    *(0, 1, -(2**63), 2**60 + 1, 10**5_000),
    *(0.0, -0.0, 1.0, 1e22, 5e-324, math.inf, math.nan),
    *(True, False, None),
]


def outcome(function, *args, **kwargs) -> object:
    try:
        return function(*args, **kwargs)
    except (TypeError, ValueError) as error:
        return type(error)


@pytest.mark.parametrize("annotation", ANNOTATIONS, ids=str)
def test_scalars_are_encoded_as_if_they_were_checked(annotation: Any) -> None:
    codec, checking = (Codec(annotation, "a value", "value") for _ in range(2))
    checking._scalar_types, checking._is_json = frozenset(), False

    for index, value in enumerate(VALUES):
        assert outcome(codec.encode, value) == outcome(checking.encode, value), index


@pytest.mark.parametrize(
    "function", [lambda: 0, lambda a, b=0, c=0: 0, lambda a, *, b, c=0: 0, lambda a=0, /, b=0, *, c=0: 0]
)
def test_arguments_are_bound_as_python_binds_them(function) -> None:
    task, signature = emq.App().task(function, name="f"), inspect.signature(function)

    def expected(*args, **kwargs) -> str:
        call = {"task": "f", "arguments": signature.bind(*args, **kwargs).arguments}
        return json.dumps(call, separators=(",", ":"))

    for count, size in itertools.product(range(5), range(4)):
        for names in itertools.permutations("abcd", size):
            args, kwargs = range(count), {name: name for name in names}
            assert outcome(task.payload, *args, **kwargs) == outcome(expected, *args, **kwargs), (
                args,
                kwargs,
            )
