"""Reads the signatures of users' functions, whose annotations may name classes that exist only for type checkers."""

from __future__ import annotations

import inspect
import sys
from functools import partial

if sys.version_info >= (3, 14):  # `inspect.signature` evaluates annotations, and would raise NameError
    from annotationlib import Format

    signature = partial(inspect.signature, annotation_format=Format.FORWARDREF)
else:
    signature = inspect.signature
