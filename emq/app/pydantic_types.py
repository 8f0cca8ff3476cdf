"""JSON conversion for the types that need pydantic. Imported only when needed."""

from __future__ import annotations

import contextlib
from collections.abc import Callable, Iterator
from functools import cached_property, partial
from itertools import dropwhile
from types import GenericAlias, UnionType
from typing import Annotated, Any, Union, cast, get_args, get_origin, is_typeddict

from pydantic import (
    AliasChoices,
    AliasPath,
    ConfigDict,
    PydanticUserError,
    SkipValidation,
    TypeAdapter,
    ValidationError,
)
from pydantic.types import (
    AwareDatetime,
    FutureDate,
    FutureDatetime,
    NaiveDatetime,
    PastDate,
    PastDatetime,
    PathType,
    UuidVersion,
)
from pydantic_core import ArgsKwargs, ErrorDetails, PydanticKnownError, PydanticSerializationError, to_json

from ..support.interrupts import reraise_if_interrupt
from .conversions import equal
from .mismatches import Mismatch, UnsupportedType, explain
from .standard_types import QUALIFIERS

# These are the forms that `standard_types` uses.
_CONFIG = ConfigDict(ser_json_bytes="base64", val_json_bytes="base64", ser_json_inf_nan="constants")
# These supply their own validation, which converts nothing.
_CHECKS = (
    *(AwareDatetime, NaiveDatetime, PastDatetime, FutureDatetime, PastDate, FutureDate),
    *(PathType, SkipValidation, UuidVersion),
)

_QUOTING_CONTEXT = frozenset(["error", "tag", "encoding_error", "attribute", "tz_actual"])
"""The parts of pydantic's messages that come from the input, or from the application's validators."""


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
        try:
            # Warnings are off because the caller reads every value back and compares it.
            return self._adapter.dump_python(
                (value,), mode="json", by_alias=False, round_trip=True, warnings=False
            )[0]
        except PydanticSerializationError as error:
            reason = explain(error.__cause__) if error.__cause__ else "annotate the exact type of each part"
            raise Mismatch(f"pydantic cannot serialize it: {reason}") from None

    def read(self, json_value: object) -> Any:
        """Return the validated value of parsed JSON, or raise ``ValueError``."""
        # Strict models accept dates, UUIDs and tuples in their JSON form only when they parse the text themselves.
        adapter, text = self._adapter, to_json([json_value])
        return _call(adapter, adapter.validate_json, text, by_alias=False, by_name=True)[0]


def validator_of(annotation: Any) -> Callable[[object], object] | None:
    """Return a function that raises ``ValueError`` if a value breaks a constraint, and otherwise returns it as is.

    The annotation's validators never refuse a value. They expect raw input, and the value may already be their output,
    as that of a ``Base64Bytes`` field is. But raw input is accepted if they would make it meet the constraints.
    """
    if not (constraints := tuple(filter(_is_constraint, annotation.__metadata__))):
        return None
    try:
        adapter: TypeAdapter[Any] = TypeAdapter(Annotated[_outer_type(annotation), *constraints])
    except PydanticUserError:  # pydantic does not know the type, but can apply constraints such as a length
        adapter = TypeAdapter(Annotated[Any, *constraints])

    def validate(value: object) -> object:
        try:
            _call(adapter, adapter.validate_python, value)
        except Mismatch:
            if len(constraints) == len(annotation.__metadata__) or not _is_valid_input(annotation, value):
                raise
        return value

    return validate


def _is_valid_input(annotation: Any, value: object) -> bool:
    try:
        TypeAdapter(annotation).validate_python(value)
    except Exception as error:  # a validator may raise anything for a value that is its own output
        reraise_if_interrupt(error)
        return False
    return True


def _is_constraint(metadata: object) -> bool:
    """Return false for metadata that supplies its own validation, unless it is known to convert nothing."""
    kind = metadata if isinstance(metadata, type) else type(metadata)
    return not hasattr(metadata, "__get_pydantic_core_schema__") or kind in _CHECKS


def _outer_type(annotation: Any) -> Any:
    """Return a type without its metadata and its item types. The readers of the items check their own constraints."""
    origin, members = get_origin(annotation), get_args(annotation)
    if hasattr(annotation, "__supertype__"):  # NewType
        return _outer_type(annotation.__supertype__)
    if origin in (Union, UnionType):
        return Union[tuple(map(_outer_type, members))]  # noqa: UP007
    if origin is Annotated or origin in QUALIFIERS:
        return _outer_type(members[0])
    if is_typeddict(annotation):
        return dict
    return origin if isinstance(origin, type) else annotation


