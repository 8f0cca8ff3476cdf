"""Describe a JSON value by its keys and types."""

import json
import re

_TYPES = {bool: "boolean", int: "number", float: "number", str: "string", list: "array", dict: "object"}
_TIME = re.compile(r"\d{4}-\d\d-\d\d([T ])\d\d:\d\d:\d\d")


def shape(prefix, value, *, enums=(), maps=()):
    """Yield lines like ``.game.id`` and ``.game.id: number``, each after ``prefix``.

    A null has no type, so it may later be replaced by a value. The items of an array share one path.

    Args:
        enums: keys whose values are part of the interface, and are recorded too.
        maps: keys of objects whose own keys are data. Those are recorded as ``*``.
    """

    def walk(path, key, value):
        if isinstance(value, list):
            for item in value:
                if path and item is not None:
                    yield f"{prefix}{path}: array of {_TYPES[type(item)]}"
                yield from walk(path, key, item)
        elif isinstance(value, dict):
            for name, item in value.items():
                inner = f"{path}.{'*' if key in maps else name}"
                yield f"{prefix}{inner}"
                if item is not None:
                    yield f"{prefix}{inner}: {_TYPES[type(item)]}"
                yield from walk(inner, name, item)
        elif key in enums:
            yield f"{prefix}{path} = {json.dumps(value, ensure_ascii=False)}"
        elif isinstance(value, str) and (time := _TIME.match(value)):
            yield f"{prefix}{path}: time like 2000-01-01{time[1]}00:00:00"

    return walk("", None, value)
