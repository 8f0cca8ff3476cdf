"""Find every command, button and route that a player can use, from the product's own tables and source."""

from __future__ import annotations

import ast
import re
from collections.abc import Iterator
from importlib import import_module
from pathlib import Path
from types import ModuleType

import codemojex
from codemojex.bot.handlers import command_table
from codemojex.miniapp.routes import ROUTES
from codemojex.play.outbox.buttons import ButtonAction

_PACKAGES_WITH_BUTTONS = ("texts", "bot/handlers", "outbound")
_COMMAND = re.compile(r"/([a-z]+)( \S+)?")


def entrances() -> set[str]:
    """Return names such as ``/daily``, ``/daily remind``, ``key hint`` and ``POST api/daily``.

    A button that carries a command is named by that command and its first argument, which is ``{}`` if it varies.
    """
    return {
        *(f"/{command.name}" for command in command_table()),
        *_command_buttons(),
        *(f"key {action}" for action in ButtonAction),
        *(route.name for route in ROUTES),
    }


def _command_buttons() -> Iterator[str]:
    root = Path(codemojex.__file__).parent
    for path in (path for package in _PACKAGES_WITH_BUTTONS for path in (root / package).glob("*.py")):
        module = import_module(".".join(path.relative_to(root.parent).with_suffix("").parts))
        for text in _strings(ast.parse(path.read_text("utf-8")), module):
            if (match := _COMMAND.match(text)) and command_table().find(match[1]):
                yield match[0].replace("{}{}", "{}")


def _strings(node: ast.AST, module: ModuleType) -> Iterator[str]:
    if isinstance(node, ast.JoinedStr):
        yield "".join(_part(each, module) for each in node.values)
    elif isinstance(node, ast.Constant) and isinstance(node.value, str):
        yield node.value
    else:
        for child in ast.iter_child_nodes(node):
            yield from _strings(child, module)


def _part(node: ast.expr, module: ModuleType) -> str:
    """Return a part of an f-string. A constant of the module is replaced by its value, and anything else by ``{}``."""
    if isinstance(node, ast.Constant):
        return node.value
    name = ast.unparse(node.value)
    return str(getattr(module, name)) if name.isupper() and hasattr(module, name) else "{}"
