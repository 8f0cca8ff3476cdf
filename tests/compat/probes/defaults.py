"""Default values, as lines like ``emq:Admin.drain lanes = True`` and ``emq work --lease = '30'``."""

import dataclasses
import inspect
from collections.abc import Mapping
from datetime import timedelta
from enum import Enum
from pathlib import PurePath

from . import declared, python_api


def describe_python():
    for path, value in python_api.public_values():
        if python_api.has_signature(value):
            yield from of_parameters(path, value, inspect.signature(value).parameters.values())


def of_parameters(path, function, parameters):
    """Describe the defaults of a function's or a class's parameters."""
    fields = dataclasses.fields(function) if dataclasses.is_dataclass(function) else ()
    factories = {each.name: each.default_factory for each in fields if callable(each.default_factory)}
    for each in parameters:
        if each.default is not each.empty:
            default = factories[each.name]() if each.name in factories else each.default
            yield from _value(f"{path} {each.name}", default)


def describe_flags():
    """Describe the default and the environment variable of every flag and argument."""
    for path, command in declared.commands():
        arguments = [each for each in command.params if each.param_type_name == "argument"]
        for each in command.params:
            names = [f"argument {arguments.index(each) + 1}"] if each in arguments else each.opts
            for label in (f"{path} {name}" for name in names):
                if not each.required:
                    yield from _value(label, each.default)
                if each.envvar:
                    yield f"{label} reads {each.envvar}"


def _value(name, value):
    """Describe plain data. Functions, sentinels and other objects have no stable description."""
    if dataclasses.is_dataclass(value) and not inspect.isclass(value):
        for each in dataclasses.fields(value):
            if not each.name.startswith("_"):
                yield from _value(f"{name}.{each.name}", getattr(value, each.name))
    elif (text := _literal(value)) is not None:
        yield f"{name} = {text}"


def _literal(value):
    if isinstance(value, Enum):
        return _literal(value.value)
    if isinstance(value, float) and value.is_integer():
        return repr(int(value))
    if isinstance(value, PurePath):
        return repr(str(value))
    if value is None or isinstance(value, int | float | str | bytes | timedelta):
        return repr(value)
    if isinstance(value, Mapping):
        value = set(map(str, map(_literal, value.items())))
    if isinstance(value, tuple | list | set | frozenset):
        items = [_literal(each) for each in value]
        if None not in items:
            return f"[{', '.join(items if isinstance(value, tuple | list) else sorted(items))}]"
    return None
