"""Reads the signatures of users' functions, whose annotations may name classes that exist only for type checkers."""

from __future__ import annotations

import inspect
import sys
from collections.abc import Callable
from functools import partial

signature: Callable[..., inspect.Signature] = inspect.signature

if sys.version_info >= (3, 14):  # `inspect.signature` evaluates annotations, and would raise NameError
    from annotationlib import Format

    signature = partial(inspect.signature, annotation_format=Format.FORWARDREF)
