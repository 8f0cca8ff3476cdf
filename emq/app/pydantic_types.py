"""JSON conversion with pydantic, for types that `standard_types` does not support. Imported only when needed."""

from __future__ import annotations

from types import GenericAlias
from typing import Any

from pydantic import ConfigDict, PydanticUserError, TypeAdapter, ValidationError
from pydantic_core import to_json

from .standard_types import UnsupportedType

_CONFIG = ConfigDict(ser_json_bytes="base64", val_json_bytes="base64")  # as in `standard_types`


class PydanticType:
    """Converts values of one annotated type. It uses field names, because input and output aliases can differ.

    Raises:
        UnsupportedType: pydantic does not support the annotation either.
    """

    def __init__(self, annotation: Any) -> None:
        try:
            # The tuple is there because pydantic refuses a config for a bare model, dataclass or TypedDict.
            self._adapter: TypeAdapter[tuple[Any]] = TypeAdapter(
                GenericAlias(tuple, annotation), config=_CONFIG
            )
        except PydanticUserError as error:
            raise UnsupportedType(f"pydantic says: {error.message.partition('. ')[0]}") from error

    def dump(self, value: object) -> object:
        """Return the JSON-compatible form of ``value``, or raise ``ValueError``."""
        # Warnings are off because the caller reads every value back and compares it.
        return self._adapter.dump_python(
            (value,), mode="json", by_alias=False, round_trip=True, warnings=False
        )[0]

    def read(self, json_value: object) -> Any:
        """Return the validated value of parsed JSON, or raise ``ValueError``."""
        try:
            # Strict models accept dates, UUIDs and tuples in their JSON form only when they parse the text themselves.
            return self._adapter.validate_json(to_json([json_value]), by_alias=False, by_name=True)[0]
        except ValidationError as error:
            first_error = error.errors(include_url=False, include_input=False)[0]
            field = ".".join(map(str, first_error["loc"][1:]))
            raise ValueError(f"{field}: {first_error['msg']}" if field else first_error["msg"]) from None
