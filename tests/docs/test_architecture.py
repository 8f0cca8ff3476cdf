"""The paths and names cited in docs/contributing/architecture.md exist."""

from __future__ import annotations

import ast
import re
from pathlib import Path

import pytest

pytestmark = pytest.mark.slow

ROOT = Path(__file__).parents[2]
PAGE = (ROOT / "docs/contributing/architecture.md").read_text("utf-8")
PATH = re.compile(r"`((?:[\w.]+/)*[\w.]+(?:/|\.(?:py|lua|md|toml|txt|ftl)))(?:::([\w.]+))?`")
NAMED = sorted({(path, name) for path, name in PATH.findall(PAGE) if "/" in path and "VERB" not in path})


def defined(tree: ast.AST) -> set[str]:
    """Return the names that a module or class defines, including class members as ``Class.member``."""
    found = set()
    for node in ast.iter_child_nodes(tree):
        if isinstance(node, ast.ClassDef | ast.FunctionDef | ast.AsyncFunctionDef):
            found.add(node.name)
        if isinstance(node, ast.ClassDef):
            found |= {f"{node.name}.{inner}" for inner in defined(node)}
        targets = node.targets if isinstance(node, ast.Assign) else [getattr(node, "target", None)]
        found |= {target.id for target in targets if isinstance(target, ast.Name)}
    return found


def exists(path: str, name: str) -> bool:
    target = ROOT / path
    if path.endswith("/"):
        return target.is_dir()
    return target.is_file() and (not name or name in defined(ast.parse(target.read_text("utf-8"))))


def test_cited_paths_and_names_exist() -> None:
    assert NAMED
    assert [(path, name) for path, name in NAMED if not exists(path, name)] == []
