"""Finds out from a module's source whether it declares a task or imports one, without running any of its code."""

from __future__ import annotations

import ast
import contextlib
import time
from collections.abc import Iterator
from importlib.machinery import PathFinder
from importlib.util import find_spec, resolve_name
from pathlib import Path

_STARTED_AT = time.time()


def declares_task(path: str) -> bool:
    """Return whether ``package.module.function`` is a top-level function with the decorator ``task``.

    A function of that module counts too if it has been renamed, and a decorator gives it the path as its ``name``.
    """
    module, _, name = path.rpartition(".")
    statements, _ = _read(module)
    decorator_names = {"task", "tasks.task", "django.tasks.task", "django_tasks.task"} | {
        alias.asname
        for node in statements
        if isinstance(node, ast.ImportFrom) and node.module in ("django.tasks", "django_tasks")
        for alias in node.names
        if alias.name == "task"
    }
    return any(
        ast.unparse(decorator.func if isinstance(decorator, ast.Call) else decorator) in decorator_names
        for node in statements
        if isinstance(node, ast.FunctionDef | ast.AsyncFunctionDef)
        and (node.name == name or path in _given_names(node.decorator_list))
        for decorator in node.decorator_list
    )


def _given_names(decorators: list[ast.expr]) -> list[object]:
    return [
        keyword.value.value
        for decorator in decorators
        if isinstance(decorator, ast.Call)
        for keyword in decorator.keywords
        if keyword.arg == "name" and isinstance(keyword.value, ast.Constant)
    ]


def import_origins(path: str) -> Iterator[str]:
    """Yield the paths from which ``package.module.name`` may have been imported by a top-level ``from`` statement."""
    module, _, name = path.rpartition(".")
    statements, package = _read(module)
    for node in reversed(statements):  # a later import replaces an earlier one
        if isinstance(node, ast.ImportFrom):
            with contextlib.suppress(ImportError):  # a relative import may lead out of the package
                origin = resolve_name("." * node.level + (node.module or ""), package)
                for alias in node.names:
                    if (alias.asname or alias.name) in (name, "*"):
                        yield f"{origin}.{name if alias.name == '*' else alias.name}"


def _read(module: str) -> tuple[list[ast.stmt], str]:
    """Return a module's top-level statements, and the package in which its relative imports start.

    A file that was written after this process started has none. It belongs to a deploy, and may need other code that
    is newer than what this process has imported.
    """
    with contextlib.suppress(ImportError, OSError, SyntaxError, ValueError):
        if (file := _find_source(module)) is not None and file.stat().st_mtime <= _STARTED_AT:
            return ast.parse(
                file.read_bytes()
            ).body, module if file.stem == "__init__" else module.rpartition(".")[0]
    return [], ""


def _find_source(module: str) -> Path | None:
    """Locate a module. `find_spec` alone would import its parent packages."""
    top, *others = parts = module.split(".")
    if "__main__" in parts or not all(map(str.isidentifier, parts)):
        return None
    spec = find_spec(top)
    for part in others:
        spec = spec and PathFinder.find_spec(part, list(spec.submodule_search_locations or ()))
    return Path(spec.origin) if spec and spec.origin and spec.origin.endswith(".py") else None
