"""The stamp with which a task's payload names the project that enqueued it.

An app's stamp is the name of the module that created the app, such as ``shop.tasks``. A Django project's stamp is
``django:DIGEST:DIGEST``. The stamp is the last member of a payload, apart from a trace context.
"""

from __future__ import annotations

import re
from collections.abc import Mapping
from itertools import takewhile
from pathlib import Path
from typing import Any

_MEMBER = b',"project":"'

_TRACE = rb',"trace":\{(?:"(?:[^"\\]|\\.)*+"|[ :,])*+\}'

# An argument named "project" never matches, because one more brace follows it.
_match_member = re.compile(_MEMBER + rb'([^"\\]{1,200})"(?:%b)?\}\Z' % _TRACE).match


def with_stamp(payload: str, stamp: str) -> str:
    """Add a stamp, unless it is empty, to a task's payload that has no trace context yet."""
    return f'{payload[:-1]},"project":"{stamp}"}}' if stamp else payload


def stamped_end(stamp: str) -> bytes:
    """Return how a payload ends if it has this stamp and no trace context."""
    return with_stamp("}", stamp).encode()


def read_stamp(payload: bytes) -> str:
    """Return a payload's stamp without parsing its arguments. It is empty if there is none."""
    start = payload.rfind(_MEMBER)
    match = _match_member(payload, start) if start >= 0 else None
    return match[1].decode(errors="replace") if match else ""


def module_stamp(module_globals: Mapping[str, Any]) -> str:
    """Return the stamp of an app that this module creates. A script gets the name under which it would be imported."""
    name = getattr(module_globals.get("__spec__"), "name", "")
    if not name and (file := module_globals.get("__file__")):
        path = Path(file).absolute()
        packages = takewhile(_is_package, path.parents)
        name = ".".join(reversed([path.stem, *(folder.name for folder in packages)]))
    return re.sub(r"[^\w.]", "_", name)


def _is_package(folder: Path) -> bool:
    """The working directory does not count, because its name may change with each release."""
    return (folder / "__init__.py").is_file() and folder != Path.cwd()


def is_conclusive(stamp: str) -> bool:
    """Return whether a stamp has digests, which say reliably whose job it is. A module's name does not."""
    return ":" in stamp


def digests_of(stamp: str) -> list[str]:
    """Return the digests of a Django project, or an app's top-level package. One digest in common makes one project."""
    return stamp.split(":")[1:] or [stamp.partition(".")[0]]
