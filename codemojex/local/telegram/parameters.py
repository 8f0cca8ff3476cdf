"""Parse and validate request parameters. Form fields and JSON bodies give the same result."""

from __future__ import annotations

from collections.abc import Callable, Mapping
from typing import Any

from pydantic_core import from_json

from codemojex.local.telegram.refusals import Refusal, bad_request

Reader = Callable[[str, Any], Any]
Values = dict[str, Any]


def integer(name: str, value: Any) -> int:
    if isinstance(value, int) and not isinstance(value, bool):
        return value
    if not isinstance(value, str):
        raise _type_error(name, value, "Integer")
    try:
        return int(value)
    except ValueError:
        raise bad_request(f'parameter "{name}" must be an Integer') from None


def boolean(name: str, value: Any) -> bool:
    if isinstance(value, bool):
        return value
    if isinstance(value, str) and value.lower() in ("true", "false", "yes", "no", "1", "0"):
        return value.lower() in ("true", "yes", "1")
    raise bad_request(f'parameter "{name}" must be a Boolean')


def string(name: str, value: Any) -> str:
    if not isinstance(value, str):
        raise _type_error(name, value, "String")
    return value


def chat_id(name: str, value: Any) -> int:
    """Parse a chat id. The simulator has no public chats, so an @username is never found."""
    if value == "":
        raise bad_request("chat_id is empty")
    if isinstance(value, str) and value.startswith("@"):
        raise bad_request("chat not found")
    try:
        return integer(name, value)
    except Refusal:
        raise bad_request("chat not found") from None


def json_value(name: str, value: Any) -> Any:
    """Parse a JSON object or array given as text. An already parsed value is returned unchanged."""
    if not isinstance(value, str):
        return value
    try:
        return from_json(value.encode(), allow_inf_nan=False)
    except ValueError:
        raise bad_request(f"can't parse {name.replace('_', ' ')} JSON object") from None


def array(name: str, value: Any) -> list[Any]:
    parsed_value = json_value(name, value)
    if not isinstance(parsed_value, list):
        raise _type_error(name, parsed_value, "Array")
    return parsed_value


def mapping(name: str, value: Any) -> Values:
    parsed_value = json_value(name, value)
    if not isinstance(parsed_value, dict):
        raise _type_error(name, parsed_value, "Object")
    return parsed_value


def parse_parameters(method: str, fields: Mapping[str, Reader], params: Mapping[str, Any]) -> Values:
    """Parse each parameter with the reader for its field, and omit null values.

    Raises:
        Refusal: 400 for a field the method does not have, or a value of the wrong type.
    """
    values: Values = {}
    for name, value in params.items():
        reader = fields.get(name)
        if reader is None:
            raise bad_request(f'the local Telegram knows no parameter "{name}" of {method}')
        if value is not None:
            values[name] = reader(name, value)
    return values


def required(values: Values, name: str) -> Any:
    """Return a required parameter, or raise `Refusal` if it is missing."""
    if name not in values:
        if name == "chat_id":
            raise bad_request("chat_id is empty")
        raise bad_request(f'parameter "{name}" is required')
    return values[name]


def check_fields(name: str, value: Values, allowed_fields: frozenset[str]) -> Values:
    """Return an object parameter unchanged, or raise `Refusal` if it has a field that is not in ``allowed_fields``."""
    if not value.keys() <= allowed_fields:
        raise bad_request(
            f'the local Telegram knows no field "{min(value.keys() - allowed_fields)}" of {name}'
        )
    return value


def _type_error(name: str, value: Any, kind: str) -> Refusal:
    return bad_request(f'parameter "{name}" must be of type {kind}, not {type(value).__name__}')
