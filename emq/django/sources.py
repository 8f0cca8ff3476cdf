"""Finds out from a module's source whether it declares a task, without running any of its code."""

from __future__ import annotations

import ast
import time
from importlib.machinery import PathFinder
from importlib.util import find_spec
from pathlib import Path

_STARTED_AT = time.time()


def declares_task(path: str) -> bool:
    """Return whether ``package.module.function`` is a top-level function with the decorator ``task``.

    A file that was written after this process started does not count. It belongs to a deploy, and may need other code
    that is newer than what this process has imported.
    """
    module, _, name = path.rpartition(".")
    try:
        if (file := _find_source(module)) is None or file.stat().st_mtime > _STARTED_AT:
            return False
        tree = ast.parse(file.read_bytes())
    except (ImportError, OSError, SyntaxError, ValueError):
        return False
    decorator_names = {"task", "tasks.task", "django.tasks.task", "django_tasks.task"} | {
        alias.asname
        for node in tree.body
        if isinstance(node, ast.ImportFrom) and node.module in ("django.tasks", "django_tasks")
        for alias in node.names
        if alias.name == "task"
    }
    return any(
        ast.unparse(decorator.func if isinstance(decorator, ast.Call) else decorator) in decorator_names
        for node in tree.body
        if isinstance(node, ast.FunctionDef | ast.AsyncFunctionDef) and node.name == name
        for decorator in node.decorator_list
    )


def _find_source(module: str) -> Path | None:
    """Locate a module. `find_spec` alone would import its parent packages."""
    top, *others = parts = module.split(".")
    if "__main__" in parts or not all(map(str.isidentifier, parts)):
        return None
    spec = find_spec(top)
    for part in others:
        spec = spec and PathFinder.find_spec(part, list(spec.submodule_search_locations or ()))
    return Path(spec.origin) if spec and spec.origin and spec.origin.endswith(".py") else None
