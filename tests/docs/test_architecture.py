"""The paths and names cited in docs/contributing/architecture.md exist, and its example of a command works."""

from __future__ import annotations

import ast
import re
import shutil
import subprocess
import sys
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


@pytest.mark.thorough
def test_the_example_of_a_new_command_passes_its_flow(tmp_path: Path) -> None:
    recipe = PAGE.split("### Add a command")[1].split("\n### ")[0]
    handler, messages, flow = re.findall(r"```(?:python|text)\n(.+?)```", recipe, re.DOTALL)
    handler_path, flow_path = (block.splitlines()[0].removeprefix("# ") for block in (handler, flow))
    for folder in ("codemojex", "alembic", "tests/support"):
        shutil.copytree(ROOT / folder, tmp_path / folder)
    (tmp_path / "tests/flows").mkdir()
    for file in ("pyproject.toml", "tests/__init__.py", "tests/conftest.py", "tests/flows/conftest.py"):
        shutil.copy(ROOT / file, tmp_path / file)
    (tmp_path / handler_path).write_text(handler, "utf-8")
    (tmp_path / "codemojex/texts/locales/en/example.ftl").write_text(messages, "utf-8")
    (tmp_path / flow_path).write_text(flow, "utf-8")

    # `python -m` imports from the working directory first, so the flow plays against the copy.
    command = [sys.executable, "-m", "pytest", flow_path]
    result = subprocess.run(command, cwd=tmp_path, capture_output=True, text=True, check=False)

    assert result.returncode == 0, result.stdout + result.stderr