def _call(owner: Any, validate: Callable[..., Any], /, *args: Any, **kwargs: Any) -> Any:
    """Call a validator of an adapter or a dataclass, and replace its error with one that does not quote the input."""
    try:
        return validate(*args, **kwargs)
    except PydanticUserError as error:
        raise UnsupportedType(f"pydantic says: {error.message.partition('. ')[0]}") from None
    except ValidationError as error:
        first_error = error.errors(include_url=False, include_input=False)[0]
    # The location also has the keys of dicts, which are data. Only the words of the schema are safe to show.
    schema = owner.core_schema if isinstance(owner, TypeAdapter) else owner.__pydantic_core_schema__
    declared = set(_words_of(schema))
    steps = dropwhile(lambda step: step == 0, first_error["loc"])
    field = ".".join(str(step) if step in declared else "*" for step in steps)
    raise Mismatch(f"{field}: {_message_of(first_error)}" if field else _message_of(first_error))


def _words_of(schema: object) -> Iterator[str]:
    """Yield every string in a schema, which includes its fields, aliases and tags, and the names of its classes."""
    if isinstance(schema, str | type):
        yield schema if isinstance(schema, str) else schema.__name__
    elif isinstance(schema, dict | list | tuple):
        for part in schema.items() if isinstance(schema, dict) else schema:
            yield from _words_of(part)


def _message_of(error: ErrorDetails) -> str:
    """Return pydantic's standard message for an error, unless that would quote the input."""
    context = error.get("ctx", {})
    if isinstance(raised := context.get("error"), BaseException):
        return explain(raised)
    if _QUOTING_CONTEXT.isdisjoint(context):
        with contextlib.suppress(KeyError, TypeError):  # a validator has raised an error of its own type
            return PydanticKnownError(cast("Any", error["type"]), context or None).message()
    return f"Input is invalid ({error['type']})"


def constructor_of(kind: Any) -> Callable[..., object]:
    """Return a function that builds a pydantic dataclass from its fields, passed by name."""
    constructor = _ConstructorByName(kind)
    return partial(
        _call, kind, kind if kind.__pydantic_complete__ and not constructor.aliases else constructor
    )


class _ConstructorByName:
    """Replaces the constructor of a pydantic dataclass, which ignores the name of a field that has an alias."""

    def __init__(self, kind: Any) -> None:
        self._kind = kind

    def __call__(self, /, **values: object) -> object:
        kind = self._kind
        validate = kind.__pydantic_validator__.validate_python  # this also completes a deferred class
        if not self.aliases:
            return kind(**values)
        try:
            # Aliases stay on, because a validator may rename the fields to them, unless one is another field's name.
            by_alias = not any(
                key != name and key in values for name, keys in self.aliases.items() for key in keys
            )
            given = {name: value for name, value in values.items() if not self._is_default(name, value)}
            instance = kind.__new__(kind)
            validate(ArgsKwargs((), given), self_instance=instance, by_alias=by_alias, by_name=True)
        except Exception as error:
            reraise_if_interrupt(error)
            # The class's own constructor gives the aliased fields their defaults, which it does not validate. Its
            # result is right only if the sender had those values too.
            instance = kind(**values)
            if not all(equal(values[name], getattr(instance, name)) for name in values.keys() & self.aliases):
                raise
        return instance

    @cached_property
    def aliases(self) -> dict[str, list[object]]:
        """The keys under which the class looks for each field that has an alias."""
        # pydantic 2.11 does not record generated aliases in a dataclass's fields.
        is_generated = self._kind.__pydantic_config__.get("alias_generator") is not None
        return {
            name: _first_keys(field.validation_alias)
            for name, field in self._kind.__pydantic_fields__.items()
            if is_generated or field.validation_alias is not None
        }

    def _is_default(self, name: str, value: object) -> bool:
        """Return whether an aliased field can be left to its default, which need not pass the field's validation."""
        if name not in self.aliases:
            return False
        field = self._kind.__pydantic_fields__[name]
        default = field.default_factory() if field.default_factory in (list, dict, set) else field.default
        return type(value) is type(default) and value == default and repr(value) == repr(default)


def _first_keys(alias: str | AliasPath | AliasChoices | None) -> list[object]:
    choices = alias.choices if isinstance(alias, AliasChoices) else [alias]
    return [choice.path[0] if isinstance(choice, AliasPath) else choice for choice in choices]
